/**
 * An Auto Scaling group and its members, as stored by the lab. moto's own groups scale by themselves, and incorrectly.
 */
import type { Zone } from '../../run/interfaces.ts';
import type { Refresh } from './refresh-state.ts';

export type LifecycleState =
  | 'Pending'
  | 'Pending:Wait'
  | 'Pending:Proceed'
  | 'InService'
  | 'Terminating'
  | 'Terminating:Wait'
  | 'Terminating:Proceed'
  | 'Detaching'
  | 'EnteringStandby'
  | 'Standby';

export const PROCESSES = [
  'Launch',
  'Terminate',
  'AddToLoadBalancer',
  'AlarmNotification',
  'AZRebalance',
  'HealthCheck',
  'InstanceRefresh',
  'ReplaceUnhealthy',
  'ScheduledActions',
] as const;
export type Process = (typeof PROCESSES)[number];

/** Why a member is Unhealthy. The source determines how quickly it is replaced. */
export type UnhealthyCause = 'user' | 'ec2' | 'status' | 'event' | 'elb';

export interface GroupMember {
  readonly instanceId: string;
  readonly zone: Zone;
  readonly subnetId: string;
  lifecycle: LifecycleState;
  /** `null` while healthy. */
  unhealthy: UnhealthyCause | null;
  /** `null` before it is first in service. */
  inServiceAtMs: number | null;
  isProtected: boolean;
  /** When the instance stopped running in EC2; `null` while it runs. */
  goneSinceMs: number | null;
}

export interface Hook {
  readonly name: string;
  readonly transition: 'launching' | 'terminating';
  readonly heartbeatS: number;
  readonly defaultResult: 'CONTINUE' | 'ABANDON';
  readonly metadata: string | undefined;
}

export interface Tag {
  readonly key: string;
  readonly value: string;
  readonly propagate: boolean;
}

export interface Subnet {
  readonly id: string;
  readonly zone: Zone;
  readonly availabilityZone: string;
}

export interface Group {
  readonly name: string;
  readonly arn: string;
  readonly createdAtMs: number;
  launchTemplate: { readonly id: string; readonly name: string; readonly version: string };
  subnets: readonly Subnet[];
  min: number;
  max: number;
  desired: number;
  healthCheckType: string;
  gracePeriodS: number;
  /** The reason for each suspended process. */
  readonly suspended: Map<Process, string>;
  readonly hooks: Map<string, Hook>;
  readonly targetGroupArns: Set<string>;
  /** Classic Load Balancers that are attached. */
  readonly balancerNames: Set<string>;
  readonly tags: Map<string, Tag>;
  readonly members: Map<string, GroupMember>;
  /** Launches that EC2 has not answered yet, by subnet. */
  readonly launching: string[];
  isDeleting: boolean;
  /** The number of consecutive failed launches. */
  failedLaunches: number;
  /** No launch is attempted before this time. */
  launchAfterMs: number;
  /** When the group fell below its desired capacity; 0: it has never reached it, and launches without delay. */
  lackingSinceMs: number | null;
  /** When the desired capacity was last changed. */
  resizedAtMs: number;
  /** For each subnet whose zone had no capacity: until when other subnets are preferred. */
  readonly shunnedUntilMs: Map<string, number>;
  /** Newest first. */
  readonly refreshes: Refresh[];
  /** Instances above the desired capacity that a refresh asks for: 0 or 1. */
  surge: number;
}

export const isLeaving = (member: Pick<GroupMember, 'lifecycle'>): boolean =>
  member.lifecycle.startsWith('Terminating') || member.lifecycle === 'Detaching';

const isAway = (member: GroupMember): boolean =>
  isLeaving(member) || member.lifecycle === 'Standby' || member.lifecycle === 'EnteringStandby';

/** Members that count for the desired capacity. */
export const counted = (group: Group): readonly GroupMember[] =>
  [...group.members.values()].filter((member) => !isAway(member));

export const isPending = (member: GroupMember): boolean => member.lifecycle.startsWith('Pending');

export const capacity = (group: Group): number => counted(group).length + group.launching.length;

/** The capacity to maintain: the desired capacity, plus one while an instance refresh launches before it terminates. */
export const wantedCapacity = (group: Group): number => group.desired + group.surge;
