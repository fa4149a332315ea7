/**
 * Splits an incident into its failures, each with its own times. An incident lasts longer than its failures: it waits
 * for backups and for the end of a failover.
 */

import type { Incident } from '../../core/model/stored/history.ts';
import { timesOf } from '../../text/incident-times.ts';
import type { Period } from '../recording/segments.ts';
import { BREAK_MS, type MemberFailure, memberFailuresOf } from './member-failures.ts';
import type { Failure, Moment, Timeline } from './model.ts';
import { joined, overlaps, runsOf } from './periods.ts';

/** Members share one failure if none of their times differs by more than this, which is about two ticks. */
const TOGETHER_MS = 5_000;
/** Trouble that no member's failure explains is a missed probe if it ends within this time and does not return. */
const MISSED_PROBE_MS = 4_000;

export const CLUSTER_FAILURES: ReadonlyMap<string, string> = new Map([
  ['Down', 'The whole cluster was down'],
  ['QuorumLost', 'The cluster lost its quorum'],
  ['Split', 'The cluster split'],
]);

/**
 * Returns the cluster failure (`Down`, `QuorumLost` or `Split`) that was seen in the most ticks. The condition stored
 * with the incident is only the fallback, because it is the worst one, which may have lasted a single tick.
 */
export const clusterFailureOf = ({ moments }: Timeline, incident: Incident): string | undefined => {
  const failing = moments.filter(({ cluster }) => CLUSTER_FAILURES.has(cluster));
  const [longest] = [...Map.groupBy(failing, ({ cluster }) => cluster)].toSorted(([, a], [, b]) => b.length - a.length);
  return CLUSTER_FAILURES.has(incident.cluster) ? (longest?.[0] ?? incident.cluster) : undefined;
};

export const membersOf = (failures: readonly Failure[]): readonly string[] => [
  ...new Set(failures.flatMap(({ instanceIds }) => instanceIds)),
];

/** A timeline and its incident. */
interface Context extends Timeline {
  readonly incident: Incident;
  /** The end that the incident stores; `Infinity` while it is open. */
  readonly endMs: number;
  /** The periods in which the probes showed failing requests. */
  readonly failing: readonly Period[];
}

export const failuresOf = (timeline: Timeline): readonly Failure[] => {
  const { incident, moments } = timeline;
  if (incident === null) return [];
  const failing = runsOf(moments, ({ failingShare }) => failingShare > 0);
  const context = { ...timeline, incident, endMs: timesOf(incident).endMs ?? Infinity, failing };
  const members = withSuccessors(context, memberFailuresOf(timeline, incident, context.endMs));
  const failures = grouped(members.map((each) => withRequests(context, each, members)));
  return [...failures, ...otherFailures(context, failures)].toSorted((a, b) => a.beganAtMs - b.beganAtMs);
};

/** The period from the start of a failure to its recovery, or else to `openUntilMs`. */
export const periodOf = ({ beganAtMs, recoveredAtMs }: MemberFailure, openUntilMs = Infinity): Period => ({
  fromMs: beganAtMs,
  toMs: recoveredAtMs ?? openUntilMs,
});

const finite = (atMs: number): number | null => (Number.isFinite(atMs) ? atMs : null);

/**
 * A member that did not return has recovered once a new instance is healthy in its place, or traffic has switched to
 * the other group. The new instances of a group are matched to its failed members in order.
 */
const withSuccessors = (context: Context, failures: readonly MemberFailure[]): readonly MemberFailure[] => {
  const { members, events, incident, endMs } = context;
  const successors = members
    .filter(({ statuses }) => (statuses[0]?.fromMs ?? 0) > incident.sinceMs && statuses[0]?.condition !== 'Healthy')
    .flatMap(({ group, statuses }) => {
      const healthy = statuses.find(({ condition, isSuspect }) => condition === 'Healthy' && !isSuspect);
      return healthy === undefined ? [] : [{ group, atMs: healthy.fromMs }];
    })
    .toSorted((a, b) => a.atMs - b.atMs);
  const isSwitched = ['done', 'under way'].includes(incident.failover?.end ?? '');
  const switches = events.filter(({ name, outcome }) => isSwitched && name === 'switch' && outcome === 'done');
  return failures.map((failure) => {
    const { instanceIds, fate, beganAtMs, evictedAtMs, recoveredAtMs } = failure;
    if (recoveredAtMs !== null || (fate === 'sick' && endMs === Infinity)) return failure;
    const own = members.find(({ instanceId }) => instanceIds.includes(instanceId));
    const index = successors.findIndex(({ group, atMs }) => group === own?.group && atMs > beganAtMs);
    const [successor] = index < 0 ? [] : successors.splice(index, 1);
    const switchedAtMs = switches.find(({ atMs }) => atMs > beganAtMs)?.atMs ?? Infinity;
    const atMs = Math.min(successor?.atMs ?? Infinity, switchedAtMs, endMs);
    return { ...failure, recoveredAtMs: finite(Math.max(atMs, evictedAtMs ?? 0)) };
  });
};

/** The outages that overlap a period. The probes need a tick or two, so an outage that starts with the period is dated from it. */
const requestsIn = (
  { moments, incident, failing, endMs, toMs }: Context,
  period: Period,
): Pick<Failure, 'servedAtMs' | 'outages'> => {
  const runs = failing.filter((run) => overlaps(run, period));
  const last = runs.at(-1);
  const outages = runs.map((run) => ({
    fromMs: run.fromMs < period.fromMs + TOGETHER_MS ? period.fromMs : run.fromMs,
    toMs: Math.min(run.toMs, endMs, toMs),
  }));
  // Recordings of early versions have no estimate, even if requests failed.
  const isRecorded =
    (failing.length > 0 || incident.feltMs === 0) && moments.some((moment) => overlaps(moment, period));
  return {
    servedAtMs: last === undefined ? null : finite(Math.min(last.toMs, endMs)),
    outages: isRecorded ? outages : null,
  };
};

/** Adds when requests were served again. A failure is not over before that, nor before the cluster has quorum. */
const withRequests = (context: Context, failure: MemberFailure, all: readonly MemberFailure[]): Failure => {
  const { moments, endMs } = context;
  const { beganAtMs, evictedAtMs, recoveredAtMs } = failure;
  const nextAtMs = all.find((each) => each.beganAtMs > beganAtMs + TOGETHER_MS)?.beganAtMs ?? Infinity;
  const requests = requestsIn(context, {
    fromMs: beganAtMs,
    toMs: Math.min(evictedAtMs ?? recoveredAtMs ?? endMs, nextAtMs),
  });
  const servedAtMs = requests.outages?.length ? (requests.servedAtMs ?? Infinity) : 0;
  const backAtMs = Math.max(recoveredAtMs ?? Infinity, servedAtMs);
  const loss = runsOf(moments, ({ cluster }) => CLUSTER_FAILURES.has(cluster)).find(
    ({ fromMs, toMs }) => fromMs < backAtMs && backAtMs < toMs,
  );
  return { ...failure, ...requests, recoveredAtMs: finite(Math.min(loss?.toMs ?? backAtMs, endMs)) };
};

const TIMES = ['beganAtMs', 'detectedAtMs', 'evictedAtMs', 'servedAtMs', 'recoveredAtMs'] as const;

const isTogether = (a: Failure, b: Failure): boolean =>
  a.condition === b.condition &&
  a.fate === b.fate &&
  a.restart === b.restart &&
  a.remedy?.kind === b.remedy?.kind &&
  a.isUnconfirmed === b.isUnconfirmed &&
  TIMES.every((time) => Math.abs((a[time] ?? 0) - (b[time] ?? 0)) <= TOGETHER_MS);

/** A group has the times of the member that failed first, and has recovered when all of its members have. */
const grouped = (failures: readonly Failure[]): readonly Failure[] => {
  const groups: Failure[] = [];
  for (const failure of failures) {
    const group = groups.find((each) => isTogether(each, failure));
    if (group === undefined) groups.push(failure);
    else {
      groups[groups.indexOf(group)] = {
        ...group,
        instanceIds: [...group.instanceIds, ...failure.instanceIds],
        recoveredAtMs: group.recoveredAtMs && Math.max(group.recoveredAtMs, failure.recoveredAtMs ?? 0),
      };
    }
  }
  return groups;
};

/** The failures that no member caused, such as a cut link or a broken dependency. */
const otherFailures = (context: Context, known: readonly Failure[]): readonly Failure[] => {
  const { moments, incident, endMs, failing, toMs } = context;
  const outages = known.flatMap((each) => each.outages ?? []);
  const impactsIn = (moment: Moment): readonly string[] =>
    moment.impacts.filter((kind) => incident.impacts?.includes(kind));
  const isTrouble = (moment: Moment): boolean => {
    if (!overlaps(moment, { fromMs: incident.sinceMs, toMs: endMs })) return false;
    if (failing.some((run) => overlaps(run, moment))) return !outages.some((outage) => overlaps(outage, moment));
    const isImpaired = CLUSTER_FAILURES.has(moment.cluster) || impactsIn(moment).length > 0;
    return isImpaired && !known.some((each) => overlaps(periodOf(each), moment));
  };
  const runs = runsOf(moments, isTrouble);
  const isBrief = (run: Period): boolean => run.toMs - run.fromMs < MISSED_PROBE_MS;
  const lasting = [...runs.filter((run) => !isBrief(run)), ...joined(runs.filter(isBrief), BREAK_MS)];
  return joined(
    lasting.filter((run) => !isBrief(run)),
    BREAK_MS,
  ).map((run) => {
    const within = moments.filter((moment) => overlaps(moment, run));
    const lost = within.find(({ cluster }) => CLUSTER_FAILURES.has(cluster));
    const condition = lost?.cluster ?? within.flatMap(impactsIn).at(-1) ?? 'requests';
    // The incident knows the first failed probe, which is earlier than the tick that evaluated it.
    const isFirst = known.every((each) => each.beganAtMs > run.fromMs) && run.fromMs - incident.sinceMs < BREAK_MS;
    const beganAtMs = isFirst ? incident.sinceMs : run.fromMs;
    const requests = requestsIn(context, { fromMs: beganAtMs, toMs: run.toMs });
    // Trouble that stopped just before the recording of an open incident ends may only have paused.
    const mayReturn = endMs === Infinity && run.toMs + BREAK_MS > toMs;
    const recoveredAtMs = mayReturn ? null : finite(Math.min(Math.max(run.toMs, requests.servedAtMs ?? 0), endMs));
    return {
      instanceIds: [],
      condition,
      because: lost === undefined ? 'no member was past its tolerance' : 'the cluster had no quorum',
      fate: recoveredAtMs === null ? 'sick' : 'recovered',
      restart: null,
      beganAtMs,
      detectedAtMs: run.fromMs,
      evictedAtMs: null,
      remedy: null,
      ...requests,
      recoveredAtMs,
    };
  });
};
/** When the last failure was over. The stored end holds wherever the recording could hide a later failure. */
export const recoveryOf = (
  { gaps, toMs }: Timeline,
  failures: readonly Failure[],
  endMs: number | null,
): number | null => {
  if (endMs === null || failures.length === 0 || failures.some(({ outages }) => outages === null)) return endMs;
  const lastMs = Math.max(...failures.map(({ recoveredAtMs }) => recoveredAtMs ?? endMs));
  return toMs < endMs || gaps.some((gap) => overlaps(gap, { fromMs: lastMs, toMs: endMs })) ? endMs : lastMs;
};
