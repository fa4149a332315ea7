/** Records the result of a plan: what each act came to. Acts that were planned and not tried are forgotten. */
import type { Outcome } from './acts.ts';
import { withScheduleOutcome } from './auto-scaling.ts';
import { asidesAfter, isUndone } from './evict/aside.ts';
import { withOutcome } from './evict/fence.ts';
import { record } from './evict/ladder.ts';
import { withRetirementOutcome } from './evict/replacement.ts';
import { withCourierOutcome } from './failover/sessions.ts';
import { runTimers, STOPPED_TIMERS } from './judge/timers.ts';
import { isSame } from './observation.ts';
import type { Policy } from './policy.ts';
import {
  activeSide,
  asUnconfirmed,
  type Eviction,
  type Kill,
  type State,
  withNode,
} from './state.ts';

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
const withoutPlan = (state: State): State => ({
  ...state,
  inFlight: null,
  fences: state.fences.filter(({ fence }) => fence !== state.inFlight?.fence),
  orders: state.orders.filter(({ id }) => id !== state.inFlight?.orderId),
});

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
  const { inFlight } = before;
  if (inFlight === null) return before;
  const state = withGoodRound(policy, before, inFlight, nowMs);
  // What an earlier tick may have begun is undone or taken up by the next one.
  return untouched
    ? withoutPlan(state)
    : { ...withoutUnasked(state), inFlight: asUnconfirmed(inFlight) };
};

const acted = (
  policy: Policy,
  state: State,
  { confirmed, outcomes }: Extract<Outcome, { kind: 'acted' }>,
  nowMs: number,
): State => {
  const { inFlight } = state;
  const fences = state.fences.map((fence) => outcomes.reduce(withOutcome, fence));
  const retirement = state.retirement && outcomes.reduce(withRetirementOutcome, state.retirement);
  const failover = state.failover && outcomes.reduce(withCourierOutcome, state.failover);
  const settled = (eviction: Eviction): Eviction =>
    outcomes.filter(isSame(eviction)).reduce(record, eviction);
  const isBack = (eviction: Eviction): boolean =>
    outcomes.some((each) => isUndone(each) && isSame(eviction)(each));
  const finishing = state.finishing.filter((each) => !isBack(each)).map(settled);
  const aside = asidesAfter(state.aside, outcomes);
  const still = state.still && outcomes.reduce(withScheduleOutcome, state.still);
  const told = { ...state, fences, retirement, failover, finishing, aside, still };
  if (inFlight === null) return told;
  if (isBack(inFlight)) return { ...told, inFlight: null };
  const isKill = inFlight.rungs.some(({ rung }) => rung === 'kill');
  const isCounted = state.kills.some(
    ({ instanceId, atMs }) => instanceId === inFlight.instanceId && atMs >= inFlight.startedAtMs,
  );
  return {
    ...told,
    inFlight: settled(confirmed ? { ...inFlight, confirmedAtMs: nowMs } : inFlight),
    kills: isKill && !isCounted ? withKill(policy, state, nowMs) : state.kills,
  };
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

const withKill = (policy: Policy, state: State, nowMs: number): readonly Kill[] => {
  const { kills, inFlight } = state;
  if (inFlight === null) return kills;
  const keptMs = Math.max(policy.seatBudgetWindowMs, policy.fleetBudgetWindowMs, policy.cooldownMs);
  const { seats } = activeSide(state);
  const seat = seats.find(isSame(inFlight))?.seat ?? null;
  return [
    ...kills.filter(({ atMs }) => nowMs - atMs < keptMs),
    { atMs: nowMs, seat, instanceId: inFlight.instanceId, failingSinceMs: inFlight.failingSinceMs },
  ];
};
