/**
 * The facts that the audit reads about a fleet. Each part is read independently: a failed read records its error, and
 * the others continue.
 */

import type { GroupSettings } from '../../aws/inventory/group-settings.ts';
import type { TargetGroupSettings } from '../../aws/inventory/target-group-settings.ts';
import type { AwsClients } from '../../aws/sdk/clients.ts';
import type { Fleet } from '../../config/fleet.ts';
import type { StateStore } from '../../controller/ports.ts';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import type { InstanceId } from '../../core/model/observed/identity.ts';
import type { ScheduledSize } from '../aws/group-setup.ts';

/** Dependencies for reading the facts. */
export interface AuditSources {
  readonly fleet: Fleet;
  readonly clients: AwsClients;
  readonly store: StateStore;
  /** The deployment's stage, which is part of its function and document names. */
  readonly stage: string;
  readonly nowMs: number;
}

export interface AuditFacts {
  readonly fleet: Fleet;
  readonly region: string;
  readonly group: Fallible<GroupFacts>;
  /** Instances without the fleet's tag. */
  readonly tags: Fallible<readonly InstanceId[]>;
  readonly hooks: Fallible<readonly HookFacts[]>;
  /** The number of instances in the group's warm pool. */
  readonly pooled: Fallible<number>;
  readonly schedule: Fallible<readonly ScheduledSize[]>;
  readonly targetGroups: Fallible<readonly TargetGroupFacts[]>;
  /** Instances whose SSM agent answers. */
  readonly agents: Fallible<readonly InstanceId[]>;
  readonly hosts: Fallible<readonly HostFacts[]>;
  readonly controller: Fallible<ControllerFacts>;
  /** Set before a deployment, if nothing shows whether the members would accept the canary. */
  readonly isClientAccessUnknown?: true;
}

export type GroupFacts = Pick<
  GroupSettings,
  | 'instances'
  | 'tag'
  | 'desired'
  | 'min'
  | 'max'
  | 'healthyPercentages'
  | 'protectsNew'
  | 'checkTypes'
  | 'graceS'
  | 'suspended'
>;

export interface HookFacts {
  readonly isTermination: boolean;
  readonly timeoutS: number;
}

export interface TargetGroupFacts extends Pick<TargetGroupSettings, 'arn' | 'name' | 'check' | 'path'> {
  /** The target group belongs to a Network Load Balancer. */
  readonly isNetwork?: boolean;
  readonly deregistrationS: number;
  /** Minimum healthy targets, as a count and as a percentage. */
  readonly healthyCount: number;
  readonly healthyPercent: number;
}

/** What infra/host/read-member.sh prints. */
export interface HostFacts {
  readonly instanceId: InstanceId;
  readonly settings: Readonly<Record<string, string>>;
  /** Names of the settings in Hazelcast's own configuration, which takes precedence over JVM flags. */
  readonly configured: readonly string[];
  readonly maps: readonly MapFacts[];
  /**
   * Whether `maps` may be incomplete, because SSM truncated the host's output or a map's configuration could not be
   * read.
   */
  readonly hasUnreadMaps: boolean;
  /** The split-brain protection rules that are enabled and in use. */
  readonly protections: readonly ProtectionFacts[];
  /**
   * Whether SSM truncated the host's output before the end of the member's settings. A setting that is missing from
   * `settings` may then still be set.
   */
  readonly isCutShort: boolean;
  /** Why the script did not start, or ended without a message of its own. */
  readonly aborted?: string;
  /** Why the host could not find the member's process, or `null` if it found it. */
  readonly failure: string | null;
}

export interface MapFacts {
  readonly name: string;
  /** Synchronous and asynchronous backups together. */
  readonly backups: number;
  readonly syncBackups: number;
  readonly mergePolicy: string;
  /** Absent if the map has none, or if the host's script is too old to print the setting `size-limits`. */
  readonly sizeLimit?: SizeLimit;
}

/** The size above which Hazelcast evicts a map's entries. */
export interface SizeLimit {
  /** Hazelcast's max-size policy, such as `PER_NODE`, or `default` if the configuration names none. `null`: a placeholder. */
  readonly policy: string | null;
  /** `null`: the size or the eviction policy is a placeholder. */
  readonly size: string | null;
  /** A MapStore can load the evicted entries again. */
  readonly isStored: boolean;
}

export interface ProtectionFacts {
  readonly name: string;
  /**
   * The rule's `minimum-cluster-size`, or `null` if it is unknown because a placeholder or a custom function of the
   * application determines it.
   */
  readonly members: number | null;
}

/** Quorate's own status and recorded history. */
export interface ControllerFacts {
  readonly isDeployed: boolean;
  /**
   * The mode (`shadow` or `act`) in which the controller ran its last tick. It may differ from the fleets file, and is
   * absent if unknown.
   */
  readonly mode?: string;
  /** Why the controller is not watching the fleet; `null` if it is. */
  readonly idleFor: string | null;
  /** Whether the canary, the probers' Hazelcast client, cannot connect to any member. */
  readonly isMute: boolean;
  readonly bootsS: readonly number[];
  /** Names the maps whose entries lack backups. Absent: the controller has counted none. */
  readonly shortfall?: string;
  /** The controller has confirmed the backup count by counting the entries. */
  readonly isCounted?: true;
  /**
   * Statistics on periods in which a member was unresponsive and then recovered by itself. Absent if the controller has
   * no up-to-date record of them.
   */
  readonly silences?: {
    /** The length of the longest unresponsive period in the last 30 days; 0 if there was none. */
    readonly longestMs: number;
    /** The time since the last recorded unresponsive period ended, or since recording began if there was none. */
    readonly quietMs: number;
  };
}
