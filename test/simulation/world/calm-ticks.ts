/**
 * Skips the ticks in which a healthy fleet waits for its next fault. They are over half of all ticks in random stories,
 * and decide nothing. Ticking resumes at a time at which it would have ticked anyway, so every later action and message
 * keeps its time. search/calm-ticks.test.ts compares stories with and without skipping.
 */
import { INVENTORY_MAX_AGE_MS } from '../../../src/core/model/observed/inventory.ts';
import { awaitsDecision, quarantinesOf } from '../../../src/core/model/quarantines.ts';
import { activeGroupState, type State } from '../../../src/core/model/state.ts';
import { hasRecentFailures } from '../../../src/core/model/stored/group.ts';
import { operationsOf } from '../../../src/core/operations.ts';
import type { Policy } from '../../../src/core/policy.ts';
import type { Truth } from './world.ts';

/** How long the fleet must have been calm before a skip. A new member counts as stable after 10 s. */
const CALM_FOR_MS = 12_000;
/** Ticking resumes at least this long before the next change, so that the state holds fresh probe results again. */
const LEAD_MS = 3_000;

const isIdle = (state: State): boolean =>
  state.retained === undefined &&
  quarantinesOf(state).every((each) => awaitsDecision(each) || each.phase === 'terminate') &&
  state.aside.length + state.fences.length + operationsOf(state).length === 0 &&
  !Object.values(activeGroupState(state).nodes).some(hasRecentFailures);

/** A healthy fleet gets its closing message after 10 s, and its incident ends after 5 min (src/core/alerting). */
const CLOSING_MS = 10_000;
const INCIDENT_ENDS_MS = 300_000;

/** When the controller next does something for a healthy fleet; in the past if it does not count the fleet as healthy. */
const nextDutyAtMs = ({ told, incident, summary }: State): number =>
  Math.min(
    told === undefined ? Infinity : (told.wellSinceMs ?? 0) + CLOSING_MS,
    incident === undefined ? Infinity : (incident.quietSinceMs ?? 0) + INCIDENT_ENDS_MS,
    summary?.routingDueAtMs ?? Infinity,
  );

export class CalmTicks {
  /** The policy for the controller. It tolerates the gap before the tick that follows a skip. */
  readonly policy: Policy;
  /** Ticks are being skipped, so the stored state is older than it would be. */
  isSkipping = false;
  /** When the running invocation ends. */
  untilMs = 0;
  readonly #truth: Truth;
  readonly #readMs: number;
  #readAtMs = 0;
  #calmSinceMs = Infinity;
  #nextFaultAtMs = 0;

  /** @param readMs the duration of an inventory read, which delays all later ticks */
  constructor(truth: Truth, readMs: number) {
    this.#truth = truth;
    this.policy = { ...truth.policy };
    this.#readMs = readMs;
  }

  /** Rounds a duration up to whole ticks. */
  #inTicks(ms: number): number {
    return Math.ceil(ms / this.policy.tickEveryMs) * this.policy.tickEveryMs;
  }

  /** Call this when the controller begins to read the active group's inventory. */
  noteRead(): void {
    this.#readAtMs = this.#truth.nowMs;
  }

  /** Call this at the end of each tick. */
  noteTick(isCalm: boolean): void {
    const { nowMs, policy, nextFaultAtMs } = this.#truth;
    if (this.isSkipping) Object.assign(this.policy, policy);
    this.isSkipping = false;
    const isUnchanged = isCalm && nextFaultAtMs === this.#nextFaultAtMs && this.#truth.isSteady;
    this.#calmSinceMs = isUnchanged ? Math.min(this.#calmSinceMs, nowMs) : Infinity;
    this.#nextFaultAtMs = nextFaultAtMs;
  }

  #isWaiting(state: State | null): state is State {
    return this.#truth.nowMs - this.#calmSinceMs >= CALM_FOR_MS && state !== null && isIdle(state);
  }

  /** Whether no fault, action or message can follow any more. */
  isOver(state: State | null): boolean {
    return this.#nextFaultAtMs === Infinity && this.#isWaiting(state) && state.told === undefined;
  }

  /** When the controller wakes up from a sleep that it wants to end at `dueAtMs`. */
  wakeAtMs(dueAtMs: number, state: State | null): number {
    const { nowMs, nextFaultAtMs, groups, active } = this.#truth;
    if (!this.#isWaiting(state)) return dueAtMs;
    const changesAtMs = Math.min(nextFaultAtMs, nowMs + groups[active].data.resyncLeftMs);
    const latestMs = Math.min(changesAtMs - LEAD_MS, nextDutyAtMs(state));
    // A calm controller repeats the same ticks from one inventory read to the next, and each invocation begins anew.
    const nextReadMs = dueAtMs + this.#inTicks(Math.max(0, this.#readAtMs + INVENTORY_MAX_AGE_MS - dueAtMs));
    const cycleMs = this.#readMs + this.#inTicks(INVENTORY_MAX_AGE_MS - this.#readMs);
    const lastReadMs = latestMs < nextReadMs ? dueAtMs : latestMs - ((latestMs - nextReadMs) % cycleMs);
    const atMs = latestMs >= this.untilMs ? this.untilMs : lastReadMs;
    if (atMs <= dueAtMs) return dueAtMs;
    this.isSkipping = true;
    Object.assign(this.policy, { blindGapMs: Infinity, lateAfterMs: Infinity });
    return atMs;
  }
}
