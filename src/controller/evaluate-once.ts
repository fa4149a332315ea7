/**
 * A dry run of one tick for an operator: it reads and decides everything, but commits nothing and takes no action.
 *
 * The state comes from the stored row, so the dry run uses the same tolerance timers and confirmed member lists as the
 * running control loop. The last few seconds may be missing, because a state without significant changes is written
 * only every 5 s.
 */

import { policyInForce } from '../core/derived/policy-in-force.ts';
import type { RequiredFailoverReads } from '../core/diagnosis/extra-probes.ts';
import type { Observation } from '../core/model/observation.ts';
import { INITIAL_STATE, type State } from '../core/model/state.ts';
import type { Policy } from '../core/policy.ts';
import { type StepResult, step } from '../core/step.ts';
import { InventoryCache } from './inventory-cache.ts';
import { createMemoryTrendStore } from './memory-trends.ts';
import { observe } from './observe.ts';
import type { Deps, Row } from './ports.ts';

/** An operator is waiting, so a store that takes longer than this counts as unreachable. */
const STORE_DEADLINE_MS = 3_000;

export interface Watchable {
  readonly name: string;
  readonly policy: Policy;
  readonly deps: Deps;
  /** The maps that are replicated to the other group in a failover. `null`: none. */
  readonly sessions: { readonly maps: readonly string[]; readonly entriesPerS?: number } | null;
}

export interface FleetEvaluation {
  readonly fleet: string;
  /** The policy in force. */
  readonly policy: Policy;
  readonly row: Row;
  /** The row's state, or the initial state of a fleet that was never watched. */
  readonly before: State;
  readonly observation: Observation;
  readonly decision: StepResult;
}

/** @throws StoreUnavailable, StateUnreadable */
export const loadRow = async ({ name, deps }: Watchable): Promise<Row> =>
  await deps.store.load(name, AbortSignal.timeout(STORE_DEADLINE_MS));

/**
 * Observes the fleet and decides as one tick would.
 *
 * @param needs what to read about the inactive group. If absent, the state determines that.
 * @throws StoreUnavailable, StateUnreadable
 */
export const evaluateOnce = async (fleet: Watchable, needs?: RequiredFailoverReads): Promise<FleetEvaluation> => {
  const row = await loadRow(fleet);
  const notes = createMemoryTrendStore(fleet.deps.store, fleet.name);
  const before = row.state === null ? INITIAL_STATE : await notes.recall(row.state);
  const observation = await observeOnce(fleet, row, needs);
  const policy = policyInForce(fleet.policy, before);
  return {
    fleet: fleet.name,
    policy,
    row,
    before,
    observation,
    decision: step(policy, before, observation),
  };
};

/** Performs the reads of one tick. It needs no store: without a state, the fleet is observed as if it were new. */
export const observeOnce = async (
  { name, policy, deps }: Watchable,
  { state, pause, orders }: Pick<Row, 'state' | 'pause' | 'orders'>,
  needs?: RequiredFailoverReads,
): Promise<Observation> => {
  const dueAtMs = deps.clock.nowMs();
  const context = {
    fleet: name,
    policy,
    deps,
    cache: new InventoryCache(),
    dueAtMs,
    pause,
    orders,
    isSingleLook: true,
  };
  const before = state ?? INITIAL_STATE;
  return await observe(needs === undefined ? context : { ...context, needs }, before);
};
