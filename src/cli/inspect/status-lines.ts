/** Formats `status` in at most 80 columns, with the least healthy members first. */

import { pausesInForce } from '../../api/pause-list.ts';
import { mainBlock } from '../../core/alerting/blocks.ts';
import { impactOf } from '../../core/alerting/impact.ts';
import { expectedLossOf, isForecast } from '../../core/failover/forecast.ts';
import type { Pause } from '../../core/model/observed/commands.ts';
import { isSame } from '../../core/model/observed/identity.ts';
import { isUnfinished, unfinishedRestarts } from '../../core/model/restarts.ts';
import { activeGroupState, type State } from '../../core/model/state.ts';
import { actionOfStep, type Eviction, type EvictionStep, type Fence } from '../../core/model/stored/eviction.ts';
import { type Failover, reasonToUndo } from '../../core/model/stored/failover.ts';
import type { GroupState, MemberState, NodeCondition } from '../../core/model/stored/group.ts';
import { isTrial, stallsPeers } from '../../core/model/symptoms.ts';
import { operationsOf } from '../../core/operations.ts';
import { keptSuspended } from '../../core/remediation/reversible/protection.ts';
import { ruleName } from '../../core/safety/names.ts';
import { describeUsers } from '../../text/claims.ts';
import { clusterLabelOf } from '../../text/conditions.ts';
import { progressSuffix } from '../../text/copy-progress.ts';
import { describeBudget, describeRemedy, withDegradedMembers } from '../../text/degrading.ts';
import { deregisteredMembersOf } from '../../text/deregistered.ts';
import { describeUnserved } from '../../text/impact.ts';
import { retainedSentences } from '../../text/old-group.ts';
import { describeOperation, FAILOVER_PHASES } from '../../text/operations.ts';
import { quoted } from '../../text/printable.ts';
import { span } from '../../text/span.ts';
import { describeDeregistered, describeSnapshots, describeTolerance } from '../../text/tick.ts';
import { type Obstacle, obstaclesOf } from '../../views/armed.ts';
import { isAccepted } from '../../views/briefing/accepted.ts';
import { describeBriefing, statusBriefingOf } from '../../views/briefing/briefing.ts';
import { RETIRE } from '../../views/briefing/change-rows.ts';
import { launchFailureOf } from '../../views/briefing/reasons.ts';
import { canaryCaveat } from '../../views/caveats.ts';
import type { CommandView } from '../../views/commands.ts';
import { quarantineViewsOf } from '../../views/quarantine.ts';
import { describeRemedies } from '../../views/remedies.ts';
import { type FleetStatus, isStale, tickAgeOf } from '../../views/status.ts';
import { statusCaveats, statusVerdict } from '../../views/status-report.ts';
import { labelled } from '../shared/layout.ts';
import { paint, type Terminal } from '../shared/terminal.ts';
import { backupLines } from './backup-lines.ts';
import { briefingLines, stepLines } from './briefing-lines.ts';
import { paintCondition, paintMember } from './colours.ts';
import { countLines } from './count-lines.ts';
import { lastDoctorLines } from './doctor-lines.ts';
import { type DetailedStatus, SHADOW_SCORE_WINDOW_MS } from './incidents.ts';
import { quarantineLines } from './quarantine-lines.ts';
import { caveatLines } from './report-lines.ts';

/** The display order of member conditions. */
const WORST_FIRST: readonly NodeCondition[] = [
  'Zombie',
  'Stuck',
  'Ghost',
  'Dead',
  'Island',
  'Severed',
  'Unreachable',
  'Impaired',
  'Retiring',
  'Unknown',
  'Starting',
  'Healthy',
];

/**
 * What is fine takes one line or none, unless `isVerbose` is set.
 * @param flags the flags that make a printed command target this fleet
 */
export const statusLines = (
  info: DetailedStatus,
  flags: string,
  terminal: Terminal,
  isVerbose = false,
): readonly string[] => {
  const { state, fleet, nowMs } = info;
  if (state === null) {
    return [
      `fleet ${fleet} has not been watched yet`,
      ...briefingLines(statusBriefingOf(info), flags, 'status').slice(1),
      ...pauseLines(info.pause, nowMs),
    ];
  }
  const { counts } = state.summary ?? {};
  const isOpen = isVerbose || statusVerdict(info) !== 'fine';
  return [
    ...firstLines({ ...info, state }, flags, terminal, isVerbose),
    ...(isOpen || counts?.at(-1)?.errors !== 0 ? countLines(state.summary, nowMs) : []),
    ...followingLines(state),
    '',
    ...memberLines(state, nowMs, terminal),
    ...quarantineLines(quarantineViewsOf(state), nowMs, flags, terminal),
    '',
    ...degradedLines(state),
    ...operationLines(state, nowMs),
    ...endedRestartLines(state, nowMs, isVerbose),
    ...earlyDrainLines(state, nowMs),
    ...retainedLines(state, flags, nowMs),
    ...suspendedLines(state),
    ...snapshotLines(state, nowMs),
    ...backupLines({ ...info, state }, flags, isVerbose),
    ...optional('remedies', isOpen && !isVerbose ? null : describeRemedies(state)),
    ...shadowLines(info.shadow, state.summary?.shadowWatchedMs),
    ...(info.doctor === undefined ? [] : lastDoctorLines(info.doctor, nowMs, flags)),
    ...state.fences.flatMap(fenceLines),
    ...operatorCommandLines(info.orders, nowMs, isVerbose),
    ...pauseLines(info.pause, nowMs),
    ...(isVerbose ? labelled('last tick', `${span(nowMs - activeGroupState(state).lastTickMs)} ago`) : []),
    ...caveatLines(statusCaveats(info), terminal),
  ];
};

/** The verdict, what Quorate is doing and what the operator should do: all that a paged operator needs. */
const firstLines = (
  info: DetailedStatus & { readonly state: State },
  flags: string,
  terminal: Terminal,
  isVerbose: boolean,
): readonly string[] => {
  const { state, fleet } = info;
  const briefing = statusBriefingOf(info);
  const lines = briefingLines(briefing, flags, 'status');
  const { problem, step, data, activity, users } = briefing;
  const hasNews =
    [problem, step, data].some((each) => each !== null) || (users.state !== 'unknown' && describeUsers(users) !== null);
  const obstacles = obstaclesOf(info);
  const isCalm = statusVerdict(info) === 'fine' && activity.kind === 'idle' && !hasNews;
  return [
    `${paint(terminal, 'bold', fleet)}  ${describeFleet(info, terminal)}`,
    ...(isStale(info) ? [] : obstacles.flatMap((each) => labelled('not armed', describeObstacle(each, info.nowMs)))),
    ...(isCalm ? calmLines(activity.text, state, obstacles) : lines.slice(isStale(info) ? 1 : 0)),
    ...optional('', describeUnserved(state.summary)),
    ...launchFailureOf({ summary: state.summary ?? {} }).flatMap((line) => labelled('launch', line)),
    ...(isCalm && !isVerbose ? [] : reasonLines(state)),
  ];
};

const CANARY_GAP = 'but stuck members cannot be detected';

const hasCanaryGap = (state: State): boolean => canaryCaveat(activeGroupState(state)) !== null;

const describeObstacle = ({ reason, untilMs }: Obstacle, nowMs: number): string =>
  untilMs === null ? reason : `${reason}, for ${span(untilMs - nowMs)} more`;

const calmLines = (activity: string, state: State, obstacles: readonly Obstacle[]): readonly string[] => {
  if (hasCanaryGap(state))
    return [
      ...labelled('now', `${activity}, ${CANARY_GAP}`),
      ...labelled('you', "check that member.cluster in the fleets file is the cluster's name"),
    ];
  if (obstacles.some(({ cause }) => cause === 'doctor'))
    return [...labelled('now', activity), ...labelled('you', 'run doctor, and fix what it reports')];
  return labelled(
    'now',
    `${obstacles.length === 0 && activity === 'monitoring' ? 'armed and ' : ''}${activity}; nothing for you to do`,
  );
};

/** The cluster's condition, the mode, and the age of a tick that is not current. */
const describeFleet = (info: FleetStatus & { readonly state: State }, terminal: Terminal): string => {
  const { state, nowMs } = info;
  if (isStale(info)) {
    const age = span(nowMs - activeGroupState(state).lastTickMs);
    return paint(terminal, 'red', `Not watched for ${age}, so this status is out of date`);
  }
  const ageMs = tickAgeOf(info);
  return [
    describeCondition(state, nowMs - (ageMs ?? 0), terminal),
    ...(state.summary === undefined ? [] : [`mode ${state.summary.mode}`]),
    ...(ageMs === null ? [] : [`as of ${span(ageMs)} ago`]),
  ].join(', ');
};

const optional = (label: string, text: string | null): readonly string[] =>
  text === null ? [] : labelled(label, text);

/**
 * Formats the cluster's condition and how long it has lasted. The duration is unknown if the condition has never
 * changed, because it then began before monitoring did, and if `Quorate` is shown as `Degraded`.
 */
const describeCondition = (state: State, nowMs: number, terminal: Terminal): string => {
  const { cluster, clusterSinceMs } = activeGroupState(state);
  const label = clusterLabelOf(state);
  const isTimed = clusterSinceMs > 0 && (label === cluster || label === 'Healthy');
  return `${paintCondition(terminal, label)}${isTimed ? ` for ${span(nowMs - clusterSinceMs)}` : ''}`;
};

const followingLines = ({ following }: State): readonly string[] =>
  following === undefined
    ? []
    : labelled('group', [`${following.group}, selected by tag`, following.doubt ?? []].flat().join('; '));

const reasonLines = (state: State): readonly string[] => {
  const { summary } = state;
  const { seats } = activeGroupState(state);
  const { holds = [] } = summary ?? {};
  const main = mainBlock(holds, state);
  const others = [...new Set(holds.map(({ rail }) => rail))].filter((rail) => rail !== main?.rail);
  const filledSlots = seats.filter(({ instanceId }) => instanceId !== null).length;
  return [
    ...labelled(
      'because',
      withDegradedMembers(summary?.because ?? `${filledSlots} of ${seats.length} member slots are filled`, summary),
    ),
    ...optional('', others.length === 0 ? null : `also blocked by ${others.map(ruleName).join(', ')}: see explain`),
  ];
};

/** One line per fleet. */
export const overviewLines = (
  fleets: readonly (FleetStatus | UnreadableFleet)[],
  terminal: Terminal,
): readonly string[] => {
  const width = Math.max(...fleets.map(({ fleet }) => fleet.length)) + 2;
  return fleets.flatMap((info) => {
    const name = info.fleet.padEnd(width);
    if ('error' in info) return labelled(name, `cannot be read: ${info.error}`, width);
    const { state } = info;
    if (state === null) return labelled(name, describeBriefing(statusBriefingOf(info)), width);
    const how = describeFleet({ ...info, state }, terminal);
    const gap = hasCanaryGap(state) ? `, ${CANARY_GAP}` : '';
    return labelled(name, isStale(info) ? how : `${how}: ${describeBriefing(statusBriefingOf(info))}${gap}`, width);
  });
};

/** A state row that this version cannot parse. */
export interface UnreadableFleet {
  readonly fleet: string;
  readonly error: string;
}

/**
 * Whether a member that counts as a `Zombie` may be healthy behind a network cut. Without quorum, the members and the
 * prober that miss it can be the side that is cut off.
 */
const isOnlyUnreached = ({ cluster }: GroupState, { condition, streaks }: MemberState): boolean =>
  condition === 'Zombie' && cluster === 'QuorumLost' && Object.values(streaks).some(({ reached }) => !reached);

const memberLines = (state: State, nowMs: number, terminal: Terminal): readonly string[] => {
  const nodes = Object.entries(activeGroupState(state).nodes).toSorted(
    ([a, one], [b, other]) =>
      WORST_FIRST.indexOf(one.condition) - WORST_FIRST.indexOf(other.condition) || a.localeCompare(b),
  );
  if (nodes.length === 0) return ['no members'];
  const { seats } = activeGroupState(state);
  // Versions before 0.6 store no zones.
  const hasZones = nodes.some(([, { zone }]) => zone !== undefined);
  const cellsOf = (id: string, zone: string, address: string) => (hasZones ? [id, zone, address] : [id, address]);
  const titles = cellsOf('member', 'zone', 'address');
  const cells = nodes.map(([id, { zone = '', address }]) => cellsOf(id, zone, address));
  const widths = titles.map((title, at) => 2 + Math.max(title.length, ...cells.map((row) => row[at]?.length ?? 0)));
  const columnsOf = (row: readonly string[] = []): string =>
    row.map((cell, at) => cell.padEnd(widths[at] ?? 0)).join('');
  const header = `${columnsOf(titles)}condition`;
  const rows = nodes.flatMap(([instanceId, member], at) => {
    const condition = isOnlyUnreached(activeGroupState(state), member) ? 'Unreachable' : member.condition;
    const suspect = state.summary?.suspects.find((each) => each.instanceId === instanceId);
    // A new member gets a member slot only once it is stable, and the count of healthy members leaves it out until then.
    const isUncounted = condition === 'Healthy' && seats.length > 0 && !seats.some(isSame({ instanceId }));
    const degraded = condition === 'Healthy' ? state.summary?.degrading?.find(isSame({ instanceId })) : undefined;
    const text =
      suspect === undefined
        ? `${paintCondition(terminal, degraded ? 'Degraded' : condition)} for ${span(nowMs - (degraded?.sinceMs ?? member.conditionSinceMs))}${isUncounted ? ', not counted yet' : ''}`
        : paintMember(terminal, condition, describeTolerance(suspect, activeGroupState(state).lastTickMs));
    const identity = columnsOf(cells[at]);
    return labelled(identity, text, identity.length);
  });
  return [paint(terminal, 'dim', header), ...rows];
};

/** The first lines have the remedy of a member that stalls its peers. */
const degradedLines = ({ summary }: State): readonly string[] =>
  summary?.degrading?.flatMap((each) => [
    ...labelled('degraded', `${each.instanceId} ${describeBudget(each)}`),
    ...optional('', stallsPeers(each.symptom) || summary.holds.length > 0 ? null : describeRemedy(each, summary)),
  ]) ?? [];

const operationLines = (state: State, nowMs: number): readonly string[] =>
  operationsOf(state).flatMap((operation) => {
    const { kind, record } = operation;
    if (kind === 'eviction') return evictionLines(record, nowMs);
    if (kind === 'failover') return failoverLines(state, record, nowMs);
    const age = kind === 'restart' || kind === 'replacement' ? `, ${span(nowMs - record.startedAtMs)}` : '';
    return labelled('in flight', `${describeOperation(operation)}${age}`);
  });

const earlyDrainLines = (state: State, nowMs: number): readonly string[] =>
  deregisteredMembersOf(state)
    .filter((each) => each.isEarly === true && ![...state.evictions, ...unfinishedRestarts(state)].some(isSame(each)))
    .flatMap((each) => labelled('drain', describeDeregistered(each, nowMs)));

const endedRestartLines = (state: State, nowMs: number, isVerbose: boolean): readonly string[] =>
  (state.restarts ?? [])
    .filter((each) => isVerbose || each.instanceId in activeGroupState(state).nodes)
    .filter((each) => !isUnfinished(each) && each.servingDueAtMs === undefined)
    .filter(({ phase, cause }) => isVerbose || phase === 'failed' || cause !== 'commanded')
    .flatMap(({ instanceId, phaseSinceMs, detail, remedy }) => {
      const end =
        detail ??
        (isTrial(remedy?.kind) ? 'it rejoined' : 'it rejoined; a failure within the hour replaces its instance');
      return labelled('restart', `${instanceId}, ${span(nowMs - phaseSinceMs)} ago: ${end}`);
    });

const evictionLines = (eviction: Eviction, nowMs: number): readonly string[] => {
  const { instanceId, condition, startedAtMs, evictedAtMs, rungs } = eviction;
  const proof = evictedAtMs === null ? '' : ', removed from all member lists';
  return [
    `in flight  eviction of ${instanceId} (${condition}), ${span(nowMs - startedAtMs)}${proof}`,
    ...rungs.flatMap((rung) => labelled('', describeEvictionStep(rung, nowMs))),
  ];
};

const failoverLines = (state: State, failover: Failover, nowMs: number): readonly string[] => {
  const { path, from, to, phase, phaseSinceMs, startedAtMs } = failover;
  const route = path === 'move' ? `from ${from} to ${to}` : 'in place';
  return [
    ...labelled('failover', `${route}, ${span(nowMs - startedAtMs)}`),
    ...labelled('', `${phase} for ${span(nowMs - phaseSinceMs)}: ${FAILOVER_PHASES[phase]}${progressSuffix(failover)}`),
    ...labelled('', reasonToUndo(failover) ?? failover.because),
    ...(isForecast(state, failover) ? labelled('', `expected session loss: ${expectedLossOf(failover)}`) : []),
  ];
};

const retainedLines = ({ retained, summary }: State, flags: string, nowMs: number): readonly string[] => {
  if (retained === undefined) return [];
  const { side, sinceMs, retiring } = retained;
  if (retiring !== undefined) return labelled('old group', `${side} is being retired`);
  return [
    ...labelled('old group', `${side} is still running, ${span(nowMs - sinceMs)} after the failover`),
    ...retainedSentences(retained).flatMap((each) => labelled('', each)),
    ...(impactOf(summary, 'unrouted') === undefined && isAccepted(summary, RETIRE.command)
      ? stepLines('', RETIRE, flags)
      : []),
  ];
};

const suspendedLines = (state: State): readonly string[] => {
  const processes = keptSuspended(state).join(' and ');
  return processes === '' ? [] : labelled('suspended', `Auto Scaling processes ${processes}`);
};

const snapshotLines = ({ vault }: State, nowMs: number): readonly string[] => {
  const info = describeSnapshots(vault, nowMs);
  return info === null ? [] : labelled('snapshot', info);
};

/**
 * Shows how many members Quorate would have evicted outside shadow mode, and what happened to them instead. Operators
 * can judge from this whether the evictions would have been justified.
 */
const shadowLines = (score: DetailedStatus['shadow'], watchedMs: number | undefined): readonly string[] => {
  if (score === undefined) return [];
  if (typeof score === 'string') return labelled('shadow', score);
  const { recovered, stayedSick, replaced, sickNow } = score;
  const count = recovered + stayedSick + replaced + sickNow;
  // Versions before 0.6 do not record the time.
  const watched = `watched for ${watchedMs === undefined ? 'an unknown time' : span(watchedMs)}`;
  const period = watchedMs === undefined || watchedMs > SHADOW_SCORE_WINDOW_MS ? ' in the last 30 days' : '';
  const outcomes = `${recovered} recovered unaided within 10 min, ${stayedSick} stayed unhealthy, ${replaced} replaced by others${sickNow === 0 ? '' : `, ${sickNow} unhealthy now`}`;
  const members =
    count === 0 ? `no member${period}` : `${count === 1 ? '1 member' : `${count} members`}${period}: ${outcomes}`;
  return labelled('shadow', `${watched}; it would have evicted ${members}`);
};

/**
 * Formats a fence (a packet filter with which peers block a member), with its status on each peer. The peers are listed
 * because the fence is installed on their hosts, and must later be removed from each of them.
 */
const fenceLines = ({ fence, instanceId, hosts }: Fence): readonly string[] => {
  const hostsText = hosts.map((host) => `${host.instanceId} ${host.wanted} ${host.status}`).join(', ');
  return labelled('fenced', `${instanceId} by number ${fence}: ${hostsText || 'no peer yet'}`);
};

const describeEvictionStep = (step: EvictionStep, nowMs: number): string => {
  const { outcome, detail, deadlineMs } = step;
  const left = deadlineMs - nowMs;
  const end = left > 0 ? `, ${span(left)} left` : ', past its deadline';
  const text = `${actionOfStep(step).padEnd(10)} ${outcome}${outcome === 'pending' ? end : ''}`;
  return detail === '' ? text : `${text}: ${detail}`;
};

const pauseLines = (pause: Pause | null, nowMs: number): readonly string[] =>
  pausesInForce(pause, nowMs).flatMap(({ by, reason, atMs, untilMs }) => {
    const end = untilMs === null ? 'until resumed' : `${span(untilMs - nowMs)} more`;
    return [
      ...labelled('pause', `${end}, by ${quoted(by)}, ${span(nowMs - atMs)} ago`),
      ...labelled('', quoted(reason)),
    ];
  });

/** Lists the commands that have not ended, and the result of the last one, or of all recent ones. */
const operatorCommandLines = (orders: readonly CommandView[], nowMs: number, isVerbose: boolean): readonly string[] =>
  orders
    .filter(({ status, atMs }) => status === 'waiting' || nowMs - atMs < COMMAND_RESULT_VISIBLE_MS)
    .filter(
      ({ status }, at, all) => isVerbose || status === 'waiting' || status === 'accepted' || at === all.length - 1,
    )
    .flatMap(({ kind, instanceId, status, by, detail, atMs }) => {
      const who = `${instanceId === null ? kind : `${kind} ${instanceId}`} ${status}, by ${by}, ${span(nowMs - atMs)} ago`;
      return [...labelled('command', who), ...labelled('', detail)];
    });

const COMMAND_RESULT_VISIBLE_MS = 600_000;
