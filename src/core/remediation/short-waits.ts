/**
 * The waits that the profile `fast` shortens for one sick member among healthy peers (docs/adr/0035). Each ends in a
 * restart, which loses no data even if the diagnosis is wrong. A fleet in doubt keeps the usual waits.
 */

import { areBackupsInSync, backupsOf } from '../diagnosis/backups.ts';
import type { GroupState, MemberState } from '../model/stored/group.ts';
import type { Policy } from '../policy.ts';

/** Whether the profile allows short waits, and every entry has a counted copy. The caller checks the peers' health. */
export const mayShortenWaits = ({ witnessedToleranceMs, restart, prefer }: Policy, group: GroupState): boolean =>
  witnessedToleranceMs !== undefined &&
  restart === true &&
  prefer !== 'data' &&
  areBackupsInSync(group) &&
  (backupsOf(group).copies ?? 0) > 1;

const PROBERS = 2;

/** Whether both probers have found all of the member's partitions stalled, in the last round and an earlier one. */
export const isFullyStalled = ({ streaks }: Pick<MemberState, 'streaks'>): boolean =>
  Object.values(streaks).filter(({ stall }) => stall?.seenAtMs != null && (stall.allMs ?? 0) > 0).length >= PROBERS;

/** A kill takes effect this long after it is sent: 1.5 s for SSM, and 0.5 s for the evidence. */
const KILL_TAKES_MS = 2_000;

/**
 * The tolerance after which a stalled member's kill is sent, so that it lands when `faultToleranceMs` ends. A host cannot
 * see a stall, so the final check is the last witness. It never comes before the profile's short tolerance.
 */
export const stallToleranceMs = ({ faultToleranceMs, witnessedToleranceMs = Infinity }: Policy): number =>
  Math.min(faultToleranceMs, Math.max(witnessedToleranceMs, faultToleranceMs - KILL_TAKES_MS));

/** The time for which a load balancer is assumed to keep sending requests to a deregistered target (lab/differences.md). */
export const SHORT_DRAIN_MS = 5_000;
