/**
 * Adds to the backup record (backups.ts) on how many members every map entry is stored. The configuration gives the
 * upper limit, and the members' entry counts must confirm it, because Hazelcast does not copy existing entries when
 * `backup-count` is raised. The result stays as it is when members fail, so that it describes the cluster before the fault.
 */

import type { Diagnosed } from '../model/actions.ts';
import { configuredCopiesOf, copiesInZones, isPlacedByZone, withConfigAnswers } from '../model/backup-config.ts';
import { currentCountsOf, isCountEmpty, mapsLackingCopies, noiseOf, SHORT_COUNTS } from '../model/copies.ts';
import { instanceIn } from '../model/observation.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import { type EntryCounts, passedSelfTest } from '../model/observed/probes.ts';
import { activeGroupState } from '../model/state.ts';
import type { Backups, CountedEntries, GroupState } from '../model/stored/group.ts';
import { areBackupsInSync, backupsOf } from './backups.ts';

const COUNT_EVERY_MS = 60_000;
/** The interval until new members have a first count, and while that shows a shortfall. Members measure every 5 s. */
const RECOUNT_EVERY_MS = 10_000;
/** No count is taken during an incident, so the last one must outlast the replacement of an instance. */
const INCIDENT_MAX_MS = 3_600_000;
/** The most maps in each stored list, which limits the size of the fleet's row. */
const MAPS_MAX = 5;

type ShortMap = CountedEntries['short'][number];

/** Whether the next probe round reads the entry counts. That is the first round of each interval, so no time is stored. */
export const isCountDue = (group: GroupState, nowMs: number): boolean => {
  const backups = backupsOf(group);
  const counts = currentCountsOf(backups, nowMs);
  const isAwaited = counts === null || (counts.times < SHORT_COUNTS && counts.short.length > 0);
  const everyMs = isAwaited ? RECOUNT_EVERY_MS : COUNT_EVERY_MS;
  return Math.floor(nowMs / everyMs) !== Math.floor(group.lastTickMs / everyMs) && isSettled(group);
};

/** Backups are in sync, and every member is healthy. A member outside the group is not probed, so it is not. */
const isSettled = (group: GroupState): boolean =>
  areBackupsInSync(group) &&
  backupsOf(group).members.length === group.core.length &&
  group.core.every((id) => group.nodes[id]?.failingSinceMs === null);

export const withCountedCopies = (given: Diagnosed): Diagnosed => {
  const state = withConfigAnswers(given.state, given.observation.commands);
  const known = activeGroupState(state);
  const group = { ...known, backups: recordAfter(known, given) };
  return { ...given, state: { ...state, sides: { ...state.sides, [state.active]: group } } };
};

const recordAfter = (group: GroupState, { observation, cluster }: Diagnosed): Backups => {
  const { nowMs, rounds, inventory } = observation;
  const known = backupsOf(group);
  const { copies: _, ...unconfirmed } = known;
  if (hasBrokenLink(group)) return { ...unconfirmed, countFromMs: nowMs };
  if (!inventory.ok || cluster.core.length === 0 || !isSettled(group))
    return currentCountsOf(known, nowMs, INCIDENT_MAX_MS) === null ? unconfirmed : known;

  const configured = configuredCopiesOf(group, nowMs);
  const zoneOf = (id: InstanceId): string => instanceIn(observation, id)?.zone ?? '';
  const zones = new Set(group.core.map(zoneOf)).size;
  const isByZone = isPlacedByZone(group);
  // Hazelcast does not say how it has split a single zone, so each member then counts as a group of its own.
  const groups = new Map(group.core.map((id) => [group.nodes[id]?.address, isByZone && zones > 1 ? zoneOf(id) : id]));
  const groupCount = Math.min(groups.size, isByZone ? copiesInZones(zones) : Infinity);
  const entries = rounds
    .filter(passedSelfTest)
    .map((round) => round.entries)
    .find((each) => each?.members.length === group.core.length && group.core.every((id) => each.members.includes(id)));
  const next = entries ? withCounts(unconfirmed, entries, groupCount, observation) : unconfirmed;
  const counts = currentCountsOf(next, nowMs);
  if ('problem' in configured || counts === null || isCountEmpty(counts) || mapsLackingCopies(next).length > 0)
    return next;
  return {
    ...next,
    members: next.members.map((each) => ({ ...each, group: groups.get(each.address) ?? '' })),
    copies: Math.min(configured.copies, counts.copies),
  };
};

/**
 * Backups cannot stay in sync while two healthy members do not reach each other. One round is not enough to show that,
 * because a member may begin to hang between its probe and the peer check.
 */
const hasBrokenLink = ({ cuts, core }: GroupState): boolean =>
  cuts.some(({ via, to, sinceMs, seenAtMs }) => core.includes(via) && core.includes(to) && seenAtMs > sinceMs);

/** @param groups the number of partition groups. Hazelcast stores at most one copy in each. */
const withCounts = (
  backups: Backups,
  { maps, ageMs }: EntryCounts,
  groups: number,
  { startedAtMs, nowMs }: Diagnosed['observation'],
): Backups => {
  const last = currentCountsOf(backups, nowMs);
  const earlier = new Map(last?.short.map((map) => [map.name, map]));
  const short = maps
    .map(({ name, owned, backups: found, backupCount }) => ({
      name,
      owned,
      missing: Math.min(backupCount, groups - 1) * owned - found,
    }))
    .filter(({ missing }) => missing > 0)
    .map((map) => ({ ...map, times: timesShort(map, earlier.get(map.name)) }))
    .toSorted((a, b) => b.times - a.times || b.missing / noiseOf(b.owned) - a.missing / noiseOf(a.owned));
  const counts: CountedEntries = {
    atMs: startedAtMs - ageMs,
    times: Math.min(SHORT_COUNTS, 1 + (last?.times ?? 0)),
    copies: Math.min(groups, ...maps.map(({ backupCount }) => backupCount + 1)),
    short: short.slice(0, MAPS_MAX),
    largest: maps.slice(0, MAPS_MAX).map(({ name, owned, backupCount }) => ({ name, owned, backupCount })),
  };
  return currentCountsOf({ ...backups, counts }, nowMs) === null ? backups : { ...backups, counts };
};

/** In how many successive counts the map has been short. The counts of an idle map are exact, and a shortfall ends only at 0. */
const timesShort = ({ owned, missing }: Omit<ShortMap, 'times'>, last: ShortMap | undefined): number => {
  const isIdle = last?.owned === owned && last.missing === missing;
  return isIdle || last?.times === SHORT_COUNTS || missing > noiseOf(owned)
    ? Math.min(SHORT_COUNTS, 1 + (last?.times ?? 0))
    : 1;
};
