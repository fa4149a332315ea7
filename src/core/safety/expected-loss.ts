/** What an eviction would lose, for the operator who is about to override the gate. */
import type { Situation } from '../acts.ts';
import { activeGroupState, type Diagnosis } from '../state.ts';
import { lastCopyRisk } from './last-copy.ts';

export const evictionLoss = (situation: Situation, node: Diagnosis): string => {
  const isListed = activeGroupState(situation.state).nodes[node.instanceId]?.listedSinceMs != null;
  if (node.isResponsive !== true && !isListed && situation.cluster.core.length > 0)
    return 'nothing more, because the member has already left the cluster';
  const risk = lastCopyRisk(situation, node);
  if (risk !== null) return `all data of which this member holds the only copy (${risk})`;
  return node.condition === 'Island'
    ? 'what was written to this member while it was an island'
    : 'none for maps with a synchronous backup, because backups are in sync';
};
