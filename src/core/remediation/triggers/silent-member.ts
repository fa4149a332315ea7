/**
 * With three counted copies or the profile `fast`, a sole silent member is killed by its host (operations/witnessed-kill.ts) while backups are in sync:
 *
 *   after 3 s        Sent at the first failed round. The host spares a process that is busy, as in a garbage collection.
 *   after 10 s       The timed kill. If the host has declined, it is asked again just before the whole tolerance ends.
 *                    It then spares only a process that is being dumped.
 *
 * In a member's second long pause within a minute (second-pause.ts), the kill after 3 s spares no busy process either.
 *
 * With `fast`, the peers are the witness for a host that no prober can connect to, and the usual eviction begins after 3 s.
 * That of a stalled member begins early too (diagnosis/short-waits.ts).
 */

import { areBackupsInSync } from '../../diagnosis/backups.ts';
import { isFullyStalled, mayShortenWaits, stallToleranceMs } from '../../diagnosis/short-waits.ts';
import { isBeingStopped } from '../../facts/operation.ts';
import type { Member, PlanContext } from '../../model/actions.ts';
import type { KillIntent } from '../../model/intent.ts';
import type { Observation } from '../../model/observation.ts';
import { activeGroupState, type State } from '../../model/state.ts';
import { hasRecentFailures } from '../../model/stored/group.ts';
import type { Policy } from '../../policy.ts';
import { waitsFor } from '../../safety/one-at-a-time.ts';
import { blocksFor } from '../../safety/permit.ts';
import { areOthersHealthy } from '../early-drain.ts';
import { hasHadTimedKill, timedKillLeadMs } from '../operations/witnessed-kill.ts';
import { isInSecondPause } from './second-pause.ts';

/**
 * Returns the policy for this tick, with a shorter tolerance if exactly one member is failing, and it is fully stalled or
 * neither the probers nor its peers can reach it. The tolerance is fleet-wide, but it affects only that member, because
 * no other is failing.
 */
export const withWitnessedTolerance = (policy: Policy, state: State, observation: Observation): Policy => {
  const { witnessedToleranceMs } = policy;
  if (witnessedToleranceMs === undefined) return policy;
  const side = activeGroupState(state);
  const members = Object.entries(side.nodes).filter(([, node]) => node.listedSinceMs !== null);
  const [suspect, ...more] = members.filter(
    ([, node]) => node.worksSinceMs === null || node.late !== undefined || hasRecentFailures(node),
  );
  if (suspect === undefined || more.length > 0 || !areBackupsInSync(side)) return policy;
  const [instanceId, { streaks }] = suspect;
  if (isFullyStalled({ streaks }) && mayShortenWaits({ policy, state, observation }, instanceId))
    return { ...policy, faultToleranceMs: stallToleranceMs(policy) };
  if (policy.needsHostWitness === true) return policy;
  const unreached = Object.values(streaks).filter(({ reached, quietSinceMs }) => !reached && quietSinceMs === null);
  const peers = side.cuts.filter(({ to }) => to === instanceId);
  return unreached.length >= 2 && peers.length >= Math.min(2, members.length - 1)
    ? { ...policy, silenceToleranceMs: Math.min(policy.silenceToleranceMs, witnessedToleranceMs) }
    : policy;
};

export const silentMember = (tick: PlanContext): KillIntent | null => {
  if (tick.policy.witnessedToleranceMs === undefined || waitsFor(tick.state, 'witnessedKill') !== undefined)
    return null;
  const [intent = null] = tick.nodes.flatMap((node) => {
    const timing = timingOf(tick, node);
    return timing !== null && mayKillAlone(tick, node) ? [{ members: [node], ...timing }] : [];
  });
  return intent;
};

/** When the host is to decide; `null`: no kill is due in this tick. */
const timingOf = (tick: PlanContext, node: Member): Omit<KillIntent, 'members'> | null => {
  const { policy, observation } = tick;
  const { suspicion } = node;
  if (suspicion === null) return null;
  const { sinceMs, ripeAtMs } = suspicion;
  const { startedAtMs } = observation;
  const shortMs = policy.witnessedToleranceMs ?? 0;
  // A suspicion outlasts a short recovery, so a pause may begin later than it.
  const isNewPause = activeGroupState(tick.state).nodes[node.instanceId]?.silentSinceMs === startedAtMs;
  if (isNewPause && startedAtMs + shortMs < ripeAtMs && isInSecondPause(tick, node))
    return { atMs: startedAtMs + shortMs, isTimed: true, pauseSinceMs: startedAtMs };
  if (sinceMs >= startedAtMs) return { atMs: sinceMs + shortMs, isTimed: false };
  const leftMs = ripeAtMs - observation.nowMs;
  return leftMs > 0 && leftMs <= timedKillLeadMs(policy) && !hasHadTimedKill(tick, node)
    ? { atMs: ripeAtMs, isTimed: true }
    : null;
};

const mayKillAlone = (tick: PlanContext, node: Member): boolean =>
  node.facts.isSilentForBothProbers &&
  // The kill's newer fencing token would make the host refuse the start that follows the stop.
  !isBeingStopped(tick.policy, tick.state, node.instanceId, tick.observation.nowMs) &&
  areBackupsInSync(activeGroupState(tick.state)) &&
  areOthersHealthy(tick, node) &&
  blocksFor(tick, { kind: 'kill', purpose: 'eviction', instanceId: node.instanceId }).length === 0;
