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
  /** A repeat with the longest deadline got no answer either. */
  isUnanswered: OptionalTrue,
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
  /** Since the last late answer, the check has got an error, or no answer even within the longest deadline. */
  isBroken: OptionalTrue,
  /** The first error or silence since the last late answer. Absent: the check last answered late. */
  brokenSinceMs: v.exactOptional(Ms),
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
  /** The step that follows unless the check passes, and its earliest time. Absent: no step is planned. */
  next: v.exactOptional(v.looseObject({ step: v.string(), atMs: Ms })),
  /** The check answers with an error, and the member gets no traffic. Operators get a notice, and time to object. */
  mayBeDeliberate: OptionalTrue,
  /** The member got traffic during this step, so Quorate deregisters it. */
  hadTraffic: OptionalTrue,
  /** Its restart is imminent, so Quorate deregisters it too. That also keeps Auto Scaling from replacing it first. */
  isRestartNear: OptionalTrue,
  /** Users were hurt when the restart became imminent. It goes ahead, even if the load then eases for a moment. */
  isUrgent: OptionalTrue,
  /** When the first restart was found not to have helped, and how often the member has been restarted since. */
  failedAtMs: v.exactOptional(Ms),
  retries: v.exactOptional(v.number()),
  /** The check has failed again each time that the member got traffic, so passing without traffic is no recovery. */
  isStuck: OptionalTrue,
  /** When other members' checks last failed along with this one. Absent: none did during this step. */
  sharedAtMs: v.exactOptional(Ms),
  /** Since when the restarted member, or its spare, has had its check succeed without an error. */
  passesSinceMs: v.exactOptional(Ms),
});
export type ApplicationRemedy = DataOf<typeof ApplicationRemedy>;

export const ApplicationRemedies = v.looseObject({
  members: v.array(ApplicationRemedy),
  /** The recent drains that were called off because their member alone had failed, and passed without traffic. */
  relapses: v.exactOptional(v.array(v.looseObject({ instanceId: InstanceId, atMs: Ms }))),
  /** The step that has helped one member while others still fail, and when it began. */
  helped: v.exactOptional(v.looseObject({ step: v.string(), sinceMs: Ms })),
  load: v.exactOptional(
    v.looseObject({
      /** When the checks last showed load. */
      seenAtMs: Ms,
      /** When a drain last showed it, and not only late answers. */
      provenAtMs: v.exactOptional(Ms),
      /** The member whose check had failed longest when the load began. Absent: the load came first. */
      after: v.exactOptional(InstanceId),
    }),
  ),
});
export type ApplicationRemedies = DataOf<typeof ApplicationRemedies>;

/** In their order. After `spare` or `givenUp`, the member is restarted again while users are hurt. */
export type RemedyStep = 'drain' | 'restart' | 'spare' | 'givenUp';
