/**
 * Estimates from the account (account.ts) how much data is lost, or would be. A data partition is lost when every
 * member with a copy of it has left before a new backup was made.
 */

import { backupsOf } from '../diagnosis/backups.ts';
import { copyRemains, mapsLackingCopies } from '../model/copies.ts';
import { isSlotFilledFrom } from '../model/diagnosis.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import { activeGroupState, type State } from '../model/state.ts';
import type { Holder } from '../model/stored/history.ts';
import { type DataAccount, dataAccountOf, departed, isGone } from './account.ts';

export interface LostShare {
  /** Of the members that held the data (`of`), how many have left without new backups in between. */
  readonly gone: number;
  readonly of: number;
  readonly percent: number;
  /** Other members may have received some of the data in time, so less may be lost. */
  readonly isUpperBound: boolean;
  /** When the first of those members left. */
  readonly sinceMs?: number;
}

/** The share of the data partitions that have all their copies on `gone` of `of` members, in percent. */
export const lostPercent = (gone: number, of: number, backups: number): number => {
  const copies = Math.min(backups + 1, of);
  const chances = Array.from({ length: copies }, (_, at) => Math.max(0, gone - at) / (of - at));
  const share = gone === 0 ? 0 : chances.reduce((product, each) => product * each, 1);
  // A small loss is never rounded to none.
  return share === 0 ? 0 : Math.max(1, Math.round(100 * share));
};

/**
 * The most that the departures so far have lost; `null`: nothing. Members that left one after another in an orderly way
 * are taken to have had their backups.
 */
export const probableLossOf = (account: DataAccount): LostShare | null => {
  const gone = account.holders
    .filter((each) => isGone(each) && !each.isUnseen && !each.isBackedUp)
    .toSorted(byDeparture);
  if (hasCountedCopy(gone, account) || gone.every(({ measured }) => measured === 'none')) return null;
  const share = shareOf(gone, account);
  const isAbrupt = gone.some((each, at) => each.isAbrupt || each.goneAtMs === gone[at - 1]?.goneAtMs);
  return share.percent > 0 && (isAbrupt || (share.percent === 100 && !share.isUpperBound)) ? share : null;
};

/**
 * Whether the latest departures are measured, or are about to be. A loss happens when the last copy leaves. Without a
 * survivor, the departure that was noticed last may be an earlier one, whose result says nothing about the others.
 */
export const isLeftToMeasurement = ({ holders }: DataAccount): boolean => {
  const gone = holders.filter(isGone).toSorted(byDeparture);
  const latest = gone.filter(({ goneAtMs }) => goneAtMs === gone.at(-1)?.goneAtMs);
  return latest.length > 0 && gone.length < holders.length && latest.every(({ measured }) => measured !== undefined);
};

const byDeparture = (a: Holder, b: Holder): number => (a.goneAtMs ?? 0) - (b.goneAtMs ?? 0);

/** The safety rules' answer (safety/remaining-copy.ts). It knows the partition groups, which the estimate does not. */
const hasCountedCopy = (gone: readonly Holder[], { holders, group }: DataAccount): boolean => {
  const record = backupsOf(group);
  const staying = holders.filter((each) => !isGone(each)).flatMap(({ instanceId }) => group.nodes[instanceId] ?? []);
  const processes = new Set(staying.map(({ address, uuidSinceMs }) => `${address} ${uuidSinceMs}`));
  const lost = record.members.filter(({ address, sinceMs }) => !processes.has(`${address} ${sinceMs}`));
  // A cut link withdraws the count from the safety rules. The copies that it counted are still where they were.
  const copies = record.copies ?? (mapsLackingCopies(record).length === 0 ? record.counts?.copies : undefined);
  // A record that lacks some of the departures describes the cluster after them.
  return lost.length >= gone.length && copyRemains({ ...(copies && { copies }) }, lost) === 'yes';
};

/** The loss if the members that are not in `staying` never return; `null`: none. */
export const lossWithOnly = (state: State, staying: readonly InstanceId[]): LostShare | null => {
  const account = dataAccountOf(state);
  const { holders, backups } = account;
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
  return probableLossOf({ ...account, holders: holders.map(without) });
};

const shareOf = (gone: readonly Holder[], { holders, backups }: DataAccount): LostShare => {
  const among = (some: readonly Holder[]): Pick<LostShare, 'gone' | 'of' | 'percent'> => {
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
  return { ...worst, isUpperBound, ...(gone[0]?.goneAtMs !== undefined && { sinceMs: gone[0].goneAtMs }) };
};

/** Whether the first member had joined before the second one left. One tick cannot tell which came first. */
const hasJoinedBefore = ({ emptySinceMs = -Infinity }: Holder, { goneAtMs = Infinity }: Holder): boolean =>
  emptySinceMs <= goneAtMs;
