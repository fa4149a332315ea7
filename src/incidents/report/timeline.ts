/** Folds a recording into the timeline of a report in one pass. Observations and states are dropped as soon as they are read. */

import type { Incident } from '../../core/model/stored/history.ts';
import { seconds } from '../../core/seconds.ts';
import { timesOf } from '../../text/incident-times.ts';
import type { EvidenceLine, Header, RecordedTick, Requests, Scope } from '../recording/format.ts';
import { type Gap, gapBetween, LATE_MS } from '../recording/gaps.ts';
import type { RecordingEntry } from '../recording/read.ts';
import type { Period } from '../recording/segments.ts';
import { RecordedActions } from './actions.ts';
import { countsIn, countsWithin } from './balancer-counts.ts';
import { eventsOf } from './events.ts';
import type { Moment, Timeline, TimelineEvent, TimelineMember } from './model.ts';
import { impactIn, observedIn } from './observed.ts';
import { provenIncident, withPlannedRestarts } from './planned-restarts.ts';
import { refusalEvents } from './refused-commands.ts';

interface MemberLane extends TimelineMember {
  readonly impairments: string[];
  readonly statuses: TimelineMember['statuses'][number][];
  readonly memory: TimelineMember['memory'][number][];
}

interface TimelineDraft {
  readonly moments: Moment[];
  readonly lanes: Map<string, MemberLane>;
  readonly events: TimelineEvent[];
  readonly gaps: Gap[];
  readonly actions: RecordedActions;
  /** The first incident in the recording, as the latest tick described it. */
  incident: Incident | null;
  replication: Timeline['replication'];
  last: RecordedTick | null;
}

/** @throws RecordingRefused */
export const timelineOf = async (entries: AsyncIterable<RecordingEntry>): Promise<Timeline> => {
  const lists = { moments: [], lanes: new Map(), events: [], gaps: [], actions: new RecordedActions() };
  const draft: TimelineDraft = { ...lists, incident: null, replication: null, last: null };
  const evidence = new Map<string, EvidenceLine>();
  const counts: Timeline['counts'][] = [];
  let header: Header | undefined;
  let scope: Scope | undefined;
  let requests: Requests | undefined;
  let damagedLines = 0;
  const modes = new Set<unknown>();
  // A tick is added only when the next tick is known, which determines its end.
  let waiting: RecordedTick | null = null;
  for await (const entry of entries) {
    if (entry.type === 'header' && header?.policy === undefined) header = entry;
    if (entry.type === 'header') modes.add(entry.policy?.['mode']);
    if (entry.type === 'scope') scope = entry;
    if (entry.type === 'requests') requests = entry;
    counts.push(countsIn(entry));
    if (entry.type === 'damage') damagedLines += 1;
    if (entry.type === 'evidence' && !evidence.get(entry.commandId)?.evidence) {
      evidence.set(entry.commandId, entry);
    }
    // A tick that is not later than the previous one is skipped. Ticks overlap only if two controllers ran at once,
    // which happens only while the state store is down. The first controller's ticks are then kept.
    if (entry.type === 'tick' && entry.atMs > (waiting?.atMs ?? -1)) {
      if (waiting !== null) addTick(draft, waiting, entry);
      waiting = withPlannedRestarts(entry);
    }
  }
  if (waiting !== null) addTick(draft, waiting, null);
  const period = periodOf(draft.moments, scope);
  const gaps = [...draft.gaps, ...edgeGaps(draft.moments, period)].filter(
    ({ fromMs, toMs }) => toMs > period.fromMs && fromMs < period.toMs,
  );
  // A deployment may change the mode during an incident. Quorate changed nothing only if no segment was in mode `act`.
  const mode = modes.has('act') ? 'act' : header?.policy?.['mode'];
  const recorded = { members: [...draft.lanes.values()], ...draft.actions.within(period, scope?.actions) };
  const stored = scope?.incident ?? draft.incident;
  const incident = stored && provenIncident(stored, recorded);
  const times = incident && timesOf(incident);
  const start = incidentEvents(times?.sinceMs, 'start', 'The incident starts.');
  const end = incidentEvents(times?.endMs, 'recovered', 'Recovered.');
  return {
    fleet: header?.fleet ?? '',
    recordedBy: header?.quorate ?? null,
    origin: scope?.origin ?? null,
    account: scope?.account ?? null,
    region: scope?.region ?? null,
    mode: typeof mode === 'string' ? mode : null,
    ...period,
    incident,
    moments: draft.moments,
    ...recorded,
    events: eventsWithin([...start, ...draft.events, ...gaps.map(gapEvent), ...end], period),
    gaps: gaps.toSorted((a, b) => a.fromMs - b.fromMs),
    damagedLines,
    evidence: [...evidence.values()],
    replication: draft.replication,
    requests: requests ? { seconds: requests.seconds, sessions: requests.sessions } : null,
    counts: countsWithin(counts.flat(), period),
  };
};

const eventsWithin = (events: readonly TimelineEvent[], { fromMs, toMs }: Period): readonly TimelineEvent[] =>
  events.filter(({ atMs }) => atMs >= fromMs && atMs <= toMs).toSorted((a, b) => a.atMs - b.atMs);

const addTick = (draft: TimelineDraft, tick: RecordedTick, next: RecordedTick | null): void => {
  const { verdict } = tick;
  const gap = next && gapBetween(tick, next);
  if (gap) draft.gaps.push(gap);
  const period = { fromMs: tick.atMs, toMs: gap?.fromMs ?? next?.atMs ?? tick.nextAtMs };
  const observed = observedIn(tick.observation);
  const failoverPhase = verdict.failoverPhase ?? null;
  const serving: string[] = [];
  for (const { instanceId, address, group, ...status } of verdict.members) {
    const empty = { impairments: [], statuses: [], memory: [] };
    const lane: MemberLane = draft.lanes.get(instanceId) ?? { instanceId, address, group, ...empty };
    draft.lanes.set(instanceId, lane);
    const isActive = group === verdict.activeGroup;
    const seen = observed.member(instanceId, isActive);
    const { aws, probers, memory, impairments } = seen;
    const isNewOrGone = status.condition === 'Starting' || seen.isOutOfRotation;
    if (isActive && !isNewOrGone) serving.push(instanceId);
    extend(lane.statuses, { ...period, ...status, aws, probers });
    if (memory !== null) extend(lane.memory, { ...period, ...memory });
    lane.impairments.push(...impairments.filter((each) => !lane.impairments.includes(each)));
  }
  draft.moments.push({
    ...period,
    cluster: verdict.cluster,
    label: verdict.label ?? verdict.cluster,
    sentence: verdict.sentence,
    members: serving.length,
    failingChecks: serving.filter((id) => verdict.failingChecks.includes(id)).length,
    ...impactIn((next === null || gap ? tick : next).state),
    blocks: verdict.blocks,
    failoverPhase,
  });
  draft.actions.add(tick, next);
  draft.events.push(...eventsOf(tick, draft.last?.verdict ?? null), ...refusalEvents(tick, draft.last));
  // Session replication progress is taken only from ticks during a failover. At other times, the progress in the state
  // table is left over from an earlier failover.
  if (failoverPhase !== null) draft.replication = observed.replication ?? draft.replication;
  const { incident } = verdict;
  if (incident && incident.sinceMs === (draft.incident ?? incident).sinceMs) {
    draft.incident = incident;
  }
  draft.last = tick;
};

/** Appends a span, or lengthens the last one when the new one continues it with the same values. */
export const extend = <Span extends Period>(spans: Span[], span: Span): void => {
  const last = spans.at(-1);
  if (last?.toMs === span.fromMs && isAlike(last, span)) {
    spans[spans.length - 1] = { ...span, fromMs: last.fromMs };
  } else spans.push(span);
};

/** Whether two spans, or two of their parts, are equal except for their times. Both have the same shape. */
const isAlike = (a: unknown, b: unknown): boolean => {
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return a === b;
  const keys = Object.keys(a);
  return (
    keys.length === Object.keys(b).length &&
    keys.every((key) => key === 'fromMs' || key === 'toMs' || isAlike(Reflect.get(a, key), Reflect.get(b, key)))
  );
};

const periodOf = (moments: readonly Moment[], scope: Scope | undefined): Period => {
  const fromMs = scope?.fromMs ?? moments[0]?.fromMs ?? 0;
  const toMs = scope?.toMs ?? moments.at(-1)?.toMs ?? 0;
  return { fromMs, toMs: Math.max(toMs, fromMs + 1_000) };
};

const edgeGaps = (moments: readonly Moment[], { fromMs, toMs }: Period): readonly Gap[] => {
  const edges = [
    { fromMs, toMs: moments[0]?.fromMs ?? toMs },
    { fromMs: moments.at(-1)?.toMs ?? toMs, toMs },
  ];
  return edges.filter((edge) => edge.toMs - edge.fromMs > LATE_MS).map((edge) => ({ ...edge, reason: 'not recorded' }));
};

const incidentEvents = (atMs: number | null | undefined, name: string, text: string): readonly TimelineEvent[] =>
  atMs == null ? [] : [{ atMs, type: 'incident', name, instanceId: null, text }];

const gapEvent = ({ fromMs, toMs, reason }: Gap): TimelineEvent => ({
  atMs: fromMs,
  type: 'gap',
  name: reason,
  instanceId: null,
  text: `Gap: ${seconds(toMs - fromMs)} ${reason}.`,
});
