/** The stored records of application checks that are slow or fail, and of their remedies. Earlier versions ignore them. */
import * as v from 'valibot';
import { InstanceId } from '../observed/identity.ts';
import { type DataOf, Ms, OptionalTrue } from './fields.ts';

/** An application check that has lately missed the probe deadline (diagnosis/slow-checks.ts). */
export const SlowCheck = v.looseObject({
  /** The last round missed it too, and the member answers its other probes. The controller then repeats the check. */
  isDue: OptionalTrue,
  /** The `RepeatedCheck.result` of the last repeat. Absent: none has ended yet. */
  result: v.exactOptional(v.string()),
  /** When that repeat ended, or else when the check first missed the deadline. */
  atMs: Ms,
  /** In the tick of the first repeat that does not pass: the earliest time from which the check can have failed. */
  failsFromMs: v.exactOptional(Ms),
});
export type SlowCheck = DataOf<typeof SlowCheck>;

/** One failure of a member's application check. Passes of a few seconds do not end it (diagnosis/check-failures.ts). */
export const CheckFailure = v.looseObject({
  sinceMs: Ms,
  seenAtMs: Ms,
  /** The last answer was an error or a refusal, and not a timeout. */
  isError: OptionalTrue,
  /** Since when the load balancer has sent the member no requests. */
  idleSinceMs: v.exactOptional(Ms),
});
export type CheckFailure = DataOf<typeof CheckFailure>;

/** How far the remedy for one member's application has come (remediation/application/sequence.ts). */
const ApplicationRemedy = v.looseObject({
  instanceId: InstanceId,
  /** A `RemedyStep`, and when it began. */
  step: v.string(),
  sinceMs: Ms,
  /** The step that follows a drain unless the check passes, and its earliest time. Absent: no step is planned. */
  next: v.exactOptional(v.looseObject({ step: v.string(), atMs: Ms })),
  /** The check answers with an error, and the member gets no traffic. Operators get a notice, and time to object. */
  mayBeDeliberate: OptionalTrue,
  /** The member got traffic during this step, so Quorate deregisters it. */
  hadTraffic: OptionalTrue,
  /** Its restart is imminent, so Quorate deregisters it too. That also keeps Auto Scaling from replacing it first. */
  isRestartNear: OptionalTrue,
  /** The check has failed again each time that the member got traffic, so passing without traffic is no recovery. */
  isStuck: OptionalTrue,
  /** When other members' checks last failed along with this one. Absent: none did during this step. */
  sharedAtMs: v.exactOptional(Ms),
  /** Since when the restarted member, or its spare, has passed its check without a break. */
  passesSinceMs: v.exactOptional(Ms),
});
export type ApplicationRemedy = DataOf<typeof ApplicationRemedy>;

export const ApplicationRemedies = v.looseObject({
  members: v.array(ApplicationRemedy),
  /** The recent drains that were called off because their member alone had failed, and passed without traffic. */
  relapses: v.exactOptional(v.array(v.looseObject({ instanceId: InstanceId, atMs: Ms }))),
  /** The step that has helped one member while others still fail, and when it began. */
  helped: v.exactOptional(v.looseObject({ step: v.string(), sinceMs: Ms })),
  /** When the checks last showed load. `isProven`: a drain has shown it, and not only late answers. */
  load: v.exactOptional(v.looseObject({ seenAtMs: Ms, isProven: OptionalTrue })),
  /** When all checks last recovered together during a step. */
  recoveredTogetherAtMs: v.exactOptional(Ms),
});
export type ApplicationRemedies = DataOf<typeof ApplicationRemedies>;

/** In their order. After `givenUp`, Quorate only pages. */
export type RemedyStep = 'drain' | 'restart' | 'spare' | 'givenUp';
