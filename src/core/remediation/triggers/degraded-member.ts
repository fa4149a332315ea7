/**
 * Chooses the remedy for a degraded member that stalls its peers: a restart, or a replacement if a restart cannot help or
 * has not. Several members that pause or are slow get none, because that means load.
 */

import { CURRENT_MS } from '../../diagnosis/degradation.ts';
import type { Member, PlanContext } from '../../model/actions.ts';
import { isEvictable } from '../../model/diagnosis.ts';
import type { RemedyIntent } from '../../model/intent.ts';
import { lastRemedyOn } from '../../model/past-remedies.ts';
import { activeGroupState } from '../../model/state.ts';
import { type Degradation, describeDegradation, stallsPeers } from '../../model/symptoms.ts';
import { isDegradedAlone } from '../early-drain.ts';
import { isHostFit, wasRestarted } from '../operations/restart-begin.ts';

type DegradedMember = Member & { readonly degraded: Degradation };

/** Of the members that still have their symptom, the one that has failed longest is chosen. Of equals, the master is last. */
export const degradedMember = (tick: PlanContext): RemedyIntent | null => {
  const { nodes, state, observation } = tick;
  const rankOf = ({ instanceId, address }: Member): number =>
    activeGroupState(state).nodes[instanceId]?.view?.indexOf(address) ?? 0;
  const [node] = nodes
    .filter((each): each is DegradedMember => observation.nowMs - (each.degraded?.seenAtMs ?? 0) < CURRENT_MS)
    .filter(
      ({ facts, degraded }) =>
        stallsPeers(degraded.symptom) && facts.isListed && facts.isResponsive && !facts.isLeaving,
    )
    .filter((each) => !isEvictable(each, observation.nowMs))
    .toSorted((a, b) => a.degraded.sinceMs - b.degraded.sinceMs || rankOf(b) - rankOf(a));
  return node === undefined ? null : remedyFor(tick, node);
};

export const remedyFor = (tick: PlanContext, node: DegradedMember): RemedyIntent | null => {
  if (!isDegradedAlone(tick, node)) return null;
  const { symptom, isNetworkFault, seenAtMs } = node.degraded;
  // Pauses come and go, so no single round has to show one.
  const isUnconfirmed = symptom !== 'silence' && seenAtMs !== tick.observation.nowMs;
  const kind = mayRestartHelp(tick, node) ? 'restart' : 'replacement';
  return { node, kind, symptom, because: describeDegradation(node.degraded), isNetworkFault, isUnconfirmed };
};

const mayRestartHelp = (tick: PlanContext, { instanceId, degraded }: DegradedMember): boolean => {
  const { policy, state } = tick;
  const hasReturned = wasRestarted(state, instanceId) || lastRemedyOn(state, instanceId)?.kind === 'restart';
  return policy.restart === true && !degraded.isNetworkFault && !hasReturned && isHostFit(tick, instanceId);
};
