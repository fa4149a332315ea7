/**
 * The options with which a scenario configures its test environment (`World`), and the network that the environment's
 * resources share.
 */
import type { UserData } from '../../hosts/user-data.ts';
import type { Zone } from '../../run/interfaces.ts';

/** The timing of the load balancer's health check. */
export interface CheckTiming {
  readonly intervalS: number;
  readonly timeoutS: number;
  readonly healthyCount: number;
  readonly unhealthyCount: number;
}

export interface WorldOptions {
  /** The desired and minimum capacity; the maximum is twice that. Default 3. */
  readonly size?: number;
  /** The default is 300 seconds, as on AWS. */
  readonly deregistrationDelayS?: number;
  /** `EC2` (default) or `ELB`. */
  readonly healthCheckType?: string;
  readonly gracePeriodS?: number;
  /** The load balancer's health check; default `/health` on the application's port. */
  readonly healthCheck?: { readonly port: number; readonly path: string };
  /** The default is a check every 5 s, with a timeout of 2 s and thresholds of 2. */
  readonly checkTiming?: CheckTiming;
  /** Cookie stickiness of the target groups; default off. */
  readonly stickinessS?: number;
  /**
   * If `true`, the environment is not prepared for Quorate: resources have no tags, and no security group admits the
   * probers.
   */
  readonly isUnprepared?: boolean;
  /** The port that the members listen on, if it is not the usual one. */
  readonly memberPort?: number;
  /** Whether there is a bucket for session snapshots; default `false`. */
  readonly hasVault?: boolean;
  /** Adds an empty standby group, which no listener forwards to. By default there is no standby group. */
  readonly standby?: {
    /**
     * Extra user data for the standby group, which can also override the group's cluster name and discovery group
     * (lab/apps/member, Settings.java).
     */
    readonly userData?: UserData;
  };
}

export interface SecurityGroups {
  readonly nodes: string;
  readonly balancer: string;
  /** The security group of the functions in the VPC: the probers and session replication. */
  readonly observers: string;
}

export interface Net {
  readonly vpcId: string;
  readonly subnets: Readonly<Record<Zone, string>>;
  /** The load balancer's own subnets. */
  readonly balancerSubnets: Readonly<Record<Zone, string>>;
  readonly securityGroups: SecurityGroups;
}
