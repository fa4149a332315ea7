/**
 * Decides when to query a host, through SSM, for the state of its member's service and for the JVM's own counters.
 * Neither needs a response from the JVM.
 *
 *   while the member fails   so that a JVM that is out of memory is evicted at once, and a failed service is not awaited
 *   after an exit            to tell a crash from a requested restart (diagnosis/exits.ts)
 *   every few minutes        for healthy members whose metrics do not report the heap after collections (forecast/memory.ts)
 *   for each new process     its backup configuration (model/backup-config.ts)
 *
 * diagnosis/host-reports.ts records the other answers.
 */

import { exitsOf } from '../diagnosis/exits.ts';
import { EMPTY_MEMORY_HISTORY, isMetered } from '../diagnosis/forecast/memory.ts';
import { HOST_ANSWER_MS, isAwaitedByRefresh, reportCountsFromMs } from '../diagnosis/host-reports.ts';
import { isLeaving } from '../facts/instance.ts';
import { isBeingStopped } from '../facts/operation.ts';
import type { Assessment, HostQuery, Member, PlanAndState } from '../model/actions.ts';
import { backupConfigOf, CONFIG_READ_EVERY_MS } from '../model/backup-config.ts';
import type { Diagnosis } from '../model/diagnosis.ts';
import { instanceIn, type Observation } from '../model/observation.ts';
import { type InstanceId, isSame, targetOf } from '../model/observed/identity.ts';
import { isRestarting } from '../model/restarts.ts';
import { activeGroupState, hostOf, type State, withNode } from '../model/state.ts';
import type { HostRecord } from '../model/stored/host-record.ts';
import { ownershipProblems } from '../safety/ownership.ts';
import { blocksDuringRestart } from '../safety/restart-grace.ts';
import { blocksAnyAction } from '../safety/rules.ts';

/** The shortest interval between two queries. A query is repeated because the JVM's memory may have filled since. */
const QUERY_INTERVAL_MIN_MS = 4_000;
/**
 * The interval between queries while a member is being stopped or restarted, its host is booting, or an instance refresh
 * waits for it. A failed start is thus noticed within this interval.
 */
const QUERY_INTERVAL_RESTART_MS = 8_000;
/** How long a query may stay unanswered. A slow SSM takes 6 s each way (lab, `--ssm-delay 6000`), and a busy host adds to that. */
const QUERY_GIVEN_UP_MS = 20_000;
/** The longest interval between two queries about a failing member. */
const QUERY_INTERVAL_MAX_MS = 60_000;
/**
 * The longest interval between two queries when an operator has stopped the service, which may stay stopped for a whole
 * weekend.
 */
const QUERY_INTERVAL_STOPPED_MS = 600_000;

export const planHostQueries = (
  situation: Assessment,
  planned: PlanAndState,
): { readonly state: State; readonly questions: readonly HostQuery[] } => {
  const { nodes, observation } = situation;
  const { nowMs } = observation;
  const { asked: known = [], ...state } = planned.state;
  const tick = { ...situation, state: planned.state };
  const isBlocked = blocksAnyAction(situation).length > 0;
  const isSampling = !isBlocked && isCalm(situation, state);
  const counted = isSampling ? dueForMemorySample(situation, state) : [];
  const due = isBlocked ? [] : [...nodes.filter((node) => isDue(tick, node)), ...counted];
  const unread = isSampling ? dueForBackupConfig(tick).filter((node) => !due.some(isSame(node))) : [];
  const asking = [...due, ...unread].map((node): HostRecord => {
    const before = known.find(isSame(node));
    return { ...before, ...targetOf(node), askedAtMs: nowMs, commandId: null, isExhausted: false };
  });
  const left = known.filter((host) => isRecordNeeded(tick, host) && !asking.some(isSame(host)));
  const asked = [...left, ...asking].map((host) => withKill(host, planned));
  return {
    state:
      asked.length === 0 ? state : { ...withConfigTimes(withSampleTimes(state, counted, nowMs), unread, nowMs), asked },
    questions: asking.map((host) => ({
      kind: 'ask',
      target: targetOf(host),
      ...(unread.some(isSame(host)) && { about: 'backups' }),
    })),
  };
};

/** A host's record is kept while its member is known and is failing, has an outage or a recent exit, or has a command pending. */
const isRecordNeeded = ({ state, nodes }: Assessment, host: HostRecord): boolean =>
  activeGroupState(state).nodes[host.instanceId] !== undefined &&
  (host.commandId !== null ||
    host.outage !== undefined ||
    host.killDeadlineMs !== undefined ||
    exitsOf(state, host.instanceId).length > 0 ||
    nodes.some((node) => isSame(host)(node) && (isFailing(state, node) || shutdownSinceMs(state, node) !== null)));

/**
 * Notes in the host's record that this tick's plan kills its member. The note is saved before the kill is sent, so that
 * the stopped service is never mistaken for one that an operator stopped.
 */
const withKill = (host: HostRecord, { plan }: PlanAndState): HostRecord => {
  const kill = (plan.kind === 'act' ? plan.acts : [])
    .filter((act) => act.kind === 'kill' || act.kind === 'quarantine')
    .find((act) => isSame(host)(act.target) && (act.kind === 'kill' || act.ifSilentAtMs !== undefined));
  if (host.outage === undefined || kill === undefined) return host;
  const outage = kill.kind === 'kill' ? { ...host.outage, wasKilled: true } : host.outage;
  return { ...host, killDeadlineMs: kill.notAfterMs, outage };
};

const isDue = (tick: Assessment, node: Member): boolean => {
  if (awaitsCauseOfExit(tick, node) || isShutdownSlow(tick, node)) return true;
  if (!needsHostReport(tick, node)) return false;
  const { nowMs } = tick.observation;
  const host = hostOf(tick.state, node.instanceId);
  if (host === undefined) return true;
  const { outage, askedAtMs, commandId, isExhausted, report } = host;
  const ageMs = nowMs - askedAtMs;
  if (outage === undefined) return commandId === null && !isExhausted && ageMs >= SAMPLE_INTERVAL_MS;
  // A closed port may mean a new process, but not while Quorate's stop is still in progress.
  const isStopping = node.facts.isListed && isBeingStopped(tick.policy, tick.state, node.instanceId, nowMs);
  if (isExhausted && (outage.port === 'open' || isStopping)) return false;
  // A new query discards the pending one, so it waits longer for an answer that would still count.
  if (commandId !== null && ageMs < (askedAtMs < outage.changedAtMs ? HOST_ANSWER_MS : QUERY_GIVEN_UP_MS)) return false;
  const countsFromMs = outage.mayRestart ? reportCountsFromMs(tick, outage) : outage.changedAtMs;
  // With restarts enabled, the host is queried once as soon as the port closes. If the service has failed, Quorate can
  // then restart it without waiting for the failure tolerance to end.
  if (tick.policy.restart === true && outage.port === 'closed' && askedAtMs < outage.sinceMs) return true;
  if (outage.port === 'closed' && nowMs < countsFromMs) return false;
  const isAwaited = isAwaitedByRefresh(tick.state, node.instanceId) && report?.service !== 'failed';
  const isBooting = outage.hasHostStarted === true && report?.service === 'starting';
  if (isAwaited || isBooting || isRestarting(tick.state, node.instanceId)) return ageMs >= QUERY_INTERVAL_RESTART_MS;
  if (askedAtMs < countsFromMs && nowMs >= countsFromMs) return true;
  // Once the failure tolerance has ended, the queries back off exponentially: each wait equals the time for which the
  // member had been failing at the previous query.
  const isTolerated = nowMs < (node.suspicion?.ripeAtMs ?? 0);
  const longestMs = report?.service === 'inactive' ? QUERY_INTERVAL_STOPPED_MS : QUERY_INTERVAL_MAX_MS;
  const waitMs = isTolerated ? 0 : Math.min(askedAtMs - outage.sinceMs, longestMs);
  return ageMs >= Math.max(QUERY_INTERVAL_MIN_MS, waitMs);
};

/** A member that has recovered from an exit is asked once more, because it may have done so before its host was asked. */
const awaitsCauseOfExit = ({ state, observation }: Assessment, member: Member): boolean => {
  const { instanceId } = member;
  const { askedAtMs = 0, commandId = null } = hostOf(state, instanceId) ?? {};
  const worksSinceMs = activeGroupState(state).nodes[instanceId]?.worksSinceMs ?? 0;
  return (
    exitsOf(state, instanceId).some(({ isConfirmed }) => isConfirmed !== true) &&
    commandId === null &&
    askedAtMs < worksSinceMs &&
    mayQueryHost(observation, member)
  );
};

/** Since when a member that Quorate is stopping has failed its probes without leaving the cluster. */
const shutdownSinceMs = (state: State, { instanceId, condition, suspicion }: Diagnosis): number | null =>
  condition === 'Retiring' && suspicion === null
    ? (activeGroupState(state).nodes[instanceId]?.failingSinceMs ?? null)
    : null;

/** A slow shutdown may be handing data over, or may have run out of memory. Only the host can tell. */
const isShutdownSlow = ({ state, observation }: Assessment, node: Member): boolean => {
  const { askedAtMs = 0, commandId = null } = hostOf(state, node.instanceId) ?? {};
  const ageMs = observation.nowMs - Math.max(shutdownSinceMs(state, node) ?? Infinity, askedAtMs);
  const waitMs = commandId === null ? QUERY_INTERVAL_RESTART_MS : QUERY_GIVEN_UP_MS;
  return ageMs >= waitMs && mayQueryHost(observation, node);
};

/** Whether the member is failing and the host's answer could change the decision. */
const needsHostReport = (tick: Assessment, node: Member): boolean => {
  const { state, observation } = tick;
  if (!isFailing(state, node) || !mayQueryHost(observation, node)) return false;
  if (blocksDuringRestart(tick, node.facts).length > 0) return true;
  if (isAwaitedByRefresh(state, node.instanceId)) return true;
  const instance = instanceIn(observation, node.instanceId);
  const isGone =
    hostOf(state, node.instanceId)?.outage?.port === 'closed' && instance !== undefined && isLeaving(instance);
  return (
    activeGroupState(state).nodes[node.instanceId]?.hasWorked === true && !isGone && !state.evictions.some(isSame(node))
  );
};

/** The interval between memory samples. A leak that takes hours is forecast within half an hour. */
const SAMPLE_INTERVAL_MS = 300_000;
/**
 * The most hosts that are asked for a sample in one tick, because SSM accepts only a few commands per second.
 */
const SAMPLES_PER_TICK_MAX = 5;

/** Healthy members are not queried during an incident. */
const isCalm = ({ nodes }: Assessment, state: State): boolean =>
  nodes.every(({ suspicion }) => suspicion === null) && state.evictions.length === 0 && state.failover === null;

/** The members whose backup configuration is to be read: a new process at once, and again after a while. */
const dueForBackupConfig = ({ state, observation, nodes }: Assessment): readonly Diagnosis[] => {
  const { nowMs } = observation;
  return nodes
    .filter((member) => {
      const { instanceId, facts } = member;
      const node = activeGroupState(state).nodes[instanceId];
      const host = hostOf(state, instanceId);
      const isAnswerAwaited = host?.commandId != null && nowMs - host.askedAtMs < QUERY_GIVEN_UP_MS;
      if (node === undefined || !facts.isHealthy || isAnswerAwaited || !mayQueryHost(observation, member)) return false;
      const { askedAtMs = -Infinity, readAtMs } = node.backupConfig ?? {};
      // A member may not report its configuration while it starts. Before 4.0 it never does, so the retries end.
      const isRetried = backupConfigOf(node, nowMs) === 'unread' && askedAtMs - node.uuidSinceMs < CONFIG_READ_EVERY_MS;
      const isRead = readAtMs === askedAtMs && !isRetried;
      return askedAtMs < node.uuidSinceMs || nowMs - askedAtMs >= (isRead ? CONFIG_READ_EVERY_MS : SAMPLE_INTERVAL_MS);
    })
    .slice(0, SAMPLES_PER_TICK_MAX);
};

const withConfigTimes = (state: State, asked: readonly Diagnosis[], askedAtMs: number): State =>
  asked.reduce((next, { instanceId }) => {
    const known = activeGroupState(next).nodes[instanceId]?.backupConfig;
    return withNode(next, instanceId, { backupConfig: { ...known, askedAtMs } });
  }, state);

/** The members without usable heap metrics that are due for a sample. */
const dueForMemorySample = ({ observation, nodes }: Assessment, state: State): readonly Diagnosis[] => {
  const { nowMs } = observation;
  const known = activeGroupState(state).nodes;

  return nodes
    .filter((member) => {
      const { instanceId, condition } = member;
      const { worksSinceMs = null, filling = EMPTY_MEMORY_HISTORY } = known[instanceId] ?? {};
      const lastSampleS = filling.askedAtS ?? 0;
      const isSampleDue = nowMs - Math.max(worksSinceMs ?? nowMs, 1_000 * lastSampleS) >= SAMPLE_INTERVAL_MS;
      return (
        isSampleDue &&
        (condition === 'Healthy' || condition === 'Impaired') &&
        !isMetered(filling, 'heap', nowMs) &&
        mayQueryHost(observation, member)
      );
    })
    .slice(0, SAMPLES_PER_TICK_MAX);
};

/** Records when the members' memory was last queried. */
const withSampleTimes = (state: State, counted: readonly Diagnosis[], nowMs: number): State =>
  counted.reduce((known, { instanceId }) => {
    const before = activeGroupState(known).nodes[instanceId]?.filling ?? EMPTY_MEMORY_HISTORY;
    const filling = { ...before, askedAtS: Math.round(nowMs / 1_000) };
    return withNode(known, instanceId, { filling });
  }, state);

/**
 * Whether the member fails its probes or its application requests. Failed requests are included because a member that
 * runs out of memory may fail them for seconds before it stops responding, and a query sent that early can be answered
 * by then.
 */
const isFailing = (state: State, { instanceId, suspicion }: Diagnosis): boolean =>
  suspicion !== null || activeGroupState(state).nodes[instanceId]?.unservedSinceMs != null;

/**
 * Whether Quorate may query this host. A query runs a script there, so the same ownership rules apply as for any other
 * action.
 */
const mayQueryHost = ({ inventory }: Observation, { instanceId, facts }: Member): boolean =>
  inventory.ok && facts.instance === 'running' && ownershipProblems(inventory.value, instanceId).length === 0;

/** Records the SSM command ids of the host queries. A query whose response was lost has no id, and is repeated. */
export const withQueryCommandIds = (
  { asked = [], ...state }: State,
  outcomes: Readonly<Record<InstanceId, string | null>>,
): State =>
  asked.length === 0
    ? state
    : {
        ...state,
        asked: asked.map((host) => {
          const commandId = outcomes[host.instanceId];
          return commandId === undefined ? host : { ...host, commandId };
        }),
      };
