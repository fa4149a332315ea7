/** The words for a quarantine and for its two ends, which the commands and reports share. */
import type { Quarantine } from '../core/model/stored/quarantine.ts';

export const describeQuarantinePhase = (record: Quarantine): string => {
  const { phase, failure, needsDecision, isSetAside, sentAtMs } = record;
  switch (phase) {
    case 'asked':
      return `waiting for its host to suspend it${failure === undefined ? '' : `, which has failed: ${failure}`}`;
    case 'held': {
      const renewal = failure === undefined ? '' : `; the last renewal failed: ${failure}`;
      if (needsDecision !== true) return `suspended; Quorate is measuring whether it holds a last copy${renewal}`;
      return `suspended until you decide${isSetAside ? '; its instance is in Standby' : ''}${renewal}`;
    }
    case 'release':
      return 'its host is resuming it';
    case 'merge':
      if (record.breach?.kind === 'ended')
        return 'its process has ended; if a new one joins, Quorate stops that gracefully';
      return sentAtMs === undefined
        ? 'resumed; waiting for Hazelcast to merge it, for at most 10 min'
        : 'it has joined; waiting for its entries to merge, and for backups to be in sync';
    case 'stop':
      return 'it has merged, and is being stopped gracefully';
    case 'kill':
      return 'its process is being killed';
    case 'terminate':
      return 'its instance is being terminated';
    case 'lifted':
      return 'the quarantine was ended outside Quorate';
  }
};

/** The share is the incident's, so members that failed together have the same one. */
export const describeLostShare = (percent: number): string =>
  `about ${percent} % of the sessions, together with any member that failed with it`;

/** What `evict` gives up. */
export const describeGivenUp = (percent: number | null): string =>
  `the entries that only it holds, for good${percent === null ? '; their share is unknown' : `: ${describeLostShare(percent)}`}`;

export const RELEASE_STEPS =
  'resume the member, let Hazelcast merge its entries into the cluster, then stop it gracefully and terminate its instance';

export const RELEASE_PRICE =
  'keys that were deleted since it failed return, so logouts are undone; expiries that were renewed revert';

export const MAP_STORE_HARM = "the merge would overwrite newer rows in the database with the member's stale entries";
