/** The rules for a member that hangs after its peers have dropped it. When it wakes, it runs alone and later merges stale data. */

import { type Assessment, blockedUnlessEvicted, type SafetyBlock } from '../model/actions.ts';
import type { MemberFacts } from '../model/derived-facts.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import { activeGroupState } from '../model/state.ts';

/** A member whose service is stopping has left the cluster on purpose, so it gets its startup grace (I15). */
export const blocksStoppingMember = ({ observation }: Assessment, member: MemberFacts): readonly SafetyBlock[] => {
  const { instanceId, hangsOutsideCluster, isStopping, graceEndMs } = member;
  return hangsOutsideCluster && isStopping && observation.nowMs < graceEndMs
    ? [
        blockedUnlessEvicted(
          'I13',
          `${instanceId} hangs outside the cluster, but its service is stopping`,
          instanceId,
          graceEndMs,
        ),
      ]
    : [];
};

/**
 * Whether this dropped member may be stalling the remaining members, because one of them has been missing probes. A peer
 * that reconnects to it stops sending on some of its other connections (docs/adr/0019).
 */
export const mayStallSurvivors = (
  { facts, state }: Assessment,
  { instanceId, runsOutsideCluster, isStopping }: MemberFacts,
): boolean => {
  const { nodes } = activeGroupState(state);
  // A gap between ticks restarts the timers of all members at once, and is no sign that one has missed a probe.
  const hasMissedProbes = (id: InstanceId): boolean =>
    facts.members.get(id)?.isUnstable === true &&
    (nodes[id]?.worksSinceMs ?? Infinity) > (nodes[instanceId]?.failingSinceMs ?? Infinity) &&
    (nodes[id]?.uuidSinceMs ?? Infinity) < (nodes[instanceId]?.failingSinceMs ?? 0);
  return runsOutsideCluster && !isStopping && facts.cluster.majority.some(hasMissedProbes);
};
