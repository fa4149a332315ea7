/** The stored records of members that answer, and still fail their users. Earlier versions ignore them. */
import * as v from 'valibot';
import { InstanceId } from '../observed/identity.ts';
import { type DataOf, Ms, OptionalTrue } from './fields.ts';

/** How much of its budget a member has spent on one symptom (diagnosis/failure-budget.ts). */
export const FailingTime = v.looseObject({
  /** The amount at `atMs`. The refill since then is computed, so that good time causes no writes. */
  spentMs: v.number(),
  /** The first round that showed the symptom since the member was last steady, and the latest one. */
  sinceMs: Ms,
  atMs: Ms,
  /** When the budget ran out. Absent: it has not, or the member has been steady since. */
  exhaustedAtMs: v.exactOptional(Ms),
});
export type FailingTime = DataOf<typeof FailingTime>;

/** A remedy that a degraded member got, for the remedy check and the rate limit (safety/tried-remedies.ts). */
export const TriedRemedy = v.looseObject({
  /** In a trial, the member that was restarted last. */
  instanceId: InstanceId,
  /** A `Symptom`. */
  symptom: v.string(),
  /** A `RemedyKind`. */
  kind: v.string(),
  atMs: Ms,
  /** When the remedy was last in progress, or a member last had its symptom. */
  seenAtMs: Ms,
  /** Another member on which the symptom has appeared since. */
  movedTo: v.exactOptional(InstanceId),
  /** Since when the restarted member's application has passed its check without a break. */
  servesSinceMs: v.exactOptional(Ms),
  /** All applications have served since, so a later failure of this member is a new one. */
  isResolved: OptionalTrue,
});
export type TriedRemedy = DataOf<typeof TriedRemedy>;
