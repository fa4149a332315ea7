/** One view of the kills and remedies that the state remembers. It is never stored. */

import type { Policy } from '../policy.ts';
import { type InstanceId, isSame } from './observed/identity.ts';
import type { State } from './state.ts';
import type { TriedRemedy } from './stored/degraded.ts';
import { completesRemedy, type Eviction } from './stored/eviction.ts';
import { continuesOutage, stallsPeers } from './symptoms.ts';

export interface PastIncident {
  readonly atMs: number;
  /** The incident had the kill of a failed member, and not the remedy for a degraded one. */
  readonly isKill: boolean;
}

/**
 * A member that was already failing at the last kill belongs to the same incident. So do all remedies for one degraded
 * member, and all those for one outage of the application. Failed launches and operators' commands are left out.
 */
export const pastIncidentsOf = ({ kills, triedRemedies = [] }: State): readonly PastIncident[] => {
  const isLastOfMember = (tried: TriedRemedy): boolean =>
    tried === triedRemedies.findLast((each) => isSame(tried)(each) && stallsPeers(each.symptom));
  return [
    ...kills
      .filter(({ isFailedLaunch, isCommanded }) => isFailedLaunch !== true && isCommanded !== true)
      .toSorted((a, b) => a.atMs - b.atMs)
      .filter(({ atMs }, at, all) => (all[at + 1]?.failingSinceMs ?? Infinity) > atMs)
      .map(({ atMs }) => ({ atMs, isKill: true })),
    ...triedRemedies
      .filter((each) => (stallsPeers(each.symptom) ? isLastOfMember(each) : !continuesOutage(each.kind)))
      .map(({ atMs }) => ({ atMs, isKill: false })),
  ];
};

/** How long kills and remedies are remembered. Crash loops and failovers look back 10 minutes, whatever the rate limit. */
export const historyMsOf = ({ fleetBudgetWindowMs }: Policy): number => Math.max(fleetBudgetWindowMs, 600_000);

export const lastRemedyOn = ({ triedRemedies }: State, instanceId: InstanceId): TriedRemedy | undefined =>
  triedRemedies?.findLast(isSame({ instanceId }));

/** The remedy whose stop this eviction completes, if any. */
export const remedyBehind = (state: State, eviction: Eviction): TriedRemedy | undefined =>
  completesRemedy(eviction) && eviction.orderId === null ? lastRemedyOn(state, eviction.instanceId) : undefined;
