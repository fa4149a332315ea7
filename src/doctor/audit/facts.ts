/** What was read of a fleet. Each part stands alone: one that could not be read says why, and the rest goes on. */
import type { AwsClients } from '../../aws/sdk/clients.ts';
import type { Fleet } from '../../config/fleet.ts';
import type { StateStore } from '../../controller/ports.ts';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import type { InstanceId } from '../../core/model/observed/identity.ts';
import type { Check } from './recovery-settings.ts';

/** Where it is read from. */
export interface Sources {
  readonly fleet: Fleet;
  readonly clients: AwsClients;
  readonly store: StateStore;
  /** Of the deployment: part of the names of its functions and documents. */
  readonly stage: string;
  readonly nowMs: number;
}

export interface Facts {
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

export interface GroupFacts {
  readonly instances: readonly {
    readonly instanceId: InstanceId;
    readonly zone: string;
    readonly isProtected: boolean;
  }[];
  /** Its `quorate:fleet`. */
  readonly tag: string | null;
  readonly desired: number;
  readonly min: number;
  /** `EC2`, `ELB` and others. */
  readonly checkTypes: readonly string[];
  readonly graceS: number;
  readonly suspended: readonly string[];
}

export interface HookFacts {
  readonly isTermination: boolean;
  readonly timeoutS: number;
}

export interface TargetGroupFacts {
  readonly arn: string;
  readonly name: string;
  readonly check: Check;
  /** `null`: it asks no page. */
  readonly path: string | null;
  readonly deregistrationS: number;
  /** Minimum of healthy targets, as a number and as a share of 100. */
  readonly healthyCount: number;
  readonly healthyPercent: number;
}

/** What infra/host/read-member.sh prints. */
export interface HostFacts {
  readonly instanceId: InstanceId;
  readonly settings: Readonly<Record<string, string>>;
  /** Names of those that Hazelcast's own configuration has: it goes before the JVM's flags. */
  readonly configured: readonly string[];
  readonly maps: readonly MapFacts[];
  /** Some map may have a configuration that is not among `maps`: the output was cut, or an entry could not be read. */
  readonly hasUnreadMaps: boolean;
  /** The split-brain protection rules that are enabled and in use. */
  readonly protections: readonly ProtectionFacts[];
  /** The output ends before the member's settings do, so a missing setting says nothing. */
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

/** What Quorate itself remembers and is. */
export interface ControllerFacts {
  readonly isDeployed: boolean;
  /** The mode of the last tick, which may differ from the fleets file. Absent: unknown. */
  readonly mode?: string;
  /** Why it does not watch; `null`: it does. */
  readonly idleFor: string | null;
  /** The canary gets no connection to any member. */
  readonly isMute: boolean;
  readonly bootsS: readonly number[];
  /** Of silences that ended by themselves. Absent: there is no current record. */
  readonly silences?: {
    /** The longest of 30 days; 0: there was none. */
    readonly longestMs: number;
    /** For how long the fleet has been watched without one. */
    readonly quietMs: number;
  };
}
