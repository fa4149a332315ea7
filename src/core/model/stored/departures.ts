/** The stored records of what Quorate does when AWS takes instances away. */
import * as v from 'valibot';
import { Address, GroupColor, InstanceId } from '../observed/identity.ts';
import { type DataOf, Integer, Ms, OptionalTrue } from './fields.ts';

/**
 * A handover: AWS has announced that it will terminate several members together, so Quorate stops them gracefully one
 * at a time to save their data (remediation/operations/handover.ts).
 */
export const Handover = v.looseObject({
  sinceMs: Ms,
  /** The members that are still to leave, and the size of the cluster. */
  leavers: v.array(InstanceId),
  members: Integer,
  /** The members have answered whether their backups are in sync. */
  isReadable: OptionalTrue,
  /** Why the data cannot be saved: a `HandoverProblem`. */
  problem: v.exactOptional(v.string()),
  /** The member that is being deregistered and stopped now. */
  turn: v.exactOptional(
    v.looseObject({
      instanceId: InstanceId,
      address: Address,
      /**
       * Since when the member has received no new requests. The field is absent until the load balancer has confirmed
       * the deregistration.
       */
      outSinceMs: v.exactOptional(Ms),
      /** Recorded before the stop is sent. `commandId` is `null` until SSM has accepted it. */
      stop: v.exactOptional(v.looseObject({ fence: Integer, atMs: Ms, commandId: v.nullable(v.string()) })),
    }),
  ),
});
export type Handover = DataOf<typeof Handover>;

/** Quorate's suspension of an instance refresh (remediation/operations/refresh-hold.ts). */
export const RefreshHold = v.looseObject({
  refreshId: v.string(),
  group: v.string(),
  region: v.string(),
  side: GroupColor,
  /**
   * The Auto Scaling processes that Quorate has suspended. An EventBridge schedule resumes them at `untilMs`, unless
   * Quorate does so earlier.
   */
  processes: v.array(v.string()),
  untilMs: Ms,
  scheduleMisses: v.exactOptional(Integer),
  /**
   * The state of the suspension. `asked`: Quorate has requested it. `held`: AWS shows it. `resumed`: an operator has
   * ended it. `over`: it is no longer needed.
   */
  status: v.string(),
  /** The new instances that have failed to join or to serve. */
  failed: v.array(InstanceId),
});
export type RefreshHold = DataOf<typeof RefreshHold>;

/** The instance refresh that is running, whether or not Quorate holds it. */
export const WatchedRefresh = v.looseObject({
  group: v.string(),
  region: v.string(),
  /** Set while it replaces several instances at a time. `isUnsafe`: one batch can take every copy of an entry. */
  batch: v.exactOptional(v.looseObject({ size: Integer, staying: Integer, isUnsafe: v.boolean() })),
  /** Its new members that have not served steadily yet. */
  awaited: v.array(
    v.looseObject({
      instanceId: InstanceId,
      /** When the member last did not serve. */
      atMs: Ms,
      /** Set once it has joined and does not serve, while an old member does. `cause` is `application` or `traffic`. */
      fault: v.exactOptional(v.looseObject({ cause: v.string(), sinceMs: Ms, isOverdue: v.boolean() })),
    }),
  ),
});
export type WatchedRefresh = DataOf<typeof WatchedRefresh>;

export const isHolding = (hold: RefreshHold | undefined): hold is RefreshHold =>
  hold?.status === 'asked' || hold?.status === 'held';
