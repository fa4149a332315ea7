/**
 * The remedy check (I14): when the symptom of a killed member appears on another responsive member, the kill did not
 * help, and another kill will not either. For example, if a call never returns and its member is killed, Hazelcast
 * retries it on the next owner of the data partition, which then stalls too.
 */

import type { Assessment, Diagnosed } from '../model/actions.ts';
import type { MemberFacts } from '../model/derived-facts.ts';
import { type Diagnosis, isEvictable } from '../model/diagnosis.ts';
import { type InstanceId, isSame } from '../model/observed/identity.ts';
import { quarantinesOf } from '../model/quarantines.ts';
import type { State } from '../model/state.ts';

/** A symptom has gone when no member has had it for this long. It equals the quiet time that ends an incident. */
export const SYMPTOM_GONE_AFTER_MS = 300_000;

/** What is wrong with a responsive member; `null`: nothing, or the member is not responsive. */
export const symptomOf = ({ isResponsive, suspicion, condition }: Diagnosis | MemberFacts): string | null => {
  if (isResponsive !== true || suspicion === null) return null;
  if (suspicion.evidence === 'stuck') return 'stall';
  return condition === 'Island' || condition === 'Zombie' ? 'isolation' : null;
};

/** Why killing this member would not help; `null`: there is no evidence of that. */
export const failedRemedy = ({ state }: Assessment, node: Diagnosis | MemberFacts): string | null => {
  const remedy = remediesOf(state).find(({ symptom }) => symptom === symptomOf(node));
  if (remedy === undefined || isSame(node)(remedy)) return null;
  const follows = remedy.symptom === 'stall' ? 'follows the data' : 'moves from member to member';
  return `${node.instanceId} ${node.suspicion?.cause}, after ${remedy.instanceId} was removed for the same symptom. The fault ${follows}, so another kill would not help`;
};

/** Whether the symptom for which this member was killed has appeared on another. */
export const wasKilledInVain = ({ state, nodes }: Assessment, instanceId: InstanceId): boolean =>
  remediesOf(state).some(
    (remedy) =>
      remedy.instanceId === instanceId &&
      nodes.some((node) => !isSame(remedy)(node) && symptomOf(node) === remedy.symptom),
  );

/** Records the last kill of a responsive member for each symptom, and forgets it when that symptom has gone. */
export const withRemedy = (situation: Diagnosed): Diagnosed => {
  const { nodes, observation } = situation;
  const { remedy: last, earlierRemedy: _, ...state } = situation.state;
  // If the controller crashed after a kill but before recording it, the only sign of the kill is that the victim no
  // longer responds.
  const [killed] = state.evictions.flatMap(({ fence, instanceId, symptom, confirmedAtMs }) => {
    const isKilled = confirmedAtMs !== null || nodes.find(isSame({ instanceId }))?.isResponsive !== true;
    return symptom !== undefined && fence > (last?.fence ?? 0) && isKilled
      ? [{ fence, instanceId, symptom, seenAtMs: observation.nowMs }]
      : [];
  });
  // A stall follows the data of a quarantined member just as well.
  const [quarantined] = quarantinesOf(state).flatMap(({ fence, instanceId, symptom, startedAtMs }) =>
    symptom !== undefined && fence > (last?.fence ?? 0) && observation.nowMs - startedAtMs < SYMPTOM_GONE_AFTER_MS
      ? [{ fence, instanceId, symptom, seenAtMs: observation.nowMs }]
      : [],
  );
  const latest = killed ?? quarantined;
  const known = remediesOf(situation.state).filter(({ symptom }) => symptom !== latest?.symptom);
  const all = latest === undefined ? known : [latest, ...known];
  if (all.length === 0) return situation;
  const [remedy, earlierRemedy] = all.flatMap((each) => unlessGone(situation, each));
  return {
    ...situation,
    state: { ...state, ...(remedy && { remedy }), ...(earlierRemedy && { earlierRemedy }) },
  };
};

type Remedy = NonNullable<State['remedy']>;

/** The remembered kills, newest first. There is one per symptom (stall and isolation), so two fields are enough. */
const remediesOf = ({ remedy, earlierRemedy }: State): readonly Remedy[] =>
  [remedy, earlierRemedy].filter((each) => each !== undefined);

const unlessGone = (
  { nodes, cluster, state, observation: { nowMs } }: Diagnosed,
  remedy: Remedy,
): readonly Remedy[] => {
  const affected = nodes.filter((node) => symptomOf(node) === remedy.symptom);
  const seenAtMs = affected.some((node) => isEvictable(node, nowMs)) ? nowMs : remedy.seenAtMs;
  const isGone =
    nowMs - seenAtMs >= SYMPTOM_GONE_AFTER_MS &&
    affected.length === 0 &&
    cluster.core.length > 0 &&
    !state.evictions.some(isSame(remedy));
  return isGone ? [] : [{ ...remedy, seenAtMs }];
};
