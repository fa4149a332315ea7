/** Whether a loss of quorum is certain, and whether evictions alone can repair it. */
import type { Situation } from '../acts.ts';
import {
  failingApplications,
  type Instance,
  instanceIn,
  isLeaving,
  isSighted,
  type Observation,
} from '../observation.ts';
import { activeSide, HURTING, isCurable, type State } from '../state.ts';
import { graceOf } from './grace.ts';
import { findingsOf } from './round.ts';

/** With one or two members, every loss is a loss of quorum. */
export const SEATS_MIN = 3;

/** The remaining members have quorum, or the fleet is too small (under 3) to have one. */
export const canServeWithoutMember = ({ state, cluster, observation }: Situation): boolean => {
  const serving = cluster.core.filter((id) => {
    const instance = instanceIn(observation, id);
    return instance !== undefined && !isLeaving(instance);
  });
  return serving.length > 0 && (isCurable(cluster) || activeSide(state).seats.length < SEATS_MIN);
};

/** Since when there is certainly no majority; `null`: there may be one, or there are too few seats to tell. */
export const lostSinceMs = ({ state, cluster }: Situation): number | null =>
  cluster.condition === 'Down' || activeSide(state).seats.length >= SEATS_MIN
    ? (activeSide(state).loss?.sureSinceMs ?? null)
    : null;

/**
 * What one prober alone reaches may be in its own zone, and so are the peers that agree with it. Then that zone may be cut off, and the
 * members beyond may be the majority and well. So it is when the other prober does not see, and when it reaches others, but none of the
 * core.
 *
 * @returns the zone; `null`: more than one is seen
 */
export const onlyZoneSeen = (state: State, { inventory, rounds }: Observation): string | null => {
  if (!inventory.ok) return null;
  const { nodes, core } = activeSide(state);
  // Now, and not only before.
  const isReached = ({ instanceId }: Instance): boolean =>
    Object.values(nodes[instanceId]?.streaks ?? {}).every(({ reached }) => reached) &&
    findingsOf(instanceId, rounds).every(({ judgement }) => judgement.says !== 'unreached');
  const running = inventory.value.instances.filter(({ ec2State }) => ec2State === 'running');
  const working = running.filter(({ instanceId }) => core.includes(instanceId));
  const isAlone = rounds.filter(isSighted).length === 1;
  if (!isAlone && working.some(isReached)) return null;
  const seen = isAlone ? running.filter(isReached) : working;
  const [zone = null, ...more] = new Set(seen.map((each) => each.zone));
  const isBeyond = running.some((each) => each.zone !== zone && (isAlone || !isReached(each)));
  return more.length === 0 && isBeyond ? zone : null;
};

/**
 * Evictions alone bring a lost majority back: the core serves, lists no sick member, may not be cut off itself, and there is still time.
 */
export const isRepairable = ({
  policy,
  state,
  cluster: { core, condition },
  nodes,
  observation,
}: Situation): boolean => {
  const { rounds, nowMs } = observation;
  const { nodes: known, loss, boots } = activeSide(state);
  const failing = failingApplications(rounds);
  const isServing = core.every((id) => {
    const sinceMs = known[id]?.worksSinceMs ?? null;
    return !failing.includes(id) && sinceMs !== null && nowMs - sinceMs >= policy.faultToleranceMs;
  });
  const isClear = nodes.every(
    ({ condition: each, instanceId }) => core.includes(instanceId) || !HURTING.includes(each),
  );
  const isInTime =
    loss !== null && nowMs - loss.sinceMs < graceOf(policy, boots) + policy.launchDeadlineMs;
  const isWhole = onlyZoneSeen(state, observation) === null;
  return (
    condition === 'QuorumLost' && core.length > 0 && isServing && isClear && isInTime && isWhole
  );
};
