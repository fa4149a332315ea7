/**
 * Members that shut down gracefully hand their data over, and others may leave just after their new backups were made.
 * From outside, both look like a loss. So a loss that is not certain waits for the next entry count, and is dropped if
 * that shows the maps unchanged.
 */
import { type DataAccount, isGone } from '../data/account.ts';
import { isLossCertain } from '../data/loss.ts';
import { backupsOf } from '../diagnosis/backups.ts';
import type { Assessment } from '../model/actions.ts';
import { activeGroupState } from '../model/state.ts';
import type { LossCheck } from '../model/stored/history.ts';
import { ALERT_TIMES } from './times.ts';

/** Half of the smallest loss, which is one of Hazelcast's 271 partitions. A map that has grown by more could hide one. */
const UNCHANGED = 0.5 / 271;
/** A smaller map may have hardly an entry in a lost partition. */
const ENTRIES_MIN = 2_000;

/** A small map cannot show that nothing was lost. It can show a loss that a large cache has already made up. */
const allowedChangeOf = (owned: number): number => (owned >= ENTRIES_MIN ? UNCHANGED * owned : Math.sqrt(owned));

type Estimate = LossCheck['estimate'];

/**
 * @param fresh the estimate, if it is new in this tick
 * @returns the loss to report now, and the check that goes on
 */
export const checkLoss = (
  tick: Assessment,
  account: DataAccount,
  fresh: Estimate | null,
): { readonly loss: Estimate | null; readonly lossCheck?: LossCheck } => {
  const { state, cluster, observation } = tick;
  const { nowMs } = observation;
  const known = state.summary?.lossCheck;
  const check = fresh === null ? known : checkOf(tick, account, fresh);
  if (check === undefined) return { loss: null };
  const { estimate, maps, leftAtMs, untilMs } = check;
  const isPossible =
    maps.some(({ owned }) => owned >= ENTRIES_MIN) &&
    cluster.core.length > 1 &&
    state.failover === null &&
    state.incident?.loss?.isPending !== true &&
    !isLossCertain(account);
  if (!isPossible) return { loss: estimate };
  const { counts } = backupsOf(activeGroupState(state));
  if (counts === undefined || counts.atMs < leftAtMs)
    return nowMs < untilMs ? { loss: null, lossCheck: check } : { loss: estimate };
  const isUnchanged = maps.every(({ name, owned }) =>
    counts.largest.some((now) => now.name === name && Math.abs(now.owned - owned) <= allowedChangeOf(owned)),
  );
  return { loss: isUnchanged ? null : estimate };
};

/** Further departures join the check that is under way, because the count must cover them all. */
const checkOf = (
  { state, facts, observation: { nowMs } }: Assessment,
  account: DataAccount,
  fresh: Estimate,
): LossCheck => {
  const known = state.summary?.lossCheck;
  const isAnnounced = account.holders
    .filter((each) => isGone(each) && (each.goneAtMs ?? 0) > (known?.leftAtMs ?? 0))
    .every(({ instanceId }) => facts.members.get(instanceId)?.isDeregisteredByOthers === true);
  const waitMs = isAnnounced ? ALERT_TIMES.announcedLossCheckMs : ALERT_TIMES.lossCheckMs;
  if (known !== undefined) {
    const isSmaller = (fresh.percent ?? 100) < (known.estimate.percent ?? 100);
    const latestMs = (known.estimate.sinceMs ?? 0) + ALERT_TIMES.lossCheckMaxMs;
    const untilMs = Math.max(known.untilMs, Math.min(nowMs + waitMs, latestMs));
    return { ...known, estimate: isSmaller ? known.estimate : fresh, leftAtMs: nowMs, untilMs };
  }
  const { atMs = Infinity, largest = [] } = backupsOf(activeGroupState(state)).counts ?? {};
  // A map with more backups than the sessions could have survived without them.
  const maps = largest.filter(({ backupCount }) => backupCount <= account.backups.count);
  return {
    estimate: fresh,
    maps: atMs < (fresh.sinceMs ?? 0) ? maps : [],
    leftAtMs: nowMs,
    untilMs: nowMs + waitMs,
  };
};
