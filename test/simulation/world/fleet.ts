/** The settings of a simulated fleet: its size, its times and its policy. */
import type { Policy } from '../../../src/core/policy.ts';
import { T0 } from '../../support/core/observations.ts';

/** Hazelcast's default heartbeat timeout up to version 3.8, which was also in effect in the original incident. */
export const HEARTBEAT_MS = 300_000;

export interface Size {
  readonly nodes: number;
  readonly bootMs: number;
  readonly heartbeatMs: number;
  /** How long re-replication takes after a change of the member list. */
  readonly resyncMs: number;
  /** The time from Auto Scaling's decision to terminate an instance until EC2 terminates it; default 8 s. */
  readonly drainMs?: number;
  /**
   * How long the load balancer takes to apply a deregistration, and to check a target that is registered again; default
   * 0.
   */
  readonly balancerLagMs?: number;
  /** Quorate cannot read target health, as without a target group. */
  readonly lacksTargetHealth?: boolean;
  /** The group's health check type is ELB. */
  readonly hasElbChecks?: boolean;
  /**
   * Adds a cluster member that runs outside the Auto Scaling group. With `data`, only that member holds data, and the
   * group's members are lite members.
   */
  readonly outsider?: 'peer' | 'data';
}

export interface Fleet extends Size {
  readonly seed: number;
  /** When the controller first probes the fleet, which has been healthy for an hour. */
  readonly startAtMs: number;
  /** The members report whether their backups are in sync. Hazelcast 2.x does not. */
  readonly reportsBackups: boolean;
  /** What follows a lost quorum: nothing, a page, a rebuild in place, or a failover to a standby. */
  readonly failover: 'never' | 'tell' | 'rebuild' | 'standby';
  /** The controller ticks once a minute. */
  readonly ticksRarely: boolean;
  readonly policy?: Partial<Policy>;
}

/** The default fleet for scripted stories, as opposed to randomly generated ones. */
export const HEALTHY_FLEET: Fleet = {
  nodes: 3,
  bootMs: 5_000,
  heartbeatMs: HEARTBEAT_MS,
  resyncMs: 2_000,
  seed: 0,
  startAtMs: T0,
  reportsBackups: true,
  failover: 'never',
  ticksRarely: false,
};

/** The assumptions of the lab's `--production` (lab/differences.md), and AWS's default deregistration delay. */
export const PRODUCTION = {
  bootMs: 105_000,
  drainMs: 300_000,
  balancerLagMs: 5_000,
} as const satisfies Partial<Fleet>;
