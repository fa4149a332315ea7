/** Tells a member that is shutting down from one in a passive cluster. Both report the node state `PASSIVE`. */
import type { ProbeResult } from '../../core/model/observed/probes.ts';
import { healthOf } from './probe-kinds.ts';
import type { MemberHealth, ProbeResponses } from './responses.ts';

/** While the cluster's state changes, a member's own may already have followed. */
export const isShuttingDown = ({ nodeState, clusterState }: Omit<MemberHealth, 'clusterSize'>): boolean =>
  nodeState === 'PASSIVE' && !['PASSIVE', 'IN_TRANSITION'].includes(clusterState);

export const shutdownIn = (responses: ProbeResponses): Pick<ProbeResult, 'shutdown'> => {
  const health = healthOf(responses);
  if (health.answer !== 'ok' || !isShuttingDown(health.value)) return {};
  const { canary } = responses;
  const partitions =
    canary.answer === 'ok' ? canary.owned : canary.answer === 'none' && canary.why === 'noPartition' ? 0 : undefined;
  return { shutdown: partitions === undefined ? {} : { partitions } };
};
