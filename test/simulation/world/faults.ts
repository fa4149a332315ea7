/**
 * Defines the faults that a story can contain. A fault's member number is an index into the members that are in service
 * when the fault occurs.
 */
import type { Action } from '../../../src/core/model/actions.ts';
import type { OperatorCommand } from '../../../src/core/model/observed/commands.ts';
import type { GroupColor } from '../../../src/core/model/observed/identity.ts';
import { T0 } from '../../support/core/observations.ts';
import type { Stage } from './stage.ts';

export type Fault =
  /** The process is unresponsive for a while and then recovers, as in a full garbage collection. */
  | { readonly kind: 'pause'; readonly lastsMs: number }
  /** The process pauses every `everyMs` for as long as it runs, as with a nearly full heap. */
  | { readonly kind: 'waves'; readonly pauseMs: number; readonly everyMs: number }
  | { readonly kind: 'hang' }
  /** The process closes connections, and answers only `goodIn10` out of ten probes. */
  | { readonly kind: 'zombie'; readonly goodIn10: number; readonly isExhausted?: true }
  /** The process crashes. systemd starts it again only with `Size.restartsAlways`. */
  | { readonly kind: 'kill' }
  /** Like `kill`, but the JVM exits with 0, so systemd reports the same as after a stop. */
  | { readonly kind: 'exit' }
  /**
   * Every process on this host crashes `upMs` after it has joined, and `Restart=always` starts the next. With a negative
   * time, none lives to join.
   */
  | { readonly kind: 'crashLoop'; readonly upMs: number }
  /** The network drops every packet to and from the host for a while. Its process keeps running. */
  | { readonly kind: 'offline'; readonly lastsMs: number }
  | { readonly kind: 'hostGone' };

/** Quorate's reads of AWS. `group` stands for the two that the inventory cannot do without: the group and its instances. */
export const AWS_READS = [
  'targetHealth',
  'group',
  'agents',
  'impairments',
  'refreshes',
  'balancerAddresses',
  'crossZone',
  'deregistrationDelay',
  'scalingActivities',
  'commandResults',
  'metrics',
  'routing',
  'replicationReport',
  'snapshotReport',
] as const;
export type AwsRead = (typeof AWS_READS)[number];

/** A fault that delays or stalls partition threads while the members still answer all other requests. */
export interface Strain {
  readonly at: number;
  readonly what: 'strain';
  /**
   * What the fault affects:
   * - `member`: one process. The fault ends with that process.
   * - `partition`: whichever member owns the partition, as with a poison call or a hot key.
   * - `all`: every member of both groups, including new members, as with an overload or a shared dependency.
   */
  readonly on: 'member' | 'partition' | 'all';
  /**
   * The number of the affected member or partition. With `on: 'all'`, the number selects the members that are affected
   * first.
   */
  readonly node: number;
  /** How long a read takes; `Infinity` means that the partition is stalled. */
  readonly delayMs: number;
  /** The delay of every response from the member, as when it is starved of CPU; default 0. */
  readonly replyMs?: number;
  /** Only some of the member's partitions are affected, and the others respond in time. */
  readonly isPartial: boolean;
  /** With `isPartial`: the share of the member's requests that need the affected partitions; default a quarter. */
  readonly share?: number;
  /** With `all`: the members are hit in three waves that are this far apart. */
  readonly staggerMs: number;
  readonly lastsMs: number;
}

export interface Restart {
  /**
   * With `stop`, an operator stops the service and starts it later. That may end in `kill -9`, which the host tells
   * from a crash, unless it is an `unclearStop`. With `reboot`, the whole host is unreachable until it is back.
   */
  readonly how: 'restart' | 'stop' | 'unclearStop' | 'reboot';
  /** How long a stop or a reboot lasts. */
  readonly downMs: number;
  readonly bootMs: number;
}

interface OnGroup {
  readonly at: number;
  readonly lastsMs: number;
  /** Both groups if absent. */
  readonly side?: GroupColor;
}

interface OnMembers {
  readonly at: number;
  readonly lastsMs: number;
  readonly nodes: readonly number[];
}

interface Slowdown {
  /** The response time of the health page, apart from its wait in the queue. */
  readonly pageMs: number;
  /** The share of a server's usual work that it can still do. */
  readonly capacity: number;
}

/** A network partition that isolates one zone from all others. */
export interface Cut {
  readonly zone: string;
  readonly untilMs: number;
  /** When the partitions drop each other's members. */
  readonly splitsAtMs: number;
  isSplit: boolean;
}

export type Trouble =
  | Strain
  | (Restart & { readonly at: number; readonly what: 'service'; readonly nodes: readonly number[] })
  | { readonly at: number; readonly what: 'node'; readonly node: number; readonly fault: Fault }
  | { readonly at: number; readonly what: 'scaleIn'; readonly node: number }
  | { readonly at: number; readonly what: 'console' | 'detach'; readonly node: number }
  /** EC2 terminates the instances, but Auto Scaling lists them as in service until its health check notices. */
  | { readonly at: number; readonly what: 'ended'; readonly nodes: readonly number[] }
  /** A Spot interruption notice: EC2 terminates the instances 2 min later. */
  | { readonly at: number; readonly what: 'spot'; readonly nodes: readonly number[] }
  /**
   * Auto Scaling is terminating the instance, but its member keeps running while the instance is in lifecycle state
   * `state`.
   */
  | {
      readonly at: number;
      readonly what: 'terminating';
      readonly node: number;
      readonly state: 'Terminating' | `Terminating:${'Wait' | 'Proceed' | 'Retained'}`;
      readonly lastsMs: number;
    }
  /**
   * An instance refresh replaces the members one by one, or `batch` at a time, whether or not their successors join. With
   * `replacesRootVolume` it reboots each instance instead.
   */
  | {
      readonly at: number;
      readonly what: 'refresh';
      readonly everyMs: number;
      readonly batch?: number;
      readonly replacesRootVolume?: true;
    }
  /** The instance refresh turns back, and replaces what it has deployed, oldest first. */
  | { readonly at: number; readonly what: 'refreshRollback' }
  /** From now on the service of every new instance fails; by default in the group that receives traffic. */
  | { readonly at: number; readonly what: 'badRelease'; readonly side?: GroupColor }
  /** Somebody points the listener at a group; with `isHalf`, only one of several listeners. */
  | { readonly at: number; readonly what: 'listener'; readonly side: GroupColor; readonly isHalf?: true }
  /** Members that start meanwhile discover no peer: each forms a cluster of its own, and passes the health check. */
  | (OnGroup & { readonly what: 'discovery' })
  /** EC2 has capacity for only `launches` more instances. */
  | (OnGroup & { readonly what: 'noCapacity'; readonly launches?: number })
  | (OnGroup & { readonly what: 'groupUntagged' | 'groupDeleted' | 'groupUnreadable' })
  /** The members serve users, but close every connection that a prober opens to Hazelcast. */
  | (OnGroup & { readonly what: 'membersUnreadable' })
  /** A security group keeps the load balancer's requests and health checks from the targets. */
  | (OnGroup & { readonly what: 'targetsBlocked' })
  /** A security group keeps the probers from the application's port. */
  | (OnGroup & { readonly what: 'applicationPortBlocked' })
  /** A security group drops the probers' packets to the member port, on all members or on these. */
  | (OnGroup & { readonly what: 'memberPortBlocked'; readonly nodes?: readonly number[] })
  /**
   * The application fails while the members are healthy. With `everyone`, its health page fails too, as when its
   * database is down. With `users`, its health page stays green. With `probers`, only Quorate's requests fail.
   */
  | (OnGroup & {
      readonly what: 'application';
      readonly seenBy: 'everyone' | 'users' | 'probers';
      /** All members if absent. */
      readonly nodes?: readonly number[];
      /** Only the JVMs that run when the fault begins are affected. */
      readonly endsWithProcess?: true;
      /** With `endsWithProcess`: a dependency is away for this long, and the JVMs that start meanwhile are affected too. */
      readonly awayMs?: number;
      /** With `awayMs`: the JVMs that ran before reconnect by themselves, so only those that start meanwhile stay broken. */
      readonly reconnects?: true;
      /** The application answers with errors. By default its requests time out. */
      readonly answersErrors?: true;
      /** A process that starts meanwhile fails before its member joins. */
      readonly preventsStart?: true;
    })
  /**
   * Users send this multiple of what the fleet's first members can do together. Of several loads, the highest counts.
   * A server rejects the requests that would wait for longer than `queueMs`.
   */
  | {
      readonly at: number;
      readonly what: 'load';
      readonly level: number;
      readonly queueMs: number;
      readonly lastsMs: number;
    }
  /** A batch job runs on the hosts, or they are weaker than the others. */
  | (OnMembers & Slowdown & { readonly what: 'busy' })
  /** Every JVM that starts is slow for `eachMs` after its member has joined. */
  | (OnGroup & Slowdown & { readonly what: 'warmUp'; readonly eachMs: number })
  /** A tool deploys in place (deployment.ts). It waits for `drainMs` before it stops a server. */
  | (Pick<Restart, 'downMs' | 'bootMs'> & {
      readonly at: number;
      readonly what: 'deployment';
      readonly by: 'deregistering' | 'closingPage';
      readonly isByHalves?: true;
      readonly drainMs: number;
    })
  /** The host loses this share of its packets in each direction, whichever process runs on it. */
  | {
      readonly at: number;
      readonly what: 'packetLoss';
      readonly node: number;
      readonly share: number;
      readonly lastsMs: number;
    }
  /** The members reach no peer, but the probers reach them. After the heartbeat timeout each runs alone. */
  | (OnMembers & { readonly what: 'severed' })
  /** The instances lack the opt-in tag, or have the `keep` tag. */
  | (OnMembers & { readonly what: 'untagged' | 'kept' })
  /** The hosts' SSM agents take no commands. SSM reports them as offline only with `isReported`. */
  | (OnMembers & { readonly what: 'agentDown'; readonly isReported?: true })
  /** The members need longer than the probe deadline to say whether their backups are in sync. */
  | (OnMembers & { readonly what: 'slowBackupAnswer' })
  /** Somebody stops the instances, and starts them again later. */
  | (OnMembers & { readonly what: 'instanceStop' })
  /** Somebody suspends Auto Scaling's processes `Launch` and `Terminate`. */
  | (OnGroup & { readonly what: 'scalingSuspended' })
  /** The target group is detached from the Auto Scaling group, which deregisters every instance. */
  | (OnGroup & { readonly what: 'targetGroupDetached' })
  /** Somebody deregisters the targets; all of them if `nodes` is absent. */
  | { readonly at: number; readonly what: 'deregistered'; readonly nodes?: readonly number[] }
  /**
   * The next instance is launched badly. With `stuckHook`, its member joins, but the instance stays in `Pending:Wait` and
   * gets no traffic. With `userDataFails`, nothing starts its unit.
   */
  | { readonly at: number; readonly what: 'badLaunch'; readonly as: BadLaunch }
  /** A patch window reboots the hosts one after the other, whether or not the previous member has returned. */
  | { readonly at: number; readonly what: 'patching'; readonly everyMs: number }
  /** No member reaches any other, while the probers reach all. The fault must end before the heartbeat timeout. */
  | { readonly at: number; readonly what: 'allLinks'; readonly lastsMs: number }
  /** AWS throttles one of Quorate's reads, or answers it only after its deadline. */
  | {
      readonly at: number;
      readonly what: 'unread';
      readonly read: AwsRead;
      readonly as: 'throttled' | 'late';
      readonly lastsMs: number;
    }
  /** Runs code of the story as soon as `isDue` holds, at `at` or later. A story fails if that never happens. */
  | {
      readonly at: number;
      readonly what: 'event';
      readonly isDue?: (stage: Stage) => boolean;
      readonly happen: (stage: Stage) => void;
    }
  /** The group, which was empty, is scaled to this size. */
  | { readonly at: number; readonly what: 'scaleOut'; readonly size: number }
  /** The member outside the group (`Fleet.outsider`) fails. */
  | { readonly at: number; readonly what: 'outsider'; readonly fault: Fault }
  /**
   * Two members cannot reach each other. Both stay in the member list, as they do in Hazelcast when neither is the
   * master. The cut stays with the two hosts, whichever processes run on them.
   */
  | {
      readonly at: number;
      readonly what: 'link';
      readonly nodes: readonly [number, number];
      readonly lastsMs: number;
    }
  /** An operator's command. */
  | {
      readonly at: number;
      readonly what: 'command';
      readonly kind: OperatorCommand['kind'] | 'retire' | 'restart';
      readonly node?: number;
      readonly more?: Partial<OperatorCommand>;
    }
  /** A network partition isolates a zone in both directions. */
  | { readonly at: number; readonly what: 'cut'; readonly zone: string; readonly lastsMs: number }
  | { readonly at: number; readonly what: 'rolling'; readonly bootMs: number }
  | { readonly at: number; readonly what: 'torn'; readonly node: number; readonly lastsMs: number }
  | {
      readonly at: number;
      readonly what: 'lossy';
      readonly observer: string;
      readonly node: number;
      readonly as: 'vanished' | 'hung' | 'zombie';
      /** The path loses only this share of its packets, at random. `as` then has no effect. */
      readonly share?: number;
      readonly lastsMs: number;
    }
  | {
      readonly at: number;
      readonly what: 'blind';
      readonly observer: string;
      readonly lastsMs: number;
    }
  | { readonly at: number; readonly what: 'inventoryError' | 'routingError' | 'stale'; readonly lastsMs: number }
  | {
      readonly at: number;
      readonly what: 'leftOut';
      readonly node: number;
      readonly lastsMs: number;
    }
  /** The load balancer's check fails on healthy members while another member is unhealthy. */
  | { readonly at: number; readonly what: 'symptoms'; readonly nodes: readonly number[] }
  | {
      readonly at: number;
      readonly what: 'answer';
      readonly act: Action['kind'];
      readonly as: Answer;
      readonly times: number;
      /** The error message. */
      readonly detail?: string;
    }
  | { readonly at: number; readonly what: 'die'; readonly when: 'commit' | 'act' | 'settle' }
  | { readonly at: number; readonly what: 'slow'; readonly lastsMs: number }
  /** An operator pauses Quorate, and resumes it later. A timed pause is never lifted, but expires. */
  | { readonly at: number; readonly what: 'pause'; readonly lastsMs: number; readonly isTimed?: true };

export type BadLaunch = 'stuckHook' | 'userDataFails';

/** The injected outcome of a mutating call. `useless`: AWS or the host reports success, but nothing changes. */
export type Answer = 'deferred' | 'lost' | 'failed' | 'useless';

/** The first member stalls on all its partitions for good. */
export const STALL: Strain = {
  at: T0,
  what: 'strain',
  on: 'member',
  node: 0,
  delayMs: Infinity,
  isPartial: false,
  staggerMs: 0,
  lastsMs: Infinity,
};

/** The time of a fault in a story. It is slightly after the whole second, so that no fault coincides with a tick. */
export const at = (seconds = 0): number => T0 + seconds * 1_000 + 137;

/** When a fault is over; for a permanent fault, when it begins or its dependency returns. */
export const endOf = (trouble: Trouble): number =>
  'lastsMs' in trouble && trouble.lastsMs !== Infinity
    ? trouble.at + trouble.lastsMs
    : trouble.at + (('awayMs' in trouble && trouble.awayMs) || 0);

export const lastEndOf = (troubles: readonly Trouble[]): number => Math.max(T0, ...troubles.map(endOf));
