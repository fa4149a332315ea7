/**
 * The types for what the probers report. Probers interpret the members' replies themselves, so src/core does not depend
 * on the cluster software. What a member reports is only evidence, and never selects the target of an action
 * (target-identity rule, I12). Fields named `observer` identify a prober.
 */
import * as v from 'valibot';
import type { DataOf } from '../stored/fields.ts';
import type { Address, InstanceId, InstanceRef } from './identity.ts';

/** Why a probe failed although the host responded. */
export type WrongCause =
  /** The host's kernel refused the connection: no process listens on the port. */
  | 'refused'
  /** The connection was closed or reset before the response was complete. */
  | 'closed'
  /** An HTTP status other than the expected one, redirects included. */
  | 'status'
  /** The response cannot be parsed. */
  | 'garbage'
  /** The response exceeds the probe's size limit. */
  | 'tooLarge';

/** Why a probe timed out. The cause may be the member or the network path to it. */
export type SilentCause =
  /** The TCP handshake timed out, or there is no route. The prober's own network may be at fault. */
  | 'connectTimeout'
  /** The connection opened, but the response was not complete in time: a hang, a long pause or a very slow reply. */
  | 'answerTimeout';

/** The result of one probe by one prober. A timeout (`silent`) and a bad response (`wrong`) are different evidence. */
export type Probe<T> =
  | { readonly answer: 'ok'; readonly value: T; readonly tookMs: number }
  | {
      readonly answer: 'wrong';
      readonly cause: WrongCause;
      readonly detail: string;
      readonly tookMs: number;
    }
  | { readonly answer: 'silent'; readonly cause: SilentCause; readonly tookMs: number };

/** An entry in a member's view, which is its list of cluster members. */
export interface ViewMember {
  readonly address: Address;
  /** Empty if the cluster software has no member uuids. */
  readonly uuid: string;
  /** Another member is listed at the same address. */
  readonly hasNeighbour?: true;
}

/** The usage and limit of a JVM memory pool. `maxBytes` is `null` if the pool has no limit. */
export interface Pool {
  readonly usedBytes: number;
  readonly maxBytes: number | null;
  /** The usage may include garbage: no collection has been reported, or classes are being loaded and unloaded. */
  readonly hasGarbage?: true;
}

/** A JVM's memory according to its metrics. A pool is `null` if it is not reported. */
export interface Memory {
  /** Metaspace, or PermGen before Java 8. */
  readonly metaspace: Pool | null;
  /** The heap usage after the last garbage collection. */
  readonly heapAfterGc: Pool | null;
  /** The present usage of G1's old generation, garbage included. Absent with other collectors. */
  readonly g1Old?: Pool;
}

/**
 * The kind of failure, which selects the tolerance. `silence` is a timeout and may be a long GC pause. `fault` is a bad
 * response. `stuck` means that partition threads are stalled while the other probes succeed.
 */
export type Evidence = 'silence' | 'fault' | 'stuck';

/**
 * Which probes a process has answered successfully. The controller stores this record for the probers, which alone
 * interpret its fields and may be of a different version.
 */
export const Answered = v.looseObject({
  health: v.boolean(),
  view: v.boolean(),
  client: v.exactOptional(v.boolean()),
  port: v.exactOptional(v.number()),
});
export type Answered = DataOf<typeof Answered>;

/** The `cause` of a member that did not respond at all. */
export const SILENT = 'does not answer';

export interface Failure {
  readonly says: 'fails';
  readonly evidence: Evidence;
  /** A human-readable description. */
  readonly cause: string;
  /** No process listens on the port: it has exited, or has not started yet. */
  readonly isRefused?: true;
  /** With the evidence `stuck`: other partitions of the member still answer. */
  readonly isPartial?: true;
  /**
   * Set only together with `isPartial`: the canary read has been unanswered for longer than `REPLY_MAX_MS`
   * (diagnosis/round.ts).
   */
  readonly isOverdue?: true;
  /** The member never answered a probe readably, and its application check fails. `remedy` is set in this case. */
  readonly isUnread?: true;
  readonly remedy?: string;
}

export type ProbeVerdict =
  /** `works`: healthy. `unreached`: the host did not respond at all. */
  | { readonly says: 'works' | 'unreached' }
  /** The port responds, but its responses could never be parsed. */
  | { readonly says: 'unreadable'; readonly cause: string; readonly remedy: string }
  | Failure;

/**
 * What a prober has heard from one member about promotions. In a promotion, the member takes over a partition whose
 * owner has left without handing it over.
 */
export interface Promotions {
  /** For how long the prober has listened without a gap. */
  readonly listenedMs: number;
  /** How long ago every partition had an owner, and all earlier events had arrived. Absent: that was never so. */
  readonly completeAgoMs?: number;
  readonly partitionCount: number;
  /** The promotions of the last two minutes. A map has lost the partitions if it has at most `lostBackups` backups. */
  readonly batches: readonly {
    readonly ageMs: number;
    readonly lostBackups: number;
    readonly partitions: readonly number[];
  }[];
}

/** One prober's result for one member in one probe round. */
export interface ProbeResult {
  /** The judgement if the process is the same as in earlier rounds. */
  readonly judgement: ProbeVerdict;
  /** The judgement if the process is new, so that earlier responses do not apply. Absent: same as `judgement`. */
  readonly ifNew?: ProbeVerdict;
  /** The judgement if the member was already stalled. Absent: same as `judgement`. */
  readonly ifStuck?: ProbeVerdict;
  /**
   * The probes that the process has answered. src/core stores the value without interpreting it, and passes it back to
   * the prober in the next round.
   */
  readonly answered: Answered;
  /** The member is shutting down. `partitions`: how many it has yet to hand over, if the prober can tell. */
  readonly shutdown?: { readonly partitions?: number };
  /** The prober's id of an unanswered request (a canary partition), to be checked again in the next round. */
  readonly again?: number;
  /** The member's view, oldest member first; `null`: the member returned none. */
  readonly members: readonly ViewMember[] | null;
  /** The member's own uuid. Present only if its view uses other addresses than EC2 reports. */
  readonly self?: string;
  /**
   * The host name or address under which the member lists itself. It is present only if the member's view uses other
   * addresses than EC2 reports.
   */
  readonly listedAs?: string;
  /** Why the member's view cannot be read, and how to fix that. */
  readonly noList?: string;
  /** `chosen` is the cluster state that an operator has set, such as FROZEN, or `null`. Absent: not reported. */
  readonly cluster?: { readonly chosen: string | null };
  /** `done`: the member served a canary read. `barred`: the prober's client is not admitted. Absent: unknown. */
  readonly work?: 'done' | 'barred';
  /** How long the canary replies of this round took, in ms. Absent: no reply arrived. */
  readonly latency?: { readonly fastestMs: number; readonly slowestMs: number };
  /**
   * The member's answer on whether its backups are in sync. `areMade` is true if they were in sync `ageMs` ago.
   * `isUntold` is set if the member did not answer. The field is absent if the member was not asked.
   */
  readonly copies?: { readonly areMade: boolean; readonly ageMs: number; readonly isUntold?: true };
  /** Absent: the prober does not listen to this member. */
  readonly promotions?: Promotions;
  /**
   * The result of the application check. A failure does not prove that this member is at fault, because one unhealthy
   * member can fail the check on all members.
   */
  readonly application: Probe<null>;
  /** `null`: the fleet has no memory metrics configured, or they were not read in this round. */
  readonly memory: Probe<Memory> | null;
  /** A warning for operators about a member that is otherwise healthy. */
  readonly remark?: string;
  /** The TCP handshake with the member's port timed out. */
  readonly isPortSilent?: true;
  /** Each probe and its response, for display. */
  readonly told: readonly { readonly probe: string; readonly answer: string }[];
}

/** A peer check: the prober asks member `via` for a key that member `to` owns, to test the link between them. */
export interface PeerCheck {
  readonly via: InstanceId;
  readonly to: InstanceId;
  /** `none`: the check could not be run, which is no evidence. */
  readonly answer: 'ok' | 'silent' | 'none';
}

/**
 * Data that the cluster cannot serve, although no member's probe result shows a cause. It is used to report the impact
 * on users, and never as evidence for an action.
 */
export interface UnservedData {
  /** The estimated share of the partitions, above 0 and at most 1. */
  readonly share: number;
  /**
   * Why the data cannot be served. `noOwner`: no member owns the data partitions. `outsideOwner`: their owner is
   * outside the Auto Scaling group, and does not answer. `refused`: a session map refuses reads.
   */
  readonly cause: 'noOwner' | 'outsideOwner' | 'refused';
  /** The silent owners' addresses or the maps' names, for display. */
  readonly names: readonly string[];
}

/** The entries of one map, summed over the members. */
export interface MapCounts {
  readonly name: string;
  readonly owned: number;
  /** The backup entries, synchronous and asynchronous. If the members' backup counts differ, the lowest caps them. */
  readonly backups: number;
  /** The highest backup count that a member has in effect, asynchronous backups included, whatever the cluster size. */
  readonly backupCount: number;
}

/** The entry counts in the members' own metrics. No key or value is read for them. */
export interface EntryCounts {
  /** The members whose counts are in the sums. */
  readonly members: readonly InstanceId[];
  /** An upper bound of the age of the oldest member's measurement. */
  readonly ageMs: number;
  /**
   * The application's maps that have entries and statistics, largest first. Of many maps, only the largest and those
   * with the fewest copies are listed.
   */
  readonly maps: readonly MapCounts[];
}

/** One prober's probe round: its findings by member, or why the round failed. */
export type Round =
  | {
      readonly observer: string;
      /** The prober's self-test passed: it reached the load balancer or at least one member. */
      readonly sighted: boolean;
      readonly findings: Readonly<Record<InstanceId, ProbeResult>>;
      readonly crossings: readonly PeerCheck[];
      /** Absent: the cluster serves its data, or the prober cannot tell. */
      readonly unserved?: UnservedData;
      /** Absent: not asked, or no member reports its counts. */
      readonly entries?: EntryCounts;
      /** Why some members have no finding, if the prober could not probe all of them. */
      readonly missed?: string;
    }
  | { readonly observer: string; readonly failed: string };

export const passedSelfTest = (round: Round): round is Extract<Round, { sighted: boolean }> =>
  'sighted' in round && round.sighted;

/** Whether a real application check has passed. A fleet without one reports `ok` after 0 ms. */
export const passedApplicationCheck = ({ application }: Pick<ProbeResult, 'application'>): boolean =>
  application.answer === 'ok' && application.tookMs > 0;

/**
 * The members whose application check fails for every prober that ran it. This is a symptom and not a verdict, because
 * one unhealthy member can fail the check on all members.
 */
export const failingApplications = (rounds: readonly Round[]): readonly InstanceId[] => {
  const sighted = rounds.filter(passedSelfTest);
  const asked = new Set(sighted.flatMap(({ findings }) => Object.keys(findings)));
  return [...asked].filter((id) =>
    sighted.every(({ findings }) => findings[id] === undefined || findings[id].application.answer !== 'ok'),
  );
};

/** The result of an application check that was repeated with the load balancer's timeout (diagnosis/slow-checks.ts). */
export interface RepeatedCheck {
  readonly instanceId: InstanceId;
  /** `late`: it passed, but only after that timeout. `error`: it got a wrong response. `failed`: it got none. */
  readonly result: 'passed' | 'late' | 'error' | 'failed';
}

/** The history of a member that a prober needs to judge it. */
export interface MemberProbeHistory {
  readonly answered: Answered;
  /** Whether any process on this instance was ever healthy. */
  readonly hasWorked: boolean;
  /** The age of the member's process; `null`: unknown, because the member reports no uuid. */
  readonly processMs: number | null;
  /** The host under which the last process was listed, if that differs from its EC2 address. */
  readonly listedAs?: string;
  /** The port on which the member's unit or container listens, if its host was last asked about another. */
  readonly portOnHost?: number;
  /** This prober must not read the member's metrics in this round. */
  readonly skipsMetrics?: boolean;
}

/** What a probe round checks in addition to the standard probes. */
export interface ExtraProbes {
  /** All probers of a round get the same number, so that probes which rotate through samples pick the same ones. */
  readonly turn: number;
  /** By member, the `ProbeResult.again` of an unanswered request, to be repeated over a new connection. */
  readonly confirm: Readonly<Record<InstanceId, number>>;
  /**
   * The round is the final check before an action. Its probes are sent even if an earlier request to the member is
   * still unanswered.
   */
  readonly isLast: boolean;
  readonly crossings: readonly { readonly via: InstanceRef; readonly to: InstanceRef }[];
  /** Whether to ask every member if its backups are in sync. */
  readonly safety: boolean;
  /** Whether to read every member's entry counts. */
  readonly entries?: boolean;
}
