/**
 * Only one eviction is in flight at a time. An eviction becomes "finishing" when it no longer has to block the next
 * one: once no member lists the victim, it harms nobody. Only its instance is left, which may drain for minutes (Auto
 * Scaling waits for the deregistration delay, 300 s by default).
 *
 * Members that fail together each get their own eviction, one per tick, provided that a source other than our probers
 * confirms the failure. Those that have vanished need not wait even for that (joint-eviction.ts).
 */

import { isTakenDown, killStateOf } from '../../facts/operation.ts';
import type { Upkeep } from '../../model/actions.ts';
import { type Action, blocksOf, type Plan, type PlanContext, type SafetyBlock } from '../../model/actions.ts';
import { type Diagnosis, isEvictable } from '../../model/diagnosis.ts';
import {
  asFinishing,
  asInFlight,
  finishingOf,
  inFlightOf,
  withEviction,
  withoutEviction,
} from '../../model/evictions.ts';
import { isSame } from '../../model/observed/identity.ts';
import type { State } from '../../model/state.ts';
import { type Eviction, evictionStepOf } from '../../model/stored/eviction.ts';
import { isBackingOff } from '../../safety/back-off.ts';
import { ruleOf } from '../../safety/names.ts';
import { blocksKept } from '../../safety/operator-intent.ts';
import { isInStartupGrace } from '../deregistered.ts';
import { planEviction } from './eviction.ts';
import { stateOfFence } from './fence.ts';

/**
 * Marks the eviction in flight as finishing if its victim is out of the cluster or protected, or if another member of
 * the same incident is due for eviction.
 */
export const releaseInFlightSlot = (tick: PlanContext): PlanContext => {
  const { state } = tick;
  const { retirement } = state;
  const inFlight = inFlightOf(state);
  if (inFlight === null) return tick;
  // An eviction that has not passed its final check has not removed a member from the cluster. So while it waits to
  // retry that check or its own undo, other evictions may go first.
  const isWaiting = inFlight.confirmedAtMs === null;
  if (isWaiting && !isBackingOff(state, inFlight.instanceId, tick.observation.nowMs)) return tick;
  // A graceful replacement is one operation, from launching the spare until no member lists the victim. No other
  // eviction may begin before that point.
  if (retirement !== null && !isPermanentlyOut(tick, inFlight)) return tick;
  const { plan } = planEviction(tick, inFlight);
  // The eviction stays in flight if it needs a final check, because finishing evictions do not get one.
  if (requiresFinalCheck(plan)) return tick;
  // A victim may be protected by a tag, by the safety gate, or because it was detached from the group. Its eviction
  // then makes no progress, and must not block other evictions.
  const isKept =
    blocksKept(tick.observation.inventory, inFlight.instanceId).length > 0 || blocksOf(plan).some(protectsVictim);
  // If the victim responds again while its kill is on the way, it was probably only frozen for a while. The other
  // failing member may recover in the same way, so its eviction is not started early.
  const hasRecovered = tick.nodes.find(isSame(inFlight))?.suspicion === null;
  const isNext = isKillSent(inFlight) && !hasRecovered && isOtherMemberDue(tick, inFlight);
  if (!isWaiting && !isKept && !isPermanentlyOut(tick, inFlight) && !isNext) return tick;
  return { ...tick, state: withEviction(state, asFinishing(inFlight)) };
};

const requiresFinalCheck = (plan: Plan): boolean => plan.kind === 'act' && plan.lastLook;

/**
 * Whether no member lists the victim and it cannot come back: its host has killed it, or its peers have fenced it. If
 * SSM never reports the kill, a closed port is accepted as evidence.
 */
const isPermanentlyOut = ({ state, facts, observation }: PlanContext, eviction: Eviction): boolean => {
  const fence = state.fences.find((each) => each.fence === eviction.fence);
  const isClosed = facts.members.get(eviction.instanceId)?.probes.port === 'closed';
  const isKilled = isTakenDown(killStateOf(eviction, observation)) || isClosed || eviction.wasQuarantined === true;
  const isFenced = fence !== undefined && stateOfFence(fence) === 'holds';
  return eviction.evictedAtMs !== null && (isKilled || isFenced);
};

/**
 * Whether the block comes from the safety gate (last copy, I13; remedy check, I14; restart grace, I15) or from the
 * victim having been detached from its group. These blocks can last indefinitely.
 */
const protectsVictim = ({ rail, code }: SafetyBlock): boolean =>
  ruleOf({ rail }).protectsData !== undefined || ruleOf({ rail }).isGrace === true || code === 'detached';

const isKillSent = (eviction: Eviction): boolean => (evictionStepOf(eviction, 'kill')?.commandId ?? null) !== null;

/**
 * Whether another member is due for eviction, was failing before this eviction began, and is confirmed as unhealthy by
 * a source other than our probers.
 */
const isOtherMemberDue = (tick: PlanContext, { instanceId, startedAtMs }: Eviction): boolean =>
  tick.nodes.some(
    (node) =>
      node.instanceId !== instanceId &&
      !isFinishing(tick, node) &&
      !isInStartupGrace(tick, node) &&
      isEvictable(node, tick.observation.nowMs) &&
      (node.suspicion?.sinceMs ?? startedAtMs) < startedAtMs &&
      node.facts.isConfirmed,
  );

export const isFinishing = ({ state }: PlanContext, { instanceId }: Pick<Diagnosis, 'instanceId'>): boolean =>
  finishingOf(state).some((each) => each.instanceId === instanceId);

/**
 * Advances the finishing evictions, with the same steps and safety rules as the eviction in flight. An eviction that
 * needs another final check becomes the one in flight as soon as there is no other.
 */
export const advanceFinishingEvictions = (tick: PlanContext, planned: State): Upkeep => {
  const acts: Action[] = [];
  const holds: SafetyBlock[] = [];
  let reason = '';
  let state = planned;
  for (const eviction of finishingOf(planned)) {
    const { plan, state: next } = planEviction({ ...tick, state }, eviction);
    if (requiresFinalCheck(plan)) {
      const isFree = inFlightOf(state) === null;
      if (isFree) state = withEviction(withoutEviction(state, eviction), asInFlight(eviction));
      continue;
    }
    holds.push(...blocksOf(plan).filter(protectsVictim));
    state = next;
    if (plan.kind === 'act') {
      acts.push(...plan.acts);
      reason = plan.reason;
    }
  }
  return { state, acts, holds, reason };
};
