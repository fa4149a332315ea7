/** `probe`: what the probers see right now. The report needs no store and evaluates only this round. */
import * as v from 'valibot';
import { verdictOf as roundVerdict } from '../core/diagnosis/round.ts';
import type { Observation } from '../core/model/observation.ts';
import type { InstanceId } from '../core/model/observed/identity.ts';
import type { Inventory } from '../core/model/observed/inventory.ts';
import { passedSelfTest } from '../core/model/observed/probes.ts';
import { evidenceOf, ProberEvidence } from './evidence.ts';
import { list } from './list.ts';
import { ReportVerdict, worstOf } from './verdict.ts';

const ProbedMember = v.object({
  instanceId: v.string(),
  address: v.string(),
  zone: v.string(),
  /**
   * The result of this probe round alone. It is not a diagnosis: a member is diagnosed as unhealthy only after it has
   * kept failing for its whole tolerance period.
   */
  round: v.picklist(['works', 'fails', 'unseen']),
  evidence: list(ProberEvidence),
});

export const ProbeReport = v.object({
  fleet: v.string(),
  atMs: v.number(),
  verdict: ReportVerdict,
  nodes: list(ProbedMember),
  /** The probers that have no results at all. */
  blind: list(v.string()),
});
export type ProbeReport = v.InferOutput<typeof ProbeReport>;

/**
 * Returns the member's result in this round. An unreadable response is reported as `unseen` and not as a failure,
 * because without a history it is unknown whether the member ever responded differently.
 */
const roundOf = (instanceId: InstanceId, rounds: Observation['rounds']) => {
  const { verdict } = roundVerdict(instanceId, rounds, 'ifNew');
  return verdict === 'unreadable' ? 'unseen' : verdict;
};

const VERDICTS = { works: 'fine', fails: 'unhealthy', unseen: 'unknown' } as const;

/**
 * @param instanceId `null`: all members.
 * @returns `null` if the group has no such instance
 */
export const probeReport = (
  fleet: string,
  { rounds, nowMs }: Observation,
  { instances }: Inventory,
  instanceId: InstanceId | null,
): ProbeReport | null => {
  const nodes = instances
    .filter((instance) => (instanceId ?? instance.instanceId) === instance.instanceId)
    .map(({ instanceId: id, address, zone }) => ({
      instanceId: id,
      address,
      zone,
      round: roundOf(id, rounds),
      evidence: evidenceOf(id, rounds, 'ifNew'),
    }));
  if (instanceId !== null && nodes.length === 0) return null;
  const blind = rounds.filter((round) => !passedSelfTest(round)).map(({ observer }) => observer);
  // Without members there is no verdict.
  const verdicts = nodes.length === 0 ? ['unknown' as const] : nodes.map(({ round }) => VERDICTS[round]);
  return { fleet, atMs: nowMs, verdict: worstOf(verdicts), nodes, blind };
};
