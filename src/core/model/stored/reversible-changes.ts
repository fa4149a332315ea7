/** The stored records of suspensions and deregistrations, which Quorate undoes later. */
import * as v from 'valibot';
import { Address, GroupColor, InstanceId } from '../observed/identity.ts';
import { type DataOf, Integer, Ms } from './fields.ts';

/** Quorate's suspension of Auto Scaling's health checks (reversible/protection.ts), stored as `still`. */
export const HealthCheckSuspension = v.looseObject({
  side: GroupColor,
  /**
   * The Auto Scaling processes that Quorate has suspended. The list is empty while none is suspended yet, for example
   * after only one failed probe round.
   */
  processes: v.array(v.string()),
  /** The last round that called for the suspension, for example because requests failed on several members. */
  badAtMs: Ms,
  /** When Quorate was last evicting or protecting a member; absent in rows of earlier versions. */
  curingAtMs: v.exactOptional(Ms),
  /** When a member last failed Quorate's own application check. */
  checkFailedAtMs: v.exactOptional(Ms),
  /** When an EventBridge schedule resumes the processes, unless Quorate does so earlier. */
  untilMs: Ms,
  /** How many consecutive calls to create that schedule timed out or were throttled. */
  scheduleMisses: v.exactOptional(Integer),
});
export type HealthCheckSuspension = DataOf<typeof HealthCheckSuspension>;

/**
 * A member that has left the cluster, and is deregistered from the load balancer until it recovers or is evicted
 * (remediation/deregistered.ts).
 */
export const DeregisteredMember = v.looseObject({
  instanceId: InstanceId,
  address: Address,
  failingSinceMs: v.number(),
  /** The end of the startup grace. */
  untilMs: v.number(),
  /** The load balancer has confirmed or refused the deregistration, so it is not requested again. */
  isOut: v.boolean(),
  /** The deregistration failed or was skipped, so the member may still get requests. */
  isRefused: v.exactOptional(v.boolean()),
  /** The tick in which Quorate deregistered the member. Only the estimate of failing requests reads it. */
  outAtMs: v.exactOptional(v.number()),
  /** The state of its service, as its host last reported it while the member was failing. */
  service: v.nullable(v.string()),
  /** How many times the deregistration was requested. */
  deregistrations: v.exactOptional(v.number()),
  /** Somebody else had already deregistered the member, so Quorate does not register it again. */
  wasOut: v.exactOptional(v.boolean()),
  /** The member was deregistered within its tolerance (remediation/early-drain.ts). */
  isEarly: v.exactOptional(v.boolean()),
  /** A failover has killed the member. */
  isKilled: v.exactOptional(v.boolean()),
});
export type DeregisteredMember = DataOf<typeof DeregisteredMember>;

/** Whether the load balancer has accepted the member's deregistration. */
export const isConfirmedOut = ({ isOut, isRefused }: DeregisteredMember): boolean => isOut && isRefused !== true;
