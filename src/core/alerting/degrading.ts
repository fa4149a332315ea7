/** Lists the members that keep failing, from well before their budget is spent, each with the remedy that it will get. */

import { currentSymptomsOf, hasNetworkFault, keepsFailing, STEADY_MS, spentShareOf } from '../diagnosis/degradation.ts';
import type { Assessment, Member } from '../model/actions.ts';
import { applicationRemediesOf } from '../model/application-remedies.ts';
import { isEvictable } from '../model/diagnosis.ts';
import { isSame } from '../model/observed/identity.ts';
import { activeGroupState } from '../model/state.ts';
import type { Degrading, LostHandshakes } from '../model/stored/degraded.ts';
import { type Degradation, describeDegradation, stallsPeers } from '../model/symptoms.ts';
import { tickOf } from '../plan.ts';
import { remedyFor } from '../remediation/triggers/degraded-member.ts';

const MEMBERS_MAX = 8;
/** With less of the budget spent, its rate is mostly chance. */
const ESTIMATED_FROM_SHARE = 0.3;

type Fault = Omit<Degradation, 'exhaustedAtMs'>;

export const degradingOf = (situation: Assessment, losses: readonly LostHandshakes[]): readonly Degrading[] => {
  const { policy, state, nodes, observation } = situation;
  const { nowMs } = observation;
  return nodes
    .filter((node) => node.facts.isListed && node.facts.process !== 'ended' && !isEvictable(node, nowMs))
    .flatMap((node) => {
      const fault = node.degraded ?? earlyFaultOf(situation, node, losses.find(isSame(node))?.heavy);
      return fault === undefined ? [] : [{ node, fault }];
    })
    .slice(0, MEMBERS_MAX)
    .map(({ node, fault }) => {
      const { instanceId } = node;
      const { symptom, sinceMs, seenAtMs, isNetworkFault } = fault;
      const share = node.degraded
        ? 1
        : spentShareOf(policy, activeGroupState(state).nodes[instanceId] ?? {}, symptom, nowMs);
      return {
        instanceId,
        symptom,
        because: describeDegradation(fault),
        ...(isNetworkFault && { isNetworkFault }),
        sinceMs,
        seenAtMs,
        spentPercent: Math.floor(100 * share),
        ...remedyOf(situation, node, fault, share),
      };
    });
};

/** A failing application check is left out until its budget is spent, because deployments fail it on purpose. */
const earlyFaultOf = (
  { policy, state, observation: { nowMs } }: Assessment,
  { instanceId }: Member,
  loss: LostHandshakes['heavy'],
): Fault | undefined => {
  const member = activeGroupState(state).nodes[instanceId];
  if (loss !== undefined && nowMs - loss.atMs < STEADY_MS)
    return { symptom: 'silence', isNetworkFault: true, sinceMs: loss.sinceMs, seenAtMs: loss.atMs };
  if (member?.failingTime === undefined) return undefined;
  for (const symptom of currentSymptomsOf(member, nowMs).filter(stallsPeers)) {
    const { sinceMs = 0, atMs = 0 } = member.failingTime[symptom] ?? {};
    if (keepsFailing(policy, member, symptom, atMs))
      return { symptom, isNetworkFault: hasNetworkFault(member, symptom), sinceMs, seenAtMs: atMs };
  }
  return undefined;
};

const remedyOf = (
  situation: Assessment,
  node: Member,
  fault: Fault,
  share: number,
): Pick<Degrading, 'remedy' | 'remedyAtMs'> => {
  const { policy, state, observation } = situation;
  const { nowMs } = observation;
  if (policy.leavesDegraded === true || node.facts.isLeaving) return {};
  if (!stallsPeers(fault.symptom)) {
    const { next } = applicationRemediesOf(state).find(isSame(node)) ?? {};
    return next === undefined
      ? {}
      : { remedy: next.step === 'spare' ? 'replacement' : 'restart', remedyAtMs: next.atMs };
  }
  const choice = remedyFor(tickOf(situation), { ...node, degraded: { ...fault, exhaustedAtMs: nowMs } });
  if (choice === null) return {};
  const remedyAtMs = Math.round(fault.sinceMs + (nowMs - fault.sinceMs) / share);
  return { remedy: choice.kind, ...(share >= ESTIMATED_FROM_SHARE && share < 1 && { remedyAtMs }) };
};
