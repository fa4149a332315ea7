/**
 * The stored data for status and notifications: the last tick's summary, the incident, and the notifications sent.
 * Actions depend only on the fields of the summary that core/summary-records.ts keeps.
 * Every type is inferred from the schema that parses it.
 */
import * as v from 'valibot';
import { InstanceId } from '../observed/identity.ts';
import { StoredPolicy } from '../stored-policy.ts';
import { Degrading, LostHandshakes } from './degraded.ts';
import { WatchedRefresh } from './departures.ts';
import { type DataOf, Integer, OptionalTrue } from './fields.ts';
import { ProcessEnd } from './host-record.ts';
import { Measurement } from './measurement.ts';

const Ms = v.number();
const MsOrNull = v.nullable(Ms);

const StoredBlock = v.looseObject({
  rail: v.string(),
  instanceId: v.nullable(InstanceId),
  reason: v.string(),
  untilMs: MsOrNull,
  override: v.exactOptional(v.looseObject({ name: v.string(), cause: v.exactOptional(v.string()) })),
  code: v.exactOptional(v.string()),
  expectedPercent: v.exactOptional(v.number()),
});
export type StoredBlock = DataOf<typeof StoredBlock>;

/** A process that has held data since backups were last in sync (data/account.ts). */
const Holder = v.looseObject({
  instanceId: InstanceId,
  uuid: v.string(),
  /** When the process joined. Present until it is known to have received its share. */
  emptySinceMs: v.exactOptional(Ms),
  /** The process, but not its host, was out of contact while the cluster had no quorum, so a merge may give it a new uuid. */
  wasApart: v.exactOptional(v.literal(true)),
  /** The first of the process's recent failures. Unlike the member's timers, good answers in between do not move it. */
  unsteadySinceMs: v.exactOptional(Ms),
  goneAtMs: v.exactOptional(Ms),
  /** Since when no new backups could be made before this process left. */
  riskSinceMs: v.exactOptional(Ms),
  /** The number of members that held data when this process left. */
  of: v.exactOptional(v.number()),
  /** The number of their zones, if backups are placed by zone. */
  zones: v.exactOptional(v.number()),
  /** After the process left, all members have reported once that backups are in sync. Certainty takes two reports. */
  isBackedUp: v.exactOptional(v.literal(true)),
  /** The process left or restarted between two ticks that were far apart, so Quorate did not see how it ended. */
  isUnseen: v.exactOptional(v.literal(true)),
  /**
   * Nothing shows that the process left in an orderly way, as in a deployment.
   */
  isAbrupt: v.exactOptional(v.literal(true)),
  /** What its departure cost the sessions: `none`, `loss`, or `awaited`. Absent: it was not measured. */
  measured: v.exactOptional(v.string()),
});
export type Holder = DataOf<typeof Holder>;
const Holders = v.array(Holder);

/** The sessions that an incident cost (alerting/data-loss.ts). */
const DataLoss = v.looseObject({
  /** How many sessions were lost: `all`, `some` or `unknown`. */
  extent: v.string(),
  /** The share of the sessions. It is an estimate, unless `isMeasured` is set. Absent: there is no figure. */
  percent: v.exactOptional(v.number()),
  /** The lost partitions that the probers have heard of. With `isMeasured`, there are no others. */
  partitions: v.exactOptional(v.looseObject({ lost: v.number(), of: v.number() })),
  isMeasured: OptionalTrue,
  /** A member that had left with some of the sessions has merged into the cluster again. */
  hasMerged: OptionalTrue,
  /** When the first of the members left whose departure `percent` is based on, and what the incident had lost before. */
  sinceMs: v.exactOptional(Ms),
  earlierPercent: v.exactOptional(v.number()),
  detail: v.string(),
  /**
   * `snapshot`: a failover can still restore the older sessions. `loneMember`: users reached a member that ran alone.
   * `backupCount`: the sessions were lost unless their maps have a second backup.
   */
  code: v.exactOptional(v.string()),
  /**
   * Every member was replaced or restarted between two checks. Nothing else shows that this happened, so the loss is
   * reported even though its extent is unknown.
   */
  isUnseen: v.exactOptional(v.literal(true)),
  /** The extent is unknown, but sessions were probably lost, so the message is a page. */
  isLikely: v.exactOptional(v.literal(true)),
  /** No message has reported the loss yet. */
  isPending: v.exactOptional(v.literal(true)),
  atMs: Ms,
});
export type DataLoss = DataOf<typeof DataLoss>;

/** What announced departures put at risk (data/departures.ts). */
const Departures = v.looseObject({
  leavers: v.array(InstanceId),
  /** The number of members that hold data, including the leavers. */
  members: v.number(),
  /** The share of the data that only the leavers hold. */
  percent: v.number(),
  /** Auto Scaling terminates instances faster than their successors join. */
  isOutrun: v.exactOptional(v.literal(true)),
});
export type Departures = DataOf<typeof Departures>;

/** An observation from which failing requests follow (alerting/signs.ts). */
const Sign = v.looseObject({
  /** A `SignKind`. A later version may write other kinds. */
  kind: v.string(),
  /** The first of the `count` members that show the sign, out of `of` members or targets. */
  instanceIds: v.array(InstanceId),
  count: v.number(),
  of: v.number(),
  sinceMs: Ms,
  /** The only source that sees it, usually a prober. Absent: a second source confirms it, or the member itself has shown it. */
  onlyBy: v.exactOptional(v.string()),
  /** When the repeated check ended on which it rests. Absent: this tick has shown it. */
  checkedAtMs: v.exactOptional(Ms),
  /** It has not yet lasted long enough to fail a request. */
  isBrief: OptionalTrue,
});
export type Sign = DataOf<typeof Sign>;

/** Tracks for how long users have been affected by an outage (alerting/outage.ts). */
const Outage = v.looseObject({
  sinceMs: Ms,
  /** The last tick with a sign of failing requests, and its signs. */
  seenAtMs: Ms,
  signs: v.exactOptional(v.array(Sign)),
  /** The last tick with a confirmed sign, its estimate of the share of failing requests (0 to 1), and the highest so far. */
  failing: v.exactOptional(v.looseObject({ atMs: Ms, share: v.number(), peak: v.number() })),
  /** In slices of 10 s, the confirmed time in which users were affected (`ms`), and its upper bound (`mostMs`). */
  affected: v.array(v.looseObject({ fromMs: Ms, ms: v.number(), mostMs: v.exactOptional(v.number()) })),
  /** When the notification and the page became due. Absent: not yet. */
  notifyAtMs: v.exactOptional(Ms),
  pageAtMs: v.exactOptional(Ms),
  isRecurring: v.exactOptional(v.literal(true)),
  /** The failures have moved from target to target, as in a rolling restart. */
  isRolling: v.exactOptional(v.boolean()),
  /** When most requests last began to fail again after the page, following a minute in which few or none had. */
  returnedAtMs: v.exactOptional(Ms),
});
export type Outage = DataOf<typeof Outage>;

/** Something that hurts users or endangers their data (alerting/impact.ts). */
const Impact = v.looseObject({
  /** An `ImpactKind`. A later version may write other kinds. */
  kind: v.string(),
  instanceIds: v.array(InstanceId),
  sinceMs: Ms,
  seenAtMs: v.exactOptional(Ms),
  notifyAtMs: Ms,
  /** `null`: this impact pages nobody. */
  pageAtMs: MsOrNull,
  /** The group that receives the traffic instead of the active one, if that is known. */
  routedTo: v.exactOptional(v.string()),
  /** A `NoTargetsCause`. */
  cause: v.exactOptional(v.string()),
});
export type Impact = DataOf<typeof Impact>;

/** The load balancer's own counts for the active group in one minute, from CloudWatch. */
export const BalancerCounts = v.looseObject({
  /** The start of that minute. */
  fromMs: Ms,
  requests: v.number(),
  /** Responses with a status of 5xx, from the targets or from the load balancer. */
  errors: v.number(),
  /** The mean response time; `null`: not reported. */
  responseMs: MsOrNull,
});
export type BalancerCounts = DataOf<typeof BalancerCounts>;

/** A member that is failing, but whose tolerance has not ended yet (alerting/suspects.ts). */
const Suspect = v.looseObject({
  instanceId: InstanceId,
  cause: v.string(),
  sinceMs: Ms,
  ripeAtMs: Ms,
  /** A `Reprieve`: why no eviction is due at `ripeAtMs`. A later version may write other reasons. */
  reprieve: v.exactOptional(v.string()),
  /** With the reprieve `blocked`, the rule that will block the eviction. */
  block: v.exactOptional(StoredBlock),
  /** `quorate rehearse` caused the failure. */
  isRehearsal: v.exactOptional(v.literal(true)),
});
export type Suspect = DataOf<typeof Suspect>;

/** A member whose process keeps ending (remediation/triggers/crash-loop.ts). `sinceMs` is when that was recognized. */
const CrashLoop = v.looseObject({
  instanceId: InstanceId,
  sinceMs: Ms,
  /** A `CrashLoopObstacle`. Absent: the member is to be replaced. */
  obstacle: v.exactOptional(v.string()),
});
export type CrashLoop = DataOf<typeof CrashLoop>;

/** An operation that gets a message (alerting/progress.ts). */
const Progress = v.looseObject({
  /** `eviction`, `restart`, `replacement` or `failover`. */
  topic: v.string(),
  instanceIds: v.array(InstanceId),
  because: v.array(v.string()),
  /** A failover's path and forecast. */
  path: v.exactOptional(v.string()),
  expected: v.exactOptional(v.string()),
  expectedPercent: v.exactOptional(v.number()),
});
export type Progress = DataOf<typeof Progress>;

/** What follows from a block or a loss of quorum if nobody acts (alerting/outlook.ts). */
const Outlook = v.looseObject({
  /** What Quorate does next, and when. `topic` may also be `quarantine`. Absent: nothing. */
  next: v.exactOptional(v.looseObject({ atMs: Ms, ...Progress.entries })),
  /** The unresponsive members that their peers still wait for. */
  awaited: v.array(InstanceId),
  /** The share of the sessions that only the failing members hold. */
  percent: v.number(),
});
export type Outlook = DataOf<typeof Outlook>;

/** Most heaps were forecast to run out, and are not lower yet (diagnosis/forecast/full-heaps.ts). Levels are basis points. */
const FullHeaps = v.looseObject({
  /** The level at that forecast, and the members that are still as full. */
  level: v.number(),
  instanceIds: v.array(InstanceId),
  /** When a spare last held a share of the data. */
  spareAtMs: Ms,
  /** The last replacement, until it has helped. `successorLevel` is set if it has not. */
  tried: v.exactOptional(
    v.looseObject({ instanceId: InstanceId, level: v.number(), atMs: Ms, successorLevel: v.exactOptional(v.number()) }),
  ),
});
export type FullHeaps = DataOf<typeof FullHeaps>;

/** The result of the last tick, so that status is available without probing the cluster. */
export const Summary = v.looseObject({
  /** The time of the tick. If it differs from `lastTickMs`, a version that writes no summary has run since. */
  atMs: Ms,
  ...StoredPolicy.entries,
  /** The startup grace of a new instance, while a member is starting. */
  graceMs: v.exactOptional(v.number()),
  /** The reason for the cluster's condition. */
  because: v.string(),
  /** The safety rules that blocked the next action. */
  holds: v.array(StoredBlock),
  /** Instances protected by the tag `quorate:keep-until`, healthy or not. Absent: none. */
  kept: v.exactOptional(v.array(StoredBlock)),
  /** Members forecast to run out of memory, earliest first. Absent: none. */
  fills: v.exactOptional(
    v.array(v.looseObject({ instanceId: InstanceId, of: v.string(), atMs: Ms, isShared: OptionalTrue })),
  ),
  /** The degraded members whose remedy is blocked, each with its `Symptom` and that in words. */
  degraded: v.exactOptional(
    v.array(v.looseObject({ instanceId: InstanceId, symptom: v.string(), because: v.string() })),
  ),
  degrading: v.exactOptional(v.array(Degrading)),
  lostHandshakes: v.exactOptional(v.array(LostHandshakes)),
  /** The first few HTTP statuses with which application checks fail. Absent: none. */
  checkStatuses: v.exactOptional(v.array(v.number())),
  /** Most applications fail, and Quorate will restart one of them if that lasts. */
  mayTryRestart: OptionalTrue,
  /** The members that others have deregistered and stopped, if quorum is short only of them. Absent: it is not. */
  announcedStops: v.exactOptional(v.array(InstanceId)),
  fullHeaps: v.exactOptional(FullHeaps),
  refresh: v.exactOptional(WatchedRefresh),
  /** The commands that would be accepted now. Absent while the fleet is calm. */
  accepted: v.exactOptional(
    v.looseObject({
      evict: v.array(InstanceId),
      replace: v.array(InstanceId),
      failover: v.boolean(),
      /** The member whose restart would show whether a new process serves. */
      restart: v.exactOptional(v.array(InstanceId)),
      /** Those of `move`, `abort` and `retire` that would be accepted. */
      others: v.exactOptional(v.array(v.string())),
    }),
  ),
  /** The blocks that any eviction would meet now, apart from shadow mode and a pause. Absent: none. */
  disarmedBy: v.exactOptional(v.array(StoredBlock)),
  outlook: v.exactOptional(Outlook),
  /** What currently hurts users or endangers their data. The field is absent if nothing does. */
  impacts: v.exactOptional(v.array(Impact)),
  /** The current outage. The field is absent if users were not affected in the last three minutes. */
  outage: v.exactOptional(Outage),
  /** The signs of failing requests in this tick, brief ones included. Absent: none. */
  signs: v.exactOptional(v.array(Sign)),
  /** The diagnosis of the first few members that have a problem, failing ones first. */
  members: v.exactOptional(v.array(v.looseObject({ instanceId: InstanceId, because: v.string() }))),
  /** The members whose application check fails, and those that have formed a cluster of their own. Absent: none. */
  symptoms: v.exactOptional(v.array(InstanceId)),
  alone: v.exactOptional(v.array(InstanceId)),
  /** Some member slot is not filled by a healthy member, or that is unknown. */
  isIncomplete: OptionalTrue,
  /** The cluster has fewer members than the group's desired capacity. */
  isShort: OptionalTrue,
  /** For how long Quorate has seen the cluster since shadow mode was turned on, without the gaps. */
  shadowWatchedMs: v.exactOptional(Ms),
  /** In shadow mode, what Quorate would have begun. */
  would: v.exactOptional(Progress),
  /** Data that the cluster could not serve in this tick (`UnservedData`). */
  unserved: v.exactOptional(v.looseObject({ cause: v.string(), names: v.array(v.string()) })),
  /**
   * The processes that have held data since backups were last in sync. The field is present while the cluster lacks
   * quorum, and from a change of membership until backups are in sync again.
   */
  holders: v.exactOptional(Holders),
  /** The members' last answer was that backups are not in sync. Present only with `holders`. */
  isOutOfSync: v.exactOptional(v.literal(true)),
  measurement: v.exactOptional(Measurement),
  departures: v.exactOptional(Departures),
  /** A copy of `Inventory.scaling`. */
  scaling: v.exactOptional(
    v.looseObject({
      group: v.string(),
      region: v.string(),
      stack: v.exactOptional(v.string()),
      launchFailure: v.exactOptional(v.string()),
      terminationCause: v.exactOptional(v.string()),
    }),
  ),

  /** Quorum is lost, but the remaining members serve, and new instances would restore it. */
  isRepairable: v.exactOptional(v.literal(true)),
  /**
   * The load balancer's request counts for the latest complete minutes, newest last. The list is empty if the counts
   * are unknown, and absent if the fleet does not read them.
   */
  counts: v.exactOptional(v.array(BalancerCounts)),
  /** When the load balancer's counts were last read, and the error if that read failed. */
  countsRead: v.exactOptional(v.looseObject({ atMs: Ms, error: v.exactOptional(v.string()) })),
  /** The start and the last tick of the outages that were reported, for as long as the counts can include them. */
  reportedOutageSinceMs: v.exactOptional(Ms),
  reportedOutageAtMs: v.exactOptional(Ms),
  /**
   * When the probers last saw a fault in that group, for three minutes (alerting/unreached-targets.ts). `instanceId`:
   * only this member's application check has timed out.
   */
  probedFault: v.exactOptional(v.looseObject({ side: v.string(), atMs: Ms, instanceId: v.exactOptional(InstanceId) })),
  /** The load balancer reaches no target, although the probers do. */
  areTargetsUnreached: v.exactOptional(v.literal(true)),
  /** The members whose eviction is expected to end in a restart. Absent: none. */
  restarting: v.exactOptional(v.array(InstanceId)),
  /** The members whose termination Auto Scaling had announced, for as long as they are diagnosed or evicted. Absent: none. */
  draining: v.exactOptional(v.array(InstanceId)),
  /** Quorum is lost only because responsive members are stalled (a copy of `ClusterDiagnosis.isStalled`). */
  isStalled: v.exactOptional(v.literal(true)),
  /** The group's desired capacity is 0. */
  isScaledToZero: v.exactOptional(v.literal(true)),
  /** When the routing is read next. Present only while the active group may receive no traffic. */
  routingDueAtMs: v.exactOptional(Ms),
  /** Auto Scaling replaces instances that fail the load balancer's health check, unless Quorate suspends that. */
  hasElbHealthChecks: v.exactOptional(v.literal(true)),
  suspects: v.array(Suspect),
  crashLoops: v.exactOptional(v.array(CrashLoop)),
  /** The members that are down beyond their grace, and that nothing will bring back (alerting/left-down.ts). Absent: none. */
  leftDown: v.exactOptional(v.array(InstanceId)),
});
export type Summary = DataOf<typeof Summary>;

/** A member that failed for longer than its tolerance, or that was removed. */
const Affected = v.looseObject({
  instanceId: InstanceId,
  condition: v.string(),
  because: v.string(),
  sinceMs: Ms,
  /** The outcome: `sick` (still unhealthy), `recovered` by itself, `evicted` or `quarantined` by Quorate, or `taken` out by others. */
  fate: v.string(),
  fateAtMs: Ms,
  /** The member was degraded at this time, so its failures since `sinceMs` are one. */
  degradedAtMs: v.exactOptional(Ms),
  /** Who requested the first action on the member, and why, according to the action log. Absent: nobody did. */
  askedBy: v.exactOptional(v.string()),
  /** How Quorate's restart of the member on its host ended: `rejoined` or `failed`. Absent: there was none. */
  restart: v.exactOptional(v.string()),
  /** In shadow mode, when the member would have been evicted. */
  dueAtMs: v.exactOptional(Ms),
  /** `quorate rehearse` caused the failure. */
  isRehearsal: v.exactOptional(v.literal(true)),
});
export type Affected = DataOf<typeof Affected>;

/** The members that a message has named for one reason (alerting/reported-members.ts). */
const Reported = v.looseObject({ atMs: Ms, because: v.string(), instanceIds: v.array(InstanceId) });

/** The end of a process that Quorate did not end (alerting/outside-exits.ts). */
const OutsideExit = v.looseObject({
  instanceId: InstanceId,
  ...ProcessEnd.entries,
  /** The host has not said whether somebody requested it. */
  mayBeRequested: OptionalTrue,
});
export type OutsideExit = DataOf<typeof OutsideExit>;

/** A part of an incident: from the first sign of trouble, or of a new outage, until the fleet has recovered. */
const Episode = v.looseObject({
  sinceMs: Ms,
  endedMs: v.exactOptional(Ms),
  /** The incident's `feltMs` when the episode began. */
  feltBeforeMs: v.number(),
  /** The highest `Level` that a message has had. It only rises. Absent: no message was sent. */
  level: v.exactOptional(v.string()),
});
export type Episode = DataOf<typeof Episode>;

export const Incident = v.looseObject({
  sinceMs: Ms,
  /** The latest episodes, oldest first. Absent in incidents of version 0.4 and older. */
  episodes: v.exactOptional(v.array(Episode)),
  /** `null`: the incident is still open. */
  endedMs: v.nullable(Ms),
  /** Since when the fleet has been healthy again. */
  quietSinceMs: v.nullable(Ms),
  mode: v.string(),
  /** The cluster's worst condition during the incident. `because` gives its reason. */
  cluster: v.string(),
  because: v.string(),
  /** How long requests were affected: they waited for an unhealthy member, or failed on a target that had traffic. */
  feltMs: v.number(),
  members: v.array(Affected),
  /** The affected members that `members` has no room for. */
  otherMembers: v.exactOptional(v.array(InstanceId)),
  /** The members that a message named while neither list had them. */
  reported: v.exactOptional(v.array(Reported)),
  /** The first few processes that Quorate did not end, oldest first, and whether there were more. */
  exits: v.exactOptional(v.array(OutsideExit)),
  hasMoreExits: OptionalTrue,
  /** The action log has covered the incident from its start. Absent: only `fate` may show what was done. */
  isLogged: OptionalTrue,
  failover: v.exactOptional(
    v.looseObject({
      path: v.string(),
      to: v.string(),
      because: v.string(),
      /** `under way`, `done`, or why the failover was rolled back. */
      end: v.string(),
    }),
  ),
  /** The kinds of impact that were confirmed during the incident. */
  impacts: v.exactOptional(v.array(v.string())),
  /** Why a failover failed, even if a later one succeeded. */
  failoverFailure: v.exactOptional(v.string()),
  loss: v.exactOptional(DataLoss),
  /**
   * The outcome for sessions if no `loss` is recorded: `kept` if every session is known to have had a copy, and
   * otherwise `unchecked`. The field is absent if no outcome was recorded.
   */
  data: v.exactOptional(v.string()),
  /** Every departure was measured, so the outcome `kept` is no estimate. */
  isMeasured: v.exactOptional(v.boolean()),
  /** The outcome `kept` rests on Hazelcast's default backup count, because the real one was unknown. */
  isBackupAssumed: v.exactOptional(v.literal(true)),
  /** The load balancer has sent requests to a member that ran apart from the cluster. */
  hasServedApart: v.exactOptional(v.literal(true)),
});
export type Incident = DataOf<typeof Incident>;

/** The messages sent since the last closing one, so that no invocation repeats them (alerting/notifications.ts). */
export const NotificationState = v.looseObject({
  /** When the problem began. */
  sinceMs: Ms,
  /** Since when a safety rule has continuously blocked an action; `null`: nothing is blocked. */
  heldSinceMs: v.nullable(Ms),
  /** When the last notification was due; `null`: there was none yet. */
  atMs: v.nullable(Ms),
  /** When the last page was due, and when the last outage of the incident began. Each outage pages once. */
  pagedAtMs: v.exactOptional(Ms),
  outageSinceMs: v.exactOptional(Ms),
  /** How many pages were sent, without their repetitions. Each is an alert of its own for the receiver. */
  pages: v.exactOptional(Integer),
  /** The topics of the notifications sent. */
  topics: v.array(v.string()),
  /** Members that were evicted or, in shadow mode, would have been. */
  victims: v.array(InstanceId),
  /** Since when the fleet has been healthy again. */
  wellSinceMs: v.nullable(Ms),
});
export type NotificationState = DataOf<typeof NotificationState>;
