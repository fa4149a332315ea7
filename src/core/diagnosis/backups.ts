/**
 * Whether the cluster's backups are in sync, and which members that statement covers.
 *
 * Members are asked at startup and after each membership change until they confirm it, and not in between: the question makes each
 * member check all its partitions. Two records result. `backups` tells the gate whose data has a second copy (I13). `resync` makes the
 * next kill wait after a loss (I4).
 */

import type { Observation } from '../model/observation.ts';
import type { Address, InstanceId } from '../model/observed/identity.ts';
import type { Round } from '../model/observed/probes.ts';
import type { Backups, GroupState, MemberState, Resync } from '../model/stored/group.ts';
import type { Policy } from '../policy.ts';
import { findingsOf } from './round.ts';

/** Hazelcast's default: one synchronous backup. The maps' own counts are not read. */
export const ASSUMED_BACKUPS = 1;
/** Two rounds are required, because a single round may fall between two migrations. */
const SAFE_ROUNDS = 2;
/**
 * Where members cannot report on backups (2.x, metrics off), backups are assumed in sync after this long without a
 * failed probe.
 */
const ASSUMED_IN_SYNC_MS = 300_000;

/** In place of a process's start: it matches no process, so the member counts as lost until backups are confirmed again. */
const UNTRUSTED = -1;

type MemberBackups = Backups['members'][number];

/**
 * The cluster as this tick sees it. `core` is the majority partition, and `listed` the addresses that its members list.
 */
interface Membership {
  readonly nodes: GroupState['nodes'];
  readonly core: readonly InstanceId[];
  readonly listed: ReadonlySet<Address>;
}

export const backupsAfter = (
  policy: Policy,
  before: GroupState,
  now: Membership,
  observation: Observation,
): Pick<GroupState, 'backups' | 'resync'> => {
  const { nowMs, startedAtMs } = observation;
  const isGap = before.cluster === 'Blind' || Math.abs(startedAtMs - before.lastTickMs) > policy.blindGapMs;
  const known = { ...backupsOf(before), ...(isGap && { watchedSinceMs: nowMs }) };
  const resync = resyncAfter(before, now, observation);
  // Without a healthy member, no member list counts.
  if (now.core.length === 0) return { backups: known, resync };
  const listed = listedMembers(now);
  const changed = withChanges(known, listed, nowMs, before.nodes);
  const backups = withAnswers(changed, { ...now, resync }, observation);
  if (backups.safeRounds < SAFE_ROUNDS) return { backups, resync };
  return { backups: confirmed(backups, listed, now.nodes), resync: null };
};

const UNKNOWN: Backups = {
  members: [],
  covered: [],
  askingSinceMs: null,
  safeRounds: 0,
  watchedSinceMs: 0,
};

export const backupsOf = ({ backups = UNKNOWN }: GroupState): Backups => backups;

/** The node at an address. EC2 reuses addresses, so the newest one counts. */
export const nodeAt = (nodes: GroupState['nodes'], address: Address): readonly [InstanceId, MemberState] | undefined =>
  Object.entries(nodes)
    .filter(([, node]) => node.address === address)
    .sort(([, a], [, b]) => b.firstSeenMs - a.firstSeenMs)[0];

const listedMembers = ({ nodes, listed }: Membership): readonly MemberBackups[] => {
  const newestLast = Object.values(nodes).sort((a, b) => a.firstSeenMs - b.firstSeenMs);
  const sinceMs = new Map(newestLast.map((node) => [node.address, node.uuidSinceMs]));
  return [...listed].map((address) => ({ address, sinceMs: sinceMs.get(address) ?? 0 }));
};

const missingFrom = (listed: readonly MemberBackups[], members: readonly MemberBackups[]): readonly MemberBackups[] => {
  const there = new Map(listed.map(({ address, sinceMs }) => [address, sinceMs]));
  return members.filter(({ address, sinceMs }) => there.get(address) !== sinceMs);
};

/** A joiner is added at once: a migration never lowers the number of copies. A lost member stays until backups are in sync without it. */
const withChanges = (
  backups: Backups,
  listed: readonly MemberBackups[],
  nowMs: number,
  before: GroupState['nodes'],
): Backups => {
  const { askingSinceMs } = backups;
  const missing = missingFrom(listed, backups.members);
  // A member outside the group that returns to its address is another process, and only its absence shows that.
  // Members that were missing together have missed the writes of the rest, so their copies no longer count either.
  const members = backups.members.map((each) =>
    (each.sinceMs === 0 || missing.length > 1) && missing.includes(each) ? { ...each, sinceMs: UNTRUSTED } : each,
  );
  const known = new Set(members.map(({ address }) => address));
  // A partition with none of the known members is another cluster, as when an island is briefly all that answers.
  const isSameCluster = missing.length < members.length;
  // A former member may bring back data that no other member has, and merging it takes time.
  const mayBringData = ({ address }: MemberBackups): boolean => {
    const [instanceId = '', node] = nodeAt(before, address) ?? [];
    return node?.coreUuid != null && !backups.covered.includes(instanceId);
  };
  const joined = listed
    .filter(({ address }) => isSameCluster && !known.has(address))
    .map((each) => (mayBringData(each) ? { ...each, sinceMs: UNTRUSTED } : each));
  if (joined.length > 0) return { ...backups, members: [...members, ...joined], askingSinceMs: nowMs, safeRounds: 0 };
  const isChanged = members.length === 0 || missing.length > 0;
  return isChanged ? { ...backups, members, askingSinceMs: askingSinceMs ?? nowMs } : backups;
};

const withAnswers = (
  backups: Backups,
  { nodes, core, listed, resync }: Membership & Pick<GroupState, 'resync'>,
  { rounds, nowMs }: Observation,
): Backups => {
  if (backups.askingSinceMs === null) return backups;
  const members = Object.entries(nodes).filter(([, { listedSinceMs }]) => listedSinceMs !== null);
  // A single member reports "in sync" although it has no backup at all.
  if (listed.size < 2 || members.some(([id]) => !core.includes(id))) return { ...backups, safeRounds: 0 };
  const changedAtMs = Math.max(
    backups.askingSinceMs,
    resync?.sinceMs ?? 0,
    ...members.map(([, node]) => Math.max(node.listedSinceMs ?? 0, node.uuidSinceMs)),
  );
  const answers = core.flatMap((id) => findingsOf(id, rounds)).flatMap(({ copies }) => copies ?? []);
  if (answers.some(({ areMade, isUntold }) => !areMade && isUntold !== true))
    return { ...backups, askingSinceMs: nowMs, safeRounds: 0 };
  const stableSinceMs = Math.max(changedAtMs, ...members.map(([, node]) => node.worksSinceMs ?? nowMs));
  if (nowMs - stableSinceMs >= ASSUMED_IN_SYNC_MS) return { ...backups, safeRounds: SAFE_ROUNDS };
  const isSafe = areBackupsInSync(core, rounds, nowMs - changedAtMs) === true;
  return { ...backups, safeRounds: isSafe ? backups.safeRounds + 1 : 0 };
};

/** When two members left together, they may have had the only copies of some partitions. The others being in sync does not change that. */
const confirmed = (backups: Backups, listed: readonly MemberBackups[], nodes: GroupState['nodes']): Backups => {
  const [lost, ...more] = missingFrom(listed, backups.members);
  const isAlone = lost !== undefined && lost.sinceMs !== UNTRUSTED && more.length === 0;
  const alone = isAlone ? nodeAt(nodes, lost.address) : undefined;
  const covered = [...new Set([...backups.covered, ...(alone === undefined ? [] : [alone[0]])])].filter(
    (id) => nodes[id]?.listedSinceMs === null,
  );
  return { ...backups, members: listed, covered, askingSinceMs: null, safeRounds: 0 };
};

/** After a member has left the cluster, its partitions have one copy less until the others have re-replicated them. */
const resyncAfter = (
  { resync, nodes }: GroupState,
  { core, listed }: Membership,
  { rounds, nowMs }: Observation,
): Resync | null => {
  const hasLeft = ({ coreUuid, listedSinceMs, address }: MemberState): boolean =>
    coreUuid !== null && listedSinceMs !== null && !listed.has(address);
  if (core.length > 0 && Object.values(nodes).some(hasLeft)) return { sinceMs: nowMs, safeRounds: 0 };
  if (resync === null) return null;
  const safe = areBackupsInSync(core, rounds, nowMs - resync.sinceMs);
  if (safe === null) return resync;
  const safeRounds = safe ? resync.safeRounds + 1 : 0;
  return safeRounds >= SAFE_ROUNDS ? null : { ...resync, safeRounds };
};

/**
 * Whether every healthy member reports its backups in sync; `null`: no member was asked.
 * @param maxAgeMs an older measurement was taken before the change
 */
const areBackupsInSync = (core: readonly InstanceId[], rounds: readonly Round[], maxAgeMs: number): boolean | null => {
  const answers = core.map((id) => {
    const reports = findingsOf(id, rounds).flatMap(({ copies }) => copies ?? []);
    if (reports.length === 0) return null;
    return reports.every(({ areMade, ageMs }) => areMade && ageMs <= maxAgeMs);
  });
  if (answers.every((answer) => answer === null)) return null;
  return answers.every((answer) => answer === true);
};

/**
 * Whether the next probe round asks if backups are in sync. That request waits for all members. During a stall, each
 * request would occupy another thread on a healthy member, so none is sent.
 */
export const isAskingForBackups = ({ nodes, resync, backups }: GroupState): boolean => {
  const all = Object.values(nodes);
  if (all.some(({ streaks }) => Object.values(streaks).some(({ stall }) => stall !== undefined))) return false;
  const members = all.filter(({ listedSinceMs }) => listedSinceMs !== null);
  const canConfirm =
    members.some(({ view }) => (view?.length ?? 0) > 1) &&
    members.every(({ failingSinceMs }) => failingSinceMs === null);
  return resync !== null || (backups?.askingSinceMs != null && canConfirm);
};
