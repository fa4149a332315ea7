/** Decides which members are started again on their host. Every other failed member has its instance replaced. */

import { latestSnapshotAgeMs } from '../failover/sessions.ts';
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

/** The instance stays in service, and AWS reports nothing against it. */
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

/** Whether this eviction ends in a restart, as far as is known now. A fenced member is never let back in. */
export const endsInRestart = (situation: Assessment, eviction: Eviction): boolean => {
  const { policy, state, facts } = situation;
  const { instanceId, condition, begunBy, isRestart } = eviction;
  const isWanted =
    isRestart === true ||
    (policy.restart === true && begunBy === 'tolerance' && restartOf(state, instanceId) === undefined);
  return (
    isWanted &&
    condition !== 'Island' &&
    (evictionStepOf(eviction, 'fence')?.outcome ?? 'skipped') === 'skipped' &&
    evictionStepOf(eviction, 'replace') === undefined &&
    !state.fences.some(isSame(eviction)) &&
    state.failover === null &&
    state.retirement?.instanceId !== instanceId &&
    facts.members.get(instanceId)?.hasJoined === true &&
    isHostFit(situation, instanceId)
  );
};

/**
 * Records a restart for each member whose service has failed. Such a member holds no data, so this needs no quorum and no tolerance. The
 * host checks again that no operator has stopped it.
 */
export const withCrashRestarts = (tick: PlanContext): State => {
  const { policy, state, nodes, holds } = tick;
  if (policy.restart !== true || holds.length > 0 || state.failover !== null) return state;
  const crashed = nodes.filter((node) => hasCrashed(tick, node));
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

/** New processes that cannot join a silent or stalled member would form an empty cluster without it. */
export const mayFormOwnCluster = ({ state, nodes, facts: { cluster } }: Assessment): boolean =>
  nodes.some(({ instanceId, facts }) => {
    const { uuid, coreUuid } = activeGroupState(state).nodes[instanceId] ?? {};
    const isMember = coreUuid === uuid && (facts.isListed || !cluster.canServe);
    return isMember && facts.mayBeRunning && !facts.isHealthy && !isRestarting(state, instanceId);
  });

/** After a total loss, only a failover to the standby restores the snapshot. */
const awaitsSnapshot = ({ policy: { standby, vault }, state, cluster, observation }: PlanContext): boolean => {
  const ageMs = latestSnapshotAgeMs(state.vault, observation.nowMs) ?? Infinity;
  return cluster.core.length === 0 && standby && vault !== null && ageMs <= vault.maxAgeMs;
};
