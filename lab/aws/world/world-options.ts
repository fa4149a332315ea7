/** What a scenario asks of its world, and the network that the world's parts share. */
import type { UserData } from '../../hosts/user-data.ts';
import type { Zone } from '../../run/interfaces.ts';

export interface WorldOptions {
  /** Desired, minimum; the maximum is twice that. Default 3. */
  readonly size?: number;
  /** Default: AWS's 300. */
  readonly deregistrationDelayS?: number;
  /** `EC2` (default) or `ELB`. */
  readonly healthCheckType?: string;
  readonly gracePeriodS?: number;
  /** What the load balancer asks of a target; default `/health` on the application's port. */
  readonly healthCheck?: { readonly port: number; readonly path: string };
  /** Cookie stickiness of the target groups; default off. */
  readonly stickinessS?: number;
  /** Nothing is prepared for Quorate: no tags, and no security group that admits its probers. */
  readonly isUnprepared?: boolean;
  /** The port that the members listen on, if it is not the usual one. */
  readonly memberPort?: number;
  /** A bucket for the sessions; default none. */
  readonly hasVault?: boolean;
  /** An empty second group, which no listener leads to; absent: there is none. */
  readonly standby?: {
    /** Beside its own cluster's name and its own instances, or in their place (lab/apps/member, Settings.java). */
    readonly userData?: UserData;
  };
}

export interface SecurityGroups {
  readonly nodes: string;
  readonly balancer: string;
  /** Of the functions in the VPC: probers and courier. */
  readonly observers: string;
}

export interface Net {
  readonly vpcId: string;
  readonly subnets: Readonly<Record<Zone, string>>;
  /** The load balancer's own. */
  readonly balancerSubnets: Readonly<Record<Zone, string>>;
  readonly securityGroups: SecurityGroups;
}
