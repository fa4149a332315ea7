/**
 * I14, remedy check: when the symptom of a killed member appears on another responsive member, the kill did not help,
 * and another one will not either. Hazelcast retries a call that never returns on the partition's next owner, for
 * example.
 */
import type { Situation } from '../acts.ts';
import { isSame } from '../observation.ts';
import { type Diagnosis, evictionsOf, isEvictable } from '../state.ts';

/** A symptom has gone when no member has had it for this long. It equals the quiet time that ends an incident. */
const GONE_AFTER_MS = 300_000;

/** What is wrong with a responsive member; `null`: nothing, or the member is not responsive. */
export const symptomOf = ({ isResponsive, suspicion, condition }: Diagnosis): string | null => {
  if (isResponsive !== true || suspicion === null) return null;
  if (suspicion.evidence === 'stuck') return 'stall';
  return condition === 'Island' || condition === 'Zombie' ? 'isolation' : null;
};

/** Why killing this member would not help; `null`: there is no evidence of that. */
export const failedRemedy = ({ state: { remedy } }: Situation, node: Diagnosis): string | null => {
  if (remedy === undefined || isSame(node)(remedy) || symptomOf(node) !== remedy.symptom)
    return null;
  const follows = remedy.symptom === 'stall' ? 'follows the data' : 'moves from member to member';
  return `${node.instanceId} ${node.suspicion?.cause}, after ${remedy.instanceId} was killed for the same symptom. The fault ${follows}, so another kill would not help`;
};

/** Records the last kill of a responsive member, and forgets it when its symptom has gone. */
export const withRemedy = (situation: Situation): Situation => {
  const { nodes, cluster, observation } = situation;
  const { nowMs } = observation;
  const { remedy: before, ...state } = situation.state;
  // After a crash between kill and record, only the victim shows that the kill happened.
  const [killed] = evictionsOf(state).flatMap(({ fence, instanceId, symptom, confirmedAtMs }) => {
    const isKilled =
      confirmedAtMs !== null || nodes.find(isSame({ instanceId }))?.isResponsive !== true;
    return symptom !== undefined && fence > (before?.fence ?? 0) && isKilled
      ? [{ fence, instanceId, symptom, seenAtMs: nowMs }]
      : [];
  });
  const remedy = killed ?? before;
  if (remedy === undefined) return situation;
  const affected = nodes.filter((node) => symptomOf(node) === remedy.symptom);
  const seenAtMs = affected.some((node) => isEvictable(node, nowMs)) ? nowMs : remedy.seenAtMs;
  const isGone =
    nowMs - seenAtMs >= GONE_AFTER_MS &&
    affected.length === 0 &&
    cluster.core.length > 0 &&
    !evictionsOf(state).some(isSame(remedy));
  return { ...situation, state: isGone ? state : { ...state, remedy: { ...remedy, seenAtMs } } };
};
