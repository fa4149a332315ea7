/** One view of the kills and remedies that the state remembers. It is never stored. */

import { type InstanceId, isSame } from './observed/identity.ts';
import type { State } from './state.ts';
import type { TriedRemedy } from './stored/degraded.ts';
import { completesRemedy, type Eviction } from './stored/eviction.ts';
import { continuesOutage, stallsPeers } from './symptoms.ts';

export interface PastRemedy {
  readonly instanceId: InstanceId;
  readonly slot: number | null;
  readonly atMs: number;
  /** The kill of a failed member, and not the remedy for a degraded one. */
  readonly isKill: boolean;
  /** The remedy stands for its incident, which may have had others. */
  readonly isIncident: boolean;
}

/**
 * A member that was already failing at the last kill belongs to the same incident. So do all remedies for one degraded
 * member, and all those for one outage of the application. Failed launches are left out.
 */
export const pastRemediesOf = ({ kills, triedRemedies = [] }: State): readonly PastRemedy[] => [
  ...kills
    .filter(({ isFailedLaunch }) => isFailedLaunch !== true)
    .toSorted((a, b) => a.atMs - b.atMs)
    .map(({ instanceId, seat, atMs }, at, all) => {
      const isIncident = (all[at + 1]?.failingSinceMs ?? Infinity) > atMs;
      return { instanceId, slot: seat, atMs, isKill: true, isIncident };
    }),
  ...triedRemedies.map(({ instanceId, seat = null, atMs, symptom, kind }, at) => {
    const last = triedRemedies.findLastIndex((each) => each.instanceId === instanceId && stallsPeers(each.symptom));
    const isIncident = stallsPeers(symptom) ? at === last : !continuesOutage(kind);
    return { instanceId, slot: seat, atMs, isKill: false, isIncident };
  }),
];

export const lastRemedyOn = ({ triedRemedies }: State, instanceId: InstanceId): TriedRemedy | undefined =>
  triedRemedies?.findLast(isSame({ instanceId }));

/** The remedy whose stop this eviction completes, if any. */
export const remedyBehind = (state: State, eviction: Eviction): TriedRemedy | undefined =>
  completesRemedy(eviction) && eviction.orderId === null ? lastRemedyOn(state, eviction.instanceId) : undefined;
