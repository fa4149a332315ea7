/**
 * What follows from a block or a loss of quorum if nobody acts. The planner itself gives the answer: it is run for each
 * time at which a wait ends, on the assumption that the members stay as they are.
 */

import { lossWithOnly } from '../data/loss.ts';
import { assess } from '../derived/assess.ts';
import type { Assessment, PlanAndState, SafetyBlock } from '../model/actions.ts';
import { isSame } from '../model/observed/identity.ts';
import { quarantineOf, quarantinesOf } from '../model/quarantines.ts';
import { type State, withGroupState } from '../model/state.ts';
import type { Outlook, Progress } from '../model/stored/history.ts';
import { operationsOf } from '../operations.ts';
import { planNext } from '../plan.ts';
import { lastCopyWaitEndOf } from '../safety/silent-member.ts';
import { LOGGED_ACTIONS } from './action-log.ts';
import { progressOf } from './progress.ts';

/** Each time costs one more plan in every tick. */
const TIMES_MAX = 4;

export const outlookOf = (situation: Assessment, blocks: readonly SafetyBlock[]): Outlook => {
  const { state, nodes, cluster } = situation;
  const failing = nodes.filter(({ suspicion }) => suspicion !== null);
  const awaited = failing.filter(({ facts }) => facts.isSilent && facts.isListed && cluster.core.length > 0);
  const staying = nodes.filter(({ suspicion }) => suspicion === null).map(({ instanceId }) => instanceId);
  const operated = operationsOf(state).map(({ instanceId }) => instanceId);
  const undecided = failing.filter(
    ({ instanceId }) => !operated.includes(instanceId) && quarantineOf(state, instanceId) === undefined,
  );
  const ends = [
    ...blocks.map(({ untilMs }) => untilMs ?? 0),
    ...undecided.map(({ facts }) => lastCopyWaitEndOf(situation, facts)),
  ];
  const next = nextAction(situation, ends);
  return {
    ...(next && { next }),
    awaited: awaited.map(({ instanceId }) => instanceId),
    percent: failing.length === 0 ? 0 : (lossWithOnly(state, staying)?.percent ?? 0),
  };
};

const nextAction = (situation: Assessment, endsMs: readonly number[]): Outlook['next'] => {
  const { policy, state, observation } = situation;
  const times = [...new Set(endsMs)].filter((atMs) => atMs > observation.nowMs && policy.mode === 'act');
  for (const atMs of times.toSorted((a, b) => a - b).slice(0, TIMES_MAX)) {
    const later = { ...observation, nowMs: atMs, startedAtMs: atMs, dueAtMs: atMs, orders: [] };
    const watched = withGroupState(state, state.active, { lastTickMs: atMs });
    const begun = begunBy(planNext(assess({ ...situation, state: watched, observation: later })), state);
    if (begun !== null) return { ...begun, because: [], atMs };
  }
  return undefined;
};

const begunBy = ({ plan, state }: PlanAndState, before: State): Progress | null => {
  const quarantined = quarantinesOf(state).filter((each) => !quarantinesOf(before).some(isSame(each)));
  const isFailingOver = state.failover !== null && before.failover === null;
  if (quarantined.length > 0 && !isFailingOver)
    return { topic: 'quarantine', instanceIds: quarantined.map(({ instanceId }) => instanceId), because: [] };
  const acts =
    plan.kind === 'act' && plan.acts.some((act) => LOGGED_ACTIONS.includes(act.kind) && !('isRenewal' in act));
  return acts || operationsOf(state).length > operationsOf(before).length ? progressOf(state, true) : null;
};
