/** A report's one-word verdict, which also determines the CLI's exit code. */
import * as v from 'valibot';
import type { ClusterCondition, NodeCondition } from '../core/model/stored/group.ts';

/** `unknown`: health cannot be determined. */
export const ReportVerdict = v.picklist(['fine', 'unhealthy', 'unknown']);
export type ReportVerdict = v.InferOutput<typeof ReportVerdict>;

export const verdictOfCluster = (condition: ClusterCondition): ReportVerdict => {
  switch (condition) {
    case 'Quorate':
      return 'fine';
    case 'Degraded':
    case 'Forming':
    case 'Split':
    case 'QuorumLost':
    case 'Down':
      return 'unhealthy';
    case 'Blind':
    case 'Unknown':
      return 'unknown';
  }
};

export const verdictOfMember = (condition: NodeCondition): ReportVerdict => {
  if (condition === 'Healthy' || condition === 'Starting') return 'fine';
  return condition === 'Unknown' ? 'unknown' : 'unhealthy';
};

/** One unhealthy member outranks a member of unknown health. */
export const worstOf = (verdicts: readonly ReportVerdict[]): ReportVerdict => {
  if (verdicts.includes('unhealthy')) return 'unhealthy';
  return verdicts.includes('unknown') ? 'unknown' : 'fine';
};
