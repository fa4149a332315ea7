/** The problems of members that do not end by themselves, although requests may be served. */

import { isStopUnclear } from '../diagnosis/host-reports.ts';
import { awaitedIdleMembers, expectedIdleMembers } from '../diagnosis/no-traffic.ts';
import { type OptionalRead, unreadForMs } from '../diagnosis/optional-reads.ts';
import { UNCERTAIN_CONDITIONS } from '../model/diagnosis.ts';
import { isSame } from '../model/observed/identity.ts';
import { hostOf, type State } from '../model/state.ts';
import { isHolding } from '../model/stored/departures.ts';
import { remediationsOf } from '../operations.ts';
import { failingIn, overdueIn } from '../remediation/operations/refresh-hold.ts';
import { impactOf } from './impact.ts';
import { hasLoneMemberServed } from './incident.ts';
import type { Problem, Situation } from './problem.ts';
import { ALERT_TIMES } from './times.ts';

/** @param isBusy an action or a block has a message of its own, which explains why a member is missing */
export const memberProblemsOf = (situation: Situation, isBusy: boolean): readonly (Problem | null)[] => [
  runningAlone(situation),
  crashLoop(situation),
  leftDown(situation),
  slowStarts(situation),
  failingRefresh(situation),
  failingReads(situation),
  idle(situation),
  filling(situation, isBusy),
  isBusy ? null : missing(situation),
];

/** A member keeps failing, a refresh brings members that do not serve, or the data outgrows the heaps. Every member may still be healthy. */
export const isFailureAhead = ({ summary }: State): boolean =>
  summary?.degrading !== undefined ||
  failingIn(summary?.refresh).length > 0 ||
  summary?.fullHeaps?.tried?.successorLevel !== undefined;

/** A new member has missed the cluster. That pages if it has served users, who were logged out. */
const runningAlone = ({ state, summary: { alone } }: Situation): Problem | null => {
  if (alone === undefined) return null;
  const about = { section: 'member-runs-alone', topic: 'discovery', victims: alone } as const;
  return hasLoneMemberServed(state)
    ? { ...about, level: 'page', keys: ['discovery page', 'discovery'] }
    : { ...about, level: 'notice', keys: ['discovery'] };
};

/** Unconfirmed exits may be requested restarts, so they page only if they go on. */
const crashLoop = ({ state, summary, nowMs }: Situation): Problem | null => {
  const loops = (summary.crashLoops ?? [])
    .filter((loop) => !remediationsOf(state).some(isSame(loop)))
    .filter(({ obstacle, sinceMs }) => obstacle !== undefined || nowMs - sinceMs >= ALERT_TIMES.unreplacedMs);
  if (loops.length === 0) return null;
  const about = {
    section: 'crash-loop',
    topic: 'crashes',
    victims: loops.map(({ instanceId }) => instanceId),
  } as const;
  return loops.some(
    ({ obstacle, sinceMs }) => obstacle !== 'unconfirmed' || nowMs - sinceMs >= ALERT_TIMES.unconfirmedCrashLoopPageMs,
  )
    ? { ...about, level: 'page', keys: ['crashes', 'short', 'exits'] }
    : { ...about, level: 'notice', keys: ['exits'] };
};

/** A stop that may be a crash has paged at once, as a block. */
const leftDown = ({ state, summary }: Situation): Problem | null => {
  const victims = (summary.leftDown ?? []).filter((id) => !isStopUnclear(hostOf(state, id)));
  const keys = [...victims.map((id) => `down ${id}`), 'short'];
  return victims.length === 0 ? null : { section: 'member-is-down', topic: 'down', level: 'page', keys, victims };
};

/** One slow start may be a bad host. A second one suggests that every instance needs longer than the grace. */
const slowStarts = ({ state, summary }: Situation): Problem | null =>
  summary.isShort && (state.failedLaunches?.slowStarts ?? 0) >= 2
    ? { section: 'slow-starts', topic: 'grace', level: 'page', keys: ['grace', 'launch', 'short'] }
    : null;

/** New members of an instance refresh do not serve. Once that has halted the refresh, problems.ts has the page. */
const failingRefresh = ({ state: { refreshHold }, summary: { refresh } }: Situation): Problem | null => {
  const victims = failingIn(refresh);
  if (victims.length === 0 || (isHolding(refreshHold) && refreshHold.failed.length > 0)) return null;
  const level = overdueIn(refresh).length > 0 ? 'page' : 'quiet';
  return { section: 'instance-refresh-halted', topic: 'refresh', level, keys: ['refresh'], victims, isRepeated: true };
};

/** The failing reads that the incident or a suspension waits for, each with the time for which it has failed. */
export const awaitedReads = ({
  state,
  group,
  told,
  nowMs,
}: Situation): readonly { readonly read: OptionalRead; readonly forMs: number }[] => {
  const reads: readonly (readonly [OptionalRead, boolean])[] = [
    ['targets', told.atMs !== null || (state.still?.processes.length ?? 0) > 0],
    ['impairments', state.handover !== undefined || told.topics.includes('departure')],
    ['counts', told.topics.includes('errors')],
  ];
  return reads.flatMap(([read, isAwaited]) => {
    const forMs = unreadForMs(group, read, nowMs);
    return isAwaited && forMs !== null ? [{ read, forMs }] : [];
  });
};

const failingReads = (situation: Situation): Problem | null =>
  awaitedReads(situation).some(({ forMs }) => forMs >= ALERT_TIMES.unreadPageMs)
    ? { section: 'reads-fail', topic: 'unread', level: 'page', keys: ['unread'] }
    : null;

/** Deployments and lifecycle hooks keep members idle for minutes, so until it pages, this only follows an earlier message. */
const idle = ({ state, summary, told, nowMs }: Situation): Problem | null => {
  // Quorate's own deregistrations end by themselves.
  const overdue = expectedIdleMembers(state).filter(
    (each) => nowMs - each.sinceMs >= ALERT_TIMES.noTrafficNotifyMs && !state.aside.some(isSame(each)),
  );
  const [first] = overdue;
  if (first === undefined || impactOf(summary, 'unrouted') !== undefined) return null;
  const victims = overdue.map(({ instanceId }) => instanceId);
  const about = { section: 'member-gets-no-traffic', topic: 'idle', victims } as const;
  return nowMs - first.sinceMs >= ALERT_TIMES.missingPageMs
    ? { ...about, level: 'page', keys: ['idle page', 'idle'] }
    : { ...about, level: told.atMs === null ? 'quiet' : 'notice', keys: ['idle'] };
};

/** If memory fills on most members, the cause is taken to be the release or the data, which only people can fix. */
const filling = ({ summary: { fills = [], fullHeaps } }: Situation, isBusy: boolean): Problem | null => {
  const victims = [...new Set([...fills.map(({ instanceId }) => instanceId), ...(fullHeaps?.instanceIds ?? [])])];
  const about = { section: 'running-out-of-memory', victims } as const;
  const keys = fullHeaps?.tried?.successorLevel === undefined ? ['release'] : ['data grows', 'release'];
  if (fullHeaps !== undefined || fills.some(({ isShared }) => isShared))
    return { ...about, topic: 'release', level: 'page', keys };
  return victims.length === 0 || isBusy
    ? null
    : { ...about, topic: 'memory', level: 'notice', keys: [`memory ${victims[0]}`] };
};

/** A member that is briefly unresponsive is not missing, even if the cluster has been degraded for a long time. */
const missing = ({ state, group, summary, told, nowMs }: Situation): Problem | null => {
  // An instance refresh starts the next member when the last one has joined, so a start is timed from the latest join.
  const members = Object.values(group.nodes);
  const isRolling = summary.refresh !== undefined || members.some(({ condition }) => condition === 'Starting');
  const joinsMs = isRolling ? members.map(({ listedSinceMs }) => listedSinceMs ?? 0) : [];
  const isMissing =
    summary.isIncomplete === true &&
    (awaitedIdleMembers(state).length === 0 || summary.isShort === true) &&
    ![...UNCERTAIN_CONDITIONS, 'Quorate'].includes(group.cluster) &&
    (nowMs - Math.max(told.sinceMs, group.clusterSinceMs, ...joinsMs) >=
      Math.max(ALERT_TIMES.missingPageMs, summary.graceMs ?? 0) ||
      told.topics.includes('short'));
  if (!isMissing) return null;
  const isCut = members.some(({ condition }) => condition === 'Severed');
  return { section: isCut ? 'network-cut' : 'missing-members', topic: 'short', level: 'page', keys: ['short'] };
};
