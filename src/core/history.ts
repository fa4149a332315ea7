/**
 * What is kept for people who ask: what the last tick found, the incident, and what they were told of it. Nothing is decided by it. It is
 * stored, so every type is inferred from the schema that reads it.
 */
import * as v from 'valibot';
import { type DataOf, InstanceId } from './observation.ts';

const Ms = v.number();
const MsOrNull = v.nullable(Ms);

const Held = v.looseObject({
  rail: v.string(),
  instanceId: v.nullable(InstanceId),
  reason: v.string(),
  untilMs: MsOrNull,
});

/** The processes that held the data when backups were last in sync (data-loss.ts). */
const Holders = v.array(v.looseObject({ instanceId: InstanceId, uuid: v.string() }));

/** Something that hurts users or endangers their data (impact.ts). */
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
});
export type Impact = DataOf<typeof Impact>;

/** What the last tick made of it all, for people who ask while nothing else can be asked. Nothing is decided by it. */
export const Summary = v.looseObject({
  /** Its tick. Another one than the state's: it is of an earlier one, and a version that does not write it went on. */
  atMs: Ms,
  mode: v.string(),
  /** Whether a lost majority is answered without a person: `act`, or `tell`. */
  failover: v.string(),
  /** Why the cluster is called what it is called. */
  because: v.string(),
  /** What held back the next step. */
  holds: v.array(Held),
  /** Instances that are to be left alone, sick or not. Absent: there are none. */
  kept: v.exactOptional(v.array(Held)),
  /** Members whose memory will be full, the first one first. Absent: there are none. */
  fills: v.exactOptional(
    v.array(v.looseObject({ instanceId: InstanceId, of: v.string(), atMs: Ms })),
  ),
  /** The commands that would be accepted now. Present only while something is blocked, slow or without quorum. */
  accepted: v.exactOptional(
    v.looseObject({
      evict: v.array(InstanceId),
      replace: v.array(InstanceId),
      failover: v.boolean(),
    }),
  ),
  /** Absent: there is no impact. */
  impacts: v.exactOptional(v.array(Impact)),
  /** Impacts that ended a moment ago. One that returns keeps its start, so that an intermittent fault is reported too. */
  lapsed: v.exactOptional(v.array(Impact)),
  /** Present from the first tick without quorum, because the incident that needs them opens later. */
  holders: v.exactOptional(Holders),
  /** `ClusterDiagnosis.isStalled`. */
  isStalled: v.exactOptional(v.literal(true)),
  /** The group's desired capacity is 0. */
  isScaledToZero: v.exactOptional(v.literal(true)),
  /** When the routing is read next. Present only while the active group may receive no traffic. */
  routingDueAtMs: v.exactOptional(Ms),
  /** Auto Scaling replaces instances that fail the load balancer's health check, unless Quorate suspends that. */
  hasElbHealthChecks: v.exactOptional(v.literal(true)),
  /** Members within their tolerance. */
  suspects: v.array(
    v.looseObject({ instanceId: InstanceId, cause: v.string(), sinceMs: Ms, ripeAtMs: Ms }),
  ),
});
export type Summary = DataOf<typeof Summary>;

/** A member that failed past its tolerance, or that was taken out. */
const Affected = v.looseObject({
  instanceId: InstanceId,
  condition: v.string(),
  because: v.string(),
  sinceMs: Ms,
  /** `sick`, `recovered` by itself, `evicted` by Quorate, `taken` by others. */
  fate: v.string(),
  fateAtMs: Ms,
  /** Who asked for its eviction, and why. Absent: its tolerance was over. */
  askedBy: v.exactOptional(v.string()),
  /** In shadow mode: since when it would have been evicted. */
  dueAtMs: v.exactOptional(Ms),
});
export type Affected = DataOf<typeof Affected>;

/** The sessions that an incident cost (data-loss.ts). */
const DataLoss = v.looseObject({
  /** `all`, `some` or `unknown`. */
  extent: v.string(),
  detail: v.string(),
  atMs: Ms,
});
export type DataLoss = DataOf<typeof DataLoss>;

export const Incident = v.looseObject({
  sinceMs: Ms,
  /** `null`: it is under way. */
  endedMs: v.nullable(Ms),
  /** Since when all has been well. */
  quietSinceMs: v.nullable(Ms),
  mode: v.string(),
  /** The worst condition of the cluster, and why it was called that. */
  cluster: v.string(),
  because: v.string(),
  /** How long users felt it: calls waited for a sick member, or the application failed where users are sent. */
  feltMs: v.number(),
  members: v.array(Affected),
  failover: v.exactOptional(
    v.looseObject({
      path: v.string(),
      to: v.string(),
      because: v.string(),
      /** `under way`, `done`, or why it was undone. */
      end: v.string(),
    }),
  ),
  /** The kinds of impact that were confirmed during the incident. */
  impacts: v.exactOptional(v.array(v.string())),
  /** Why a failover failed, even if a later one succeeded. */
  failoverFailure: v.exactOptional(v.string()),
  holders: v.exactOptional(Holders),
  /** Absent: no loss is expected, or an earlier version recorded the incident. */
  loss: v.exactOptional(DataLoss),
});
export type Incident = DataOf<typeof Incident>;

/** What people were told of the incident that is under way: no other invocation tells it again (report/notifications.ts). */
export const Told = v.looseObject({
  /** Since when something has been wrong. */
  sinceMs: Ms,
  /** Since when a rail has held without a break; `null`: none holds. */
  heldSinceMs: v.nullable(Ms),
  /** When the last message was due; `null`: there was none yet. */
  atMs: v.nullable(Ms),
  /** What the messages were about. */
  topics: v.array(v.string()),
  /** Members that were evicted or, in shadow mode, would have been. */
  victims: v.array(InstanceId),
  /** Since when all has been well again. */
  wellSinceMs: v.nullable(Ms),
});
export type Told = DataOf<typeof Told>;
