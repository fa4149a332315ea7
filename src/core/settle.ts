/** Records the result of a plan: what each act came to. Acts that were planned and not tried are forgotten. */

import type { Outcome } from './acts.ts';
import { withScheduleOutcome } from './auto-scaling.ts';
import { asidesAfter, isUndone } from './evict/aside.ts';
import { withOutcome } from './evict/fence.ts';
import { record } from './evict/ladder.ts';
import { withRetirementOutcome } from './evict/replacement.ts';
import { inFlightOf, withEviction, withoutEviction } from './evictions.ts';
import { withCourierOutcome } from './failover/sessions.ts';
import { runTimers, STOPPED_TIMERS } from './judge/timers.ts';
import { isSame } from './observation.ts';
import type { Policy } from './policy.ts';
import { activeSide, asUnconfirmed, type Eviction, rungOf, type State, withNode } from './state.ts';

/** @param policy for the length of the kill history that budgets need */
export const settle = (policy: Policy, state: State, outcome: Outcome, nowMs: number): State => {
  switch (outcome.kind) {
    case 'prevented':
      return outcome.untouched ? withoutPlan(state) : withoutUnasked(state);
    case 'stoodDown':
      return stoodDown(policy, state, { untouched: outcome.untouched, nowMs });
    case 'acted':
      return acted(policy, state, outcome, nowMs);
  }
};

/** Without the eviction that was about to begin and its fence, which no host was asked for. Its order is decided again. */
const withoutPlan = (state: State): State => {
  const inFlight = inFlightOf(state);
  if (inFlight === null) return state;
  return {
    ...withoutEviction(state, inFlight),
    fences: state.fences.filter(({ fence }) => fence !== inFlight.fence),
    orders: state.orders.filter(({ id }) => id !== inFlight.orderId),
  };
};

/** Without fences that no host was asked for. */
const withoutUnasked = (state: State): State => ({
  ...state,
  fences: state.fences.filter(
    ({ hosts }) =>
      !hosts.every(({ wanted, commandId }) => wanted === 'fence' && commandId === null),
  ),
});

const stoodDown = (
  policy: Policy,
  before: State,
  { untouched, nowMs }: { readonly untouched: boolean; readonly nowMs: number },
): State => {
  const inFlight = inFlightOf(before);
  if (inFlight === null) return before;
  const state = withGoodRound(policy, before, inFlight, nowMs);
  // What an earlier tick may have begun is undone or taken up by the next one.
  return untouched
    ? withoutPlan(state)
    : withEviction(withoutUnasked(state), asUnconfirmed(inFlight));
};

const acted = (
  policy: Policy,
  state: State,
  { confirmed, outcomes }: Extract<Outcome, { kind: 'acted' }>,
  nowMs: number,
): State => {
  const fences = state.fences.map((fence) => outcomes.reduce(withOutcome, fence));
  const retirement = state.retirement && outcomes.reduce(withRetirementOutcome, state.retirement);
  const failover = state.failover && outcomes.reduce(withCourierOutcome, state.failover);
  const aside = asidesAfter(state.aside, outcomes);
  const still = state.still && outcomes.reduce(withScheduleOutcome, state.still);
  const evictions = state.evictions.flatMap((eviction) => {
    const own = outcomes.filter(isSame(eviction));
    if (own.some(isUndone)) return [];
    // The last look was at the victim of the eviction in flight.
    const isConfirmed = confirmed && eviction.isFinishing !== true;
    return [own.reduce(record, isConfirmed ? { ...eviction, confirmedAtMs: nowMs } : eviction)];
  });
  const told = { ...state, fences, retirement, failover, evictions, aside, still };
  return evictions.reduce<State>((next, eviction) => withKill(policy, next, eviction, nowMs), told);
};

/** A last look that finds the member working counts as a good round. */
const withGoodRound = (
  policy: Policy,
  state: State,
  { instanceId }: Eviction,
  nowMs: number,
): State => {
  const node = activeSide(state).nodes[instanceId];
  if (node === undefined) return state;
  const { owed } = runTimers(policy, node, { verdict: 'works', byObserver: [] }, nowMs);
  return withNode(state, instanceId, { ...STOPPED_TIMERS, owed });
};

/** Counts the kill of an eviction once. */
const withKill = (policy: Policy, state: State, eviction: Eviction, nowMs: number): State => {
  const { instanceId, startedAtMs, failingSinceMs } = eviction;
  const keptMs = Math.max(policy.seatBudgetWindowMs, policy.fleetBudgetWindowMs, policy.cooldownMs);
  const kill = rungOf(eviction, 'kill');
  // An older kill was counted, and may have been forgotten since.
  if (kill === undefined || nowMs - kill.startedAtMs >= keptMs) return state;
  if (state.kills.some((each) => isSame(eviction)(each) && each.atMs >= startedAtMs)) return state;
  const seat = activeSide(state).seats.find(isSame(eviction))?.seat ?? null;
  const kills = state.kills.filter(({ atMs }) => nowMs - atMs < keptMs);
  return { ...state, kills: [...kills, { atMs: nowMs, seat, instanceId, failingSinceMs }] };
};
