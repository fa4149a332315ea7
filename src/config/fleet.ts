/** The validated contents of a fleets file, with every default filled in. */

import type { GroupColor } from '../core/model/observed/identity.ts';
import type { Policy } from '../core/policy.ts';
import type { DeploymentTarget } from './target.ts';

export type HazelcastLine = '2.x' | '3.x' | '4.x' | '5.x';

/**
 * How traffic is routed to the blue or green group. The Application Load Balancer was tested with real members. The
 * other kinds have the same interface, are tested against the wire protocol only, and are reported as unproven.
 */
export type FleetRouting =
  | {
      readonly kind: 'application';
      /** The load balancer's listener, whose default action is changed, or one of its rules. */
      readonly arn: string;
      /** The listener's port, which verification requests are sent to, and whether it requires TLS. */
      readonly port: number;
      readonly isSecure: boolean;
      /** The verification request. The defaults are the application's path, the load balancer's address and any 2xx status. */
      readonly verify?: {
        readonly path?: string;
        readonly host?: string;
        readonly status?: number;
      };
    }
  /** A listener of a Network Load Balancer. */
  | { readonly kind: 'network'; readonly arn: string }
  /** A Classic Load Balancer, attached to one of the two Auto Scaling groups. */
  | { readonly kind: 'classic'; readonly balancer: string }
  /** Weighted records of Route 53, whose set identifiers are `blue` and `green`. */
  | {
      readonly kind: 'record';
      readonly zone: string;
      readonly name: string;
      readonly type: 'A' | 'AAAA' | 'CNAME';
    };

export interface Fleet {
  /** Unique; also the value of the opt-in tag `quorate:fleet`. */
  readonly name: string;
  readonly kind: 'hazelcast';
  /** Auto Scaling group, or `BY_TAG`. */
  readonly group: string;
  readonly member: {
    /** Hazelcast's port, REST included. */
    readonly port: number;
    /** The systemd unit that runs the member on its host; `null`: a container or a script does. */
    readonly service: string | null;
    /** Determines the member's endpoints and how the canary queries it. */
    readonly version: HazelcastLine;
    /** Hazelcast's cluster name (group name before 4.0). */
    readonly cluster: string;
    /** The map that the canary reads; `null` when it is off. */
    readonly canary: string | null;
  };
  /** The endpoint that serves users, monitored as a symptom. `null`: there is none. */
  readonly application: {
    readonly port: number;
    readonly path: string;
    /** The endpoint accepts only TLS. */
    readonly https?: boolean;
  } | null;
  /** The endpoint for JVM memory metrics. `null`: there is none. */
  readonly memory: {
    readonly port: number;
    readonly path: string;
    readonly format: 'prometheus' | 'actuator' | 'jolokia';
  } | null;
  /**
   * The failover target, `green`. Its cluster name always differs from the member's. `null`: the fleet can only be
   * rebuilt in place.
   */
  readonly standby: { readonly group: string; readonly cluster: string } | null;
  /** Never `null` if the fleet has a standby group. */
  readonly routing: FleetRouting | null;
  /** What session replication copies to the other group. `null`: nothing. */
  readonly sessions: {
    readonly maps: readonly string[];
    readonly entriesPerS: number;
    /** An entry that expires sooner than this is not replicated. */
    readonly leastTtlMs: number;
    /** Where session snapshots are stored outside the cluster. `null`: no snapshots are taken. */
    readonly vault: {
      readonly bucket: string;
      /** ARN of the KMS key that encrypts the snapshots. */
      readonly key: string;
      readonly everyMs: number;
      /** An older snapshot is not restored. */
      readonly maxAgeMs: number;
    } | null;
  } | null;
  /** The webhook that receives a failover's events: its URL, and the name of the secret that authenticates Quorate. */
  readonly announce: { readonly webhook: string; readonly secret: string } | null;
  /** CIDR blocks that probers may connect to. */
  readonly networks: readonly string[];
  /** Security groups to which the stack adds rules for the probers. Absent: the team adds them. */
  readonly ingress?: { readonly nodes: string; readonly balancer?: string };
  /** `deploy.runbookUrl`, copied into each fleet so that the functions and `quorate watch` produce the same links. */
  readonly runbookUrl?: string;
  /** Whether the load balancer's metrics are read. Absent: yes, except in low-cost mode. */
  readonly balancerMetrics?: boolean;
  readonly policy: Policy;
}

/** In place of a group's name, which cannot contain a colon: the fleet follows its tagged group that receives traffic. */
export const BY_TAG = 'tag:quorate:fleet';

/** The fleet with the group that it follows. A group that the fleets file names is never overridden by stored state. */
export const withFollowed = (fleet: Fleet, group: string | undefined): Fleet =>
  fleet.group === BY_TAG && group !== undefined ? { ...fleet, group } : fleet;

/** The fleet with the Auto Scaling group and cluster name of one color. `null`: the fleet has no such group. */
export const fleetOn = (fleet: Fleet, color: GroupColor): Fleet | null => {
  if (color === 'blue') return fleet;
  const { standby, member } = fleet;
  return standby === null ? null : { ...fleet, group: standby.group, member: { ...member, cluster: standby.cluster } };
};

/**
 * The error message for when `fleetOn` returns `null`: `standby` was removed from the file while that group was active.
 */
export const describeMissingGroup = ({ name }: Fleet, color: GroupColor): string =>
  `fleet "${name}" has no ${color} side: give it back its \`standby\` in the fleets file`;

/** The names of the deployed resources, from the environment. */
export interface RuntimeSettings {
  readonly table: string;
  /** The session replication function. Empty if no fleet replicates sessions. */
  readonly courier: string;
  readonly eventBus: string;
  /** The names of the prober functions, one per zone. */
  readonly probers: readonly string[];
  /** The prefix of the SSM document names: `quorate-prod` for `quorate-prod-kill-member`. */
  readonly documents: string;
  /** ARN of the role that AWS uses to resume a group's suspended processes. Empty if the deployment has none. */
  readonly resumer: string;
  /** The deployment that notifications name. */
  readonly target?: DeploymentTarget;
  /** The bucket of the flight recorder. Absent: nothing is recorded in S3. */
  readonly recordings?: string;
}
