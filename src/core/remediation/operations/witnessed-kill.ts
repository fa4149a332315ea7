/**
 * Kills that a host carries out only if it finds its member silent too. They are sent ahead of time, because SSM takes
 * seconds. The profile `fast` uses them for a sole silent member while backups are in sync:
 *
 *   after 3 s        Sent at the first failed round. The host spares a process that is busy, as in a garbage collection.
 *   after 10 s       The timed kill. If the host has declined, it is asked again just before the whole tolerance ends.
 *                    It then spares only a process that is being dumped.
 *
 * In a member's second long pause within a minute (second-pause.ts), the kill after 3 s spares no busy process either.
 *
 * A member has at most one such kill outstanding, and gets no other kill meanwhile. If the host does not kill it, the
 * usual eviction applies. majority-restart.ts sends timed kills to several members at once.
 *
 * For a host that no prober can connect to, the peers are the witness, and the usual eviction begins after 3 s.
 * That of a stalled member begins early too (diagnosis/short-waits.ts).
 */

import { areBackupsInSync } from '../../diagnosis/backups.ts';
import { isFullyStalled, mayShortenWaits, stallToleranceMs } from '../../diagnosis/short-waits.ts';
import { isBeingStopped } from '../../facts/operation.ts';
import {
  type Action,
  type ActionOutcome,
  actionPlan,
  idlePlan,
  type Member,
  type PlanAndState,
  type PlanContext,
} from '../../model/actions.ts';
import type { Observation } from '../../model/observation.ts';
import { isSame, targetOf } from '../../model/observed/identity.ts';
import { withRestart } from '../../model/restarts.ts';
import { activeGroupState, hostOf, type State } from '../../model/state.ts';
import { hasRecentFailures } from '../../model/stored/group.ts';
import type { WitnessedKill } from '../../model/stored/restart.ts';
import { withWitnessedKills, witnessedKillsOf } from '../../model/witnessed-kills.ts';
import type { Policy } from '../../policy.ts';
import { withKillOf } from '../../safety/limits.ts';
import { waitsFor } from '../../safety/one-at-a-time.ts';
import { blocksFor } from '../../safety/permit.ts';
import { hasSurvivingCopy } from '../../safety/surviving-copy.ts';
import { withTriedRemedy } from '../../safety/tried-remedies.ts';
import { areOthersHealthy } from '../early-drain.ts';
import { commandResult } from '../host-commands.ts';
import { isInSecondPause } from '../triggers/second-pause.ts';
import { beginEvictionAfterKill } from './eviction.ts';
import { newRestart } from './restart-begin.ts';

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
  const unreached = Object.values(streaks).filter(({ reached, quietSinceMs }) => !reached && quietSinceMs === null);
  const peers = side.cuts.filter(({ to }) => to === instanceId);
  return unreached.length >= 2 && peers.length >= Math.min(2, members.length - 1)
    ? { ...policy, silenceToleranceMs: Math.min(policy.silenceToleranceMs, witnessedToleranceMs) }
    : policy;
};

/**
 * How long after its time the kill stays valid. A host that receives it later refuses it, because the state of the
 * other members may have changed meanwhile.
 */
const EXPIRY_MS = 3_000;
/**
 * How long before the end of the tolerance a timed kill is sent. That covers one tick, SSM's usual 1.5 s and the host's
 * checks. It is no longer, because nothing can recall the kill.
 */
const LEAD_MS = 3_500;

/** The other profiles wait for the probers' last round, and their hosts then decide at once. */
export const timedKillLeadMs = ({ witnessedToleranceMs }: Policy): number =>
  witnessedToleranceMs === undefined ? 0 : LEAD_MS;

/**
 * Sends a conditional kill to the host of a sole silent member, or follows up on those that were sent.
 *
 * @returns `null` if there is nothing to send or to follow up
 */
export const planWitnessedKill = (tick: PlanContext): PlanAndState | null => {
  const { policy, state, nodes } = tick;
  if (witnessedKillsOf(state).length > 0) return followWitnessedKills(tick);
  if (policy.witnessedToleranceMs === undefined) return null;
  const [due] = nodes.flatMap((node) => {
    const timing = timingOf(tick, node);
    return timing !== null && mayKillAlone(tick, node) ? [{ node, timing }] : [];
  });
  if (due === undefined) return null;
  const { record, act } = conditionalKill(tick, due.node, due.timing);
  const next = { ...state, fence: record.fence, witnessedKill: record };
  return actionPlan(tick, next, [act], 'its host is to kill it if it stays silent');
};

interface Timing {
  readonly atMs: number;
  readonly isTimed: boolean;
  /** The start of the member's second long pause. */
  readonly pauseSinceMs?: number;
}

/** When the host is to decide; `null`: no kill is due in this tick. */
const timingOf = (tick: PlanContext, node: Member): Timing | null => {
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
  return leftMs > 0 && leftMs <= LEAD_MS && !hasHadTimedKill(tick, node) ? { atMs: ripeAtMs, isTimed: true } : null;
};

/** Whether a kill was sent in this failure that was still valid when the tolerance ended. A host is asked only once. */
export const hasHadTimedKill = ({ state }: PlanContext, { instanceId, suspicion }: Member): boolean =>
  (hostOf(state, instanceId)?.killDeadlineMs ?? 0) >= (suspicion?.ripeAtMs ?? 0) + EXPIRY_MS;

const mayKillAlone = (tick: PlanContext, node: Member): boolean => {
  const { state } = tick;
  return (
    node.facts.isSilentForBothProbers &&
    // The kill's newer fencing token would make the host refuse the start that follows the stop.
    !isBeingStopped(tick.policy, state, node.instanceId, tick.observation.nowMs) &&
    waitsFor(state, 'witnessedKill') === undefined &&
    areBackupsInSync(activeGroupState(state)) &&
    areOthersHealthy(tick, node) &&
    blocksFor(tick, { kind: 'kill', purpose: 'eviction', instanceId: node.instanceId }).length === 0
  );
};

/** Builds a conditional kill with the next fencing token, and its record. */
export const conditionalKill = (
  { state, observation: { nowMs } }: PlanContext,
  node: Member,
  { atMs, isTimed, pauseSinceMs }: Timing,
): { readonly record: WitnessedKill; readonly act: Action } => {
  const target = targetOf(node);
  const failingSinceMs = pauseSinceMs ?? node.suspicion?.sinceMs ?? nowMs;
  // A timed kill that is sent late still needs its time to reach the host.
  const order = { fence: state.fence + 1, notAfterMs: (isTimed ? Math.max(atMs, nowMs + LEAD_MS) : atMs) + EXPIRY_MS };
  const condition = { ifSilentAtMs: atMs, sentAtMs: nowMs, ...(isTimed && { evenIfBusy: true as const }) };
  const kind = { ...(isTimed && { isTimed }), ...(pauseSinceMs !== undefined && { isSecondPause: true as const }) };
  return {
    record: { ...target, ...order, failingSinceMs, commandId: null, ...kind },
    act: { kind: 'kill', target, ...order, startedBeforeMs: failingSinceMs, ...condition },
  };
};

/** Whether the member's host may still carry out a timed kill. */
export const awaitsTimedKill = ({ state, observation }: PlanContext, member: Pick<Member, 'instanceId'>): boolean =>
  witnessedKillsOf(state).some(
    (each) =>
      isSame(member)(each) && each.isTimed === true && each.commandId !== null && observation.nowMs < each.notAfterMs,
  );

/**
 * How long after the kill command expires Quorate still waits for its result. SSM usually reports in 1.5 s, but may be
 * throttled. A kill that is reported after this wait does not count toward the rate limit.
 */
const REPORT_MS = 30_000;

/**
 * Handles the hosts' answers. A record is dropped when its host has answered, or no answer came in time.
 *
 * @returns `null` if all answers are still awaited
 */
export const followWitnessedKills = (tick: PlanContext): PlanAndState | null => {
  const ended = witnessedKillsOf(tick.state).filter(
    (known) =>
      ['succeeded', 'failed'].includes(commandResult(tick, known.commandId)?.status ?? '') ||
      tick.state.evictions.some(isSame(known)) ||
      tick.observation.nowMs >= known.notAfterMs + REPORT_MS,
  );
  return ended.length === 0
    ? null
    : idlePlan(
        tick,
        ended.reduce((state, known) => afterAnswer({ ...tick, state }, known), tick.state),
      );
};

/**
 * A killed member gets an eviction whose kill step is done. That needs a quorum to see it leave, so a member that has
 * failed together with others is restarted directly, if the survivors are known to hold all data.
 */
const afterAnswer = (given: PlanContext, known: WitnessedKill): State => {
  const { policy, nodes, observation } = given;
  const state = withWitnessedKills(given.state, (each) => (each === known ? [] : [each]));
  const result = commandResult(given, known.commandId);
  const node = nodes.find(isSame(known));
  if (result?.status !== 'succeeded' || node === undefined || state.evictions.some(isSame(known))) return state;
  const tick = { ...given, state };
  const isOfMajority =
    known !== given.state.witnessedKill || (!tick.facts.cluster.canServe && hasSurvivingCopy(tick, node.facts));
  const about = { fence: known.fence, cause: 'killed', phase: 'start', orderId: null };
  const next = isOfMajority
    ? withRestart(state, { ...newRestart(tick, node, about), isOfMajority })
    : beginEvictionAfterKill(tick, node, { ...known, detail: result.detail }).state;
  return known.isSecondPause === true
    ? withTriedRemedy({ ...tick, state: next }, { instanceId: known.instanceId, symptom: 'silence', kind: 'restart' })
    : withKillOf(policy, next, known, observation.nowMs);
};

export const withWitnessedOutcome = (state: State, outcome: ActionOutcome): State =>
  outcome.kind === 'kill'
    ? withWitnessedKills(state, (each) => [
        each.fence === outcome.fence && isSame(each)(outcome) ? { ...each, commandId: outcome.commandId } : each,
      ])
    : state;
