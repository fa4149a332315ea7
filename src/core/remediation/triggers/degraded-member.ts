/**
 * Chooses the remedy for a degraded member that stalls its peers: a restart, or a replacement if a restart cannot help or
 * has not. degraded.ts carries it out. Several members that pause or are slow get none, because that means load.
 */

import { CURRENT_MS } from '../../diagnosis/degradation.ts';
import { blockedBy, type Member, type PlanContext, type SafetyBlock } from '../../model/actions.ts';
import { isEvictable } from '../../model/diagnosis.ts';
import { lastRemedyOn } from '../../model/past-remedies.ts';
import { activeGroupState } from '../../model/state.ts';
import { type Degradation, stallsPeers } from '../../model/symptoms.ts';
import { blocksTooManyRemedies } from '../../safety/limits.ts';
import { blocksFor } from '../../safety/permit.ts';
import { blocksMovedSymptom } from '../../safety/tried-remedies.ts';
import { isDegradedAlone } from '../early-drain.ts';
import { isHostFit, wasRestarted } from '../operations/restart-begin.ts';

type DegradedMember = Member & { readonly degraded: Degradation };

export interface Choice {
  readonly node: DegradedMember;
  readonly kind: 'restart' | 'replacement';
}

/** Of the members that still have their symptom, the one that has failed longest is chosen. Of equals, the master is last. */
export const chooseRemedy = (tick: PlanContext): Choice | null => {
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

export const remedyFor = (tick: PlanContext, node: DegradedMember): Choice | null =>
  isDegradedAlone(tick, node) ? { node, kind: mayRestartHelp(tick, node) ? 'restart' : 'replacement' } : null;

const mayRestartHelp = (tick: PlanContext, { instanceId, degraded }: DegradedMember): boolean => {
  const { policy, state } = tick;
  const hasReturned = wasRestarted(state, instanceId) || lastRemedyOn(state, instanceId)?.kind === 'restart';
  return policy.restart === true && !degraded.isNetworkFault && !hasReturned && isHostFit(tick, instanceId);
};

export const blocksRemedy = (tick: PlanContext, { node: { instanceId, degraded } }: Choice): readonly SafetyBlock[] =>
  tick.policy.leavesDegraded === true
    ? [blockedBy('I5', 'policy.failureBudget is off', instanceId)]
    : [
        ...blocksMovedSymptom(tick, instanceId, degraded.symptom),
        ...blocksTooManyRemedies(tick, instanceId),
        ...blocksFor(tick, { kind: 'stop', purpose: 'degraded', instanceId }),
      ];
