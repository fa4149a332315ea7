/**
 * The one question that the rules for data (I4, I13) ask: if this member went now, together with all that have failed,
 * would a copy of every map entry remain on members that will stay until it has new backups?
 */

import { copiedLeaversOf } from '../data/measurement.ts';
import { backupsOf } from '../diagnosis/backups.ts';
import { standingOf } from '../facts/instance.ts';
import { isBeingStopped } from '../facts/operation.ts';
import type { Assessment } from '../model/actions.ts';
import { type CopyAnswer, copyRemains } from '../model/copies.ts';
import type { MemberFacts, SyncedMember } from '../model/derived-facts.ts';
import { instanceIn } from '../model/observation.ts';
import { type InstanceId, isSame } from '../model/observed/identity.ts';
import { activeGroupState, type State } from '../model/state.ts';

interface RemainingCopy {
  readonly answer: CopyAnswer;
  /**
   * Says which other member's copies do not count. `null`: none, so this is a single failure. A single failure is
   * remedied whatever the answer, because one backup covers it, and a map without backups is meant to lose entries.
   */
  readonly otherLoss: string | null;
}

/** The least time for an eviction and new backups, however quick the last ones were. It is half of a Spot notice. */
const NEW_BACKUPS_MIN_MS = 60_000;
/** The time required until Quorate has timed new backups. It is an assumption, which a large cluster can exceed. */
const UNMEASURED_BACKUPS_MS = 90_000;

/**
 * The time up to which a departing member's copies are lost with those of `member`. Hazelcast makes no backups while a
 * member fails, so only that member's eviction lets the departing ones hand their copies to one that stays, in turn.
 */
const copiedByMsOf = ({ facts, state, observation }: Assessment, member: MemberFacts): number => {
  const others = [...facts.members.values()].filter((each) => each !== member);
  const departing = others.filter(({ departsAtMs }) => departsAtMs !== null);
  const doesAnyStay = others.some(({ isReliable, departsAtMs }) => isReliable && departsAtMs === null);
  if (member.isHealthy || !doesAnyStay) return Infinity;
  const { resyncMs } = backupsOf(activeGroupState(state));
  // The evicted member's return makes Hazelcast plan its migrations anew, which can double their time.
  const turnMs = resyncMs === undefined ? UNMEASURED_BACKUPS_MS : Math.max(NEW_BACKUPS_MIN_MS, 2 * resyncMs);
  return observation.nowMs + departing.length * turnMs;
};

/** Whether the cluster has dropped all these members, and was measured to have kept a copy of everything. */
const isMeasuredAsCopied = (state: State, ids: readonly InstanceId[]): boolean => {
  const copied = copiedLeaversOf(state);
  return ids.every((id) => copied.includes(id) && (activeGroupState(state).nodes[id]?.listedSinceMs ?? null) === null);
};

/** @param responding members that still respond, and so keep their copies although they are not reliable */
export const remainingCopy = (
  situation: Assessment,
  member: MemberFacts,
  responding: readonly InstanceId[] = [],
): RemainingCopy => {
  const { facts, state, policy, observation } = situation;
  const { instanceId } = member;
  const { synced } = facts.cluster;
  const hasCopies = ({ name, isIntact, isSameProcess }: SyncedMember): boolean =>
    (isIntact && facts.members.get(name)?.isReliable !== false) || (isSameProcess && responding.includes(name));
  // Without quorum, a member that Quorate is stopping may have no peer left to hand its copies to.
  const endsAlone = ({ name }: SyncedMember): boolean =>
    !facts.cluster.canServe && isBeingStopped(policy, state, name, observation.nowMs);
  const hasFailed = (each: SyncedMember): boolean =>
    !hasCopies(each) || endsAlone(each) || state.evictions.some(isSame({ instanceId: each.name }));
  // Copies on departing instances always count where waiting would save nothing: the member is silent, outside the
  // cluster, or is to hand its data over because it departs too. The sooner it goes, the more time new backups have.
  const isWorthKeeping = member.isResponsive && member.isListed && !(member.departsAtMs !== null && member.isHealthy);
  const isUnclear = ({ name }: SyncedMember): boolean => {
    const instance = instanceIn(observation, name);
    return instance !== undefined && standingOf(instance) === 'unknown';
  };
  const departsTooSoon = ({ name }: SyncedMember): boolean => {
    const atMs = facts.members.get(name)?.departsAtMs ?? null;
    return atMs !== null && atMs < copiedByMsOf(situation, member);
  };
  const departs = (each: SyncedMember): boolean => isWorthKeeping && (departsTooSoon(each) || isUnclear(each));
  const lost = synced.filter((each) => each.name === instanceId || hasFailed(each) || departs(each));

  if (isMeasuredAsCopied(state, [instanceId, ...lost.map(({ name }) => name)]))
    return { answer: 'yes', otherLoss: null };

  const others = lost.filter(({ name }) => name !== instanceId);
  const other = others.find(hasFailed) ?? others[0];
  const departure =
    other && isUnclear(other) ? 'may be leaving: AWS reports no known state' : 'is about to be terminated';
  const how = other && hasFailed(other) ? 'has failed or left since backups were last in sync' : departure;
  const backups = backupsOf(activeGroupState(state));
  const isRecorded = synced.some(({ name }) => name === instanceId) || backups.copied?.includes(instanceId) === true;
  return {
    // `prefer: data` never goes down to the last copy on the strength of a count.
    answer: isRecorded && policy.prefer !== 'data' ? copyRemains(backups, lost) : 'unknown',
    otherLoss: other === undefined ? null : `${other.name} ${how}`,
  };
};
