/**
 * Saves the data of members that AWS has announced it will terminate together. With Hazelcast's default shutdown hook,
 * a member that stops does not migrate its data, so members that end together take both copies of some sessions with
 * them. Quorate therefore stops them gracefully beforehand, one at a time:
 *
 *   deregister -> (its requests have ended, backups reported in sync) -> stop -> (no member lists it) -> the next one
 *
 * The last one is left to AWS. reversible/registrations.ts deregisters a member, and registers it again if it stays
 * after all.
 */

import { dataAccountOf } from '../../data/account.ts';
import { areLeftToHook, isAnyNoticeUnread, type Leaver, leaversOf } from '../../data/departures.ts';
import { backupsOf } from '../../diagnosis/backups.ts';
import { isHeldByHook, isLeaving } from '../../facts/instance.ts';
import { COMMAND_EXPIRY_MS } from '../../facts/operation.ts';
import {
  type Action,
  type ActionOutcome,
  actionPlan,
  idlePlan,
  type Member,
  type PlanAndState,
  type PlanContext,
} from '../../model/actions.ts';
import { DEFAULT_BACKUPS } from '../../model/backup-count.ts';
import { instanceIn } from '../../model/observation.ts';
import { isSame, targetOf } from '../../model/observed/identity.ts';
import { activeGroupState, type State, withResync } from '../../model/state.ts';
import type { Handover } from '../../model/stored/departures.ts';
import { ruleOf } from '../../safety/names.ts';
import { blocksFor } from '../../safety/permit.ts';
import { restartRecordOf } from '../deregistered.ts';
import { beginEvictionAfterStop } from './eviction.ts';
import { stopAction, stopStatusOf } from './stop.ts';

/**
 * Why a handover cannot save all the data. `blocked` means that stopping the members is forbidden: by shadow mode,
 * `quorate pause`, a missing opt-in tag or the `keep` tag.
 */
export type HandoverProblem = 'nobodyStays' | 'noBackups' | 'hook' | 'blocked' | 'unreadable' | 'late' | 'stopFailed';

/**
 * How long after the handover begins Quorate waits for a member to report whether its backups are in sync. A member
 * that can report this has done so by then.
 */
const ANSWER_MS = 8_000;
/**
 * The least time needed per member: to stop it, and for even a small cluster to create new backups. It applies unless
 * this cluster was measured to need longer.
 */
const TURN_MIN_MS = 8_000;
/** After this many calls without an answer, the member is stopped although it may still get requests: its data matters more. */
const DEREGISTRATIONS_MAX = 3;

/**
 * Plans the next step of the handover.
 *
 * @returns `null` if no handover is needed; the caller must then drop the handover record
 */
export const planHandover = (tick: PlanContext): PlanAndState | null => {
  const { state, observation } = tick;
  const { inventory, nowMs } = observation;
  const known = state.handover;
  if (!inventory.ok) return known === undefined ? null : idlePlan(tick, state);
  if (known?.turn?.stop !== undefined) return followStop(tick, known, known.turn);
  // A notice that cannot be read is not withdrawn. The handover waits, and stops nobody on the strength of its record.
  if (known !== undefined && isAnyNoticeUnread(inventory.value, known.leavers)) return idlePlan(tick, state);
  const announced = leaversOf(tick, inventory.value, known?.sinceMs ?? nowMs);
  const leavers = announced.filter(({ instance }) => !isHeldByHook(instance));
  // A lifecycle hook may stop the member that it holds at any moment, without regard to Quorate's stops.
  const isHooked = announced.some(({ instance }) => instance.lifecycle === 'Terminating:Wait');
  const isEmptied = inventory.value.desired === 0 || state.failover !== null;
  // A higher backup count is not relied on here, because a handover that was not needed loses nothing.
  if (leavers.length <= DEFAULT_BACKUPS || areLeftToHook(announced) || isEmptied) return null;
  const { problem: earlier, ...record } = {
    sinceMs: nowMs,
    ...known,
    leavers: leavers.map(({ node }) => node.instanceId),
    members: tick.nodes.filter(({ facts }) => facts.isListed).length,
    ...(tick.facts.backupsReport !== 'unknown' && { isReadable: true as const }),
  };
  const problem = earlier === 'stopFailed' ? earlier : isHooked ? 'hook' : problemOf(tick, record, leavers);
  const handover = { ...record, ...(problem !== null && { problem }) };
  const asking = known === undefined ? withResync(state, nowMs) : state;
  const next = { ...tick, state: { ...asking, handover } };
  // The handover proceeds even if there is too little time for all members (`late`), because stopping one of them first
  // loses no additional data.
  return problem === null || problem === 'late' ? takeTurn(next, handover, leavers) : idlePlan(tick, next.state);
};

export const withoutHandover = (state: State): State => {
  const { handover: _, ...rest } = state;
  return rest;
};

const problemOf = (
  tick: PlanContext,
  { sinceMs, isReadable, members }: Handover,
  leavers: readonly Leaver[],
): HandoverProblem | null => {
  const { nowMs } = tick.observation;
  if (leavers.length >= members) return 'nobodyStays';
  // Without a backup, a stop would only destroy the member's data earlier.
  if (dataAccountOf(tick.state).backups.count === 0) return 'noBackups';
  const isBlocked = ({ node }: Leaver): boolean => stopRefusals(tick, node).some((block) => ruleOf(block).isForbidden);
  if (leavers.filter(isBlocked).length > DEFAULT_BACKUPS) return 'blocked';
  if (isReadable !== true && nowMs - sinceMs >= ANSWER_MS) return 'unreadable';
  const turnMs = Math.max(TURN_MIN_MS, backupsOf(activeGroupState(tick.state)).resyncMs ?? 0);
  const isLate = leavers.some(({ atMs }, at) => at > 0 && atMs - nowMs < at * turnMs);
  return isLate ? 'late' : null;
};

const stopRefusals = (tick: PlanContext, { instanceId }: Member): ReturnType<typeof blocksFor> =>
  blocksFor(tick, { kind: 'stop', purpose: 'handover', instanceId, isCommanded: false });

const takeTurn = (tick: PlanContext, handover: Handover, leavers: readonly Leaver[]): PlanAndState => {
  const { policy, state, observation } = tick;
  const { nowMs } = observation;
  const { resync } = activeGroupState(state);
  const isInSync = resync === null && backupsOf(activeGroupState(state)).askingSinceMs === null;
  const allowed = leavers.filter(({ node }) => stopRefusals(tick, node).length === 0);
  const leaver = allowed.find(({ node }) => node.instanceId === handover.turn?.instanceId) ?? allowed[0];
  if (leaver === undefined || handover.isReadable !== true) return idlePlan(tick, state);
  const { node, instance } = leaver;
  const known = handover.turn?.instanceId === node.instanceId ? handover.turn : targetOf(node);
  // Auto Scaling deregisters an instance that leaves the service, as for its termination or for Standby.
  const turn: Turn = isLeaving(instance) ? { outSinceMs: handover.sinceMs, ...known } : known;
  const next = { ...state, handover: { ...handover, turn } };
  const aside = state.aside.find(isSame(node));
  if (turn.outSinceMs === undefined) {
    const isOut = aside !== undefined && (aside.isOut || (aside.deregistrations ?? 0) >= DEREGISTRATIONS_MAX);
    const out = isOut ? { ...handover, turn: { ...turn, outSinceMs: nowMs } } : next.handover;
    const records = aside === undefined ? [...state.aside, restartRecordOf(tick, node)] : state.aside;
    return idlePlan(tick, { ...state, handover: out, aside: records });
  }
  // The wait for open requests to finish is limited to a share of the time left before AWS terminates the members,
  // because saving the data matters more.
  const leftMs = (leavers[DEFAULT_BACKUPS]?.atMs ?? Infinity) - turn.outSinceMs;
  const drainMs = Math.min(policy.drainMs, leftMs / (leavers.length + 1));
  if (nowMs < turn.outSinceMs + drainMs || !isInSync) return idlePlan(tick, next);
  const stop = { fence: state.fence + 1, atMs: nowMs, commandId: null };
  const stopping = {
    ...state,
    fence: stop.fence,
    handover: { ...handover, turn: { ...turn, stop } },
  };
  return planned(tick, stopping, stopAction(tick, node, stop.fence));
};

type Turn = NonNullable<Handover['turn']>;

/**
 * Waits for the graceful stop that was sent to a member. A stop that fails is reported, and not repeated. The member is
 * killed only if it hangs or runs out of memory, by an ordinary eviction.
 */
const followStop = (tick: PlanContext, known: Handover, turn: Turn): PlanAndState => {
  const { turn: _, ...handover } = known;
  const { policy, state, nodes, observation } = tick;
  const { nowMs } = observation;
  const { fence = 0, atMs = 0, commandId = null } = turn.stop ?? {};
  const node = nodes.find(isSame(turn));
  const hasEnded = node === undefined || (!node.facts.isListed && !node.facts.isResponsive);
  if (hasEnded && node !== undefined && state.retirement?.instanceId === node.instanceId) {
    // The stop is the one that the member's graceful replacement was heading for, so that goes on from here.
    const how = { begunBy: 'retirement', orderId: state.retirement.orderId } as const;
    return beginEvictionAfterStop({ ...tick, state: { ...state, handover } }, node, how);
  }
  if (hasEnded) {
    // A Spot instance with an interruption notice is still `InService`. It is replaced now, so that its successor
    // starts at once.
    const isInService = instanceIn(observation, turn.instanceId)?.lifecycle === 'InService';
    const { instanceId } = turn;
    const refusals = blocksFor(tick, { kind: 'replace', purpose: 'handover', instanceId });
    const isDue = isInService && refusals.length === 0 && nowMs < atMs + policy.stopDeadlineMs;
    return isDue
      ? planned(tick, state, { kind: 'replace', target: targetOf(turn), shrink: false })
      : idlePlan(tick, { ...state, handover });
  }
  const status = stopStatusOf(tick, { commandId, phaseSinceMs: atMs });
  // The other members' time runs out meanwhile, so a stop that SSM does not accept is given up early.
  if (status === 'unsent' ? nowMs >= atMs + COMMAND_EXPIRY_MS : status !== 'pending')
    return idlePlan(tick, { ...state, handover: { ...handover, problem: 'stopFailed' } });
  return status === 'unsent' && stopRefusals(tick, node).length === 0
    ? planned(tick, state, stopAction(tick, node, fence))
    : idlePlan(tick, state);
};

const planned = (tick: PlanContext, state: State, act: Action): PlanAndState =>
  actionPlan(tick, state, [act], 'hand the data over before AWS takes several members away');

export const withHandoverOutcome = (state: State, outcome: ActionOutcome): State => {
  const { handover } = state;
  const turn = handover?.turn;
  if (handover === undefined || turn?.stop === undefined) return state;
  if (outcome.kind !== 'stop' || !isSame(turn)(outcome)) return state;
  const stop = { ...turn.stop, commandId: outcome.commandId };
  return { ...state, handover: { ...handover, turn: { ...turn, stop } } };
};
