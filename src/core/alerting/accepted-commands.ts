/** The commands that would be accepted now, so that no message or report suggests one that would be refused. */

import { wouldAccept } from '../commands.ts';
import { membersWhere, possiblyFailsUsers } from '../facts/serving.ts';
import type { PlanContext } from '../model/actions.ts';
import { applicationRemediesOf } from '../model/application-remedies.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import { quarantinesOf } from '../model/quarantines.ts';
import type { Summary } from '../model/stored/history.ts';

/** @param needsOperator something is blocked or at risk, even if every member is healthy */
export const acceptedCommandsOf = (tick: PlanContext, needsOperator: boolean): Pick<Summary, 'accepted'> => {
  const { state, nodes } = tick;
  const troubled = nodes.filter(
    ({ suspicion, condition, slow }) => suspicion !== null || condition !== 'Healthy' || slow !== undefined,
  );
  const members = [...new Set([...troubled, ...quarantinesOf(state)].map(({ instanceId }) => instanceId))];
  const trial = memberToTry(tick);
  const isCalm = members.length + trial.length === 0 && state.failover === null && state.retained === undefined;
  if (isCalm && !needsOperator) return {};
  const among = (ids: readonly InstanceId[], kind: 'evict' | 'replace' | 'restart'): InstanceId[] =>
    ids.filter((instanceId) => wouldAccept(tick, { kind, instanceId }));
  return {
    accepted: {
      evict: among(members, 'evict'),
      replace: among(members, 'replace'),
      failover: wouldAccept(tick, { kind: 'failover', instanceId: null }),
      restart: among(trial, 'restart'),
      others: (['move', 'abort', 'retire'] as const).filter((kind) => wouldAccept(tick, { kind, instanceId: null })),
    },
  };
};

/** The member that Quorate has tried comes first, because its recovery lets the others have their restart. */
const memberToTry = ({ state, facts, cluster: { core } }: PlanContext): readonly InstanceId[] => {
  const tried = applicationRemediesOf(state).filter(({ step }) => step !== 'drain');
  return [...membersWhere(facts, possiblyFailsUsers), ...tried.map(({ instanceId }) => instanceId)]
    .filter((id) => core.length > 1 && core.includes(id))
    .slice(-1);
};
