/**
 * The only module that plans load balancer deregistrations that may have to be undone. Each tick, `claimOn` computes
 * which members should get no requests and why, and `planRegistrations` plans the calls. No other planner registers a
 * member. An eviction deregisters its victim itself, as its first step, and leaves a record here if it is cancelled.
 *
 * A member is recorded in `State.aside` before it is deregistered, and only a member that Quorate has deregistered is
 * registered again. Nothing is changed while Quorate cannot observe the fleet or an operator has paused it. When a
 * failover switches the traffic, the records move into the failover's record, so that a failback can register those
 * members again.
 */

import { isNextCrashDue } from '../../diagnosis/exits.ts';
import { isLeaving, isRunning } from '../../facts/instance.ts';
import { passesForAnyProber } from '../../facts/probes.ts';
import { certainlyServes } from '../../facts/serving.ts';
import { isHealthyTarget, isUnhealthyTarget } from '../../facts/targets.ts';
import type { Action, ActionOutcome, Member, PlanAndState, PlanContext, Upkeep } from '../../model/actions.ts';
import { clusterHasQuorum } from '../../model/diagnosis.ts';
import { instanceIn, inventoryOf } from '../../model/observation.ts';
import { type InstanceRef, isSame, targetOf } from '../../model/observed/identity.ts';
import { quarantineOf, quarantinesOf } from '../../model/quarantines.ts';
import { unfinishedRestarts } from '../../model/restarts.ts';
import { activeGroupState, type State } from '../../model/state.ts';
import { type Failover, PREPARING_PHASES } from '../../model/stored/failover.ts';
import type { DeregisteredMember } from '../../model/stored/reversible-changes.ts';
import { ownershipProblems } from '../../safety/ownership.ts';
import { isLeftToBalancer } from '../application/checks.ts';
import { isOutForRestart, isOutsideCluster, mayDrainForApplication, restartRecordOf } from '../deregistered.ts';
import { areOthersHealthy, isDrainedForShutdown, isStableAgain, mayDrainEarly } from '../early-drain.ts';

const REASONS = {
  // A killed member is deregistered, because the load balancer would send it requests until its health checks have
  // failed, and again whenever all targets are unhealthy (fail-open).
  killed: 'a failover has killed it',
  quarantined: 'it is in quarantine',
  suspect: 'it is failing, and the other members can take its requests',
  application: 'its application check fails',
  restarting: 'it is being restarted',
  leaving: 'it is stopped before AWS takes it away',
  alone: 'it has none of the sessions',
  outside: 'it has left the cluster and may be restarting',
  shutdown: 'it is shutting down, and writes through it fail',
} as const;

/** Why the member should be deregistered now. `null`: nothing calls for that, though the member may not be back yet. */
const claimOn = (
  tick: PlanContext,
  node: Member,
  { isKilled, isEarly }: DeregisteredMember,
): keyof typeof REASONS | null => {
  if (isKilled === true && tick.state.failover !== null) return 'killed';
  if (quarantineOf(tick.state, node.instanceId) !== undefined) return 'quarantined';
  if (isOutForRestart(tick, node)) return 'restarting';
  if (tick.state.handover?.turn?.instanceId === node.instanceId) return 'leaving';
  if (mayDrainForApplication(tick, node) && !awaitsSuspension(tick)) return 'application';
  if (isEarly === true && mayDrainEarly(tick, node) && !awaitsSuspension(tick))
    return isDrainedForShutdown(tick, node) ? 'shutdown' : 'suspect';
  // A member outside the cluster is deregistered only while the cluster can serve. Without quorum, the load balancer's
  // health check of that member is needed as evidence, and deregistering would end that check.
  if (!isOutsideCluster(tick, node) || !tick.facts.cluster.canServe) return null;
  if (node.isAlone === true) return 'alone';
  return isLeftToBalancer(tick, node) ? null : 'outside';
};

/**
 * Whether the deregistration must wait until protection.ts has suspended Auto Scaling's health checks. With ELB health
 * checks running, Auto Scaling would replace a deregistered instance.
 */
const awaitsSuspension = ({ observation: { inventory } }: PlanContext): boolean =>
  inventory.ok && inventory.value.isCheckedByBalancer === true && !inventory.value.suspended.includes('HealthCheck');

/**
 * Whether the member has recovered and may get requests again. It must have joined the cluster, because a member that
 * only responds has no sessions or stale ones. A member that one prober cannot reach is still accepted if the other
 * prober or its peers find it healthy.
 */
const isBack = (tick: PlanContext, node: Member): boolean => {
  const { suspicion, condition } = node;
  const { probes } = node.facts;
  const isOnlyUnreachable =
    condition === 'Unreachable' &&
    tick.observation.nowMs >= (suspicion?.ripeAtMs ?? 0) &&
    (passesForAnyProber(probes) || probes.peers === 'reached');
  // A member that no prober has seen in this round is not suspected either.
  const isProbed = probes.probers > 0;
  return isProbed && (suspicion === null || isOnlyUnreachable) && condition !== 'Starting' && !isUnlisted(tick, node);
};

/**
 * Whether a member without a process is left to the load balancer's own check, because all others are busy. A target
 * that is registered again is healthy after a single check. Among overloaded targets it would be the only healthy one,
 * and get all requests.
 */
const isBetterLeftIn = ({ state, nodes, observation }: PlanContext, node: Member): boolean => {
  const others = nodes.filter((each) => each.facts.isListed && !isSame(node)(each));
  const isBusy = ({ instanceId, facts: { serving } }: Member): boolean =>
    serving.delay !== 'none' ||
    serving.errors.includes('timeout') ||
    (state.applicationRemedies?.load !== undefined && isUnhealthyTarget(instanceIn(observation, instanceId)));
  // A host that reboots closes its port only for a moment, and is then unreachable.
  const isRebooting = node.facts.absence === 'restarting' && node.facts.probes.port === 'unreachable';
  const isDown = state.failover === null && (node.facts.process === 'ended' || isRebooting);
  return isDown && others.length > 0 && others.every((each) => each.facts.isHealthy && isBusy(each));
};

/**
 * Whether there are healthy members and they do not list this member. Without quorum, a member also counts as unlisted
 * until it has been listed for `faultToleranceMs`, because an isolated member looks like the cluster whenever the
 * others miss a probe.
 */
const isUnlisted = ({ policy, state, cluster, observation }: PlanContext, { instanceId, facts }: Member): boolean => {
  if (facts.membership === 'unlisted') return true;
  const sinceMs = activeGroupState(state).nodes[instanceId]?.listedSinceMs ?? 0;
  return cluster.core.length > 0 && !clusterHasQuorum(cluster) && observation.nowMs - sinceMs < policy.faultToleranceMs;
};

/**
 * Plans the register and deregister calls of this tick.
 *
 * @param given the tick's context, with the state as it was before planning
 */
export const planRegistrations = (given: PlanContext, { plan, state }: PlanAndState): Upkeep => {
  const tick = { ...given, state };
  const { failover } = state;
  // Register and deregister calls wait while a failover has actions in this tick. If such a call were refused, that
  // would cancel the failover's actions too.
  const isBusy = failover !== null && plan.kind === 'act';
  const updates = state.aside
    .filter((record) => !isRecordObsolete(tick, record))
    .map((record) => reconcile(tick, record, isBusy));
  const isFailingBack = tick.holds.length === 0 && PREPARING_PHASES.some((phase) => phase === failover?.phase);
  const returning = failover !== null && isFailingBack ? registerForFailback(tick, failover) : [];
  return {
    state: { ...state, aside: updates.flatMap(({ record }) => record ?? []) },
    acts: [...updates.flatMap(({ act }) => act ?? []), ...returning],
    reason: updates.find(({ act }) => act)?.reason ?? 'its group gets the traffic back',
  };
};

interface Update {
  readonly record: DeregisteredMember | null;
  readonly act?: Action;
  readonly reason?: string;
}

const reconcile = (tick: PlanContext, record: DeregisteredMember, isBusy: boolean): Update => {
  const target = targetOf(record);
  const node = tick.nodes.find(isSame(record));
  const isEvicted = tick.state.evictions.some(isSame(record));
  if (node === undefined || tick.holds.length > 0 || (isEvicted && record.isKilled !== true)) return { record };
  const isBeingStopped = [
    ...unfinishedRestarts(tick.state),
    ...quarantinesOf(tick.state),
    tick.state.handover?.turn,
    tick.state.retirement,
  ].some((each) => each?.instanceId === node.instanceId);
  const isUnfit = node.degraded !== undefined || isDrainedForShutdown(tick, node);
  const isDegraded = (isUnfit && mayDrainEarly(tick, node)) || mayDrainForApplication(tick, node);
  if ((isBack(tick, node) || isBetterLeftIn(tick, node)) && !isBeingStopped && !isDegraded) {
    const isOurs = record.wasOut !== true && (record.isOut || record.deregistrations !== undefined);
    if (!isOurs) return { record: null };
    return isBusy || isEvicted || (isBack(tick, node) && isDamped(tick, node, record))
      ? { record }
      : {
          record,
          act: { kind: 'register', target },
          reason: isBack(tick, node) ? 'it has recovered' : 'the other members are busy',
        };
  }
  const claim = record.isOut ? null : claimOn(tick, node, record);
  if (claim === null || (isBusy && claim !== 'killed')) return { record };
  return {
    record: { ...record, deregistrations: (record.deregistrations ?? 0) + 1 },
    act: { kind: 'deregister', target },
    reason: REASONS[claim],
  };
};

/**
 * Whether to delay registering a member that has recovered, but may fail again. One that was deregistered early waits
 * until it has been stable for a while, unless other members are unhealthy and it is needed. One that has crashed twice
 * is far more likely to fail, so it waits for as long as the members that get the requests are healthy.
 */
const isDamped = (tick: PlanContext, node: Member, { isEarly, failingSinceMs }: DeregisteredMember): boolean =>
  (isEarly === true && !isStableAgain(tick, node, failingSinceMs) && areOthersHealthy(tick, node)) ||
  ((isNextCrashDue(tick.state, node.instanceId, tick.observation.nowMs) || isWarmingUp(tick, node, failingSinceMs)) &&
    areTargetsHealthy(tick, node));

/** A load balancer's default of five checks 30 s apart. A longer wait would be reported as a member without traffic. */
const WARM_UP_MAX_MS = 120_000;

/**
 * Whether a new process has a slow check while the others serve without delay. A target that is registered again is
 * healthy after a single check, so a deployment would take the next server out before this one can do its work.
 */
const isWarmingUp = ({ state, nodes, observation }: PlanContext, node: Member, failingSinceMs: number): boolean => {
  const isSlow = ({ facts: { serving } }: Member): boolean =>
    serving.delay !== 'none' || serving.errors.includes('timeout');
  const startedAtMs = activeGroupState(state).nodes[node.instanceId]?.uuidSinceMs ?? 0;
  const { inventory, nowMs } = observation;
  // The member gets the time that the load balancer would have given it, and no more: the fleet may need it.
  const warmUpMs = Math.min(WARM_UP_MAX_MS, inventory.ok ? (inventory.value.healthCheckRecoveryMs ?? 0) : 0);
  const isNew = startedAtMs > failingSinceMs && nowMs - startedAtMs < warmUpMs;
  const others = nodes.filter((each) => !isSame(node)(each));
  return isNew && isSlow(node) && others.every((each) => certainlyServes(each.facts) && !isSlow(each));
};

const areTargetsHealthy = (tick: PlanContext, node: Member): boolean => {
  const nodes = tick.nodes.filter((each) => each.facts.isListed && each.instanceId !== node.instanceId);
  const isServed = nodes.some(({ instanceId }) => isHealthyTarget(instanceIn(tick.observation, instanceId)));
  return areOthersHealthy(isServed ? { ...tick, nodes } : tick, node);
};

/**
 * Whether the record can be dropped without registering the member again: it is being evicted, or its instance is
 * leaving. An instance that is only missing from the inventory may come back.
 */
const isRecordObsolete = ({ state, observation }: PlanContext, aside: DeregisteredMember): boolean => {
  const { inventory, nowMs } = observation;
  const instance = instanceIn(observation, aside.instanceId);
  return (
    (state.evictions.find(isSame(aside))?.confirmedAtMs ?? null) !== null ||
    (instance !== undefined && isLeaving(instance)) ||
    quarantineOf(state, aside.instanceId)?.isSetAside === true ||
    (inventory.ok && instance === undefined && nowMs - aside.untilMs > EC2_RETENTION_MS)
  );
};

/**
 * How long EC2 keeps listing a terminated instance: about an hour. An instance that has been missing for longer is
 * gone.
 */
const EC2_RETENTION_MS = 3_600_000;

/** Records the members that a failover kills. */
export const withKilledMembers = (tick: PlanContext, victims: readonly Member[]): PlanContext => {
  const { state } = tick;
  const records = victims.map((node) => ({
    ...(state.aside.find(isSame(node)) ?? restartRecordOf(tick, node)),
    isKilled: true,
  }));
  const others = state.aside.filter((each) => !victims.some(isSame(each)));
  return { ...tick, state: { ...state, aside: [...others, ...records] } };
};

/**
 * Records a member whose eviction is cancelled or ends in a restart. The eviction may have deregistered it, and this
 * record gets it registered again.
 */
export const withSparedMember = (
  tick: PlanContext,
  state: State,
  node: Member,
  known: Partial<Pick<DeregisteredMember, 'isOut' | 'wasOut'>> = {},
): State => ({
  ...state,
  aside: [
    ...state.aside.filter((each) => !isSame(node)(each)),
    { ...restartRecordOf(tick, node), deregistrations: 1, ...known },
  ],
});

/** At the traffic switch, hands the old group's members that Quorate has deregistered over to the failover. */
export const withDeregisteredMembers = (
  { deregistered: _earlier, ...failover }: Failover,
  { aside }: State,
): Failover => {
  const ours = aside.filter((each) => each.deregistrations !== undefined && each.wasOut !== true);
  return ours.length === 0 ? failover : { ...failover, deregistered: ours.map(targetOf) };
};

/**
 * In a failback, registers the old group's members that Quorate had deregistered before the traffic switch. They may
 * have restarted since, and the load balancer's health checks keep requests away from any that have not.
 */
export const registerForFailback = (tick: PlanContext, { to, deregistered = [] }: Failover): readonly Action[] => {
  const group = inventoryOf(tick, to);
  if (!group.ok) return [];
  return group.value.instances
    .filter((each) => deregistered.some(isSame(each)) && isRunning(each))
    .filter((each) => !isLeaving(each))
    .filter(({ instanceId }) => ownershipProblems(group.value, instanceId).length === 0)
    .map((each) => ({ kind: 'register', target: targetOf(each), side: to }));
};

/** Applies the outcomes of the register and deregister calls to the records. */
export const withRegistrationOutcomes = (state: State, outcomes: readonly ActionOutcome[]): State => {
  const { failover } = state;
  const isOut = (member: InstanceRef): boolean => !outcomes.filter(isSame(member)).some(isRegisterSettled);
  return {
    ...state,
    aside: recordsAfter(state, outcomes),
    ...(failover?.deregistered && {
      failover: { ...failover, deregistered: failover.deregistered.filter(isOut) },
    }),
  };
};

const recordsAfter = (state: State, outcomes: readonly ActionOutcome[]): readonly DeregisteredMember[] =>
  state.aside.flatMap((aside) => {
    const own = outcomes.filter(isSame(aside));
    if (own.some(isRegisterSettled)) return [];
    const answers = own.filter((each) => each.kind === 'deregister' && isCertain(each));
    const isOut = aside.isOut || answers.length > 0;
    // `wasOut` means that someone else had already deregistered the member. Only Quorate's first call can show that: a
    // retry may see the effect of an earlier call whose response was lost. Standby is Quorate's own doing.
    const isFirst = !aside.isOut && aside.deregistrations === 1;
    const isReplaced = state.retirement?.instanceId === aside.instanceId;
    const wasOut = isFirst && !isReplaced && own.some(({ wasUnregistered }) => wasUnregistered);
    const out = isOut && !aside.isOut && !wasOut && { outAtMs: activeGroupState(state).lastTickMs };
    const isRefused = !aside.isOut && answers.some(({ outcome }) => outcome !== 'done');
    return [{ ...aside, isOut, ...out, ...(wasOut && { wasOut }), ...(isRefused && { isRefused }) }];
  });

/** Whether a register call succeeded or failed permanently. A call that was lost or throttled is retried. */
const isRegisterSettled = (outcome: ActionOutcome): boolean => outcome.kind === 'register' && isCertain(outcome);

const isCertain = ({ outcome }: ActionOutcome): boolean => outcome !== 'deferred' && outcome !== 'unknown';
