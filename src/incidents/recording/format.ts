/**
 * The recording format: gzipped JSON lines. A recording is stored in pieces, called segments. Each segment starts with
 * a header line, and any concatenation of segments is a valid recording.
 *
 * Readers ignore line types and fields that they do not know, and accept unknown names of conditions, actions and
 * safety rules. `FORMAT_VERSION` changes only when an older reader would misread a line.
 */

import * as v from 'valibot';
import { ActionEntry } from '../../core/model/stored/action-log.ts';
import { Incident } from '../../core/model/stored/history.ts';
import { HostEvidence } from './evidence.ts';
import { withListsOnce } from './lists.ts';

export const FORMAT_NAME = 'quorate-recording';
export const FORMAT_VERSION = 1;

/** Milliseconds since the epoch, within the range that `Date` can format. */
const Time = v.pipe(v.number(), v.minValue(0), v.maxValue(8.64e15));
const Count = v.pipe(v.number(), v.finite(), v.minValue(0));
/**
 * An input or output of the decision code, stored unchanged. Reading only checks that it is an object; `quorate replay`
 * interprets its contents.
 */
const Verbatim = v.custom<Readonly<Record<string, unknown>>>(
  (value) => typeof value === 'object' && value !== null && !Array.isArray(value),
);

const RecordedIncident: v.GenericSchema<unknown, Incident> = v.pipe(
  Incident,
  v.check((incident) => [incident, ...incident.members].every(({ sinceMs }) => v.is(Time, sinceMs))),
  v.check(({ reported = [] }) => reported.every(({ atMs }) => v.is(Time, atMs))),
);

export const Header = v.object({
  type: v.literal('header'),
  format: v.literal(FORMAT_NAME),
  version: v.number(),
  fleet: v.string(),
  /** The version of Quorate that wrote the segment. */
  quorate: v.optional(v.string()),
  /** The policy of the ticks that follow. */
  policy: v.optional(Verbatim),
});
export type Header = v.InferOutput<typeof Header>;

const RecordedMember = v.object({
  instanceId: v.string(),
  address: v.string(),
  /** `blue` or `green`. */
  group: v.string(),
  condition: v.string(),
  because: v.string(),
  /** The member is failing its probes, whether or not it has failed for longer than the policy tolerates. */
  isSuspect: v.boolean(),
});

const RecordedBlock = v.object({
  rail: v.string(),
  instanceId: v.nullable(v.string()),
  reason: v.string(),
});
export type RecordedBlock = v.InferOutput<typeof RecordedBlock>;

const RecordedOutcome = v.object({
  kind: v.string(),
  reason: v.optional(v.string()),
  rail: v.optional(v.string()),
  outcomes: v.optional(
    v.array(
      v.object({
        kind: v.string(),
        instanceId: v.nullable(v.string()),
        startedAtMs: Time,
        outcome: v.string(),
        detail: v.string(),
        commandId: v.optional(v.nullable(v.string())),
      }),
    ),
  ),
});

/**
 * What the controller concluded in a tick, at the time of recording. Reports show these stored conclusions, so a report
 * is the same whichever version of the decision code is installed.
 */
const RecordedVerdict = v.object({
  cluster: v.string(),
  /** The condition as text shows it. Absent in recordings of earlier versions. */
  label: v.optional(v.string()),
  because: v.string(),
  activeGroup: v.string(),
  members: v.array(RecordedMember),
  /** Instances whose application check failed for every prober. */
  failingChecks: v.array(v.string()),
  blocks: v.array(RecordedBlock),
  sentence: v.string(),
  failoverPhase: v.optional(v.string()),
  incident: v.optional(RecordedIncident),
  /** The notification that the tick sent. */
  notification: v.optional(v.object({ moment: v.string(), topic: v.string() })),
});
export type RecordedVerdict = v.InferOutput<typeof RecordedVerdict>;

export const RecordedTick = v.object({
  type: v.literal('tick'),
  atMs: Time,
  /**
   * The time of the previous tick according to the fleet's state, or 0 if there was none. If it is later than the
   * previous recorded tick, some ticks ran but were not recorded.
   */
  previousAtMs: Time,
  nextAtMs: Time,
  /**
   * The names of the top-level state fields that changed outside the decision function `step`, between the previous
   * tick and this one. Absent in the first tick of a Lambda invocation.
   */
  changed: v.optional(v.array(v.string())),
  state: Verbatim,
  observation: Verbatim,
  plan: Verbatim,
  outcome: v.nullable(RecordedOutcome),
  verdict: RecordedVerdict,
});
export type RecordedTick = v.InferOutput<typeof RecordedTick>;

export const EvidenceLine = v.object({
  type: v.literal('evidence'),
  /** The time at which the kill command was sent. */
  atMs: Time,
  instanceId: v.string(),
  commandId: v.string(),
  evidence: v.nullable(HostEvidence),
  /** Why `evidence` is null. */
  missing: v.optional(v.string()),
});
export type EvidenceLine = v.InferOutput<typeof EvidenceLine>;

/**
 * A line that names the period and the incident that a report covers. `quorate report --format recording` and the test
 * lab write it. If a recording has several, the last one is used.
 */
export const Scope = v.object({
  type: v.literal('scope'),
  fromMs: Time,
  toMs: Time,
  /** The incident as stored in the incident history. This copy may be newer than the one in the last recorded tick. */
  incident: v.optional(RecordedIncident),
  /** The history's actions in that period. */
  actions: v.optional(v.array(ActionEntry)),
  /** Where the recording comes from, when that is not a production fleet. */
  origin: v.optional(v.string()),
  /** The deployment that the recording was read from. */
  account: v.optional(v.string()),
  region: v.optional(v.string()),
});
export type Scope = v.InferOutput<typeof Scope>;

/**
 * The results of actual user requests, per second. Only recordings from the test lab have this line, because Quorate
 * cannot measure them in production.
 */
export const Requests = v.object({
  type: v.literal('requests'),
  seconds: v.array(v.object({ atMs: Time, total: Count, failed: Count })),
  sessions: v.optional(v.object({ open: Count, lost: Count })),
});
export type Requests = v.InferOutput<typeof Requests>;

/**
 * The load balancer's request counts per minute. They are taken from the ticks that follow a report's period, because
 * CloudWatch delivers the counts minutes late.
 */
export const Counts = v.object({
  type: v.literal('counts'),
  minutes: v.array(v.object({ fromMs: Time, requests: Count, errors: Count, responseMs: v.nullable(Count) })),
});
export type Counts = v.InferOutput<typeof Counts>;

export const RecordingLine = v.variant('type', [Header, RecordedTick, EvidenceLine, Scope, Requests, Counts]);
export type RecordingLine = v.InferOutput<typeof RecordingLine>;

export const textOf = (line: RecordingLine): string =>
  `${JSON.stringify(line.type === 'tick' ? withListsOnce(line) : line)}\n`;

/**
 * Returns the safety blocks in a plan. To work with plans of any Quorate version, it searches every array field of the
 * plan for objects that have the shape of a block.
 */
export const blocksIn = (plan: object): RecordedBlock[] =>
  Object.values(plan)
    .flatMap((field: unknown): readonly unknown[] => (Array.isArray(field) ? field : []))
    .flatMap((item) => {
      const parsed = v.safeParse(RecordedBlock, item);
      return parsed.success ? [parsed.output] : [];
    });
