/** What an on-call engineer needs first: what Quorate is doing or what blocks it, and which manual action remains. */

import { mainBlock, protectsData } from '../core/alerting/alerts.ts';
import { confirmedImpacts, impactOf, isOutage } from '../core/alerting/impact.ts';
import { SHORT_MS } from '../core/alerting/notifications.ts';
import { isEstablished } from '../core/alerting/outage.ts';
import { repeatedlySilentMembers } from '../core/alerting/repeated-silences.ts';
import { awaitedIdleMembers, idleMembers, TRAFFIC_DUE_MS } from '../core/diagnosis/no-traffic.ts';
import { isPartlyServed, requestsFailingSince } from '../core/diagnosis/request-failures.ts';
import { overrideCommand } from '../core/model/actions.ts';
import { EVICTABLE } from '../core/model/diagnosis.ts';
import { inFlightOf } from '../core/model/evictions.ts';
import { unfinishedRestarts } from '../core/model/restarts.ts';
import { activeGroupState, evictionsOf, type State } from '../core/model/state.ts';
import type { Failover } from '../core/model/stored/failover.ts';
import type { ClusterCondition, GroupState } from '../core/model/stored/group.ts';
import type { Impact, Summary } from '../core/model/stored/history.ts';
import { operationsOf } from '../core/operations.ts';
import { isLeftToAutoScaling } from '../core/remediation/reversible/protection.ts';
import { ruleName } from '../core/safety/names.ts';
import { seconds } from '../core/seconds.ts';
import { quorateCommand, shell, withComment } from '../core/shell.ts';
import { listMembers } from '../text/affected-members.ts';
import {
  describeIdleMember,
  describeImpactNow,
  describeReprieve,
  describeUnrouted,
  UNREACHED_TEXT,
} from '../text/impact.ts';
import { describeOperation } from '../text/operations.ts';
import { describeOutsiders } from '../text/tick.ts';
import { type FleetStatus, isStale } from './status.ts';

export interface Advisory {
  /** A short phrase: what Quorate is doing, waiting for, or blocked by. */
  readonly now: string;
  /** The command that an operator can run. `null`: no action is needed. */
  readonly you: SuggestedCommand | null;
}

export interface SuggestedCommand {
  /** The command line after `quorate`. */
  readonly command: string;
  readonly why: string;
}

type WatchedStatus = FleetStatus & { readonly state: State };

/** @param flags the CLI flags that select this fleet */
export const describeAdvice = ({ you }: Pick<Advisory, 'you'>, flags: string): string => {
  if (you === null) return 'nothing to do';
  const [name = '', ...more] = you.command.split(' ');
  return withComment(quorateCommand(name, flags, more.join(' ')), you.why);
};

export const advisoryOf = (status: FleetStatus): Advisory => {
  const { state } = status;
  if (state === null) {
    return { now: 'not watched yet', you: { command: 'plan', why: 'is it deployed?' } };
  }
  if (isStale(status)) {
    return { now: 'is not watched', you: { command: 'plan', why: 'probes it now' } };
  }
  const known = { ...status, state };
  const found =
    pausedOf(status) ??
    failoverOf(state) ??
    restartingOf(state) ??
    unroutedOf(state) ??
    quorumLossOf(known) ??
    replacingOf(state) ??
    departingOf(state) ??
    unevaluatedOf(state) ??
    blockedOf(known) ??
    crashLoopOf(state) ??
    failingRequestsOf(state) ??
    resumedHealthChecksOf(state) ??
    deploymentOf(state) ??
    defaultAdvisoryOf(known);
  if (found.you === null) return unhandledOf(state, found.now) ?? retainedOf(state, found) ?? silencesOf(known, found);
  return isAccepted(state, found.you) ? found : { ...found, you: INVESTIGATE };
};

/** A read-only command, so it is valid in every state. */
export const INVESTIGATE: SuggestedCommand = {
  command: 'explain',
  why: 'shows the evidence for each member',
};

export const RETIRE: SuggestedCommand = {
  command: 'retire --reason "..."',
  why: 'terminates the old group and its sessions',
};

/**
 * Whether the controller would accept the command, according to the last tick. A command that it would refuse is never
 * suggested.
 */
const isAccepted = ({ summary }: State, { command }: SuggestedCommand): boolean => {
  const accepted = summary?.accepted;
  const [name, instanceId = ''] = command.split(' ');
  if (accepted === undefined) return true;
  if (name === 'evict' || name === 'replace') return accepted[name].includes(instanceId);
  return name !== 'failover' || accepted.failover;
};

/**
 * Suggests replacing the slow member if there is exactly one, and otherwise suggests investigating. When several
 * members are slow, replacing one of them does not help.
 */
export const replaceSlow = (state: State): SuggestedCommand => {
  const [only, ...others] = impactOf(state.summary, 'slow')?.instanceIds ?? [];
  const replace = { command: shell`replace ${only ?? ''} --reason "..."`, why: 'replaces it gracefully' };
  const isUseful = only !== undefined && others.length === 0 && state.summary?.mode === 'act';
  return isUseful && isAccepted(state, replace) ? replace : INVESTIGATE;
};

/**
 * Once requests have been failing for this long, the operator is asked to investigate, even if only a few fail. A
 * normal eviction has finished by then.
 */
const UNHANDLED_MS = 16_000;

/** An impact that Quorate is not handling, or has not mitigated in time, always requires operator action. */
const unhandledOf = (state: State, now: string): Advisory | null => {
  // Only a tick confirms an impact. The time since the last one shows nothing.
  const { impacts = [], atMs: nowMs = 0 } = state.summary ?? {};
  const confirmed = confirmedImpacts(impacts, nowMs);
  const unhandled = impacts.find((impact) => {
    const { kind, sinceMs, seenAtMs = 0, pageAtMs } = impact;
    if (!isOutage(impact)) return kind === 'quorum' || confirmed.includes(impact);
    const isEvicting = evictionsOf(state).some(({ evictedAtMs }) => evictedAtMs === null);
    if (isEvicting) return nowMs >= (pageAtMs ?? nowMs);
    const { outage } = state.summary ?? {};
    if (outage !== undefined && !isEstablished(outage, impacts)) return false;
    const isLong = seenAtMs - sinceMs >= UNHANDLED_MS || outage?.isRecurring === true;
    const isNow = seenAtMs === state.summary?.atMs;
    return isLong || (isNow && (kind === 'member' || confirmed.includes(impact)));
  });
  if (unhandled === undefined) return null;
  const you =
    unhandled.kind === 'slow' ? replaceSlow(state) : isOfApplication(unhandled) ? SEE_APPLICATION : INVESTIGATE;
  return { now: `${describeImpactNow(unhandled, state.summary)}; ${now}`, you };
};

const isOfApplication = (impact: Impact): boolean =>
  impact.kind === 'errors' || (impact.kind === 'requests' && !isOutage(impact));

const retainedOf = ({ retained }: State, found: Advisory): Advisory | null =>
  retained === undefined || retained.retiring !== undefined
    ? null
    : { now: `${found.now}; the old ${retained.side} group is still running`, you: RETIRE };

/** Silences need no operator while Quorate is already acting, for example by evicting the member. */
const silencesOf = ({ state, nowMs }: WatchedStatus, found: Advisory): Advisory => {
  const members = repeatedlySilentMembers(state, nowMs).join(', ');
  if (members === '' || operationsOf(state).length > 0) return found;
  return { now: `requests may have failed in repeated silences of ${members}; ${found.now}`, you: INVESTIGATE };
};

const unroutedOf = ({ summary, active }: State): Advisory | null => {
  const impact = impactOf(summary, 'unrouted');
  if (impact === undefined) return null;
  const remedy = impact.cause === undefined ? `point the listener at the ${active} group` : 'check the target group';
  return { now: describeUnrouted(impact), you: { command: 'explain', why: `then ${remedy}` } };
};

const idleOf = ({ state, nowMs }: WatchedStatus): Advisory | null => {
  // A single tick may only show that the load balancer lags behind the probers.
  const idle = idleMembers(state).find(({ sinceMs }) => sinceMs < activeGroupState(state).lastTickMs);
  if (idle === undefined) return null;
  return { now: describeIdleMember(idle), you: nowMs - idle.sinceMs >= TRAFFIC_DUE_MS ? INVESTIGATE : null };
};

const crashLoopOf = ({ summary }: State): Advisory | null => {
  const ids = (summary?.crashLoops ?? []).map(({ instanceId }) => instanceId);
  return ids.length === 0 ? null : { now: `crash loop on ${listMembers(ids)}`, you: INVESTIGATE };
};

const deploymentOf = ({ following }: State): Advisory | null =>
  (following?.doubt ?? null) === null
    ? null
    : { now: 'waits for a deployment to end, and begins no action', you: null };

const PAST_ABORTING: readonly Failover['phase'][] = ['retire', 'settle', 'undo'];

const failoverOf = ({ failover }: State): Advisory | null =>
  failover && {
    now: `failover in progress: ${failover.phase}`,
    you: PAST_ABORTING.includes(failover.phase)
      ? null
      : { command: 'abort --reason "..."', why: 'only if you want to roll it back' },
  };

/**
 * The advice while an operator has paused the fleet with `quorate pause`. It takes precedence over other advice,
 * because a pause also halts operations in progress.
 */
const pausedOf = ({ pause }: FleetStatus): Advisory | null =>
  pause === null
    ? null
    : {
        now: `paused by ${pause.by}`,
        you: { command: 'resume', why: 'when the maintenance is done' },
      };

const replacingOf = (state: State): Advisory | null => {
  const { retirement, evictions, summary } = state;
  const { seats, nodes } = activeGroupState(state);
  const { kept = [], holds = [] } = summary ?? {};
  // An eviction that is finishing is reported only if no action is blocked, so that it does not hide the block. One
  // whose member is still in the cluster comes first, because requests wait for that member.
  const shown = evictions.filter(({ isFinishing }) => isFinishing !== true || holds.length === 0);
  const eviction = shown.findLast(({ evictedAtMs }) => evictedAtMs === null) ?? inFlightOf(state) ?? shown.at(-1);
  if (holds.some(protectsData)) return null;
  // An eviction is not reported if an operator has protected its instance with `quorate keep`, because it then makes no
  // progress.
  if (eviction !== undefined && kept.every(({ instanceId }) => instanceId !== eviction.instanceId)) {
    const { instanceId, evictedAtMs } = eviction;
    if (evictedAtMs === null) return { now: `evicting ${instanceId}`, you: null };
    // Auto Scaling keeps draining the old instance for minutes after the recovery notification. The text therefore says
    // "has replaced" as soon as all expected members are healthy.
    const isFilled = seats.every((slot) => nodes[slot.instanceId ?? '']?.condition === 'Healthy');
    if (isFilled && awaitedIdleMembers(state).length > 0) return null;
    const now = isFilled ? `has replaced ${instanceId}, which is shutting down` : `replacing ${instanceId}`;
    return { now, you: null };
  }
  return retirement === null ? null : { now: `replacing ${retirement.instanceId} gracefully`, you: null };
};

const restartingOf = (state: State): Advisory | null => {
  const ids = unfinishedRestarts(state).map(({ instanceId }) => instanceId);
  const isOnlyWaiting = (state.summary?.holds ?? []).every(
    ({ rail, untilMs }) => rail === 'I15' || (rail === 'I2' && untilMs !== null),
  );
  return ids.length > 0 && isOnlyWaiting && inFlightOf(state) === null
    ? { now: `restarting ${listMembers(ids)}`, you: null }
    : null;
};

const departingOf = (state: State): Advisory | null => {
  const departure = operationsOf(state).find(({ kind }) => kind === 'handover' || kind === 'refreshHold');
  const isStuck = state.handover?.problem !== undefined || state.refreshHold?.failed[0] !== undefined;
  const hasOtherBlocks = (state.summary?.holds ?? []).length > 0 && !isStuck;
  return departure === undefined || hasOtherBlocks
    ? null
    : { now: describeOperation(departure), you: isStuck ? INVESTIGATE : null };
};

const unevaluatedOf = (state: State): Advisory | null => {
  const { cluster, seats, nodes } = activeGroupState(state);
  const found = Object.values(nodes);
  if (state.summary?.isScaledToZero === true) return { now: 'the group is scaled to 0', you: null };
  const isNew = seats.length === 0 && found.length > 0;
  if (isNew && found.every(({ condition }) => condition === 'Healthy')) {
    return { now: 'just started monitoring: try again in a minute', you: null };
  }
  if (cluster === 'Blind') {
    return {
      now: 'cannot see the cluster',
      you: { command: 'probe', why: 'shows what each prober sees' },
    };
  }
  return cluster === 'Unknown'
    ? {
        now: 'cannot evaluate the cluster',
        you: { command: 'explain', why: 'shows what is missing' },
      }
    : null;
};

/** Members that hung together are being restarted, and a member that holds their data is healthy. */
export const isRestartingMajority = (state: State): boolean =>
  activeGroupState(state).cluster === 'QuorumLost' &&
  state.summary?.isRepairable === true &&
  unfinishedRestarts(state).some(({ isOfMajority }) => isOfMajority);

export const AWAITING_DROPPED_MEMBERS = 'waiting for the dropped members to rejoin';

/** Whether the remaining members serve without quorum, and no missing member has given up its slot to a successor. */
export const awaitsDroppedMembers = (state: State): boolean =>
  state.summary?.isRepairable === true &&
  evictionsOf(state).length === 0 &&
  activeGroupState(state).seats.every(({ instanceId }) => instanceId !== null);

/** Without quorum, evictions do not help, but a failover does. */
const quorumLossOf = ({ state, nowMs }: WatchedStatus): Advisory | null => {
  const { summary } = state;
  const { cluster } = activeGroupState(state);
  if (cluster !== 'QuorumLost' && cluster !== 'Down') return null;
  // No failover or rebuild is suggested for a stalled cluster, because it would discard data that the members still
  // hold.
  if (summary?.isStalled === true) {
    const you = { command: 'explain', why: 'then look at what the members are waiting for' };
    return { now: 'the cluster is stalled: members respond, but are waiting', you };
  }
  const isRepairing = evictionsOf(state).length > 0 && (summary?.holds ?? []).length === 0;
  if (isRepairing) return null;
  if (summary?.mode === 'shadow') return inShadow(activeGroupState(state));
  // A failover would not help members that serve, and only lack successors.
  if (summary?.isRepairable === true && summary.holds.every(({ override }) => override?.name !== 'failover')) {
    if (awaitsDroppedMembers(state)) return { now: AWAITING_DROPPED_MEMBERS, you: INVESTIGATE };
    const you = { command: 'doctor', why: 'shows what keeps new members from joining' };
    return { now: 'waiting for new members to restore quorum', you };
  }
  const suggestion = { command: 'failover --reason "..."', why: 'asks you first' };
  const isAutomatic = summary?.failover === 'act';
  // Only fleet-wide blocks can delay a failover. Blocks on individual members apply only to evictions.
  const leftMs = remainingBlockMs(
    summary?.holds.filter(({ instanceId }) => instanceId === null),
    nowMs,
  );
  if (leftMs !== null) {
    const now = `waiting ${seconds(leftMs)} for quorum to recover`;
    return { now, you: isAutomatic ? null : suggestion };
  }
  return { now: isAutomatic ? 'failover blocked, see below' : 'waiting for your decision', you: suggestion };
};

const inShadow = ({ nodes }: GroupState): Advisory => {
  const unhealthy = Object.entries(nodes).filter(([, { condition }]) => EVICTABLE.includes(condition));
  const [[first] = ['']] = unhealthy;
  const who = unhealthy.length === 1 ? `${first} is unhealthy` : `${unhealthy.length} members are unhealthy`;
  return {
    now: `only monitoring (shadow mode)${unhealthy.length === 0 ? '' : `: ${who}`}`,
    you: { command: 'plan', why: 'shadow mode: manual action required' },
  };
};

const blockedOf = ({ state, nowMs }: WatchedStatus): Advisory | null => {
  const { summary } = state;
  const first = mainBlock(summary?.holds ?? [], state);
  if (summary === undefined || first === undefined) return null;
  if (summary.mode === 'shadow') return inShadow(activeGroupState(state));
  if (summary.holds.every(({ code }) => code === 'kept')) {
    const id = first.instanceId ?? '';
    const you = { command: shell`keep ${id} --end`, why: 'lets Quorate remediate it' };
    return { now: `leaving ${id} alone: it is kept`, you };
  }
  const leftMs = remainingBlockMs(summary.holds, nowMs);
  const command = first.override && overrideCommand(first.override.name, first.instanceId);
  const caution = protectsData(first) ? 'only to override the rule: it may lose data' : 'asks you first';
  const suggestion = command === undefined ? null : { command, why: caution };
  if (leftMs !== null) return { now: `blocked for ${seconds(leftMs)}: ${ruleName(first.rail)}`, you: suggestion };
  const why = `and see ${first.rail} in docs/runbook.md`;
  return {
    now: `blocked: ${ruleName(first.rail)}`,
    you: suggestion ?? { command: 'plan', why },
  };
};

export const SEE_TARGETS: SuggestedCommand = {
  command: 'explain',
  why: 'then check the security groups of the load balancer and the members',
};

const failingRequestsOf = (state: State): Advisory | null => {
  if (state.summary?.areTargetsUnreached === true) return { now: UNREACHED_TEXT, you: SEE_TARGETS };
  const group = activeGroupState(state);
  const now =
    requestsFailingSince(group) === null
      ? isPartlyServed(group) && 'the application fails on some members'
      : 'requests are failing, but all members are healthy';
  if (now === false) return null;
  const [outsiders] = describeOutsiders(state);
  return { now: outsiders ? `requests are failing; ${outsiders}` : now, you: SEE_APPLICATION };
};

const SEE_APPLICATION: SuggestedCommand = {
  command: 'explain',
  why: "then check the application's dependencies and its last release",
};

const resumedHealthChecksOf = ({ still }: State): Advisory | null =>
  still !== null && isLeftToAutoScaling(still)
    ? { now: 'requests are failing; resumed Auto Scaling health checks', you: SEE_APPLICATION }
    : null;

/** The time in ms until the last block expires. `null`: a block does not expire, or there are no blocks. */
const remainingBlockMs = (holds: Summary['holds'] = [], nowMs: number): number | null => {
  const left = holds.map(({ untilMs }) => (untilMs ?? 0) - nowMs);
  return left.length > 0 && left.every((ms) => ms > 0) ? Math.max(...left) : null;
};

const defaultAdvisoryOf = (status: WatchedStatus): Advisory => {
  const { state, nowMs } = status;
  const { cluster, clusterSinceMs, nodes, seats } = activeGroupState(state);
  const [suspect] = state.summary?.suspects ?? [];
  if (suspect !== undefined) {
    const left = seconds(Math.max(0, suspect.ripeAtMs - nowMs));
    return { now: describeReprieve(suspect) ?? `giving ${suspect.instanceId} ${left} to recover`, you: null };
  }
  const [returning] = state.aside;
  const { failingSinceMs, condition } = nodes[returning?.instanceId ?? ''] ?? {};
  if (returning !== undefined && failingSinceMs === null && (returning.isEarly === true || condition === 'Healthy'))
    return { now: `registering ${returning.instanceId} again once it is stable`, you: null };
  if (returning !== undefined) {
    const left = seconds(Math.max(0, returning.untilMs - nowMs));
    return { now: `giving ${returning.instanceId} ${left} to rejoin the cluster`, you: null };
  }
  const [memoryForecast] = state.summary?.fills ?? [];
  if (memoryForecast !== undefined) {
    const { instanceId, of, atMs } = memoryForecast;
    const now = `${instanceId} runs out of ${of} in ${seconds(Math.max(0, atMs - nowMs))}`;
    const suggestion = { command: shell`replace ${instanceId} --reason "..."`, why: 'before it runs out' };
    return { now, you: state.summary?.mode === 'shadow' ? suggestion : null };
  }
  const isAwaited = seats.some(({ instanceId }) => instanceId === null) && nowMs - clusterSinceMs < SHORT_MS;
  if (isAwaited && Object.values(nodes).every((each) => each.condition === 'Healthy'))
    return { now: 'waiting for a new instance', you: null };
  const idle = idleOf(status);
  if (idle !== null) return idle;
  const isStarting = Object.values(nodes).some((each) => each.condition === 'Starting');
  return NORMAL_CONDITIONS.includes(cluster) || isStarting
    ? { now: isStarting ? 'waiting for members to start' : 'monitoring', you: null }
    : {
        now: 'monitoring',
        you: { command: 'explain', why: 'shows which nodes are unhealthy, and why' },
      };
};

const NORMAL_CONDITIONS: readonly ClusterCondition[] = ['Quorate', 'Forming'];
