/**
 * The stored records of the optional remedies: restarts in place, kills that the host confirms, and the history of
 * silences. Earlier versions ignore these records, and replace a member that stays down.
 */
import * as v from 'valibot';
import { Address, InstanceId } from '../observed/identity.ts';
import { type DataOf, Integer, Ms, OptionalTrue } from './fields.ts';

/**
 * The restart of a member on its own host (remediation/operations/restart.ts). The record is kept for an hour. If the member fails
 * again in that time, its instance is replaced.
 */
export const Restart = v.looseObject({
  instanceId: InstanceId,
  address: Address,
  fence: Integer,
  /** Why the member is restarted: it was `killed` or `degraded`, it `crashed`, its host `rebooted` without starting it, or an operator `commanded` it. */
  cause: v.string(),
  orderId: v.nullable(v.string()),
  startedAtMs: Ms,
  /**
   * The phases in order are `drain`, `stop`, `start`, `join`, and then `rejoined` or `failed`. Only a member that
   * still runs has the first two.
   */
  phase: v.string(),
  phaseSinceMs: Ms,
  /** The SSM command of this phase; `null` until SSM has accepted it. */
  commandId: v.nullable(v.string()),
  /**
   * Set in the phase `rejoined` until the member serves requests: the time at which the restart fails if it still does
   * not. This is no phase of its own, because earlier versions would take an unknown phase for `drain`.
   */
  servingDueAtMs: v.exactOptional(Ms),
  /** The member was healthy when its restart was commanded. */
  isPlanned: OptionalTrue,
  /** The member was killed together with others (remediation/triggers/hung-majority.ts). */
  isOfMajority: OptionalTrue,
  /** For a degraded member: its `Symptom`, the `RemedyKind`, and the reason for display. */
  remedy: v.exactOptional(
    v.looseObject({
      symptom: v.string(),
      kind: v.string(),
      because: v.exactOptional(v.string()),
      /** The application answers nothing, so its stop is not awaited once the member has left the cluster. */
      isSilent: OptionalTrue,
    }),
  ),
  /** For a failing application: how many starts have failed, and when the next one is due. */
  retry: v.exactOptional(v.looseObject({ count: Integer, atMs: Ms })),
  /** Why the restart failed. */
  detail: v.exactOptional(v.string()),
});
export type Restart = DataOf<typeof Restart>;

/**
 * A conditional kill, sent before the member's tolerance has ended. The host carries it out only if it also finds the
 * process unresponsive (remediation/operations/witnessed-kill.ts).
 */
export const WitnessedKill = v.looseObject({
  instanceId: InstanceId,
  address: Address,
  fence: Integer,
  failingSinceMs: Ms,
  notAfterMs: Ms,
  commandId: v.nullable(v.string()),
  /** The host decides when the whole tolerance ends, and kills a busy process too. Absent: it decides after the short one. */
  isTimed: OptionalTrue,
  /** With `isTimed`: the host decides after the short tolerance, because the member has had a long pause before. */
  isSecondPause: OptionalTrue,
  /** The host quarantines the member instead of killing it. */
  isQuarantine: OptionalTrue,
});
export type WitnessedKill = DataOf<typeof WitnessedKill>;

const Silence = v.looseObject({
  instanceId: InstanceId,
  endedAtMs: Ms,
  lastedMs: v.number(),
  /** Several probers reached the host and got no answer, so the cause was not their own path. Only in `recent`. */
  isConfirmed: OptionalTrue,
});

/**
 * The silences that ended by themselves: periods in which a member did not answer, such as GC pauses
 * (diagnosis/silences.ts).
 */
export const Silences = v.looseObject({
  /** Since when the fleet has been probed every few seconds, without a gap of an hour. */
  watchedSinceMs: Ms,
  /**
   * The silences of the last 30 days that are longer than every later one, oldest first. So the first entry is the
   * longest, and the last is the most recent.
   */
  longest: v.array(Silence),
  /** The silences that ended in the last 10 minutes. */
  recent: v.array(Silence),
});
export type Silences = DataOf<typeof Silences>;
