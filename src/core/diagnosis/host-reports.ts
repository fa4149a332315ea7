/**
 * Keeps one record per host: what the host last reported about the member's service, and what has happened to the
 * member since. A report is outdated if it is older than the last service start, reboot or `quorate pause`.
 * remediation/host-queries.ts sends the queries, and safety/restart-grace.ts uses the records.
 */

import { memberGraceOf } from '../facts/grace.ts';
import { killStateOf } from '../facts/operation.ts';
import { hasPossiblyEnded } from '../facts/process.ts';
import type { Diagnosed } from '../model/actions.ts';
import type { Diagnosis } from '../model/diagnosis.ts';
import { isPaused } from '../model/observation.ts';
import type { CommandResult } from '../model/observed/commands.ts';
import { isSame, targetOf } from '../model/observed/identity.ts';
import { activeGroupState, hostOf, type State } from '../model/state.ts';
import { isHolding } from '../model/stored/departures.ts';
import { commandInFlight } from '../model/stored/eviction.ts';
import type { MemberState } from '../model/stored/group.ts';
import type { HostOutage, HostRecord, HostReport } from '../model/stored/host-record.ts';
import { parseHostAnswer } from './host-answer.ts';

/**
 * The time allowed for a host to answer a query. SSM needs 3 s to deliver a command and return its result, and a busy
 * host takes longer.
 */
export const HOST_ANSWER_MS = 10_000;
/** The exit code of a host that refuses a kill because the process is newer than the fault (infra/host/kill-member.sh). */
export const NEWER_PROCESS = 14;
/** A failure is detected up to two probe rounds (at the normal interval) after it began. */
export const DETECTION_DELAY_MS = 5_000;
/** How long a host that shuts down keeps refusing connections: systemd gives each unit 90 s to stop. */
const SHUTDOWN_MAX_MS = 120_000;

/** Updates the host records from this tick's observation. This runs before any action is planned. */
export const withHostReports = (situation: Diagnosed): Diagnosed => {
  const { state, nodes, observation } = situation;
  const { asked: known = [] } = state;
  const added = nodes.filter((node) => isInOutage(situation, node) && !known.some(isSame(node))).map(newHostRecord);
  if (known.length + added.length === 0) return situation;
  const asked = [...known, ...added].map((before) => {
    const host = withAnswer(before, observation.commands, observation.nowMs);
    const node = nodes.find(isSame(host));
    return node === undefined ? host : withKillRefusal(situation, withOutageTracked(situation, host, node));
  });
  return { ...situation, state: { ...state, asked } };
};

/**
 * Whether the member's failure is tracked as an outage. A new instance that is still booting is not tracked, unless an
 * instance refresh is waiting for it.
 */
const isInOutage = ({ state }: Diagnosed, { instanceId, suspicion, condition }: Diagnosis): boolean =>
  suspicion !== null &&
  (condition === 'Dead' ||
    activeGroupState(state).nodes[instanceId]?.hasWorked === true ||
    isAwaitedByRefresh(state, instanceId));

const newHostRecord = (node: Diagnosis): HostRecord => ({
  ...targetOf(node),
  askedAtMs: 0,
  commandId: null,
  isExhausted: false,
});

const withAnswer = (host: HostRecord, results: readonly CommandResult[], nowMs: number): HostRecord => {
  const result = results.find(({ commandId }) => commandId === host.commandId);
  // A result that could not be read is read again in the next tick.
  if (result === undefined || result.status === 'pending' || result.status === 'unknown') return host;
  const detail = result.status === 'succeeded' ? result.detail : '';
  const answer = parseHostAnswer(detail, nowMs);
  const answered = { ...host, commandId: null, isExhausted: detail === 'exhausted' };
  // An inconclusive answer does not replace the previous report.
  if (answer === null) return answered;
  const { restartCount, lastExit, ...report } = answer;
  const counted = { ...answered, ...(restartCount !== undefined && { restartCount }), ...(lastExit && { lastExit }) };
  return withReport(counted, { ...report, askedAtMs: host.askedAtMs }, nowMs);
};

/** Stores a host's report. A stop is remembered until the service runs again, so a reboot does not make it `unstarted`. */
const withReport = (host: HostRecord, given: HostReport, nowMs: number): HostRecord => {
  if (host.outage === undefined) return host;
  const { wasStopped = isStoppedByOthers(host.report), ...outage } = host.outage;
  const { isUnstarted: _, ...asStopped } = given;
  const report = wasStopped ? asStopped : given;
  const isStarted = isServiceDown(host.report) && !isServiceDown(report);
  const isNew = isNewProcess(outage, report);
  const isFirstProcess = isNew && report.startedAtMs !== null && outage.hasProcessStarted !== true;
  // A service that was seen down has been started on request, so that start always renews the grace.
  const renewedAtMs = isStarted || isFirstProcess ? (report.startedAtMs ?? nowMs) : 0;
  const isStopped = isStoppedByOthers(report) || (wasStopped && report.service === 'starting');
  return {
    ...host,
    report,
    outage: {
      ...outage,
      graceFromMs: Math.max(outage.graceFromMs, renewedAtMs),
      mayRestart: outage.mayRestart || isServiceDown(report) || isNew,
      wasKilled: outage.wasKilled && !isStarted && !isNew,
      ...(isFirstProcess && { hasProcessStarted: true }),
      ...(isStopped && { wasStopped: true }),
    },
  };
};

export const isServiceDown = (report: HostReport | undefined): boolean =>
  report?.service === 'failed' || report?.service === 'inactive';

/** Somebody other than Quorate has stopped the service, or may have. Quorate then neither starts nor replaces it. */
export const isStoppedByOthers = (report: HostReport | undefined): boolean =>
  report?.service === 'inactive' && report.isOwnStop !== true && report.isUnstarted !== true;

/**
 * Whether it is unclear who took the service down: its owner cannot tell a stop from a crash, or Quorate sent a kill
 * of which the host has no record. Nobody may know that it is down, so an operator is paged.
 */
export const isStopUnclear = (host: HostRecord | undefined): boolean =>
  isStoppedByOthers(host?.report) && (host?.report?.isUnsure === true || host?.outage?.wasKilled === true);

/** The host reports a process that is starting, or that started after the failure. */
export const isNewProcess = ({ sinceMs }: HostOutage, report: HostReport | undefined): boolean =>
  report?.service === 'starting' || (report?.startedAtMs ?? 0) > sinceMs - DETECTION_DELAY_MS;

/**
 * The latest time at which the process that failed can have started. A host kills no newer one. A process can crash and
 * be started again between two probes, so one that started just before the first failed probe is the successor, unless
 * the probers had already seen it (`uuidSinceMs`).
 */
export const latestStartOf = (failingSinceMs: number, member: Pick<MemberState, 'uuidSinceMs'> | undefined): number =>
  Math.min(failingSinceMs, Math.max(failingSinceMs - DETECTION_DELAY_MS, member?.uuidSinceMs ?? 0));

/**
 * When a host refuses a kill because the process is newer than the failure, this records the refusal as a report that
 * the service is running. The grace period then starts now, unless a new process has renewed it before.
 */
const withKillRefusal = ({ state, observation }: Diagnosed, known: HostRecord): HostRecord => {
  const { commands, nowMs } = observation;
  const eviction = state.evictions.find(isSame(known));
  const result = eviction && commands.find((each) => each.commandId === commandInFlight(eviction));
  if (result?.status !== 'failed' || result.exitCode !== NEWER_PROCESS) return known;
  const { killDeadlineMs: _refused, ...host } = known;
  const { outage } = host;
  if (outage === undefined) return host;
  const graceFromMs = outage.hasProcessStarted === true ? outage.graceFromMs : nowMs;
  return {
    ...host,
    report: { askedAtMs: nowMs, service: 'running', startedAtMs: nowMs },
    outage: { ...outage, graceFromMs, hasProcessStarted: true, mayRestart: true, wasKilled: false },
  };
};

const withOutageTracked = (situation: Diagnosed, host: HostRecord, node: Diagnosis): HostRecord => {
  const { worksSinceMs = null } = activeGroupState(situation.state).nodes[node.instanceId] ?? {};
  // A process that answers before it has joined has not recovered yet.
  if (worksSinceMs !== null && node.condition !== 'Starting') {
    const { outage: _outage, report: _report, killDeadlineMs, ...healthy } = host;
    const mayBeKilled =
      killDeadlineMs !== undefined && situation.observation.nowMs < killDeadlineMs + DETECTION_DELAY_MS;
    return mayBeKilled ? { ...healthy, killDeadlineMs } : healthy;
  }
  const outage = host.outage ?? (isInOutage(situation, node) ? newOutage(situation, node) : undefined);
  return outage === undefined ? host : { ...host, outage: outageAfter(situation, outage, node) };
};

const newOutage = (situation: Diagnosed, node: Diagnosis): HostOutage => {
  const { state, observation } = situation;
  const { nowMs } = observation;
  const memory = activeGroupState(state).nodes[node.instanceId];
  const sinceMs = node.suspicion?.sinceMs ?? nowMs;
  const isNewcomer = memory?.hasWorked === false;
  return {
    sinceMs,
    port: 'open',
    // A member that was never seen healthy may have been restarting when it was first probed.
    mayRestart: isNewcomer,
    wasUnreachable: false,
    wasKilled:
      sinceMs < (hostOf(state, node.instanceId)?.killDeadlineMs ?? 0) + DETECTION_DELAY_MS ||
      killStateOf(state.evictions.find(isSame(node)), observation) !== 'none',
    changedAtMs: sinceMs,
    // However old the failure is, the grace period lasts at least `HOST_ANSWER_MS` from now, so that the host can
    // answer one query.
    graceFromMs: Math.max(
      isNewcomer ? memory.firstSeenMs : sinceMs,
      nowMs +
        HOST_ANSWER_MS -
        memberGraceOf(situation.policy, activeGroupState(state), node.instanceId, situation.observation),
    ),
  };
};

const outageAfter = (situation: Diagnosed, outage: HostOutage, node: Diagnosis): HostOutage => {
  const { state, facts, cluster, observation } = situation;
  const { nowMs } = observation;
  const memory = activeGroupState(state).nodes[node.instanceId];
  const { port: seen = 'unknown' } = facts.members.get(node.instanceId)?.probes ?? {};
  const port = seen === 'unknown' ? outage.port : seen;
  const isFaultyOutside = cluster.core.length > 0 && node.suspicion?.evidence === 'fault';
  // A change of the port's state suggests a service start or a reboot, and makes earlier host reports outdated. The
  // exception is a process exit (open to closed), which does not invalidate any report that could allow a termination.
  const isChanged = port !== outage.port && !(outage.port === 'open' && port === 'closed');
  // No host is queried while `quorate pause` is in effect, so operators may stop and start the service unobserved.
  const isUnderOperatorControl = isPaused(observation) || facts.chosenState !== null;
  // An operator may reboot a member that has been unhealthy for minutes. The grace period then restarts when its port
  // stops being open. A process that has outlived a whole grace period is no part of a crash loop.
  const known = hostOf(state, node.instanceId)?.outage;
  const graceMs = memberGraceOf(situation.policy, activeGroupState(state), node.instanceId, situation.observation);
  const hasRun = known !== undefined && (!known.mayRestart || nowMs - known.changedAtMs >= graceMs);
  const hasJustGone = hasRun && outage.port === 'open' && port !== 'open';
  const isHostStart = outage.port === 'unreachable' && port === 'closed' && outage.hasHostStarted !== true;
  // The reboot has erased the evidence. A service that was down long before, and whose host was not asked, may be stopped.
  const wasDownBeforeReboot =
    outage.port === 'closed' &&
    port === 'unreachable' &&
    !outage.wasUnreachable &&
    nowMs - outage.sinceMs > SHUTDOWN_MAX_MS &&
    hostOf(state, node.instanceId)?.report === undefined;
  // After a gap in observation, `failingSinceMs` restarts, so host reports from before the gap become outdated.
  const seenSinceMs = memory?.failingSinceMs ?? 0;
  return {
    ...outage,
    port,
    mayRestart: outage.mayRestart || memory === undefined || hasPossiblyEnded(memory, port, isFaultyOutside),
    wasUnreachable: outage.wasUnreachable || port === 'unreachable',
    changedAtMs: isChanged || isUnderOperatorControl ? nowMs : Math.max(outage.changedAtMs, seenSinceMs),
    graceFromMs: isUnderOperatorControl || hasJustGone || isHostStart ? nowMs : outage.graceFromMs,
    ...(isHostStart && { hasHostStarted: true }),
    ...(wasDownBeforeReboot && { wasStopped: true }),
    ...(hasFailingMaster(situation, node) && { masterFailedAtMs: nowMs }),
  };
};

/**
 * Whether the Hazelcast master (the first entry in the member lists) is another member that is suspected of failing, or
 * that no prober saw.
 */
const hasFailingMaster = (situation: Diagnosed, node: Diagnosis): boolean => {
  const { state, cluster, nodes, facts } = situation;
  const masters = new Set(cluster.core.map((id) => activeGroupState(state).nodes[id]?.view?.[0]));
  return nodes
    .filter(({ address }) => address !== node.address && masters.has(address))
    .some(({ instanceId, suspicion }) => suspicion !== null || facts.members.get(instanceId)?.probes.probers === 0);
};

/**
 * The time from which a host query gives a current report on this outage. Queries sent within the fault tolerance are
 * too early, because a script may just be between stopping the service and starting it.
 */
export const reportCountsFromMs = ({ policy }: Diagnosed, outage: HostOutage): number =>
  Math.max(outage.changedAtMs, outage.sinceMs + policy.faultToleranceMs);

/**
 * Whether a suspended instance refresh is waiting for this member to join. If so, its host is queried although the
 * member is still booting.
 */
export const isAwaitedByRefresh = (state: State, instanceId: string): boolean =>
  isHolding(state.refreshHold) && state.sides[state.active].nodes[instanceId]?.hasWorked === false;
