/**
 * Kills that a host carries out only if it finds its member silent too. They are sent ahead of time, because SSM takes
 * seconds. A member has at most one such kill outstanding, and gets no other kill meanwhile. If the host does not kill
 * it, the usual eviction applies.
 */

import {
  type Action,
  type ActionOutcome,
  actionPlan,
  idlePlan,
  type Member,
  type PlanAndState,
  type PlanContext,
} from '../../model/actions.ts';
import type { KillIntent } from '../../model/intent.ts';
import { isSame, targetOf } from '../../model/observed/identity.ts';
import { withRestart } from '../../model/restarts.ts';
import { hostOf, type State } from '../../model/state.ts';
import type { WitnessedKill } from '../../model/stored/restart.ts';
import { withWitnessedKills, witnessedKillsOf } from '../../model/witnessed-kills.ts';
import type { Policy } from '../../policy.ts';
import { withKillOf } from '../../safety/limits.ts';
import { hasSurvivingCopy } from '../../safety/surviving-copy.ts';
import { withTriedRemedy } from '../../safety/tried-remedies.ts';
import { commandResult } from '../host-commands.ts';
import { withQuarantineOfMajority } from '../quarantine/upkeep.ts';
import { beginEvictionAfterKill } from './eviction.ts';
import { newRestart } from './restart-begin.ts';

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

/** Without the short tolerance, Quorate waits for the probers' last round, and the hosts then decide at once. */
export const timedKillLeadMs = ({ witnessedToleranceMs }: Policy): number =>
  witnessedToleranceMs === undefined ? 0 : LEAD_MS;

/** Whether a kill was sent in this failure that was still valid when the tolerance ended. A host is asked only once. */
export const hasHadTimedKill = ({ state }: PlanContext, { instanceId, suspicion }: Member): boolean =>
  (hostOf(state, instanceId)?.killDeadlineMs ?? 0) >= (suspicion?.ripeAtMs ?? 0) + EXPIRY_MS;

export const beginWitnessedKills = (tick: PlanContext, intent: KillIntent): PlanAndState => {
  const { members, atMs, isTimed, pauseSinceMs, isOfMajority, kept } = intent;
  const { nowMs } = tick.observation;
  // A timed kill that is sent late still needs its time to reach the host.
  const order = {
    fence: tick.state.fence + 1,
    notAfterMs: (isTimed ? Math.max(atMs, nowMs + LEAD_MS) : atMs) + EXPIRY_MS,
  };
  const kind = { ...(isTimed && { isTimed }), ...(pauseSinceMs !== undefined && { isSecondPause: true as const }) };
  const records = members.map((node): WitnessedKill => {
    const failingSinceMs = pauseSinceMs ?? node.suspicion?.sinceMs ?? nowMs;
    return {
      ...targetOf(node),
      ...order,
      failingSinceMs,
      commandId: null,
      ...kind,
      ...(node === kept && { isQuarantine: true }),
    };
  });
  const condition = { ifSilentAtMs: atMs, sentAtMs: nowMs, ...(isTimed && { evenIfBusy: true as const }) };
  const acts = records.map(
    (each): Action => ({
      kind: each.isQuarantine ? 'quarantine' : 'kill',
      target: targetOf(each),
      ...order,
      startedBeforeMs: each.failingSinceMs,
      ...condition,
    }),
  );
  const state = {
    ...withWitnessedKills(tick.state, (each) => (members.some(isSame(each)) ? [] : [each])),
    fence: order.fence,
  };
  const [witnessedKill] = records;
  if (isOfMajority !== true && witnessedKill !== undefined)
    return actionPlan(tick, { ...state, witnessedKill }, acts, 'its host is to kill it if it stays silent');
  const majorityKills = [...(state.majorityKills ?? []), ...records];
  return actionPlan(
    tick,
    { ...state, majorityKills },
    acts,
    'the others hold all data, so the hosts are to end the members that stay silent',
  );
};

/** Whether the member's host may still carry out a timed kill. */
export const awaitsTimedKill = ({ state, observation }: PlanContext, member: Pick<Member, 'instanceId'>): boolean =>
  witnessedKillsOf(state).some(
    (each) =>
      isSame(member)(each) && each.isTimed === true && each.commandId !== null && observation.nowMs < each.notAfterMs,
  );

/**
 * How long after the kill command expires Quorate still waits for its result. SSM usually reports in 1.5 s, but may be
 * throttled. A kill that is reported after this wait does not count toward the rate limit. A quarantine is recorded
 * without this wait, because its member would otherwise be evicted.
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
      tick.observation.nowMs >= known.notAfterMs + (known.isQuarantine === true ? 0 : REPORT_MS),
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
  if (result?.status === 'failed' || node === undefined || state.evictions.some(isSame(known))) return state;
  const tick = { ...given, state };
  const isDone = result?.status === 'succeeded';
  if (known.isQuarantine === true && (isDone || node.suspicion !== null))
    return withQuarantineOfMajority(tick, node, isDone);
  if (!isDone) return state;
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
  outcome.kind === 'kill' || outcome.kind === 'quarantine'
    ? withWitnessedKills(state, (each) => [
        each.fence === outcome.fence && isSame(each)(outcome) ? { ...each, commandId: outcome.commandId } : each,
      ])
    : state;

/** The kills of a hung majority come before a failover, which waits while a host may still carry one out. */
export const followMajorityKills = (tick: PlanContext): PlanAndState | null =>
  tick.state.majorityKills === undefined ? null : followWitnessedKills(tick);

export const awaitMajorityKills = (tick: PlanContext): PlanAndState | null =>
  tick.state.majorityKills?.some((each) => awaitsTimedKill(tick, each)) === true ? idlePlan(tick, tick.state) : null;
