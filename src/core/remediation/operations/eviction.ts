/** The life cycle of one eviction: how it begins, is resumed by a later invocation, and ends. */

import { wasOutBefore } from '../../derived/absence.ts';
import { latestStartOf, NEWER_PROCESS } from '../../diagnosis/host-reports.ts';
import { losesPackets } from '../../diagnosis/packet-loss.ts';
import { NO_ANSWERS } from '../../diagnosis/process.ts';
import { STOPPED_TIMERS } from '../../diagnosis/timers.ts';
import { instanceStateOf, isHeldByHook, isInstanceGone, isLeaving } from '../../facts/instance.ts';
import { isListedByAny } from '../../facts/membership.ts';
import { killStateOf } from '../../facts/operation.ts';
import {
  blockedBy,
  blockedPlan,
  idlePlan,
  type Member,
  type PlanAndState,
  type PlanContext,
} from '../../model/actions.ts';
import { clusterHasQuorum, type Diagnosis, isEvictable, quorumOf } from '../../model/diagnosis.ts';
import { withEviction, withoutEviction } from '../../model/evictions.ts';
import { instanceIn, type Observation } from '../../model/observation.ts';
import { type InstanceId, isSame, targetOf } from '../../model/observed/identity.ts';
import { isDetached, isInOwnStandby, isReused } from '../../model/observed/inventory.ts';
import { remedyBehind } from '../../model/past-remedies.ts';
import { withRestart } from '../../model/restarts.ts';
import { activeGroupState, type State, withCommandResult, withNode } from '../../model/state.ts';
import type { EvictionStep } from '../../model/stored/eviction.ts';
import {
  asUnconfirmed,
  causeOf,
  commandInFlight,
  type Eviction,
  evictionStepOf,
  type Fence,
} from '../../model/stored/eviction.ts';
import type { WitnessedKill } from '../../model/stored/restart.ts';
import { isConfirmedOut } from '../../model/stored/reversible-changes.ts';
import { withAttemptsOf, withBackOff, withoutAttempts } from '../../safety/back-off.ts';
import { destructionOf } from '../../safety/destruction.ts';
import { peerIds, peersOf } from '../../safety/fence-peers.ts';
import { blocksDestruction } from '../../safety/gate.ts';
import { blocksEvictionUnderWay, blocksFor } from '../../safety/permit.ts';
import { symptomOf } from '../../safety/remedy.ts';
import { blocksStoppingMember } from '../../safety/stale-member.ts';
import { withSparedMember } from '../reversible/registrations.ts';
import {
  type EvictionContext,
  type EvictionProgress,
  firstEvictionSteps,
  isDiagnosisOutdated,
  needsFinalCheck,
  nextEvictionStep,
  withFenceStepRestarted,
  withTerminationDone,
} from './eviction-steps.ts';
import { hasUnrecordedFence, isPartialMasterFence } from './fence.ts';
import { awaitsNewBackups, beginsWithQuarantine } from './quarantine-first.ts';
import { endsInRestart, isHostFit, newRestart } from './restart-begin.ts';

type Origin = Pick<Eviction, 'begunBy' | 'orderId' | 'isRestart' | 'because' | 'stopFailure'>;

/**
 * Begins an eviction: creates its record with the next fence number (a fencing token that commands to hosts carry), and
 * plans the first steps.
 */
export const beginEviction = (tick: PlanContext, node: Diagnosis, how: Origin): PlanAndState => {
  const reason = ['failure', 'network'].includes(causeOf(how)) ? 'evict' : `evict, by ${how.begunBy}`;
  const state = causeOf(how) === 'command' ? withoutAttempts(tick.state, node.instanceId) : tick.state;
  return evict({ ...tick, state }, recordOf(tick, node, how), reason);
};

/** Whether the eviction only removes the instance of a member that Quorate has stopped gracefully. */
export const followsGracefulStop = ({ rungs }: Eviction): boolean =>
  rungs.some(({ isGraceful }) => isGraceful === true) && rungs.every(({ rung }) => rung !== 'fence');

/**
 * Begins the eviction of a member that was stopped gracefully. What remains is to confirm that it has left the cluster,
 * and to replace its instance.
 */
export const beginEvictionAfterStop = (tick: PlanContext, node: Diagnosis, how: Origin): PlanAndState => {
  const eviction = {
    ...recordOf(tick, node, how),
    rungs: stepsTaken(tick, { detail: 'drained' }, { detail: 'stopped gracefully', isGraceful: true }),
  };
  return idlePlan(tick, { ...withEviction(tick.state, eviction), fence: eviction.fence });
};

/** The first two steps of an eviction whose member has already been ended. */
const stepsTaken = (
  { policy, observation: { nowMs } }: PlanContext,
  deregister: Partial<EvictionStep>,
  kill: Partial<EvictionStep>,
): readonly EvictionStep[] => {
  const times = { startedAtMs: nowMs, deadlineMs: nowMs + policy.killDeadlineMs };
  const done = { ...times, outcome: 'done', detail: '', commandId: null } as const;
  return [
    { ...done, rung: 'deregister', ...deregister },
    { ...done, rung: 'kill', ...kill },
  ];
};

/** Begins the eviction of a member that its host has already killed (witnessed-kill.ts). */
export const beginEvictionAfterKill = (
  tick: PlanContext,
  node: Diagnosis,
  { fence, failingSinceMs, commandId, isSecondPause, detail }: WitnessedKill & { readonly detail: string },
): PlanAndState => {
  const isOut = tick.state.aside.filter(isSame(node)).some(isConfirmedOut);
  const eviction: Eviction = {
    ...recordOf(tick, node, { begunBy: 'tolerance', orderId: null }),
    fence,
    failingSinceMs,
    condition: 'Zombie',
    because: `${isSecondPause ? 'paused twice within a minute' : 'did not answer'}, and its host confirmed that and killed it`,
    confirmedAtMs: tick.observation.nowMs,
    rungs: stepsTaken(tick, { outcome: isOut ? 'done' : 'unknown' }, { detail, commandId }),
  };
  return idlePlan(tick, withEviction(tick.state, eviction));
};

const recordOf = (tick: PlanContext, node: Diagnosis, how: Origin): Eviction => {
  const { nowMs } = tick.observation;
  return {
    fence: tick.state.fence + 1,
    ...targetOf(node),
    ...diagnosisOf(node, nowMs),
    startedAtMs: nowMs,
    confirmedAtMs: causeOf(how) === 'failure' ? null : nowMs,
    evictedAtMs: null,
    ...how,
    ...(wasOutBefore(tick, node.instanceId) && { wasOut: true }),
    rungs: [],
  };
};

const diagnosisOf = (
  node: Diagnosis,
  otherwiseSinceMs: number,
): Pick<Eviction, 'condition' | 'failingSinceMs' | 'symptom'> => {
  const symptom = symptomOf(node);
  return {
    condition: node.condition,
    failingSinceMs: node.suspicion?.sinceMs ?? otherwiseSinceMs,
    ...(symptom !== null && { symptom }),
  };
};

const evict = (tick: PlanContext, eviction: Eviction, reason: string): PlanAndState => {
  const context = contextOf(tick, eviction);
  const { isGone, listed, peers } = context;
  // Only a fence can remove a terminated master. Without one, its eviction would end and begin again in every tick.
  const isFutile = isGone && listed === true && peers.isMaster && peers.unknownMembers.length > 0;
  if (isFutile && causeOf(eviction) === 'failure') return idlePlan(tick, tick.state);
  return isGone
    ? planOfStep(tick, nextEvictionStep(confirmed(eviction, tick), context))
    : planOfStep(tick, { ...firstEvictionSteps(eviction, context), reason });
};

/** Marks the eviction as confirmed. A victim whose instance is gone needs no final check. */
const confirmed = (eviction: Eviction, { observation: { nowMs } }: PlanContext): Eviction => ({
  ...eviction,
  confirmedAtMs: eviction.confirmedAtMs ?? nowMs,
});

const planOfStep = (tick: PlanContext, step: EvictionProgress): PlanAndState => {
  const { state } = tick;
  const { eviction, fence } = step;
  const next = {
    ...withEviction(state, eviction),
    fence: Math.max(state.fence, eviction.fence),
    fences: withFence(state.fences, fence),
  };
  const { acts, lastLook, reason } = step;
  if (acts.length === 0) return idlePlan(tick, next);
  const plan = { kind: 'act', acts, lastLook, reason, nextCheckAtMs: tick.nextCheckAtMs } as const;
  const due = withBackOff(tick, { plan, state: next });
  if (due.plan.kind === 'act') return due;
  // The actions are backing off after earlier failures, so nothing is sent in this tick. Therefore neither a new
  // eviction nor a new fence is recorded.
  const isKnown = state.evictions.some((each) => each.fence === eviction.fence);
  return idlePlan(tick, withAttemptsOf(due.state, isKnown ? withEviction(state, eviction) : state));
};

const withFence = (fences: readonly Fence[], fence: Fence | null): readonly Fence[] =>
  fence === null ? fences : [...fences.filter((each) => each.fence !== fence.fence), fence];

/**
 * Plans the next step of one eviction. That is either the eviction in flight, or a finishing one, which no longer
 * blocks other evictions (finishing.ts).
 */
export const planEviction = (tick: PlanContext, eviction: Eviction): PlanAndState => {
  const { state, nodes, observation } = tick;
  const context = contextOf(tick, eviction);
  if (context.isGone && isEvictionComplete(eviction, context)) {
    const detail = 'evicted and its instance terminated';
    return idlePlan(tick, endEviction(state, observation, withTerminationDone(eviction), detail));
  }
  if (isLeftToHook(eviction, context)) {
    const detail = "out of the cluster; the group's lifecycle hook decides when the instance goes";
    return idlePlan(tick, endEviction(state, observation, eviction, detail));
  }
  if (isRestarted(eviction, context) && !hasUsedUpGrace(tick, eviction)) return restartDiagnosis(tick, eviction);
  if (hasUnrecordedFence(tick, eviction)) {
    // The next round may confirm that the victim has left. Nobody is then told that it still holds up requests.
    if (context.listed === true && !context.listedLast) return idlePlan(tick, state);
    return idlePlan(tick, withEviction(state, withFenceStepRestarted(confirmed(eviction, tick), context)));
  }
  if (eviction.confirmedAtMs === null && !context.isGone) {
    return tick.holds.length > 0 ? blockedPlan(tick, state, tick.holds) : resume(tick, eviction);
  }
  const node = nodes.find(isSame(eviction));
  if (node !== undefined && hasNetworkRecovered(tick, eviction, context, node))
    return awaitRejoin(tick, eviction, node);
  if (node !== undefined && isStartDue(tick, eviction, context)) return idlePlan(tick, asRestart(tick, eviction, node));
  const step = nextEvictionStep(confirmed(eviction, tick), context);
  const [destruction] = step.acts.flatMap((act) => destructionOf(tick, withEviction(state, step.eviction), act) ?? []);
  const holds =
    destruction === undefined || tick.holds.length > 0
      ? blocksEvictionUnderWay(tick, eviction.instanceId)
      : blocksFor(tick, destruction);
  if (holds.length > 0) {
    if (tick.holds.length === 0 && hasRebootedBehindFence(tick, eviction, context))
      return restartDiagnosis(tick, eviction);
    // The member has recovered and the next step is blocked, as when quorum depends on it. The eviction becomes
    // unconfirmed, so that the member is registered again instead of staying deregistered after a failed kill.
    const isBack = node?.suspicion === null && tick.holds.length === 0;
    return isBack && needsFinalCheck(eviction, context)
      ? idlePlan(tick, withEviction(state, asUnconfirmed(eviction)))
      : blockedPlan(tick, state, holds);
  }
  const isReplacing = step.acts.some(({ kind }) => kind === 'replace' || kind === 'terminate');
  return planIfDetached(tick, step.eviction, context, isReplacing) ?? planOfStep(tick, step);
};

/** A final check cannot show a network fault. So an eviction that was held up ends if its victim is unharmed, and no longer degraded. */
const hasNetworkRecovered = (tick: PlanContext, eviction: Eviction, context: EvictionContext, node: Member): boolean =>
  causeOf(eviction) === 'network' &&
  tick.holds.length === 0 &&
  isDiagnosisOutdated(eviction, context) &&
  evictionStepOf(eviction, 'replace') === undefined &&
  node.facts.isHealthy &&
  node.degraded === undefined;

const DETACHED_REASON = 'its instance was detached from the group and must be terminated manually';

/**
 * An operator may detach the victim meanwhile, perhaps to inspect it. A kill or a fence that is under way continues,
 * but the instance is terminated only if an operator requested the eviction.
 *
 * @returns `null` if the eviction takes its next step
 */
const planIfDetached = (
  tick: PlanContext,
  eviction: Eviction,
  { instance, listedLast, kill, nowMs }: EvictionContext,
  isReplacing: boolean,
): PlanAndState | null => {
  const { state, cluster, observation } = tick;
  const { instanceId, evictedAtMs } = eviction;
  if (causeOf(eviction) === 'command' || instance === null || !isDetached(instance)) return null;
  const end = (detail: string): PlanAndState => idlePlan(tick, endEviction(state, observation, eviction, detail));
  // While a fence is in progress, a peer that still lists the victim does not show that it has recovered: member lists
  // take a moment to reflect a new fence. Ending the eviction now would lift that fence.
  const isFencing = nowMs < (evictionStepOf(eviction, 'fence')?.deadlineMs ?? 0);
  const isMember = listedLast && cluster.core.includes(instanceId);
  if (isMember && !isFencing) return end('it has recovered, outside the group');
  // After a quarantine, the victim has left before its kill is sent.
  const followsDeparture = (evictionStepOf(eviction, 'kill')?.startedAtMs ?? 0) >= (evictedAtMs ?? Infinity);
  const isKillToCome = kill === 'quarantined' || (kill === 'pending' && followsDeparture);
  if ((evictedAtMs === null || isKillToCome) && !isReplacing) return null;
  return evictedAtMs !== null && kill === 'done'
    ? end(`out of the cluster; ${DETACHED_REASON}`)
    : blockedPlan(tick, state, [{ ...blockedBy('I11', DETACHED_REASON, instanceId), code: 'detached' }]);
};

/** The restart of an application terminates nothing, so its member is also started if it has left by itself and the kill is not confirmed. */
const isStartDue = (tick: PlanContext, eviction: Eviction, context: EvictionContext): boolean => {
  if (isKilledAndOut(context)) return context.endsInRestart && mayLiftFence(context);
  const hasLeft = context.listed === false && context.fence === null && context.kill !== 'pending';
  const isForApplication = eviction.isRestart === true && remedyBehind(tick.state, eviction)?.symptom === 'application';
  return hasLeft && isForApplication && isHostFit(tick, eviction.instanceId);
};

const isKilledAndOut = ({ listed, kill }: EvictionContext): boolean => listed === false && kill === 'done';

/**
 * Whether a fence can be lifted once its victim is dead and no peer lists it. The peers must agree on their master: one
 * that is still claiming mastership would split the cluster (docs/adr/0006).
 */
const mayLiftFence = ({ fence, peers }: EvictionContext): boolean => fence === null || peers.master !== null;

/**
 * Whether the killed member's instance is held by a lifecycle hook, in a termination that someone other than Quorate
 * began. Quorate then does not force the termination, because that would cut the hook short.
 */
const isLeftToHook = (eviction: Eviction, context: EvictionContext): boolean =>
  context.instance !== null &&
  isHeldByHook(context.instance) &&
  evictionStepOf(eviction, 'replace') === undefined &&
  isKilledAndOut(context);

/**
 * Ends the eviction and records a restart on the same host in its place. The eviction is removed now, so that an older
 * Quorate version that takes over this state does not replace the member after it has rejoined. Without
 * its eviction, a fence is lifted.
 */
const asRestart = (tick: PlanContext, eviction: Eviction, node: Member): State => {
  const { fence, orderId, isRestart, wasOut } = eviction;
  const about = { fence, orderId, phase: 'start', cause: isRestart ? 'commanded' : 'killed' };
  const spared = withSparedMember(tick, withoutEviction(tick.state, eviction), node, {
    isOut: evictionStepOf(eviction, 'deregister')?.outcome === 'done',
    ...(wasOut && { wasOut }),
  });
  const tried = remedyBehind(tick.state, eviction);
  const degraded = tried && { cause: 'degraded', remedy: { kind: tried.kind, symptom: tried.symptom } };
  return withRestart(spared, { ...newRestart(tick, node, about), ...degraded });
};

/** Whether the host refused the kill because a newer process is running, and no later step has begun. */
const isRestarted = (eviction: Eviction, { command }: EvictionContext): boolean =>
  causeOf(eviction) === 'failure' &&
  command?.status === 'failed' &&
  command.exitCode === NEWER_PROCESS &&
  eviction.rungs.every(({ rung }) => rung === 'deregister' || rung === 'kill');

/** In a crash loop every process is newer than the kill. Once the grace has ended, the instance is replaced without one. */
const hasUsedUpGrace = ({ facts, observation }: PlanContext, { instanceId }: Eviction): boolean => {
  const member = facts.members.get(instanceId);
  return member?.condition === 'Dead' && member.suspicion !== null && observation.nowMs >= member.graceEndMs;
};

/**
 * Whether a fenced host has come back without the process that was fenced, and without a kill. If its instance cannot be
 * replaced, the fence would only keep the next process out of the cluster.
 */
const hasRebootedBehindFence = ({ state }: PlanContext, eviction: Eviction, context: EvictionContext): boolean =>
  causeOf(eviction) === 'failure' &&
  context.fence !== null &&
  context.listed === false &&
  mayLiftFence(context) &&
  evictionStepOf(eviction, 'replace') === undefined &&
  !isKilledAndOut(context) &&
  (activeGroupState(state).nodes[eviction.instanceId]?.refusedAtMs ?? 0) > eviction.startedAtMs;

/** Restarts the diagnosis. The new process gets its own tolerance, and is registered again if it is healthy. */
const restartDiagnosis = (tick: PlanContext, eviction: Eviction): PlanAndState => {
  const fresh = { ...STOPPED_TIMERS, uuidSinceMs: tick.observation.nowMs, answered: NO_ANSWERS };
  const state = withNode(tick.state, eviction.instanceId, fresh);
  return idlePlan(tick, withEviction(state, asUnconfirmed(eviction)));
};

/**
 * Whether the eviction of a terminated member is complete. The member harms the others for as long as they list it:
 * peers that saw no connection break wait for it until their heartbeat timeout. If they cannot be made to drop it, it
 * stays a `Ghost`, but other evictions no longer wait for it.
 */
const isEvictionComplete = (eviction: Eviction, { policy, listed, fence, nowMs }: EvictionContext): boolean => {
  const outcome = evictionStepOf(eviction, 'fence')?.outcome;
  const isAsked = fence !== null && isPartialMasterFence(fence);
  const cannotBeFenced = (outcome === 'failed' || outcome === 'skipped') && !isAsked;
  return listed === false || cannotBeFenced || nowMs >= eviction.startedAtMs + policy.ghostPatienceMs;
};

/**
 * Ends the eviction and the operator command that began it. If the victim was being replaced gracefully, its spare
 * takes its place. If EC2 terminated the victim while it was in Standby, Auto Scaling still lists it, so the
 * replacement is rolled back to remove it from the group. A rollback that has already begun continues.
 */
const endEviction = (state: State, { inventory, nowMs }: Observation, eviction: Eviction, detail: string): State => {
  const { instanceId, orderId } = eviction;
  const { retirement, orders } = state;
  const isReplaced = retirement?.instanceId === instanceId && retirement.phase !== 'undo';
  const isLeft =
    inventory.ok && inventory.value.instances.some((each) => isSame(eviction)(each) && isInOwnStandby(each));
  const undone = { phase: 'undo', phaseSinceMs: nowMs, isAsked: false, commandId: null } as const;
  const left = isReplaced && isLeft ? { ...retirement, ...undone } : null;
  return {
    ...withoutEviction(state, eviction),
    retirement: isReplaced ? left : retirement,
    // An operator may have evicted a member whose replacement was requested by an earlier command.
    orders: [orderId, isReplaced ? retirement.orderId : null].reduce(
      (all, id) => withCommandResult(all, id, { status: 'done', detail, atMs: nowMs }),
      orders,
    ),
  };
};

/**
 * Resumes an eviction that is committed but unconfirmed: the invocation crashed between commit and action, or a later
 * check found the victim healthy. The member is evaluated from the start. If it should no longer be evicted, the
 * eviction ends.
 */
const resume = (tick: PlanContext, eviction: Eviction): PlanAndState => {
  const { state, nodes, observation } = tick;
  const { instanceId } = eviction;
  const instance = instanceIn(observation, instanceId);
  const node = nodes.find((each) => each.instanceId === instanceId);
  if (instance === undefined || node === undefined) return idlePlan(tick, state);
  if (isLeaving(instance) && !isEvictable(node, observation.nowMs))
    return idlePlan(tick, endEviction(state, observation, eviction, 'it is already leaving the group'));
  if (isEvictable(node, observation.nowMs) && instance.kept === undefined) {
    if ((node.condition === 'Dead' || node.condition === 'Island') && isProtected(tick, eviction, node))
      return awaitRejoin(tick, eviction, node);
    const holds = blocksFor(tick, { kind: 'kill', purpose: 'eviction', instanceId });
    if (holds.length > 0) return blockedPlan(tick, state, holds);
    const again = { ...eviction, ...diagnosisOf(node, eviction.failingSinceMs) };
    return evict(tick, again, 'evict, resumed');
  }
  if (node.suspicion !== null && observation.nowMs < node.suspicion.ripeAtMs) {
    return idlePlan(tick, state);
  }
  // A member that is being replaced gracefully stays deregistered, and its replacement continues.
  if (state.retirement?.instanceId === instanceId) return idlePlan(tick, withoutEviction(state, eviction));
  return awaitRejoin(tick, eviction, node);
};

/**
 * Whether a safety rule forbids destroying the victim, to protect its data or to give it time to restart. Such a block
 * may last for minutes.
 */
const isProtected = (tick: PlanContext, eviction: Eviction, { instanceId, facts }: Member): boolean =>
  causeOf(eviction) !== 'command' &&
  [...blocksDestruction(tick, instanceId), ...blocksStoppingMember(tick, facts)].length > 0;

/** Ends the eviction. The member is registered again when it is healthy and in the cluster. */
const awaitRejoin = (tick: PlanContext, eviction: Eviction, node: Member): PlanAndState =>
  idlePlan(tick, withSparedMember(tick, withoutEviction(tick.state, eviction), node));

const contextOf = (tick: PlanContext, eviction: Eviction): EvictionContext => {
  const { state, nodes, observation } = tick;
  const { inventory, commands, nowMs } = observation;
  const { instanceId } = eviction;
  const instance = instanceIn(observation, instanceId) ?? null;
  const node = nodes.find((each) => each.instanceId === instanceId);
  const known = activeGroupState(state).nodes[instanceId];
  const instanceState = instanceStateOf(inventory, instanceId, known);
  // An instance outside the group was either detached or is temporarily omitted, because AWS's lists can take minutes to
  // agree with each other. It is given up only after that time.
  const isGivenUp =
    instanceState === 'outside' &&
    (known?.condition ?? 'Ghost') === 'Ghost' &&
    nowMs >= eviction.startedAtMs + tick.policy.ghostPatienceMs;
  const fence = state.fences.find((each) => each.fence === eviction.fence) ?? null;
  const commandId = commandInFlight(eviction);
  const command = commands.find((each) => each.commandId === commandId) ?? null;
  const isRestart = endsInRestart(tick, eviction);
  // A new instance has failed its probes since before its first process started.
  const isFirstRestart = isRestart && tick.facts.members.get(instanceId)?.hasJoined === false;
  const listed = isListed(tick, eviction);
  return {
    policy: tick.policy,
    listed,
    isHealthy: node?.facts.isHealthy === true,
    listedLast: isListedByAny(peersIn(tick, instanceId), eviction.address),
    mayHaveQuorum: tick.cluster.condition === 'Unknown',
    instance,
    isGone: isInstanceGone(instanceState) || isGivenUp,
    command,
    kill: killStateOf(eviction, observation),
    beginsWithQuarantine: beginsWithQuarantine(tick, eviction),
    awaitsBackups: awaitsNewBackups(tick, eviction, listed),
    startedBeforeMs: isFirstRestart ? eviction.startedAtMs : latestStartOf(eviction.failingSinceMs, known),
    hostSilent: node?.hostSilent ?? false,
    losesPackets: losesPackets(known ?? {}),
    endsInRestart: isRestart,
    peers: peersOf(tick, eviction, (other) => mayBeEvicted(tick, other)),
    fence,
    seats: activeGroupState(state).seats.length,
    nowMs,
  };
};

/** Whether a member is being evicted, or the safety rules allow that. */
const mayBeEvicted = (tick: PlanContext, instanceId: InstanceId): boolean =>
  tick.state.evictions.some(isSame({ instanceId })) ||
  blocksFor(tick, { kind: 'kill', purpose: 'eviction', instanceId }).length === 0;

/** Whether any cluster member still lists the victim; `null` when there is no majority partition to ask. */
const isListed = (tick: PlanContext, { instanceId, address }: Eviction): boolean | null => {
  const { state, cluster, observation } = tick;
  const { inventory } = observation;
  if (inventory.ok && isReused(inventory.value, { instanceId, address })) return false;
  const { expected, majority } = tick.facts.cluster;
  const isWithoutCluster = expected.length === 0 && majority.length === 0;
  if (isWithoutCluster && tick.facts.members.get(instanceId)?.hasJoined === false) return false;
  // In a cluster of two, the remaining member has no quorum, but is the only one to ask.
  const isLastOfTwo =
    (activeGroupState(state).seats.length === 2 && cluster.core.length === 1) ||
    tick.facts.members.get(instanceId)?.isOneOfTwo === true;
  const isSplit = cluster.condition === 'Split';
  // Stalled members are asked too, because they still keep their member lists up to date.
  const stalled = tick.nodes
    .filter((node) => node.instanceId !== instanceId && node.suspicion?.evidence === 'stuck')
    .flatMap((node) => activeGroupState(state).nodes[node.instanceId] ?? []);
  const peers = [...peersIn(tick, instanceId), ...stalled];
  const isAnswered = stalled.length > 0 && peers.length >= quorumOf(activeGroupState(state).seats.length);
  if (!clusterHasQuorum(cluster) && !isLastOfTwo && !isSplit && !isAnswered) return null;
  const confirmedLists = peers.map(({ view }) => ({ lastView: view }));
  return isListedByAny([...peers, ...confirmedLists], address);
};

const peersIn = (tick: PlanContext, instanceId: InstanceId) =>
  peerIds(tick, instanceId).flatMap((id) => activeGroupState(tick.state).nodes[id] ?? []);
