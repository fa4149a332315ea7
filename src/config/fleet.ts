/** The validated contents of a fleets file, with every default filled in. */

import type { GroupColor } from '../core/model/observed/identity.ts';
import type { Policy } from '../core/policy.ts';
import type { DeploymentTarget } from './target.ts';

export type HazelcastLine = '2.x' | '3.x' | '4.x' | '5.x';

/**
 * How traffic is routed to the fleet's blue or green Auto Scaling group. Routing through an Application Load Balancer
 * was tested with real members. The other kinds were tested only against the wire protocol of the AWS APIs, so
 * Quorate's output labels them as unproven.
 */
export type FleetRouting =
  | {
      readonly kind: 'application';
      /**
       * The ARN of the listener or listener rule that a failover changes. For a listener, its default action is
       * changed.
       */
      readonly arn: string;
      /** The listener's port, which verification requests are sent to, and whether it requires TLS. */
      readonly port: number;
      readonly isSecure: boolean;
      /** The ARNs of the Cognito user pools whose sign-in actions a switch may send again. */
      readonly userPools?: readonly string[];
      /**
       * The request with which a failover tests the new group through the load balancer. By default it uses the
       * application's path and the load balancer's address, and accepts any 2xx status.
       */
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
  /** The name of the Auto Scaling group, or `BY_TAG` if the group is selected by its tag. */
  readonly group: string;
  readonly member: {
    /** Hazelcast's port, REST included. */
    readonly port: number;
    /** The systemd unit that runs the member on its host. `null` if a container engine or a script runs it. */
    readonly service: string | null;
    /** The Hazelcast major version. It determines the member's endpoints and how the canary probe queries it. */
    readonly version: HazelcastLine;
    /** Hazelcast's cluster name (group name before 4.0). */
    readonly cluster: string;
    /** The Hazelcast map that the canary probe reads to detect a stuck member. `null` if that probe is off. */
    readonly canary: string | null;
  };
  /**
   * The health endpoint of the application that serves users. A failure there is treated as a symptom, not as proof
   * that the member is unhealthy. `null` if none is configured.
   */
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
   * The standby Auto Scaling group (`green`) that a failover moves to. Its Hazelcast cluster name always differs from
   * `member.cluster`. `null` if there is none, in which case a lost cluster can only be rebuilt in place.
   */
  readonly standby: { readonly group: string; readonly cluster: string } | null;
  /** How traffic is switched between the two groups. Never `null` if the fleet has a standby group. */
  readonly routing: FleetRouting | null;
  /**
   * The settings of session replication, which copies Hazelcast maps to the other group in a failover. `null` if
   * nothing is copied.
   */
  readonly sessions: {
    readonly maps: readonly string[];
    /** The maps and queues that are not copied, and whose entries do not keep the old group. */
    readonly discard: readonly string[];
    readonly entriesPerS: number;
    /** A map entry with less than this time left to live is not copied. */
    readonly leastTtlMs: number;
    /** Where session snapshots are stored outside the cluster. `null`: no snapshots are taken. */
    readonly vault: {
      readonly bucket: string;
      /** ARN of the KMS key that encrypts the snapshots. */
      readonly key: string;
      readonly everyMs: number;
      /** A snapshot that is older than this is not restored. */
      readonly maxAgeMs: number;
    } | null;
  } | null;
  /** The webhook that receives a failover's events: its URL, and the name of the secret that authenticates Quorate. */
  readonly announce: { readonly webhook: string; readonly secret: string } | null;
  /** CIDR blocks that probers may connect to. */
  readonly networks: readonly string[];
  /**
   * The team's security groups to which the stack adds ingress rules for the probers. Absent if the team adds those
   * rules itself.
   */
  readonly ingress?: { readonly nodes: string; readonly balancer?: string };
  /** `deploy.runbookUrl`, copied into each fleet so that the functions and `quorate watch` produce the same links. */
  readonly runbookUrl?: string;
  /**
   * Whether the load balancer's metrics are read from CloudWatch. If absent, they are read unless the fleet is in
   * low-cost mode (a tick interval of a minute or more).
   */
  readonly balancerMetrics?: boolean;
  readonly policy: Policy;
}

/**
 * A value for `group` that selects the Auto Scaling group by tag: of the groups with the fleet's tag, Quorate monitors
 * the one that receives traffic. It cannot be mistaken for a group's name, which cannot contain a colon.
 */
export const BY_TAG = 'tag:quorate:fleet';

/**
 * For a fleet that selects its Auto Scaling group by tag, returns the fleet with `group` as its group name. A fleet
 * whose group is named in the fleets file is returned unchanged, so that stored state never overrides the file.
 */
export const withFollowed = (fleet: Fleet, group: string | undefined): Fleet =>
  fleet.group === BY_TAG && group !== undefined ? { ...fleet, group } : fleet;

/**
 * Returns the fleet with the Auto Scaling group and cluster name of the given color: blue is the fleet's own `group`,
 * and green is its standby group. Returns `null` for green if the fleet has no standby group.
 */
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
  /**
   * ARN of the IAM role with which a schedule resumes the Auto Scaling processes that Quorate has suspended. Empty if
   * the deployment has none.
   */
  readonly resumer: string;
  /** The account, region and stage of this deployment, which are shown in notifications. */
  readonly target?: DeploymentTarget;
  /** The S3 bucket for recordings of the controller's ticks. If absent, nothing is recorded in S3. */
  readonly recordings?: string;
}
