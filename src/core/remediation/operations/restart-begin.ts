/** Decides which members are started again on their host. Every other failed member has its instance replaced. */

import { awaitsSnapshot } from '../../data/snapshot.ts';
import { losesPackets } from '../../diagnosis/packet-loss.ts';
import { standingOf } from '../../facts/instance.ts';
import { hasProcessJoined } from '../../facts/membership.ts';
import { killStateOf } from '../../facts/operation.ts';
import type { Assessment, Member, PlanAndState, PlanContext } from '../../model/actions.ts';
import { idlePlan } from '../../model/actions.ts';
import { instanceIn } from '../../model/observation.ts';
import { type InstanceId, type InstanceRef, isSame, targetOf } from '../../model/observed/identity.ts';
import { quarantineOf } from '../../model/quarantines.ts';
import { isRestarting, isUnfinished, restartOf, restartsAwaitingTarget, withRestart } from '../../model/restarts.ts';
import { activeGroupState, hostOf, type State } from '../../model/state.ts';
import { causeOf, type Eviction, evictionStepOf, isQuarantinedFirst } from '../../model/stored/eviction.ts';
import type { Restart } from '../../model/stored/restart.ts';
import { isTrial } from '../../model/symptoms.ts';
import { isDeploying } from '../../safety/operator-intent.ts';
import { harmProblems } from '../../safety/ownership.ts';
import { wasKilledInVain } from '../../safety/remedy.ts';

export const newRestart = (
  { observation: { nowMs } }: Assessment,
  target: InstanceRef,
  about: Pick<Restart, 'fence' | 'cause' | 'phase' | 'orderId'>,
): Restart => ({
  ...targetOf(target),
  ...about,
  startedAtMs: nowMs,
  phaseSinceMs: nowMs,
  commandId: null,
});

export const beginPlannedRestart = (tick: PlanContext, node: InstanceRef, orderId: string): PlanAndState => {
  const fence = tick.state.fence + 1;
  const restart = newRestart(tick, node, { fence, cause: 'commanded', phase: 'drain', orderId });
  return idlePlan(tick, withRestart({ ...tick.state, fence }, { ...restart, isPlanned: true }));
};

/**
 * Whether the host is fit to have its member restarted on it: the instance stays in service, and AWS reports no problem
 * with it.
 */
export const isHostFit = ({ observation }: Assessment, instanceId: InstanceId): boolean => {
  const instance = instanceIn(observation, instanceId);
  return (
    instance !== undefined &&
    standingOf(instance) === 'serving' &&
    instance.isRetiring !== true &&
    instance.impairments.length === 0 &&
    instance.agentOnline !== false
  );
};

/** The member is in Standby while its spare has yet to pass its check. Until then, it may be restarted on its host. */
export const awaitsSpare = ({ retirement }: State, instanceId: InstanceId): boolean =>
  retirement?.instanceId === instanceId && retirement.awaitsCheck === true;

/** After this many new instances have been replaced whose service ran but never joined, the next one gets a restart first. */
const FUTILE_LAUNCHES = 2;

const haveLaunchesFailed = ({ failedLaunches, kills }: State, instanceId: InstanceId): boolean =>
  (failedLaunches?.slowStarts ?? 0) - Number(kills.some(isSame({ instanceId }))) >= FUTILE_LAUNCHES;

/**
 * Whether this eviction will restart the member on its host instead of replacing the instance, as far as is known now.
 * A fence does not prevent that, but a failed kill or an unreachable host does.
 */
export const endsInRestart = (situation: Assessment, eviction: Eviction): boolean => {
  const { policy, state, nodes, facts } = situation;
  const { instanceId, condition, isRestart } = eviction;
  // A kill that did not help is made good without `policy.restart`: the instance was not at fault, and its member is back
  // minutes before a new one would be.
  const mayRestart = policy.restart === true || wasKilledInVain(situation, instanceId);
  const mayHelp = !wasRestarted(state, instanceId) && !losesPackets(activeGroupState(state).nodes[instanceId] ?? {});
  const isWanted = isRestart === true || (mayRestart && causeOf(eviction) === 'failure' && mayHelp);
  return (
    isWanted &&
    condition !== 'Island' &&
    evictionStepOf(eviction, 'kill')?.outcome !== 'failed' &&
    nodes.find(isSame(eviction))?.hostSilent !== true &&
    evictionStepOf(eviction, 'replace') === undefined &&
    state.failover === null &&
    (facts.members.get(instanceId)?.hasJoined === true || haveLaunchesFailed(state, instanceId)) &&
    (state.retirement?.instanceId === instanceId
      ? isRestart === true && awaitsSpare(state, instanceId)
      : isHostFit(situation, instanceId))
  );
};

/** A member gets one restart an hour. A trial does not count, nor a start after a reboot that worked: neither says anything about the member. */
export const wasRestarted = (state: State, instanceId: InstanceId): boolean => {
  const restart = restartOf(state, instanceId);
  if (restart === undefined || (isTrial(restart.remedy?.kind) && !isUnfinished(restart))) return false;
  return !(restart.cause === 'rebooted' && restart.phase === 'rejoined');
};

/**
 * Records a restart for each member that is down although nobody has stopped it. Such a member holds no data, so the
 * restart neither requires quorum nor waits for the failure tolerance. Before it starts the service, the host checks
 * again that no operator has stopped it.
 */
export const withCrashRestarts = (tick: PlanContext): State => {
  const { state, nodes, holds } = tick;
  if (holds.length > 0 || state.failover !== null) return state;
  const down = nodes.flatMap((node) => {
    const cause = causeOfStart(tick, node);
    return cause !== null && mayStart(tick, node) ? [{ node, cause }] : [];
  });
  // A restarted member would be empty, and only a failover to the standby group restores a snapshot.
  if (down.length === 0 || mayFormOwnCluster(tick) || awaitsSnapshot(tick)) return state;
  const fence = state.fence + 1;
  return down.reduce(
    (next, { node, cause }) =>
      withRestart(next, newRestart(tick, node, { fence, cause, phase: 'start', orderId: null })),
    { ...state, fence },
  );
};

/**
 * Why Quorate would start the member; `null`: it would not. After a reboot it does so whatever `policy.restart` says,
 * because it keeps Auto Scaling from replacing the instance meanwhile.
 */
const causeOfStart = (
  { policy, state, observation }: PlanContext,
  { instanceId }: Member,
): 'crashed' | 'rebooted' | null => {
  const { outage, report } = hostOf(state, instanceId) ?? {};
  if (outage?.port !== 'closed' || report === undefined || report.askedAtMs < outage.changedAtMs) return null;
  if (report.service === 'failed')
    return policy.restart === true && !wasRestarted(state, instanceId) ? 'crashed' : null;
  const wasTried =
    isRestarting(state, instanceId) || (restartOf(state, instanceId)?.startedAtMs ?? 0) >= outage.sinceMs;
  return report.isUnstarted === true && !wasTried && !isDeploying(observation) ? 'rebooted' : null;
};

/** Only a member that has served has a slot, so a unit that never ran on its instance is never started. */
const mayStart = (tick: PlanContext, { instanceId, facts }: Member): boolean => {
  const { state, observation } = tick;
  // Auto Scaling terminates a marked instance as soon as it can. The member would only take sessions with it.
  const isDoomed =
    instanceIn(observation, instanceId)?.isMarkedUnhealthy === true &&
    !state.still?.processes.includes('ReplaceUnhealthy');
  return (
    facts.slot !== null &&
    !isDoomed &&
    !facts.isDeregisteredByOthers &&
    !facts.isListed &&
    ![...state.evictions, ...state.fences].some(isSame({ instanceId })) &&
    isHostFit(tick, instanceId) &&
    observation.inventory.ok &&
    harmProblems(observation.inventory.value, instanceId).length === 0
  );
};

/**
 * Whether starting processes now could create a second, empty cluster beside a member that may still hold data. They
 * cannot join while such a member is unresponsive, and need one that is healthy and on their side of any network
 * partition. A stalled member still takes part in a join (lab scenario `poison-call-master`), and a quarantined one that
 * the others have dropped does not hold it up.
 */
export const mayFormOwnCluster = ({ state, nodes, observation, facts: { cluster } }: Assessment): boolean => {
  const holders = nodes.filter(({ instanceId, facts }) => {
    const isMember =
      hasProcessJoined(activeGroupState(state).nodes[instanceId]) && (facts.isListed || !cluster.canServe);
    return isMember && facts.mayBeRunning && !isRestarting(state, instanceId);
  });
  const isQuarantined = (node: Member): boolean =>
    quarantineOf(state, node.instanceId)?.phase === 'held' ||
    killStateOf(state.evictions.find(isSame(node)), observation) === 'quarantined';
  const admitsJoins = (node: Member): boolean =>
    node.facts.isHealthy ||
    (node.facts.isResponsive
      ? node.facts.suspicion?.evidence === 'stuck'
      : !node.facts.isListed && isQuarantined(node));
  const isReachable = ({ facts }: Member): boolean => facts.isHealthy && facts.failingProbers === 0;
  return holders.length > 0 && !(holders.every(admitsJoins) && holders.some(isReachable));
};

/** The longest time from a kill until its restart begins. An eviction that takes longer is blocked or paused. */
const KILL_TO_RESTART_MS = 60_000;

/** A restart needs Auto Scaling's health checks suspended from its kill until its target is healthy again. So does the quarantine before a kill. */
export const restartsNeedProtection = (tick: PlanContext): boolean =>
  restartsAwaitingTarget(tick.state).length > 0 ||
  tick.state.evictions.some((each) => {
    const killedAtMs = evictionStepOf(each, 'kill')?.startedAtMs ?? each.startedAtMs;
    return (
      (isQuarantinedFirst(each) && evictionStepOf(each, 'replace') === undefined) ||
      (tick.observation.nowMs - killedAtMs < KILL_TO_RESTART_MS && endsInRestart(tick, each))
    );
  });
