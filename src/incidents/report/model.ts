/** The data of an incident report, as `quorate report --json` prints it. Times are milliseconds since the epoch. */
import type { ActionEntry } from '../../core/model/stored/action-log.ts';
import type { Incident } from '../../core/model/stored/history.ts';
import type { Counts, EvidenceLine, RecordedBlock, Requests } from '../recording/format.ts';
import type { Gap } from '../recording/gaps.ts';
import type { Period } from '../recording/segments.ts';

/** One recorded tick. It lasts until the next tick or gap. */
export interface Moment extends Period {
  readonly cluster: string;
  /** The condition as text shows it. */
  readonly label: string;
  /** The tick in one sentence, as in the log. */
  readonly sentence: string;
  /** Members that receive traffic, and how many of them fail their application check. */
  readonly members: number;
  readonly failingChecks: number;
  /** The share of the requests that failed (0 to 1). It is an estimate from the probes, not a count. */
  readonly failingShare: number;
  /** The kinds of impact that the tick saw. */
  readonly impacts: readonly string[];
  /** No prober could read any member, although they may all have been serving. */
  readonly isUnreadable?: true;
  readonly blocks: readonly RecordedBlock[];
  readonly failoverPhase: string | null;
}

/** What one prober saw of one member. */
export interface ProberView {
  readonly prober: string;
  readonly verdict: string;
  /** Each probe with its response. Latencies under 100 ms are omitted. */
  readonly answers: string;
}

export interface MemberStatus {
  readonly condition: string;
  readonly isSuspect: boolean;
  readonly because: string;
  /** EC2 state, Auto Scaling lifecycle and target health. */
  readonly aws: string;
  readonly probers: readonly ProberView[];
}

/** The share of each pool's limit that is in use, in percent; `null` where the member reports none. */
export interface MemoryUse {
  readonly metaspace: number | null;
  readonly heap: number | null;
}

export interface TimelineMember {
  readonly instanceId: string;
  readonly address: string;
  readonly group: string;
  /** The impairments that EC2 reported for the instance. */
  readonly impairments: readonly string[];
  /** Consecutive ticks with the same values are one entry. */
  readonly statuses: readonly (MemberStatus & Period)[];
  readonly memory: readonly (MemoryUse & Period)[];
}

export interface TimelineEvent {
  readonly atMs: number;
  readonly type:
    | 'incident'
    | 'cluster'
    | 'member'
    | 'action'
    | 'block'
    | 'command'
    | 'failover'
    | 'notification'
    | 'gap';
  /** The condition, the kind of action or command, the safety rule or the phase. */
  readonly name: string;
  readonly instanceId: string | null;
  /** For an action: `done`, `failed`, `deferred`, `unknown` or `skipped`. For a command: `refused`. */
  readonly outcome?: string;
  readonly text: string;
}

export interface Timeline extends Period {
  readonly fleet: string;
  /** The version of Quorate that made the recording. */
  readonly recordedBy: string | null;
  readonly origin: string | null;
  /** The deployment's AWS account and region; `null` where the recording does not name them. */
  readonly account: string | null;
  readonly region: string | null;
  readonly mode: string | null;
  readonly incident: Incident | null;
  readonly moments: readonly Moment[];
  readonly members: readonly TimelineMember[];
  readonly events: readonly TimelineEvent[];
  /** What Quorate did, oldest first. An entry that was inferred from the ticks has the number 0. */
  readonly actions: readonly ActionEntry[];
  readonly omittedActions: number;
  readonly gaps: readonly Gap[];
  /** Lines of the recording that were cut off or corrupt. */
  readonly damagedLines: number;
  readonly evidence: readonly EvidenceLine[];
  /** The last progress report of session replication in a failover. */
  readonly replication: { readonly moved: number; readonly unreachable: number } | null;
  readonly requests: Omit<Requests, 'type'> | null;
  /** The load balancer's counts by minute. A minute that is missing is unknown. */
  readonly counts: Readonly<Counts['minutes']>;
}

/** The first step that Quorate took against a failed member. An eviction or a restart may follow a quarantine. */
export interface Remedy {
  readonly kind: 'eviction' | 'quarantine' | 'restart';
  readonly atMs: number;
}

/** One failure of an incident. A time is `null` if that step did not happen, has not happened yet, or is not recorded. */
export interface Failure {
  /** The members that failed together; empty if no member caused the failure. */
  readonly instanceIds: readonly string[];
  /** The members' condition. Without members, the cluster's condition or the kind of impact. */
  readonly condition: string;
  readonly because: string;
  /** `sick`, `recovered`, `evicted`, `quarantined` or `taken`, as in the incident's `members`. */
  readonly fate: string;
  /** How a restart on the same host ended: `rejoined` or `failed`. */
  readonly restart: string | null;
  /** The first failed probe. */
  readonly beganAtMs: number;
  /** The first diagnosis, which may be milder than `condition`, or Quorate's first action if that was earlier. */
  readonly detectedAtMs: number | null;
  /** With the fate `taken`, when something else removed the members. With `quarantined`, when that began. */
  readonly evictedAtMs: number | null;
  readonly remedy: Remedy | null;
  /** When the probes no longer showed failing requests. */
  readonly servedAtMs: number | null;
  /** When the members, or their replacements, were healthy in a cluster with quorum. */
  readonly recoveredAtMs: number | null;
  /** When the probes showed failing requests; `null` if the recording does not say. */
  readonly outages: readonly Period[] | null;
  /** When it was detected, the probers may only have been unable to read the members. */
  readonly isUnconfirmed?: true;
}

export interface Cause {
  readonly kind:
    | 'metaspace'
    | 'heap'
    | 'gc'
    | 'stuck-threads'
    | 'process-stopped'
    | 'instance'
    | 'operator'
    | 'unknown';
  readonly instanceIds: readonly string[];
  readonly title: string;
  /** The measurements that support the title. */
  readonly evidence: readonly string[];
  /** The stack frame in which the partition threads are stuck. */
  readonly frame?: string;
  /** The cause is inferred from the member's metrics alone, without host evidence. */
  readonly isUnconfirmed?: true;
}

export interface Advice {
  readonly text: string;
  /** The commands that the text introduces. Each is shown on a line of its own. */
  readonly commands: readonly string[];
}

/** A safety rule that blocked remediation while requests failed. */
export interface ProlongingRule {
  /** The rule's number, such as `I9`. */
  readonly rule: string;
  readonly forMs: number;
}

export interface Figure {
  readonly label: string;
  readonly value: string;
  readonly note: string;
}

export interface IncidentSummary {
  readonly title: string;
  /**
   * `mitigated` means that every unhealthy member has been removed or has recovered, and the cluster has quorum, but it
   * is not back at full strength yet.
   */
  readonly status: 'recovered' | 'mitigated' | 'unresolved' | 'no incident';
  readonly startedAtMs: number;
  /** From the start to the recovery from the last failure; `null` when the recording ends before the fleet has recovered. */
  readonly durationMs: number | null;
  readonly figures: readonly Figure[];
  /** In the order in which they began. */
  readonly failures: readonly Failure[];
  /** The longest block first. */
  readonly prolongedBy: readonly ProlongingRule[];
  readonly happened: readonly string[];
  readonly impact: readonly string[];
  readonly causes: readonly Cause[];
  /** Each entry of `advice` as one text. */
  readonly changes: readonly string[];
  readonly advice: readonly Advice[];
  /** What the recording lacks. */
  readonly caveats: readonly string[];
}

export interface IncidentReport extends Timeline {
  readonly summary: IncidentSummary;
}
