/** What the rest of the program gets from a fleets file: checked, complete, with every default filled in. */

import type { GroupColor } from '../core/model/observed/identity.ts';
import type { Policy } from '../core/policy.ts';
import type { Target } from './target.ts';

export type HazelcastLine = '2.x' | '3.x' | '4.x' | '5.x';

/**
 * What routes users to one of the sides. The Application Load Balancer was tested with real members. The other kinds have the same
 * interface, are tested against the wire protocol only, and are reported as unproven.
 */
export type FleetRouting =
  | {
      readonly kind: 'application';
      /** The load balancer's listener, whose default action is changed, or one of its rules. */
      readonly arn: string;
      /** The listener's port, where calls for verifying go, and whether it wants TLS. */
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
  /** A Classic Load Balancer, attached to the Auto Scaling group of one of the sides. */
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
    /** Which endpoints it has, and how its canary is asked. */
    readonly version: HazelcastLine;
    /** Hazelcast's cluster name (group name before 4.0). */
    readonly cluster: string;
    /** The map that the canary reads; `null` when it is off. */
    readonly canary: string | null;
  };
  /** What users call, watched as a symptom; `null` when there is nothing to call. */
  readonly application: {
    readonly port: number;
    readonly path: string;
    /** It answers over TLS only. */
    readonly https?: boolean;
  } | null;
  /** Where the JVM's memory is told; `null` when it is not. */
  readonly memory: {
    readonly port: number;
    readonly path: string;
    readonly format: 'prometheus' | 'actuator' | 'jolokia';
  } | null;
  /** Where it may move to, `green`; `null` when it can only be rebuilt in place. Its cluster never has the same name. */
  readonly standby: { readonly group: string; readonly cluster: string } | null;
  /** What leads users to one of the sides; never `null` beside a standby. */
  readonly routing: FleetRouting | null;
  /** What the courier carries to the other side; `null`: nothing. */
  readonly sessions: {
    readonly maps: readonly string[];
    readonly entriesPerS: number;
    /** An entry that ends sooner than this is not carried. */
    readonly leastTtlMs: number;
    /** Where generations of them are kept outside of the cluster; `null`: nowhere. */
    readonly vault: {
      readonly bucket: string;
      /** ARN of the KMS key that they are encrypted with. */
      readonly key: string;
      readonly everyMs: number;
      /** An older one is not used. */
      readonly maxAgeMs: number;
    } | null;
  } | null;
  /** The webhook that receives a failover's events: its address, and the name of the secret that identifies us. */
  readonly announce: { readonly webhook: string; readonly secret: string } | null;
  /** CIDR blocks that observers may connect to. */
  readonly networks: readonly string[];
  /** Security groups to which the stack adds rules for the probers. Absent: the team adds them. */
  readonly ingress?: { readonly nodes: string; readonly balancer?: string };
  /** `deploy.runbookUrl`. It travels with the fleet, so that the functions and `quorate watch` link alike. */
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

/** The fleet as it is on one side: with the group and the cluster name of that side. `null`: it has no such side. */
export const fleetOn = (fleet: Fleet, side: GroupColor): Fleet | null => {
  if (side === 'blue') return fleet;
  const { standby, member } = fleet;
  return standby === null ? null : { ...fleet, group: standby.group, member: { ...member, cluster: standby.cluster } };
};

/** For people, where `fleetOn` gives nothing: the file was changed while the fleet was on its other side. */
export const noSuchSide = ({ name }: Fleet, side: GroupColor): string =>
  `fleet "${name}" has no ${side} side: give it back its \`standby\` in the fleets file`;

/** Names of the deployed parts, from the environment. */
export interface Settings {
  readonly table: string;
  /** The courier function; empty where no fleet has sessions to carry. */
  readonly courier: string;
  readonly eventBus: string;
  /** Lambda names of the observers, one a zone. */
  readonly probers: readonly string[];
  /** What the names of the SSM documents begin with: `quorate-prod` of `quorate-prod-kill-member`. */
  readonly documents: string;
  /** ARN of the role in which AWS resumes what was suspended in a group; empty in a deployment that has none. */
  readonly resumer: string;
  /** The deployment that notifications name. */
  readonly target?: Target;
  /** The bucket of the flight recorder. Absent: nothing is recorded in S3. */
  readonly recordings?: string;
}
