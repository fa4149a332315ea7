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
  /** Instances of a warm pool. */
  readonly pooled: Fallible<number>;
  readonly targetGroups: Fallible<readonly TargetGroupFacts[]>;
  /** Instances whose SSM agent answers. */
  readonly agents: Fallible<readonly InstanceId[]>;
  readonly hosts: Fallible<readonly HostFacts[]>;
  readonly controller: Fallible<ControllerFacts>;
}

export type GroupFacts = Pick<
  GroupSettings,
  'instances' | 'tag' | 'desired' | 'min' | 'checkTypes' | 'graceS' | 'suspended'
>;

export interface HookFacts {
  readonly isTermination: boolean;
  readonly timeoutS: number;
}

export interface TargetGroupFacts extends Pick<TargetGroupSettings, 'arn' | 'name' | 'check' | 'path'> {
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
  /** Some map may have a configuration that is not among `maps`: the output was cut, or an entry could not be read. */
  readonly hasUnreadMaps: boolean;
  /** The split-brain protection rules that are enabled and in use. */
  readonly protections: readonly ProtectionFacts[];
  /** The output was truncated within the member's settings, so a missing setting proves nothing. */
  readonly isCutShort: boolean;
  /** Why the member's process was not found; `null`: it was. */
  readonly failure: string | null;
}

export interface MapFacts {
  readonly name: string;
  readonly backups: number;
  readonly mergePolicy: string;
}

export interface ProtectionFacts {
  readonly name: string;
  /** Its `minimum-cluster-size`; `null`: a placeholder or a function of the application decides. */
  readonly members: number | null;
}

/** Quorate's own status and recorded history. */
export interface ControllerFacts {
  readonly isDeployed: boolean;
  /** The mode of the last tick, which may differ from the fleets file. Absent: unknown. */
  readonly mode?: string;
  /** Why the controller is not watching the fleet; `null` if it is. */
  readonly idleFor: string | null;
  /** The canary gets no connection to any member. */
  readonly isMute: boolean;
  readonly bootsS: readonly number[];
  /** Statistics on unresponsive periods that ended by themselves. Absent: there is no current record. */
  readonly silences?: {
    /** The longest period in 30 days; 0 if there was none. */
    readonly longestMs: number;
    /** How long the fleet has been watched without such a period. */
    readonly quietMs: number;
  };
}
