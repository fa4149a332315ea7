/** How many backups the sessions have. This count permits no action; safety/remaining-copy.ts does. */

import * as v from 'valibot';
import { backupConfigOf, copiesInZones, isPlacedByZone } from './backup-config.ts';
import { mapsLackingCopies } from './copies.ts';
import { InstanceId } from './observed/identity.ts';
import { activeGroupState, type State } from './state.ts';
import { type DataOf, Integer, Ms } from './stored/fields.ts';
import type { GroupState } from './stored/group.ts';

/** Hazelcast's default: one synchronous backup. */
export const DEFAULT_BACKUPS = 1;
/** A count that was read longer ago than this is unknown, because a deployment may have changed it since. */
const MAX_AGE_MS = 48 * 3_600_000;

export interface BackupCount {
  readonly count: number;
  /** The count is unknown, so `count` is Hazelcast's default. */
  readonly isAssumed: boolean;
}

/** The count of the maps themselves, however few zones there are to hold their backups. */
export const mapBackupCountOf = (state: State, nowMs: number): BackupCount => {
  const known = knownBackupCountOf(state, nowMs);
  return known === null || (known.count > 0 && isOverstated(state, nowMs))
    ? { count: DEFAULT_BACKUPS, isAssumed: true }
    : { count: known.count, isAssumed: false };
};

export const backupCountOf = (state: State, nowMs: number): BackupCount => {
  const { count, isAssumed } = mapBackupCountOf(state, nowMs);
  return { count: Math.min(count, backupsAllowedByZones(state)), isAssumed };
};

export const zoneCountOf = ({ nodes }: GroupState, members: readonly { readonly instanceId: InstanceId }[]): number =>
  new Set(members.flatMap(({ instanceId }) => nodes[instanceId]?.zone ?? [])).size;

/**
 * The zones count as they were when backups were last made. The instances of a lost zone can leave the group before
 * that, or stay in it long afterwards.
 */
const backupsAllowedByZones = (state: State): number => {
  const group = activeGroupState(state);
  if (!isPlacedByZone(group)) return Infinity;
  const holders = state.summary?.holders?.filter(({ isBackedUp }) => !isBackedUp);
  const members =
    holders?.filter(({ emptySinceMs }) => emptySinceMs === undefined) ??
    Object.entries(group.nodes).flatMap(([instanceId, node]) => (node.listedSinceMs === null ? [] : { instanceId }));
  return copiesInZones(Math.max(zoneCountOf(group, members), ...(holders ?? []).map(({ zones = 0 }) => zones))) - 1;
};

/** Whether the entry counts show fewer backups than the members are configured with. */
const isOverstated = (state: State, nowMs: number): boolean => {
  const { backups } = activeGroupState(state);
  if (backups?.counts === undefined) return false;
  const configured = lowestConfiguredOf(state, nowMs)?.count ?? 0;
  return mapsLackingCopies(backups).length > 0 || backups.counts.largest.some((map) => map.backupCount < configured);
};

/** Doctor's count for the session maps, or else the lowest count that a running process has for any map. */
export const knownBackupCountOf = (state: State, nowMs: number): NonNullable<State['backupCount']> | null => {
  const { backupCount } = state;
  if (backupCount !== undefined && nowMs - backupCount.atMs <= MAX_AGE_MS) return backupCount;
  const lowest = lowestConfiguredOf(state, nowMs);
  const largest = activeGroupState(state).backups?.counts?.largest;
  // Without counts, nothing checks the configuration. And a map without backups may only be a cache beside the sessions.
  const isDoubtful = largest === undefined || (lowest?.count === 0 && largest.some((map) => map.backupCount > 0));
  return isDoubtful ? null : lowest;
};

const lowestConfiguredOf = (state: State, nowMs: number): NonNullable<State['backupCount']> | null => {
  const [lowest] = Object.values(activeGroupState(state).nodes)
    .map((node) => backupConfigOf(node, nowMs))
    .filter((config) => typeof config !== 'string')
    .toSorted((a, b) => a.backups - b.backups);
  return lowest === undefined ? null : { count: lowest.backups, atMs: lowest.readAtMs };
};

/** What the hosts reported at one time: the count and the members that it was read from, or why it is unknown. */
export const BackupReading = v.union([
  v.looseObject({
    atMs: Ms,
    count: Integer,
    instanceIds: v.array(InstanceId),
    isGraceful: v.exactOptional(v.boolean()),
  }),
  v.looseObject({ atMs: Ms, count: v.null(), why: v.string() }),
]);
export type BackupReading = DataOf<typeof BackupReading>;

/**
 * Stores the reading's count for as long as one of the processes that it was read from serves the traffic. Once a
 * deployment or a failover has replaced them all, the count is unknown. The loss of some members does not end it,
 * because that is when it is needed. Without a reading, the stored count stays until it is too old.
 */
export const withBackupReading = (state: State, reading: BackupReading | null): State => {
  if (reading === null) return state;
  const { backupCount: _, ...others } = state;
  if (reading.count === null) return others;
  const { count, atMs, instanceIds, isGraceful } = reading;
  const members = Object.entries(activeGroupState(state).nodes);
  // A reading can be older than the controller's first tick, so the first process seen on an instance counts as read.
  const isStillRunning = members.some(
    ([id, { uuidSinceMs, firstSeenMs }]) => instanceIds.includes(id) && uuidSinceMs <= Math.max(atMs, firstSeenMs),
  );
  return isStillRunning || members.length === 0
    ? { ...others, backupCount: { count, atMs, ...(isGraceful && { isGraceful }) } }
    : others;
};

/** The count on which a figure for lost data rests. */
export const describeBackups = ({ count, isAssumed }: BackupCount): string => {
  if (isAssumed) return 'assuming one backup';
  return count === 1 ? 'with one backup' : `with ${count} backups`;
};
