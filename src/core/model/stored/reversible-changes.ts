/** The stored records of suspensions and deregistrations, which Quorate undoes later. */
import * as v from 'valibot';
import { Address, GroupColor, InstanceId } from '../observed/identity.ts';
import { type DataOf, Integer, Ms } from './fields.ts';

/** Quorate's suspension of Auto Scaling's health checks (reversible/protection.ts), stored as `still`. */
export const HealthCheckSuspension = v.looseObject({
  side: GroupColor,
  /** The processes that Quorate has suspended. Empty: none is suspended, as after the first failed round. */
  processes: v.array(v.string()),
  /** The last round that called for the suspension, for example because requests failed on several members. */
  badAtMs: Ms,
  /** When Quorate was last evicting or protecting a member; absent in rows of earlier versions. */
  curingAtMs: v.exactOptional(Ms),
  /** When an EventBridge schedule resumes the processes, unless Quorate does so earlier. */
  untilMs: Ms,
  /** How many consecutive calls to create that schedule timed out or were throttled. */
  scheduleMisses: v.exactOptional(Integer),
});
export type HealthCheckSuspension = DataOf<typeof HealthCheckSuspension>;

/**
 * A member outside the cluster that is deregistered until it recovers or is evicted (remediation/deregistered.ts). `untilMs`,
 * `askedAtMs`, `service` and `isStartedAgain` mirror the host's record for status and earlier versions only.
 */
export const DeregisteredMember = v.looseObject({
  instanceId: InstanceId,
  address: Address,
  failingSinceMs: v.number(),
  /** The end of the startup grace. */
  untilMs: v.number(),
  /** The load balancer has confirmed the deregistration. */
  isOut: v.boolean(),
  askedAtMs: v.number(),
  /** Always `null`. Earlier versions store their pending host query here. */
  commandId: v.nullable(v.string()),
  service: v.nullable(v.string()),
  isStartedAgain: v.optional(v.boolean(), false),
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
