/** What became of an incident's failovers, for `history` and reports. The incident stores only the last attempt. */
import type { ActionEntry } from '../core/model/stored/action-log.ts';
import type { Incident } from '../core/model/stored/history.ts';

type Attempt = NonNullable<Incident['failover']>;

export interface FailoverOutcome {
  /** Whether the other group has the traffic now, or had it for a while, or never got it according to the record. */
  readonly traffic: 'moved' | 'returned' | 'stayed';
  /** The switches that moved the traffic, oldest first. An earlier version may have recorded none. */
  readonly moves: readonly ActionEntry[];
  /** How the last attempt ended. */
  readonly end: 'done' | 'under way' | 'rolled back';
  /** It was a rebuild that found no member to replace. */
  readonly isIdle: boolean;
}

export const failoverOutcomeOf = (
  { sinceMs, endedMs, isLogged }: Incident,
  { path, to, because, end }: Attempt,
  actions: readonly ActionEntry[],
): FailoverOutcome => {
  const own = actions.filter(
    ({ result, atMs }) => result !== 'failed' && atMs >= sinceMs && atMs <= (endedMs ?? Infinity),
  );
  const switches = own.filter(({ action }) => action === 'switch');
  const moves = switches
    // A switch whose response was lost has moved the traffic only if the failover went on from there.
    .filter(({ result, target }, index) => {
      const next = switches[index + 1];
      return result === 'done' || (next === undefined ? end === 'done' && target === to : next.target !== target);
    })
    .filter(({ target }, index, all) => target !== all[index - 1]?.target);
  const isOnlyStored = moves.length === 0 && isLogged !== true && path === 'move' && end === 'done';
  // An earlier version shows a failback only by its reason.
  const count = isOnlyStored ? (because.startsWith('aborted by') ? 2 : 1) : moves.length;
  return {
    traffic: count === 0 ? 'stayed' : count % 2 === 1 ? 'moved' : 'returned',
    moves,
    end: end === 'done' || end === 'under way' ? end : 'rolled back',
    isIdle: path === 'rebuild' && isLogged === true && !own.some((each) => each.because.startsWith('rebuild')),
  };
};
