/** What AWS reports about a group and its instances. */

import type { Fallible } from './fallible.ts';
import type { Address, InstanceId, InstanceRef } from './identity.ts';

/**
 * While nothing is wrong, the inventory is cached for this long, so a change in AWS may be seen this much later. It is
 * always read again before an action.
 */
export const INVENTORY_MAX_AGE_MS = 15_000;

export type TargetState =
  | 'initial'
  | 'healthy'
  | 'unhealthy'
  | 'draining'
  | 'unused'
  | 'unavailable'
  /** The read was throttled or late, or returned a state that AWS added later. */
  | 'unread'
  /** A target group lacks the instance. Only diagnosis/optional-reads.ts gives this state, in place of `unknown`. */
  | 'unregistered'
  /** AWS reports nothing for the instance. In a decision, this means that the fleet has no target health to go by. */
  | 'unknown';

/** One instance of the fleet's group, as reported by AWS. */
export interface Instance {
  readonly instanceId: InstanceId;
  readonly address: Address;
  /** The instance's other addresses on any network interface, including public ones. Absent: none. */
  readonly otherAddresses?: readonly Address[];
  readonly zone: string;
  /** EC2 state: `pending`, `running`, `shutting-down`, `terminated`, `stopping`, `stopped`. */
  readonly ec2State: string;
  /** Auto Scaling lifecycle: `InService`, `Pending:Wait`, `Terminating`, ... Unknown words are tolerated. */
  readonly lifecycle: string;
  /** Quorate put the instance in Standby for a graceful replacement, so it does not count as leaving. */
  readonly isRetiring?: true;
  readonly launchedAtMs: number;
  /**
   * The instance carries the tag `quorate:fleet=<this fleet>`, which the opt-in tag rule (I11) requires for any action
   * on it.
   */
  readonly tagged: boolean;
  readonly target: TargetState;
  /** In every target group, the target is unhealthy because its health checks time out. Only alerts read this. */
  readonly isTargetSilent?: true;
  /** The target is healthy in one target group, although `target` shows a worse state in another. Only alerts read this. */
  readonly isPartlyRouted?: true;
  /** Auto Scaling has marked the instance `Unhealthy`. `ReplaceUnhealthy` will replace it even if it has recovered. */
  readonly isMarkedUnhealthy?: true;
  /** The SSM agent reported recently; `null` when AWS did not say. */
  readonly agentOnline: boolean | null;
  /** The problems that AWS reports for the instance. */
  readonly impairments: readonly Impairment[];
  /** The instance's status or its Spot request could not be read, so `impairments` may be incomplete. */
  readonly areImpairmentsUnread?: true;
  /** The instance is protected from Quorate by the tag `quorate:keep-until`. */
  readonly kept?: KeepProtection;
  /** `quorate rehearse` has marked the instance. Only reports read this: a rehearsal is remediated like any fault. */
  readonly isRehearsed?: true;
}

export interface KeepProtection {
  /** Who protects the instance and why, for display. */
  readonly reason: string;
  /** `null`: the end time cannot be parsed. */
  readonly untilMs: number | null;
}

/** An AWS report that an instance is unhealthy or will be taken away. */
export interface Impairment {
  readonly kind: 'systemStatus' | 'instanceStatus' | 'scheduledEvent' | 'spotNotice';
  /** AWS's code: `impaired`, `instance-retirement`, `marked-for-termination`, ... */
  readonly code: string;
  /** When AWS acts on it; `null` when it does not say. */
  readonly atMs: number | null;
}

/**
 * A change to the group that somebody else has in progress. Quorate must not interfere with it, under the
 * operator-control rule (I5).
 */
export interface OtherActor {
  readonly kind: 'instanceRefresh' | 'suspendedProcess' | 'deployment';
  /** The refresh, process or tag concerned, for display. */
  readonly detail: string;
}

export interface ActiveRefresh {
  readonly id: string;
  readonly group: string;
  readonly region: string;
  /** The refresh or its rollback will replace further instances: it is neither baking nor being cancelled. */
  readonly isAdvancing: boolean;
  readonly startedAtMs: number;
  /** When the rollback began, which replaces the instances that the refresh has deployed. Absent: there is none. */
  readonly rollbackAtMs?: number;
  /** The strategy is `ReplaceRootVolume`, which reboots each instance and launches none. */
  readonly replacesRootVolume?: true;
  /** How long the refresh waits for a new instance to warm up before it takes the next old one. */
  readonly warmupMs: number;
  /** Absent: the refresh replaces one instance at a time. */
  readonly batch?: RefreshBatch;
}

export interface RefreshBatch {
  /** The most instances that are terminated together. */
  readonly size: number;
  /** The fewest instances that are in service meanwhile, old or new. */
  readonly staying: number;
}

/** What Auto Scaling says about a group that lacks instances, or is terminating some. It only explains messages. */
export interface Scaling {
  readonly group: string;
  readonly region: string;
  /** The CloudFormation stack that the group belongs to. */
  readonly stack?: string;
  /** Why the last launch failed. */
  readonly launchFailure?: string;
  /** What the latest unfinished termination responds to: "a user request", "an instance refresh", ... */
  readonly terminationCause?: string;
}

export interface Inventory {
  readonly readAtMs: number;
  /** Present for a fleet that selects its group by tag (group-by-tag.ts). */
  readonly following?: {
    /** The group that this inventory describes. */
    readonly group: string;
    /** The group that receives traffic, or why that is not clear. */
    readonly traffic: Fallible<string>;
  };
  readonly groupTagged: boolean;
  readonly desired: number;
  /** The group's MaxSize. */
  readonly max: number;
  /** The group's MinSize. */
  readonly min: number;
  /** Auto Scaling processes that are suspended now, by Quorate or by others. */
  readonly suspended: readonly string[];
  /** Auto Scaling marks instances that the load balancer finds unhealthy (health check type ELB). */
  readonly isCheckedByBalancer?: true;
  /** The group's health check grace period. Absent: it is 0. */
  readonly healthCheckGraceMs?: number;
  /** The longest health check timeout of the group's target groups. Absent: it has none, or they cannot be read. */
  readonly healthCheckTimeoutMs?: number;
  /** How long an unhealthy target of those groups must pass its checks to be healthy again. Absent in the same cases. */
  readonly healthCheckRecoveryMs?: number;
  /** The longest time for which a target of those groups can fail its checks and stay healthy. Absent in the same cases. */
  readonly healthCheckDetectionMs?: number;
  /** A target group is attached to the group, and exists. */
  readonly hasTargetGroup?: true;
  /**
   * One of the group's target groups is used by a Network Load Balancer, which takes minutes to register a target. The
   * field is also set if the type of load balancer is unknown.
   */
  readonly mayRegisterSlowly?: true;
  /** Cross-zone load balancing is off for one of the target groups, or that setting cannot be read. */
  readonly isZonal?: true;
  readonly otherActors: readonly OtherActor[];
  /** Absent while the group has all its instances, and terminates none. */
  readonly scaling?: Scaling;
  /** The active instance refresh. Absent: there is none, or it cannot be read. */
  readonly refresh?: ActiveRefresh;
  /** The longest deregistration delay of the group's target groups. Absent: not known. */
  readonly deregistrationDelayMs?: number;
  /**
   * Terminated instances that Auto Scaling no longer lists. The Hazelcast cluster may still list their members, and
   * then waits for them in vain.
   */
  readonly departed: readonly InstanceId[];
  readonly instances: readonly Instance[];
  /** The instances that model/quarantines.ts has taken out of `instances`. Absent: none. */
  readonly quarantined?: readonly Instance[];
  /**
   * Instances that Auto Scaling lists but EC2 does not describe, perhaps only because they are new. This does not show
   * that they are gone. The field is absent if there are none.
   */
  readonly unread?: readonly InstanceId[];
  /** Known instances that EC2 runs but Auto Scaling no longer lists: detached, or missing from a response. Absent: none. */
  readonly outside?: readonly InstanceId[];
  /** The load balancer's private addresses, for the probers' self-test; `null`: unknown in this tick. */
  readonly balancerAddresses: readonly Address[] | null;
}

/** Whether EC2 has reassigned the target's address to another instance. */
export const isReused = ({ instances }: Inventory, { instanceId, address }: InstanceRef): boolean =>
  instances.some((each) => each.address === address && each.instanceId !== instanceId);

const STANDBY = /^(Entering)?Standby$/;

/**
 * Marks the instance that Quorate put in Standby for a graceful replacement. Auto Scaling neither counts it nor routes
 * requests to it, but it remains a cluster member. An instance that others put in Standby counts as leaving.
 */
export const withOwnStandby = (
  inventory: Inventory,
  retirement: Pick<InstanceRef, 'instanceId'> | null,
): Inventory => ({
  ...inventory,
  instances: inventory.instances.map((each) =>
    each.instanceId === retirement?.instanceId && STANDBY.test(each.lifecycle) ? { ...each, isRetiring: true } : each,
  ),
});

/** Somebody else put the instance in Standby. The inventory must have passed through `withOwnStandby`. */
export const isInForeignStandby = ({ lifecycle, isRetiring }: Instance): boolean =>
  isRetiring !== true && STANDBY.test(lifecycle);

/** An operator detached the instance from the group, and it still carries the fleet's tag. */
export const isDetached = ({ lifecycle }: Instance): boolean => lifecycle === 'Detached';

export const isInOwnStandby = ({ isRetiring }: Instance): boolean => isRetiring === true;

/**
 * Whether the instance that Quorate put in Standby has finished draining. Auto Scaling changes its state from
 * `EnteringStandby` to `Standby` only after the load balancer has drained it.
 */
export const isDrained = ({ lifecycle, isRetiring }: Instance): boolean =>
  isRetiring === true && lifecycle === 'Standby';
