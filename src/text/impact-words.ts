/** Impact and data loss in words that messages, `status` and `history` share. */

import type { ImpactKind } from '../core/incidents/impact.ts';
import type { DataLoss } from '../core/stored/history.ts';

export const IMPACT_WORDS: Readonly<Record<ImpactKind, string>> = {
  blind: 'Quorate cannot see the cluster',
  quorum: 'quorum lost',
  unrouted: 'no listener forwards to the active group',
  member: 'an unhealthy member is affecting requests',
  network: 'the network between members is cut',
  requests: 'requests are failing',
  backups: 'backups are not in sync',
  launch: 'new instances fail to start',
  slow: 'members are responding slowly',
};

/** A kind that a later version wrote is shown by its name. */
export const describeImpact = (kind: string): string =>
  Object.entries(IMPACT_WORDS).find(([known]) => known === kind)?.[1] ?? kind;

export const lossHeadline = ({ extent }: DataLoss): string => {
  if (extent === 'all') return 'all sessions were lost';
  return extent === 'some' ? 'some sessions were probably lost' : 'session loss is unknown';
};

export const describeLoss = (loss: DataLoss): string => `${lossHeadline(loss)}: ${loss.detail}`;
