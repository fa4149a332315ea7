/** Records the outcome of a plan's actions in the state. Actions that were planned but not attempted are dropped. */

import { runTimers, STOPPED_TIMERS } from './diagnosis/timers.ts';
import { withRoutingOutcome } from './failover/balancer-check.ts';
import { withReplicationOutcome } from './failover/sessions.ts';
import type { ActionOutcome, PlanOutcome } from './model/actions.ts';
import { begunTogetherOf, checkedTogetherOf, inFlightOf, withEviction } from './model/evictions.ts';
import { type InstanceId, isSame } from './model/observed/identity.ts';
import { withRestartOutcome } from './model/restarts.ts';
import { activeGroupState, type State, withNode } from './model/state.ts';
import { asUnconfirmed } from './model/stored/eviction.ts';
import type { Failover } from './model/stored/failover.ts';
import type { Policy } from './policy.ts';
import { withActionOutcome } from './remediation/operations/eviction-steps.ts';
import { withOutcome } from './remediation/operations/fence.ts';
import { withHandoverOutcome } from './remediation/operations/handover.ts';
import { withReplacementOutcome } from './remediation/operations/replacement.ts';
import { withWitnessedOutcome } from './remediation/operations/witnessed-kill.ts';
import { withQuarantineOutcome } from './remediation/quarantine/upkeep.ts';
import { withRegistrationOutcomes } from './remediation/reversible/registrations.ts';
import { withScheduleOutcome } from './remediation/reversible/suspension-records.ts';
import { withKill } from './safety/limits.ts';

/** @param policy sets how long the kill history is kept for the rate limit */
export const recordOutcome = (policy: Policy, state: State, outcome: PlanOutcome, nowMs: number): State => {
  switch (outcome.kind) {
    case 'prevented':
      return outcome.untouched ? withoutPlan(state) : withoutUnsentFences(state);
    case 'stoodDown':
      return afterCancellation(policy, state, outcome, nowMs);
    case 'acted':
      return afterActions(policy, state, outcome, nowMs);
  }
};

/**
 * Removes the evictions that were about to begin, and their unsent fences. If an operator commanded the eviction, the
 * command's stored result is removed too, so that the command is decided again.
 */
const withoutPlan = (state: State): State => {
  const inFlight = inFlightOf(state);
  if (inFlight === null) return state;
  const planned = new Set(begunTogetherOf(state).map(({ fence }) => fence));
  return {
    ...state,
    evictions: state.evictions.filter(({ fence }) => !planned.has(fence)),
    fences: state.fences.filter(({ fence }) => !planned.has(fence)),
    orders: state.orders.filter(({ id }) => id !== inFlight.orderId),
  };
};

/** Removes fences that were not sent to any host. */
const withoutUnsentFences = (state: State): State => ({
  ...state,
  fences: state.fences.filter(
    ({ hosts }) => !hosts.every(({ wanted, commandId }) => wanted === 'fence' && commandId === null),
  ),
});

const afterCancellation = (
  policy: Policy,
  before: State,
  { untouched, healthy }: Extract<PlanOutcome, { kind: 'stoodDown' }>,
  nowMs: number,
): State => {
  const inFlight = inFlightOf(before);
  if (inFlight === null) return before;
  const state = (healthy ?? [inFlight.instanceId]).reduce((next, id) => withGoodRound(policy, next, id, nowMs), before);
  // If an earlier tick may have acted already, the next tick resumes the eviction or rolls it back.
  return untouched ? withoutPlan(state) : withEviction(withoutUnsentFences(state), asUnconfirmed(inFlight));
};

const afterActions = (
  policy: Policy,
  state: State,
  { confirmed, outcomes }: Extract<PlanOutcome, { kind: 'acted' }>,
  nowMs: number,
): State => {
  const fences = state.fences.map((fence) => outcomes.reduce(withOutcome, fence));
  const retirement =
    state.retirement && outcomes.filter(isSame(state.retirement)).reduce(withReplacementOutcome, state.retirement);
  const failover = state.failover && outcomes.reduce(withFailoverOutcome, state.failover);
  const checked = confirmed ? checkedTogetherOf(state) : [];
  const evictions = state.evictions.map((eviction) => {
    const own = outcomes.filter(isSame(eviction));
    const isConfirmed = checked.includes(eviction);
    return own.reduce(withActionOutcome, isConfirmed ? { ...eviction, confirmedAtMs: nowMs } : eviction);
  });
  const updated = outcomes.reduce(
    (next, outcome) =>
      [
        withScheduleOutcome,
        withHandoverOutcome,
        withRestartOutcome,
        withWitnessedOutcome,
        withQuarantineOutcome,
      ].reduce((each, apply) => apply(each, outcome), next),
    withRegistrationOutcomes({ ...state, fences, retirement, failover, evictions }, outcomes),
  );
  return evictions.reduce<State>((next, eviction) => withKill(policy, next, eviction, nowMs), updated);
};

const withFailoverOutcome = (failover: Failover, outcome: ActionOutcome): Failover =>
  [withReplicationOutcome, withRoutingOutcome].reduce((next, apply) => apply(next, outcome), failover);

/** A final check that finds the member healthy counts as a successful probe round. */
const withGoodRound = (policy: Policy, state: State, instanceId: InstanceId, nowMs: number): State => {
  const node = activeGroupState(state).nodes[instanceId];
  if (node === undefined) return state;
  const { owed } = runTimers(policy, node, { verdict: 'works', byObserver: [] }, nowMs);
  return withNode(state, instanceId, { ...STOPPED_TIMERS, owed });
};
