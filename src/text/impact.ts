/** The names of the impacts, for `history`, reports and the log. */

import type { ImpactKind } from '../core/alerting/impact.ts';
import type { Impact, Summary } from '../core/model/stored/history.ts';

const IMPACT_TEXTS: Readonly<Record<ImpactKind, string>> = {
  blind: 'Quorate cannot see the cluster',
  quorum: 'quorum lost',
  unrouted: 'the active group gets no traffic',
  member: 'an unhealthy member is affecting requests',
  network: 'the network between members is cut',
  requests: 'requests are failing',
  errors: 'the load balancer reports errors',
  backups: 'backups are not in sync',
  launch: 'new instances fail to start',
  slow: 'members are responding slowly',
};

/** Describes a kind of impact. An unknown kind, stored by a newer Quorate version, is shown by its name. */
export const describeImpact = (kind: string): string =>
  Object.entries(IMPACT_TEXTS).find(([known]) => known === kind)?.[1] ?? kind;

export const describeUnrouted = ({ cause }: Impact): string =>
  cause === undefined ? 'no listener forwards to the active group' : 'no member is registered in the load balancer';

/** Why the cluster cannot serve data although its members are healthy; `null`: it can. */
export const describeUnserved = (summary: Partial<Summary> | undefined): string | null => {
  const { cause, names = [] } = summary?.unserved ?? {};
  const texts: Readonly<Record<string, string>> = {
    noOwner: 'no member stores data: only lite members are left',
    ownerLeft: 'the owner of some data has left, and no other member has taken that data over',
    outsideOwner: `members outside the group own data and do not answer: ${names.join(', ')}`,
    refused: `the cluster refuses reads of ${names.join(', ')}, as split-brain protection does with too few members`,
  };
  return cause === undefined ? null : (texts[cause] ?? 'the cluster cannot serve all of its data');
};
