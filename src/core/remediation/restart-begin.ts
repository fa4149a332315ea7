/** Decides which members are started again on their host. Every other failed member has its instance replaced. */

import { awaitsSnapshot } from '../failover/sessions.ts';
import type { Assessment, Member, PlanContext } from '../model/actions.ts';
import { instanceIn } from '../model/observation.ts';
import { type InstanceId, type InstanceRef, isSame, targetOf } from '../model/observed/identity.ts';
import { standingOf } from '../model/observed/lifecycle.ts';
import { isRestarting, restartOf, withRestart } from '../model/restarts.ts';
import { activeGroupState, hostOf, type State } from '../model/state.ts';
import { type Eviction, evictionStepOf } from '../model/stored/eviction.ts';
import type { Restart } from '../model/stored/restart.ts';
import { harmProblems } from '../safety/ownership.ts';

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

/**
 * Whether this eviction will restart the member on its host instead of replacing the instance, as far as is known now.
 * A fence does not prevent that, but a failed kill or an unreachable host does.
 */
export const endsInRestart = (situation: Assessment, eviction: Eviction): boolean => {
  const { policy, state, nodes, facts } = situation;
  const { instanceId, condition, begunBy, isRestart } = eviction;
  const isWanted =
    isRestart === true ||
    (policy.restart === true && begunBy === 'tolerance' && restartOf(state, instanceId) === undefined);
  return (
    isWanted &&
    condition !== 'Island' &&
    evictionStepOf(eviction, 'kill')?.outcome !== 'failed' &&
    nodes.find(isSame(eviction))?.hostSilent !== true &&
    evictionStepOf(eviction, 'replace') === undefined &&
    state.failover === null &&
    state.retirement?.instanceId !== instanceId &&
    facts.members.get(instanceId)?.hasJoined === true &&
    isHostFit(situation, instanceId)
  );
};

/**
 * Records a restart for each member whose service has failed. Such a member holds no data, so the restart neither
 * requires quorum nor waits for the failure tolerance. Before it starts the service, the host checks again that no
 * operator has stopped it.
 */
export const withCrashRestarts = (tick: PlanContext): State => {
  const { policy, state, nodes, holds } = tick;
  if (policy.restart !== true || holds.length > 0 || state.failover !== null) return state;
  const crashed = nodes.filter((node) => hasCrashed(tick, node));
  // A restarted member would be empty, and only a failover to the standby group restores a snapshot.
  if (crashed.length === 0 || mayFormOwnCluster(tick) || awaitsSnapshot(tick)) return state;
  const fence = state.fence + 1;
  const about = { fence, cause: 'crashed', phase: 'start', orderId: null };
  return crashed.reduce((next, node) => withRestart(next, newRestart(tick, node, about)), {
    ...state,
    fence,
  });
};

const hasCrashed = (tick: PlanContext, { instanceId, facts }: Member): boolean => {
  const { state, observation } = tick;
  const { outage, report } = hostOf(state, instanceId) ?? {};
  return (
    outage?.port === 'closed' &&
    report?.service === 'failed' &&
    report.askedAtMs >= outage.changedAtMs &&
    facts.slot !== null &&
    !facts.isListed &&
    restartOf(state, instanceId) === undefined &&
    ![...state.evictions, ...state.fences].some(isSame({ instanceId })) &&
    isHostFit(tick, instanceId) &&
    observation.inventory.ok &&
    harmProblems(observation.inventory.value, instanceId).length === 0
  );
};

/**
 * Whether starting processes now could create a second, empty cluster. That happens when an existing member may still
 * be running but is unresponsive or stalled: the new processes cannot join it, and form a cluster without it.
 */
export const mayFormOwnCluster = ({ state, nodes, facts: { cluster } }: Assessment): boolean =>
  nodes.some(({ instanceId, facts }) => {
    const { uuid, coreUuid } = activeGroupState(state).nodes[instanceId] ?? {};
    const isMember = coreUuid === uuid && (facts.isListed || !cluster.canServe);
    return isMember && facts.mayBeRunning && !facts.isHealthy && !isRestarting(state, instanceId);
  });
