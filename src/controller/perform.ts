/** Performs the actions of a committed plan, with as few calls as possible, so that the next tick starts on time. */

import type { Action, ActionOutcome, ActionResult } from '../core/model/actions.ts';
import type { State } from '../core/model/state.ts';
import type { Batch, Deps } from './ports.ts';
import { isRestoringAction, type PreconditionFailure } from './preconditions.ts';
import { withReachedPort } from './reached-port.ts';

/** The deadline of one mutating call. AWS responds in well under a second; a lost response is recorded as `unknown`. */
const ACTION_DEADLINE_MS = 3_000;
/**
 * The most calls of one kind that a tick makes for single members. They run one after another, and no member is probed
 * meanwhile. The planners repeat the postponed ones.
 */
const CALLS_PER_KIND_MAX = 10;

interface CheckedActions {
  readonly acts: readonly Action[];
  /** The refusal from the fresh AWS readings, if any. */
  readonly refusal: PreconditionFailure | null;
  /** Every call must have ended by then, because the lease expires. */
  readonly untilMs: number;
}

/** Performs the actions in order, with one attempt each. @returns their outcomes, in the same order */
export const perform = async (
  deps: Deps,
  state: State,
  { acts, refusal, untilMs }: CheckedActions,
): Promise<readonly ActionOutcome[]> => {
  const { actuator, clock } = deps;
  const callOf = (act: Action): string | Action => (actuator.performBatch && batchKeyOf(act)) || act;
  const results = new Map<Action, ActionResult | undefined>();
  const made = new Map<Action['kind'], number>();
  for (const batch of Map.groupBy(acts, callOf).values()) {
    const [first] = batch;
    if (first === undefined) continue;
    const ms = Math.min(untilMs - clock.nowMs(), ACTION_DEADLINE_MS);
    const late = ms > 0 ? null : 'the lease was about to end';
    const why = refusal === null || isRestoringAction(first) ? late : `${refusal.rail}: ${refusal.reason}`;
    const count = (made.get(first.kind) ?? 0) + 1;
    made.set(first.kind, count);
    const own =
      why !== null
        ? batch.map((each) => deferred(each, clock.nowMs(), why))
        : count > CALLS_PER_KIND_MAX && 'target' in first
          ? batch.map((each) => postponed(each, clock.nowMs()))
          : await call(deps, state, [first, ...batch.slice(1)], AbortSignal.timeout(ms));
    for (const [at, each] of batch.entries()) results.set(each, own[at]);
  }
  return acts.map((act) => ({
    ...(results.get(act) ?? deferred(act, clock.nowMs(), 'it has no result')),
    instanceId: 'target' in act ? act.target.instanceId : null,
    fence: 'fence' in act ? act.fence : null,
    hosts: 'hosts' in act ? act.hosts : [],
    ...(act.kind === 'suspend' && { side: act.side }),
  }));
};

/** Actions with the same key differ only in their member, and can share a call. */
const batchKeyOf = (act: Action): string | null => {
  if (act.kind === 'deregister') return act.kind;
  if (act.kind !== 'fence' && act.kind !== 'lift') return null;
  return [act.kind, act.notAfterMs, act.kind === 'fence' && act.untilMs, act.seats, ...act.hosts].join(' ');
};

/** Only actions with the same key are grouped. */
const isBatch = (acts: readonly Action[]): acts is Batch => acts.length > 1;

const call = async (
  { actuator }: Deps,
  state: State,
  batch: readonly [Action, ...Action[]],
  signal: AbortSignal,
): Promise<readonly ActionResult[]> => {
  const { active: side, following } = state;
  if (isBatch(batch) && actuator.performBatch)
    return await actuator.performBatch(batch, side, signal, following?.group);
  const act = withReachedPort(batch[0], state);
  if (act.kind !== 'ask') return [await actuator.perform(act, side, signal, following?.group)];
  const asked = await actuator.ask?.(act, side, signal);
  return [asked ?? { ...deferred(act, 0, 'hosts cannot be asked'), outcome: 'skipped' }];
};

const deferred = ({ kind }: Action, nowMs: number, detail: string): ActionResult => ({
  kind,
  startedAtMs: nowMs,
  finishedAtMs: nowMs,
  outcome: 'deferred',
  detail,
  commandId: null,
});

const postponed = (act: Action, nowMs: number): ActionResult => ({
  ...deferred(act, nowMs, 'postponed to a later tick'),
  isPostponed: true,
});
