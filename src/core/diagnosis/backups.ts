/**
 * Tracks whether Hazelcast's backup copies are in sync, and which members were in the cluster when they last were.
 *
 * Members are asked at startup and after each membership change, until they confirm that backups are in sync. They are
 * not asked at other times, because the question makes each member check all its data partitions. Two records result.
 * `backups` says which members hold copies, and counted-copies.ts adds how many there are. `resync` times the wait
 * for new backups after a member was lost, under the backup-sync rule (I4).
 */

import { copyRemains } from '../model/copies.ts';
import type { Observation } from '../model/observation.ts';
import type { Address, InstanceId } from '../model/observed/identity.ts';
import type { Backups, GroupState, MemberState, Resync } from '../model/stored/group.ts';
import type { Policy } from '../policy.ts';
import { answersAfter, answersSince, type BackupAnswers, reportsOf, SAFE_ANSWERS } from './backup-answers.ts';

/**
 * Where members cannot report on backups (2.x, metrics off), backups are assumed in sync after this long without a
 * failed probe.
 */
export const ASSUMED_IN_SYNC_MS = 300_000;

/**
 * A marker stored in place of a process's start time (`sinceMs`). It matches no real process, so the member's copies
 * count as lost until backups are confirmed in sync again.
 */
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

interface AnsweringMembers extends Membership {
  readonly answers: BackupAnswers;
}

export const backupsAfter = (
  policy: Policy,
  before: GroupState,
  now: Membership,
  observation: Observation,
): Pick<GroupState, 'backups' | 'resync'> => {
  const { nowMs, startedAtMs } = observation;
  const isGap = before.cluster === 'Blind' || Math.abs(startedAtMs - before.lastTickMs) > policy.blindGapMs;
  const { answers: earlier = {}, ...kept } = backupsOf(before);
  const known = { ...kept, ...(isGap && { watchedSinceMs: nowMs }) };
  const answers = answersAfter(earlier, now.core, observation);
  const resync = resyncAfter(before, { ...now, answers }, nowMs);
  // Without a healthy member there is no trustworthy member list, so the recorded members stay as they are.
  if (now.core.length === 0) return { backups: known, resync };
  const listed = listedMembers(now);
  const changed = withoutReturned(withChanges(known, listed, nowMs, before.nodes), now.nodes);
  const backups = withAnswers(changed, { ...now, answers, resync }, observation);
  const isAwaited = (backups.askingSinceMs !== null || resync !== null) && Object.keys(answers).length > 0;
  if (backups.safeRounds < SAFE_ANSWERS) return { backups: isAwaited ? { ...backups, answers } : backups, resync };
  const hasLost = missingFrom(listed, backups.members).length > 0;
  const measured = hasLost && before.resync !== null ? { resyncMs: nowMs - workingSince(before.resync, now) } : {};
  const { isAssumed: _, ...record } = confirmed(backups, listed, now.nodes);
  const assumed = now.core.some((id) => answers[id] === undefined) && { isAssumed: true };
  return { backups: { ...record, ...assumed, ...measured, countFromMs: nowMs }, resync: null };
};

/** Since when new backups could be made. Hazelcast makes none while a member fails. */
const workingSince = (
  { sinceMs, resumedAtMs = sinceMs }: Resync,
  { nodes, core }: Pick<Membership, 'nodes' | 'core'>,
): number => Math.max(resumedAtMs, ...core.map((id) => nodes[id]?.worksSinceMs ?? 0));

/**
 * Whether a planned removal stops waiting for new backups. The time that they need grows with the data, so the deadline
 * runs only from the last report that they are still being made.
 */
export const isBackupWaitOver = (policy: Policy, group: GroupState, sinceMs: number, nowMs: number): boolean =>
  group.resync === null || nowMs >= Math.max(sinceMs, backupsOf(group).askingSinceMs ?? 0) + policy.safetyDeadlineMs;

/**
 * Whether the last loss of a member was made good by `atMs`, although nothing confirms that. Members that cannot report
 * on their backups get the time that a planned removal gives them.
 */
export const isResyncAssumed = (policy: Policy, group: GroupState, atMs: number): boolean =>
  group.resync !== null && isBackupWaitOver(policy, group, workingSince(group.resync, group), atMs);

const UNKNOWN: Backups = {
  members: [],
  covered: [],
  askingSinceMs: null,
  safeRounds: 0,
  watchedSinceMs: 0,
};

export const backupsOf = ({ backups = UNKNOWN }: Pick<GroupState, 'backups'>): Backups => backups;

/**
 * Finds the known instance at an address. EC2 reuses addresses, so of several matches the most recently discovered one
 * is returned.
 */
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

/**
 * Applies membership changes to the backup record. A member that joins is added at once, because migrating data to it
 * never lowers the number of copies. A lost member stays in the record until backups are in sync without it.
 */
const withChanges = (
  backups: Backups,
  listed: readonly MemberBackups[],
  nowMs: number,
  before: GroupState['nodes'],
): Backups => {
  const { askingSinceMs } = backups;
  const missing = missingFrom(listed, backups.members);
  // Two kinds of missing member are marked as untrusted. One is a member outside the Auto Scaling group (`sinceMs` is
  // 0): if it returns, it is a new process, and its absence is the only sign of that. The other is a member that is
  // missing together with others: it has missed the writes of the remaining members, so its copies are stale.
  const members = backups.members.map((each) =>
    (each.sinceMs === 0 || missing.length > 1) && missing.includes(each) ? { ...each, sinceMs: UNTRUSTED } : each,
  );
  const known = new Set(members.map(({ address }) => address));
  // If none of the recorded members is listed, the list describes a different cluster. That happens when an isolated
  // member is briefly the only one that answers.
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

/**
 * Removes from `covered` and `copied` the members that the cluster lists again. The entry described the data that a member held when
 * it left. Once it is back, in the same process or a new one, it receives data that no copy may exist of.
 */
const withoutReturned = (backups: Backups, nodes: GroupState['nodes']): Backups => ({
  ...backups,
  covered: backups.covered.filter((id) => nodes[id]?.listedSinceMs === null),
  ...(backups.copied && { copied: backups.copied.filter((id) => nodes[id]?.listedSinceMs === null) }),
});

const withAnswers = (
  backups: Backups,
  { nodes, core, listed, answers, resync }: AnsweringMembers & Pick<GroupState, 'resync'>,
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
  if (core.some((id) => reportsOf(id, rounds).some(({ areMade }) => !areMade)))
    return { ...backups, askingSinceMs: nowMs, safeRounds: 0 };
  const stableSinceMs = Math.max(changedAtMs, ...members.map(([, node]) => node.worksSinceMs ?? nowMs));
  if (nowMs - stableSinceMs >= ASSUMED_IN_SYNC_MS) return { ...backups, safeRounds: SAFE_ANSWERS };
  return { ...backups, safeRounds: answersSince(answers, core, stableSinceMs, nowMs) };
};

/**
 * Updates the record once backups are confirmed in sync, and notes the lost members whose data has survived. That the
 * others are in sync does not show this: members that left together may have held the only copies of some partitions.
 */
const confirmed = (backups: Backups, listed: readonly MemberBackups[], nodes: GroupState['nodes']): Backups => {
  const lost = missingFrom(listed, backups.members);
  const ids = lost.flatMap(({ address }) => nodeAt(nodes, address)?.[0] ?? []);
  const isAlone = lost.length === 1 && lost[0]?.sinceMs !== UNTRUSTED;
  const covered = [...new Set([...backups.covered, ...(isAlone ? ids : [])])];
  const copied = [...new Set([...(backups.copied ?? []), ...(copyRemains(backups, lost) === 'yes' ? ids : [])])];
  return withoutReturned({ ...backups, members: listed, covered, copied, askingSinceMs: null, safeRounds: 0 }, nodes);
};

/** After a member has left the cluster, its partitions have one copy less until the others have re-replicated them. */
const resyncAfter = (
  { resync, nodes, seats, backups = UNKNOWN }: GroupState,
  { core, listed, answers }: AnsweringMembers,
  nowMs: number,
): Resync | null => {
  const hasLeft = ({ coreUuid, listedSinceMs, address }: MemberState): boolean =>
    coreUuid !== null && listedSinceMs !== null && !listed.has(address);
  // A member that leaves while no other is healthy is not seen leaving. It only goes missing from the record.
  const isFoundMissing = backups.askingSinceMs === null && backups.members.some(({ address }) => !listed.has(address));
  if (core.length > 0 && (isFoundMissing || Object.values(nodes).some(hasLeft)))
    return { sinceMs: nowMs, safeRounds: 0 };
  if (resync === null) return null;
  // The last member of a larger cluster reports "in sync" although it has no backup at all.
  if (listed.size < Math.min(2, seats.length)) return resync;
  const safeRounds = answersSince(answers, core, resync.sinceMs, nowMs);
  if (safeRounds >= SAFE_ANSWERS) return null;
  const members = Object.keys(nodes).filter((id) => nodes[id]?.listedSinceMs !== null);
  const resumedAtMs = workingSince(resync, { nodes, core: members });
  return { ...resync, safeRounds, ...(resumedAtMs > resync.sinceMs && { resumedAtMs }) };
};

/**
 * Whether the next probe round asks if backups are in sync. That request waits for all members. During a stall, each
 * request would occupy another thread on a healthy member, so none is sent.
 */
export const isAskingForBackups = ({ nodes, resync, backups }: GroupState): boolean => {
  const all = Object.values(nodes);
  const members = all.filter(({ listedSinceMs }) => listedSinceMs !== null);
  // A quarantined member keeps its stall on record, but nobody waits for one that the cluster has dropped.
  const awaited = members.length > 0 ? members : all;
  if (awaited.some(({ streaks }) => Object.values(streaks).some(({ stall }) => stall !== undefined))) return false;
  const canConfirm =
    members.some(({ view }) => (view?.length ?? 0) > 1) &&
    members.every(({ failingSinceMs }) => failingSinceMs === null);
  return resync !== null || (backups?.askingSinceMs != null && canConfirm);
};

export const areBackupsInSync = (group: GroupState): boolean =>
  group.resync === null && backupsOf(group).askingSinceMs === null && backupsOf(group).members.length > 1;
