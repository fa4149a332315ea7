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

/** A remedy that a degraded member got, for the remedy check and the rate limit (model/past-remedies.ts). */
export const TriedRemedy = v.looseObject({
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
  /** The spare follows a new process that failed while another member served. So no dependency was the cause. */
  isHostAtFault: OptionalTrue,
  /** The spare that has passed its check in the member's place, and when. */
  successor: v.exactOptional(v.looseObject({ instanceId: InstanceId, atMs: Ms })),
});
export type TriedRemedy = DataOf<typeof TriedRemedy>;

/** A member that keeps failing, as `status` and messages show it (alerting/degrading.ts). */
export const Degrading = v.looseObject({
  instanceId: InstanceId,
  /** A `Symptom`, and that in words. */
  symptom: v.string(),
  because: v.string(),
  isNetworkFault: OptionalTrue,
  sinceMs: Ms,
  seenAtMs: Ms,
  /** The part of its failure budget that it has spent. */
  spentPercent: v.number(),
  /** `restart` or `replacement`. Absent: no remedy is planned. */
  remedy: v.exactOptional(v.string()),
  /** When the remedy is expected if the symptom goes on. Absent: that cannot be estimated. */
  remedyAtMs: v.exactOptional(Ms),
});
export type Degrading = DataOf<typeof Degrading>;

/** The TCP handshakes that a member's host has lately lost (alerting/lost-handshakes.ts). */
export const LostHandshakes = v.looseObject({
  instanceId: InstanceId,
  /** By prober, how many more it has lost than a harmless rate explains. */
  excess: v.record(v.string(), v.number()),
  /** The first and the latest lost handshake that showed heavy loss. */
  heavy: v.exactOptional(v.looseObject({ sinceMs: Ms, atMs: Ms })),
});
export type LostHandshakes = DataOf<typeof LostHandshakes>;
