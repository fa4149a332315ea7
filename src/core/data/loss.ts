/**
 * Estimates from the account (account.ts) how much data is lost, or would be. A data partition is lost when every
 * member with a copy of it has left before a new backup was made.
 */

import { isSlotFilledFrom } from '../model/diagnosis.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import { activeGroupState, type State } from '../model/state.ts';
import type { Holder } from '../model/stored/history.ts';
import { type DataAccount, dataAccountOf, departed, isGone, NEW_BACKUPS_MS } from './account.ts';

export interface LostShare {
  /** Of the members that held the data (`of`), how many have left without new backups in between. */
  readonly gone: number;
  readonly of: number;
  readonly percent: number;
  /** Other members may have received some of the data in time, so less may be lost. */
  readonly isUpperBound: boolean;
}

/**
 * Members that leave within this time of each other count as leaving together, because no new backups can have been
 * made in between. It is about the time between two ticks of a healthy fleet.
 */
const TOGETHER_MS = 3_000;

/** The share of the data partitions that have all their copies on `gone` of `of` members, in percent. */
export const lostPercent = (gone: number, of: number, backups: number): number => {
  const copies = Math.min(backups + 1, of);
  const chances = Array.from({ length: copies }, (_, at) => Math.max(0, gone - at) / (of - at));
  const share = gone === 0 ? 0 : chances.reduce((product, each) => product * each, 1);
  // A small loss is never rounded to none.
  return share === 0 ? 0 : Math.max(1, Math.round(100 * share));
};

/**
 * The loss that the departures so far have probably caused; `null`: none. Members that stopped one after another
 * without a sign of trouble are taken to have handed their data over.
 */
export const probableLossOf = (account: DataAccount): LostShare | null => {
  const gone = lastDepartures(account.holders.filter(({ isUnseen, isBackedUp }) => !isUnseen && !isBackedUp));
  const share = shareOf(gone, account);
  const { count } = account.backups;
  const wereTogether = gone.some(({ goneAtMs = 0 }, at) => goneAtMs - (gone[at - count]?.goneAtMs ?? 0) <= TOGETHER_MS);
  const isCertain = share.percent === 100 && !share.isUpperBound;
  return share.percent > 0 && (isCertain || wereTogether || gone.some(({ isAbrupt }) => isAbrupt)) ? share : null;
};

/** The loss if the members that are not in `staying` never return; `null`: none. */
export const lossWithOnly = (state: State, staying: readonly InstanceId[]): LostShare | null => {
  const { holders, backups } = dataAccountOf(state);
  const { lastTickMs, seats } = activeGroupState(state);
  if (holders.length === 0) {
    // While no member is listed, the loss is estimated from the empty member slots.
    const gone = seats.length - seats.filter(isSlotFilledFrom(staying)).length;
    const percent = lostPercent(gone, seats.length, backups.count);
    return percent === 0 ? null : { gone, of: seats.length, percent, isUpperBound: true };
  }
  const without = (holder: Holder): Holder =>
    isGone(holder) || staying.includes(holder.instanceId)
      ? holder
      : { ...departed(state, holder, holders, lastTickMs), isAbrupt: true };
  return probableLossOf({ holders: holders.map(without), backups });
};

/** The departures since the last pause that was long enough for new backups, oldest first. */
const lastDepartures = (holders: readonly Holder[]): readonly Holder[] => {
  const gone = holders.filter(isGone).toSorted((a, b) => (a.goneAtMs ?? 0) - (b.goneAtMs ?? 0));
  const isApart = ({ riskSinceMs = 0 }: Holder, at: number): boolean =>
    riskSinceMs - (gone[at - 1]?.goneAtMs ?? 0) > NEW_BACKUPS_MS;
  return gone.slice(Math.max(0, gone.findLastIndex(isApart)));
};

const shareOf = (gone: readonly Holder[], { holders, backups }: DataAccount): LostShare => {
  const among = (some: readonly Holder[]): Omit<LostShare, 'isUpperBound'> => {
    const of = Math.max(some.length, ...some.map((each) => each.of ?? 0));
    return { gone: some.length, of, percent: lostPercent(some.length, of, backups.count) };
  };
  // A newcomer that leaves shares data only with the members that were in the cluster at the same time.
  const withNewcomers = gone
    .filter(({ emptySinceMs }) => emptySinceMs !== undefined)
    .map((newcomer) =>
      among(gone.filter((each) => hasJoinedBefore(newcomer, each) && hasJoinedBefore(each, newcomer))),
    );
  const worst = withNewcomers.reduce(
    (most, each) => (each.percent > most.percent ? each : most),
    among(gone.filter(({ emptySinceMs }) => emptySinceMs === undefined)),
  );
  const lastMs = gone.at(-1)?.goneAtMs ?? 0;
  // A survivor had joined a member that held data, so the loss of everything is certain only without survivors.
  const isUpperBound = holders.some(
    (each) => !isGone(each) && (worst.percent === 100 || (each.emptySinceMs ?? Infinity) < lastMs),
  );
  return { ...worst, isUpperBound };
};

/** Whether the first member had joined before the second one left. */
const hasJoinedBefore = ({ emptySinceMs = -Infinity }: Holder, { goneAtMs = Infinity }: Holder): boolean =>
  emptySinceMs < goneAtMs;
