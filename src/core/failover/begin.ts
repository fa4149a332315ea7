/** Decides when a failover begins, and chooses the least costly recovery from a loss of quorum. */

import { announcedStopsOf } from '../derived/announced-stops.ts';
import { HOST_ANSWER_MS, isNewProcess, reportCountsFromMs } from '../diagnosis/host-reports.ts';
import { lostSinceMs, onlyZoneSeen } from '../diagnosis/quorum-loss.ts';
import { isRunning, standingOf } from '../facts/instance.ts';
import { hasServiceFailed, isOtherProcess } from '../facts/process.ts';
import { isOutOfService, mayBeHealthyTarget } from '../facts/targets.ts';
import {
  type Assessment,
  blockedBy,
  blockedPlan,
  idlePlan,
  type Member,
  type PlanAndState,
  type PlanContext,
  type SafetyBlock,
  withOverride,
} from '../model/actions.ts';
import { restartsToAwait } from '../model/application-remedies.ts';
import { type Diagnosis, isSlotFilledFrom, MIN_MEMBERS_FOR_QUORUM, quorumOf } from '../model/diagnosis.ts';
import { inFlightOf, interrupted } from '../model/evictions.ts';
import { inventoryOf, type Observation } from '../model/observation.ts';
import { isSame, oppositeGroup } from '../model/observed/identity.ts';
import { type Instance, isInOwnStandby } from '../model/observed/inventory.ts';
import { isRestarting, isUnfinished } from '../model/restarts.ts';
import { describeUnreplicated } from '../model/size-limits.ts';
import { activeGroupState, hostOf, type State, withCommandResult, withGroupState } from '../model/state.ts';
import type { Failover, FailoverChange } from '../model/stored/failover.ts';
import type { Loss } from '../model/stored/group.ts';
import { mayFormOwnCluster } from '../remediation/operations/restart-begin.ts';
import { ruleOf } from '../safety/names.ts';
import { blocksFrozenGroup } from '../safety/operator-intent.ts';
import { untagged } from '../safety/ownership.ts';
import { failedRemedy } from '../safety/remedy.ts';
import { blocksDuringRestart } from '../safety/restart-grace.ts';
import { blocksFailoverOfLastCopy } from '../safety/silent-member.ts';
import { hasMembersToStayWith } from './copy-problems.ts';
import { type Forecast, forecastLoss } from './forecast.ts';
import { backToIsolate } from './isolate.ts';
import { overtakenAt } from './transitions.ts';

/** Begins an automatic failover when quorum is lost and evictions cannot restore it; `null`: no failover is needed. */
export const planQuorumLoss = (tick: PlanContext): PlanAndState | null => {
  const { policy, observation } = tick;
  const sinceMs = lostSinceMs(tick);
  if (sinceMs === null || announcedStopsOf(tick).length > 0) return null;
  const way = chooseRecoveryPath(tick, 'loss');
  // Another read helps only if nothing else rules the standby out.
  const isUnread = way.against.length > 0 && way.against.every((block) => ruleOf(block).isDoubt);
  const { servedAtMs = -Infinity, standbyUnreadSinceMs = null } = activeGroupState(tick.state).loss ?? {};
  const isReadAgain = !isUnread && standbyUnreadSinceMs !== null;
  const state = isReadAgain ? withLoss(tick.state, { standbyUnreadSinceMs: null }) : tick.state;
  const stall = blocksWhileStalled(tick, way);
  if (stall.length > 0) return blockedPlan(tick, state, stall);
  // Confirmation of the quorum loss starts at `fromMs`. If members kept serving without quorum, a failover or rebuild
  // also waits for the failure tolerance to pass since they last served, so that the last member gets the same
  // tolerance as those that failed before it.
  const lostAtMs = areMissingMembersGone(tick) ? (activeGroupState(state).loss?.sinceMs ?? sinceMs) : sinceMs;
  const fromMs = way.path === 'repair' ? lostAtMs : Math.max(lostAtMs, servedAtMs + policy.silenceToleranceMs);
  const confirmedAtMs = fromMs + policy.confirmMs;
  // While Quorate's own restarts can restore quorum, it neither announces nor suggests another path.
  const restarts = restartsToAwait(state).some(isUnfinished) ? blocksWhileRestarting(tick) : [];
  const wait = (block: SafetyBlock): PlanAndState => blockedPlan(tick, state, restarts.length > 0 ? restarts : [block]);
  if (observation.nowMs < confirmedAtMs) return wait(awaitingConfirmationBlock(tick, way, confirmedAtMs));
  // EC2 or the load balancer must confirm the loss, unless the cluster is stalled. A deadlocked member may pass the
  // load balancer's check forever, so for a stall it is enough that the probers have agreed for minutes.
  if (tick.cluster.isStalled !== true && !isConfirmedByAws(tick)) return wait(UNCONFIRMED_BLOCK);
  if (activeGroupState(state).isUnreadable === true) return wait(UNREADABLE_BLOCK);
  const zone = onlyZoneSeen(state, observation);
  if (zone !== null) return wait(isolatedZoneBlock(zone));
  if (way.path === 'repair') return null;
  const holds = [
    ...tick.holds,
    ...blocksDuringBackoff(state, observation),
    ...blocksFrozenGroup(observation),
    ...blocksWhileRestarting(tick),
    ...(policy.failover === 'act' ? [] : [approvalRequiredBlock(way)]),
  ];
  // The retries count from the first failed read, because the confirmation may be long past.
  const unreadSinceMs = Math.max(standbyUnreadSinceMs ?? observation.nowMs, confirmedAtMs);
  const waits = isUnread && observation.nowMs < unreadSinceMs + STANDBY_READ_RETRY_MS;
  const read = isUnread ? withLoss(state, { standbyUnreadSinceMs: unreadSinceMs }) : state;
  const lastCopy = policy.failover === 'act' ? blocksFailoverOfLastCopy(tick) : [];
  const blocks = [...holds, ...lastCopy, ...way.against];
  if (lastCopy.length > 0) return blockedPlan(tick, withLoss(read, { dueAtMs: observation.nowMs }), blocks);
  if (holds.length > 0 || waits) return blockedPlan(tick, read, blocks);
  return begin(tick, way, { begunBy: 'loss', isPlanned: false, orderId: null });
};

/**
 * Whether the host of every missing member reports that its process is gone or out of memory. None of them can then
 * come back with its data, so the time to confirm the quorum loss runs in parallel with the failure tolerance instead
 * of after it.
 */
const areMissingMembersGone = ({ state, cluster }: PlanContext): boolean =>
  activeGroupState(state).seats.every(({ instanceId }) => {
    if (instanceId === null) return false;
    return (
      cluster.core.includes(instanceId) ||
      hostOf(state, instanceId)?.isExhausted === true ||
      hasServiceFailed(state, instanceId)
    );
  });

/** Records that the remaining members serve although they have no quorum. */
export const withServing = (tick: PlanContext): State => {
  const { state, cluster, observation } = tick;
  const { seats } = activeGroupState(state);
  const isServing = seats.length < MIN_MEMBERS_FOR_QUORUM ? cluster.core.length > 0 : tick.facts.cluster.isRepairable;
  return isServing ? withLoss(state, { servedAtMs: observation.nowMs }) : state;
};

const withLoss = (state: State, times: Pick<Loss, 'servedAtMs' | 'dueAtMs' | 'standbyUnreadSinceMs'>): State => {
  const { loss } = activeGroupState(state);
  return loss === null ? state : withGroupState(state, state.active, { loss: { ...loss, ...times } });
};

/**
 * The blocks that delay recovery while the cluster is stalled. A stalled cluster still has all its data, and is usually
 * waiting for a dependency that will come back, so it is never rebuilt automatically. A deadlock does not end by
 * itself, however, so after `stallFailoverMs` Quorate fails over to the standby group, which destroys nothing.
 */
const blocksWhileStalled = (tick: PlanContext, way: RecoveryPath): readonly SafetyBlock[] => {
  const { policy, state, cluster, nodes, observation } = tick;
  if (cluster.isStalled !== true) return [];
  const stalled = nodes.filter(({ condition }) => condition === 'Stuck');
  const [futile] = stalled.flatMap((node) => failedRemedy(tick, node) ?? []);
  const who = cluster.core.length === 0 ? 'all members respond and all are waiting' : 'members respond but are waiting';
  const why = futile ?? `${who}: look at a shared dependency, such as a database, or for a deadlock`;
  const rail = futile === undefined ? 'I13' : 'I14';
  if (policy.failover !== 'act' || way.path !== 'move') return [blockedBy(rail, why), ...way.against];
  const sinceMs = Math.max(
    activeGroupState(state).loss?.sinceMs ?? 0,
    Math.min(...stalled.map(({ suspicion }) => suspicion?.sinceMs ?? observation.nowMs)),
  );
  const untilMs = sinceMs + policy.stallFailoverMs;
  return observation.nowMs < untilMs
    ? [blockedBy(rail, `${why}. Quorate fails over unless the stall ends`, null, untilMs)]
    : [];
};

/**
 * How long Quorate keeps trying to read the standby group before it rebuilds the cluster in place instead. It waits
 * because the cause may be a single failed API call.
 */
const STANDBY_READ_RETRY_MS = 30_000;

/**
 * Whether a second source, EC2 or the load balancer, also reports one of the missing members as gone or unhealthy.
 *
 * An empty member slot is evidence only while no new instance shows a sign of life. A deployment empties all slots, and
 * its new members may serve requests although the probers cannot read them.
 *
 * The effects of Quorate's own actions are not evidence: neither a target that it deregistered, nor a slot that it
 * emptied. The exception is a member that a failover has killed: that loss was confirmed before the failover, and a
 * rebuild must be possible if the failover is rolled back.
 */
const isConfirmedByAws = ({ nodes, state, cluster: { core }, observation }: PlanContext): boolean => {
  const { inventory } = observation;
  if (!inventory.ok) return false;
  const { seats } = activeGroupState(state);
  const { instances, unread = [] } = inventory.value;
  const isAlive = (instance: Instance): boolean =>
    mayBeHealthyTarget(instance) ||
    nodes.some((node) => isSame(instance)(node) && !NOT_SERVING_CONDITIONS.includes(node.condition));
  const isReplaced = instances.some(
    (each) => !seats.some(isSame(each)) && standingOf(each) !== 'gone' && isAlive(each),
  );
  const deregistered = [
    ...state.aside.filter(({ deregistrations }) => deregistrations),
    ...state.evictions,
    ...(state.retirement === null ? [] : [state.retirement]),
  ];
  return seats.some(({ seat, instanceId: id }) => {
    if (id === null) return !isReplaced && !isEmptiedByQuorate(state, seat);
    if ([...core, ...unread].includes(id)) return false;
    const instance = instances.find(({ instanceId }) => instanceId === id);
    if (instance === undefined || !isRunning(instance)) return true;
    if (state.aside.find(isSame(instance))?.isKilled === true) return true;
    if (state.quarantines?.find(isSame(instance))?.wasOutOfService === true) return true;
    return isOutOfService(instance) && !deregistered.some(isSame(instance));
  });
};

/** Quorate has recently killed the member in this slot. */
const isEmptiedByQuorate = (state: State, seat: number): boolean => {
  const { seats } = activeGroupState(state);
  const kill = state.kills.findLast((each) => each.seat === seat);
  // If every slot is empty, something other than Quorate has removed members too.
  return kill !== undefined && seats.some(({ instanceId }) => instanceId !== null);
};

const NOT_SERVING_CONDITIONS: readonly Diagnosis['condition'][] = ['Dead', 'Zombie', 'Stuck', 'Ghost', 'Starting'];

/**
 * Announces the recovery path and its expected data loss while the loss of quorum is being confirmed. None is announced
 * while the members may be restarting, because none would begin.
 */
const awaitingConfirmationBlock = (tick: PlanContext, way: RecoveryPath, untilMs: number): SafetyBlock => {
  const restarting = blocksWhileRestarting(tick).find((block) => ruleOf(block).isGrace);
  if (restarting !== undefined) return blockedBy('I2', `quorum lost, but ${restarting.reason}`, null, untilMs);
  const reason = `quorum lost; a ${PATH_NAMES[way.path]} is needed unless it recovers (expected loss: ${way.expected})`;
  return { ...blockedBy('I2', reason, null, untilMs), ...percentOf(way) };
};

const percentOf = ({ expectedPercent }: Forecast): Pick<Forecast, 'expectedPercent'> =>
  expectedPercent === undefined ? {} : { expectedPercent };

const UNCONFIRMED_BLOCK = withOverride(
  blockedBy(
    'I2',
    'only the probers see the loss of quorum; EC2 and the load balancer report no failure. Fail over if requests fail',
  ),
  'failover',
);

const UNREADABLE_BLOCK = withOverride(
  blockedBy('I2', 'the probers can read no member, so those that still run may be serving. Fail over if requests fail'),
  'failover',
);

const isolatedZoneBlock = (zone: string): SafetyBlock =>
  withOverride(
    blockedBy(
      'I2',
      `only one prober reaches the healthy members, all in ${zone}, which may be cut off from the other zones. Fail over if requests fail`,
    ),
    'failover',
  );

const approvalRequiredBlock = (way: RecoveryPath): SafetyBlock => {
  const reason = `a ${PATH_NAMES[way.path]} needs your approval, because the fleets file says failover: tell (expected loss: ${way.expected})`;
  return { ...withOverride(blockedBy('I5', reason), 'failover'), ...percentOf(way) };
};

/**
 * Blocks a failover while enough members to restore quorum are healthy, restarting, or stopped by an operator. Stopped
 * members are included because operators start them one after another.
 */
const blocksWhileRestarting = (tick: PlanContext): readonly SafetyBlock[] => {
  const { state, cluster, nodes } = tick;
  const { seats } = activeGroupState(state);
  const expected = nodes.filter((node) => seats.some(isSame(node))).flatMap((node) => expectedBack(tick, node) ?? []);
  if (expected.length + seats.filter(isSlotFilledFrom(cluster.core)).length < quorumOf(seats.length)) return [];
  const stopped = expected.filter(({ untilMs }) => untilMs === null);
  if (stopped.length > 0) {
    const reason =
      stopped.length === 1
        ? 'the service of a member was stopped on its host. Start it, or fail over'
        : `the services of ${stopped.length} members were stopped on their hosts. Start them, or fail over`;
    return [withOverride(blockedBy('I5', reason), 'failover')];
  }
  const untilMs = Math.min(...expected.map((each) => each.untilMs ?? Infinity));
  const members = expected.length === 1 ? 'a member' : `${expected.length} members`;
  return expected.length === 0 ? [] : [blockedBy('I15', `${members} may be restarting`, null, untilMs)];
};

/**
 * Whether a missing member is expected to come back, and by when.
 *
 * @returns `null` if it is not expected back. Otherwise `untilMs` is the end of the wait, or `null` (no deadline) if an
 * operator has stopped the member.
 */
const expectedBack = (tick: PlanContext, node: Member): Pick<SafetyBlock, 'untilMs'> | null => {
  const [block] = blocksDuringRestart(tick, node.facts);
  const { outage, report } = hostOf(tick.state, node.instanceId) ?? {};
  const memory = activeGroupState(tick.state).nodes[node.instanceId];
  if (block === undefined || outage === undefined || memory === undefined) return null;
  // The master is unresponsive and has not dropped this member from the member list. The member cannot rejoin until
  // that master is gone, so it is not expected back.
  if (outage.masterFailedAtMs === tick.observation.nowMs && node.facts.isListed) return null;
  if (isRestarting(tick.state, node.instanceId)) return mayFormOwnCluster(tick) ? null : block;
  if (block.untilMs === null) return block;
  // A host that was unreachable and now runs another process has probably rebooted. After a power loss the probers see
  // no closed port first, only an unreachable host.
  const isRebooting = outage.wasUnreachable && isOtherProcess(memory);
  if (isRebooting || isNewProcess(outage, report)) return { untilMs: node.facts.graceEndMs };
  const countsFromMs = reportCountsFromMs(tick, outage);
  const untilMs = countsFromMs + HOST_ANSWER_MS;
  const isAwaited = (report?.askedAtMs ?? 0) < countsFromMs && tick.observation.nowMs < untilMs;
  return isAwaited ? { untilMs } : null;
};

const blocksDuringBackoff = ({ failoverAfterMs }: State, { nowMs }: Observation): readonly SafetyBlock[] =>
  nowMs >= failoverAfterMs ? [] : [blockedBy('I9', 'the last failover was rolled back', null, failoverAfterMs)];

export interface RecoveryPath extends Forecast {
  readonly path: 'repair' | 'move' | 'rebuild';
  readonly because: string;

  /** Why the standby cannot be used; empty when it can be used or is not needed. */
  readonly against: readonly SafetyBlock[];
}

export const chooseRecoveryPath = (situation: Assessment, kind: 'loss' | 'order'): RecoveryPath => {
  const { policy, cluster } = situation;
  if (kind === 'loss' && situation.facts.cluster.isRepairable) {
    return { path: 'repair', because: REPAIRABLE, ...forecastLoss(situation, 'repair'), against: [] };
  }
  const against = blocksUsingStandby(situation, kind);
  const because = kind === 'loss' ? `${cluster.condition}: ${cluster.because}` : 'asked for';
  const path = policy.standby && against.length === 0 ? 'move' : 'rebuild';
  return { path, because, ...forecastLoss(situation, path), against };
};

const PATH_NAMES: Readonly<Record<RecoveryPath['path'], string>> = {
  repair: 'replacement of the missing members',
  move: 'failover',
  rebuild: 'rebuild',
};

const REPAIRABLE =
  'the remaining members are healthy, so the missing members are replaced once no safety rule blocks that';

const blocksUsingStandby = (
  { policy, state, observation, cluster }: Assessment,
  kind: 'loss' | 'order',
): readonly SafetyBlock[] => {
  if (!policy.standby) return [];
  const holds: SafetyBlock[] = [];
  const hold = (rail: SafetyBlock['rail'], reason: string, untilMs: number | null = null): void => {
    holds.push({ rail, instanceId: null, reason, untilMs });
  };
  const { move, nowMs } = observation;
  if (state.retained !== undefined) {
    const reason = 'the standby still runs the members of the last failover';
    holds.push(withOverride(blockedBy('I13', reason), 'retire'));
  }
  const { seats } = activeGroupState(state);
  const copiesNothing = !policy.sessions || describeUnreplicated(seats.length) !== null;
  // With `failover: tell`, the page describes what the operator's command would do, and that may still use the standby.
  if (kind === 'loss' && policy.failover === 'act' && copiesNothing && hasMembersToStayWith(cluster))
    hold('I13', 'a failover would copy no session, and healthy members still hold some');
  if (kind === 'loss' && nowMs < state.standbyAfterMs) {
    hold('I9', 'the last failover to the standby failed', state.standbyAfterMs);
  }
  if (move?.other === undefined || move.other === null) {
    hold('I2', 'the standby was not read');
    return holds;
  }
  const { inventory } = move.other;
  if (!inventory.ok) hold('I2', `the standby cannot be read: ${inventory.error}`);
  else {
    const size = requiredSize(state, observation);
    if (!inventory.value.groupTagged) hold('I11', untagged('the standby group'));
    if (inventory.value.max < size) {
      hold('I3', `the standby's maximum size is ${inventory.value.max}, it needs ${size}`);
    }
  }
  if (!move.routing.ok) hold('I2', `the load balancer cannot be read: ${move.routing.error}`);
  else if (move.routing.value.side !== state.active) {
    hold('I5', 'the load balancer does not route all traffic to the active group');
  }
  const [stranded] = (move.routing.ok ? move.routing.value.stranded : null) ?? [];
  if (stranded !== undefined) {
    hold('I11', `${stranded} also routes traffic to the active group: ${untagged('it')}`);
  }
  return holds;
};

/** Creates the failover record, with a new fence number and the changes to roll back later. plan.ts continues from it. */
export const begin = (
  tick: PlanContext,
  way: RecoveryPath,
  asked: Pick<Failover, 'begunBy' | 'isPlanned' | 'isForced' | 'orderId' | 'allowsEmptyMaps'>,
): PlanAndState => {
  const { policy, state, observation } = tick;
  const { nowMs } = observation;
  const path = way.path === 'move' ? 'move' : 'rebuild';
  const to = path === 'move' ? oppositeGroup(state.active) : state.active;
  const bare: Failover = {
    fence: state.fence + 1,
    undoes: null,
    path,
    because: way.because,
    expected: way.expected,
    ...percentOf(way),
    ...asked,
    from: state.active,
    to,
    size: requiredSize(state, observation),
    startedAtMs: nowMs,
    phase: path === 'move' ? 'launch' : 'replace',
    phaseSinceMs: nowMs,
    changed: [],
    courier: null,
    isolatedAtMs: 0,
  };
  const changed: FailoverChange[] = [];
  if (path === 'move') {
    const standby = inventoryOf(tick, to);
    const { min, desired } = standby.ok ? standby.value : { min: 0, desired: 0 };
    changed.push({ what: 'size', side: to, min, desired });
    if (policy.verifyBy === 'balancer') changed.push({ what: 'preview', side: to });
  }
  const failover = { ...bare, changed };
  const orders = withCommandResult(state.orders, inFlightOf(state)?.orderId ?? null, overtakenAt(nowMs));
  const evictions = interrupted(state);
  return idlePlan(tick, { ...state, fence: failover.fence, failover, evictions, orders });
};

/** An operator accepts the loss of an automatic failover, which then no longer waits for last copies or keeps them. */
export const force = (tick: PlanContext, failover: Failover, orderId: string): PlanAndState => {
  const { state, observation } = tick;
  const orders = withCommandResult(state.orders, failover.orderId, overtakenAt(observation.nowMs));
  const rewound: Failover =
    failover.path === 'rebuild' && failover.phase === 'form'
      ? { ...failover, phase: 'replace', phaseSinceMs: observation.nowMs }
      : backToIsolate(failover, observation.nowMs);
  const forced = { ...rewound, isForced: true, orderId };
  return idlePlan(tick, { ...state, orders, failover: forced });
};

/**
 * The number of members that the new cluster needs: the current member slots minus the instances in Auto Scaling's
 * Standby state, or the group's desired capacity if that is larger.
 */
export const requiredSize = (state: State, { inventory }: Observation): number => {
  const { length } = activeGroupState(state).seats;
  if (!inventory.ok) return length;
  const { desired, instances } = inventory.value;
  return Math.max(length - instances.filter(isInOwnStandby).length, desired);
};
