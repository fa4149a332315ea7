/**
 * Evictions that no longer hold up the next one. Once the victim is off every list it hurts no other member: what is left is its
 * instance, which may drain for minutes (Auto Scaling waits for the deregistration delay, 300 s by default). Of several members that
 * fall sick together each gets its own eviction, one tick after the other, as far as a witness other than our own probers confirms it.
 */

import {
  type Act,
  blocksOf,
  type Hold,
  type Plan,
  type Planned,
  type Tick,
  type Upkeep,
} from '../acts.ts';
import {
  asFinishing,
  asInFlight,
  finishingOf,
  inFlightOf,
  withEviction,
  withoutEviction,
} from '../evictions.ts';
import { isRefusal } from '../judge/process.ts';
import { findingsOf } from '../judge/round.ts';
import { isIndependentlyConfirmed } from '../judge/witnesses.ts';
import { blocksKept } from '../safety/operator-intent.ts';
import { type Diagnosis, type Eviction, isEvictable, rungOf, type State } from '../state.ts';
import { isWaitedFor } from './aside.ts';
import { planEviction } from './eviction.ts';
import { stateOfFence } from './fence.ts';

/** The eviction in flight goes on beside others when its victim is out or kept, or when another member of the same incident is due. */
export const release = (tick: Tick): Tick => {
  const { state } = tick;
  const { retirement } = state;
  const inFlight = inFlightOf(state);
  if (inFlight === null || inFlight.confirmedAtMs === null) return tick;
  // What replaces a member in good order is one act, from the spare until no member lists it.
  if (retirement !== null && !isOut(tick, inFlight)) return tick;
  const { plan } = planEviction(tick, inFlight);
  // A last look is taken for the eviction in flight alone.
  if (needsLastLook(plan)) return tick;
  // A victim that is kept, or that the gate spares, stays where it is. It must not hold up other evictions.
  const isKept =
    blocksKept(tick.observation.inventory, inFlight.instanceId).length > 0 ||
    blocksOf(plan).some(isOfGate);
  const isNext = isKillAsked(inFlight) && isOtherDue(tick, inFlight);
  if (!isKept && !isOut(tick, inFlight) && !isNext) return tick;
  return { ...tick, state: withEviction(state, asFinishing(inFlight)) };
};

const needsLastLook = (plan: Plan): boolean => plan.kind === 'act' && plan.lastLook;

/**
 * No member lists the victim, and it cannot come back: its host has killed it, or its peers refuse it. Where SSM never reports the kill, a
 * closed port tells as much.
 */
const isOut = ({ state, observation }: Tick, eviction: Eviction): boolean => {
  const fence = state.fences.find((each) => each.fence === eviction.fence);
  const isClosed = findingsOf(eviction.instanceId, observation.rounds).some(isRefusal);
  const isObeyed = rungOf(eviction, 'kill')?.outcome === 'done' || isClosed;
  const isShutOut = fence !== undefined && stateOfFence(fence) === 'holds';
  return eviction.evictedAtMs !== null && (isObeyed || isShutOut);
};

const isOfGate = ({ rail }: Hold): boolean => rail === 'I13' || rail === 'I14' || rail === 'I15';

const isKillAsked = (eviction: Eviction): boolean =>
  (rungOf(eviction, 'kill')?.commandId ?? null) !== null;

/** Another member that has failed since before this eviction, and that others than our probers find sick, too. */
const isOtherDue = (tick: Tick, { instanceId, startedAtMs }: Eviction): boolean =>
  tick.nodes.some(
    (node) =>
      node.instanceId !== instanceId &&
      !isFinishing(tick, node) &&
      !isWaitedFor(tick, node) &&
      isEvictable(node, tick.observation.nowMs) &&
      (node.suspicion?.sinceMs ?? startedAtMs) < startedAtMs &&
      isIndependentlyConfirmed(tick, node),
  );

export const isFinishing = (
  { state }: Tick,
  { instanceId }: Pick<Diagnosis, 'instanceId'>,
): boolean => finishingOf(state).some((each) => each.instanceId === instanceId);

/** Each goes on by the same ladder and rails as the one in flight. One that needs another last look takes that place when it is free. */
export const finish = (tick: Tick, planned: State): Upkeep & Pick<Planned, 'state'> => {
  const acts: Act[] = [];
  const holds: Hold[] = [];
  let reason = '';
  let state = planned;
  for (const eviction of finishingOf(planned)) {
    const { plan, state: next } = planEviction({ ...tick, state }, eviction);
    if (needsLastLook(plan)) {
      const isFree = inFlightOf(state) === null;
      if (isFree) state = withEviction(withoutEviction(state, eviction), asInFlight(eviction));
      continue;
    }
    holds.push(...blocksOf(plan).filter(isOfGate));
    state = next;
    if (plan.kind === 'act') {
      acts.push(...plan.acts);
      reason = plan.reason;
    }
  }
  return { state, acts, holds, reason };
};
