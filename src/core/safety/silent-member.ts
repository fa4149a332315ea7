/** The rules for an unresponsive member that may hold the last copy of some data. It cannot hand that data over, but it may come back. */
import { isResyncAssumed } from '../diagnosis/backups.ts';
import { type Assessment, blockedBy, blockedUnlessEvicted, type SafetyBlock, withOverride } from '../model/actions.ts';
import type { MemberFacts } from '../model/derived-facts.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import { activeGroupState, type State } from '../model/state.ts';
import { lastCopyRisk } from './last-copy.ts';
import { remainingCopy } from './remaining-copy.ts';

/** Even with a counted copy, members that fail together are rechecked, because they may only be overloaded. */
const needsRecheck = (situation: Assessment, member: MemberFacts): boolean =>
  member.isSilent && (lastCopyRisk(situation, member) ?? remainingCopy(situation, member).otherLoss) !== null;

/**
 * Blocks the eviction of a silent member that may hold the only copy of some data, until it has been probed with a long
 * deadline (insufficient evidence, I2; see diagnosis/late-responses.ts).
 *
 * There are two exceptions. A quorum that has dropped the member has already waited for a whole heartbeat timeout, and
 * may split during a further wait (docs/adr/0019). And recordings made by earlier versions contain no such probes.
 */
export const blocksUntilRechecked = (situation: Assessment, member: MemberFacts): readonly SafetyBlock[] => {
  const { instanceId, wasRechecked, droppedBy, backups } = member;
  if (situation.observation.rechecks === undefined || wasRechecked) return [];
  const hasBackups = backups === 'synced' && remainingCopy(situation, member, droppedBy).otherLoss === null;
  if (droppedBy.length > 0 && hasBackups) return [];
  const reason = `${instanceId} may hold the only copy of some data, and is being asked again with a longer deadline`;
  return needsRecheck(situation, member) ? [blockedBy('I2', reason, instanceId)] : [];
};

/**
 * Records which silent members the controller should probe again with a long deadline. That includes members of the old
 * group while it drains after a failover, until it is decided what happens to that group.
 */
export const withRechecksDue = (situation: Assessment, planned: State): State => {
  const { rechecksDue: _, ...state } = planned;
  const { failover, sides } = state;
  const isKilled = (instanceId: InstanceId): boolean =>
    state.evictions.some((each) => each.instanceId === instanceId && each.confirmedAtMs !== null);
  const active = situation.nodes
    .filter(({ facts }) => needsRecheck(situation, facts) && !isKilled(facts.instanceId))
    .map(({ instanceId }) => instanceId);
  const left = Object.entries(failover?.phase === 'drain' ? sides[failover.from].nodes : {})
    .filter(([, { failingSinceMs, rechecks }]) => failingSinceMs !== null && rechecks !== undefined)
    .map(([instanceId]) => instanceId);
  const due = [...new Set([...active, ...left])];
  return due.length === 0 ? state : { ...state, rechecksDue: due };
};

/**
 * Why an unresponsive member is worth waiting for, and until when. It has not failed alone. Its symptom does not
 * matter: wrong responses suggest a lack of memory, but do not prove it.
 * `null`: it cannot return, or a copy remains without it.
 */
const waitFor = (
  situation: Assessment,
  member: MemberFacts,
): { readonly reason: string; readonly untilMs: number } | null => {
  const { instanceId, suspicion, isResponsive, mayBeRunning } = member;
  if (suspicion === null || isResponsive || !mayBeRunning) return null;
  const { answer, otherLoss } = remainingCopy(situation, member);
  // The backup record is empty until backups were first confirmed in sync.
  const failing = [...situation.facts.members.values()].find(
    (other) => other !== member && other.membership !== 'unlisted' && !other.isReliable,
  );
  const risk = otherLoss ?? (failing && `${failing.instanceId} is not healthy either`);
  const isAlone = !failing && isResyncAssumed(situation.policy, activeGroupState(situation.state), suspicion.sinceMs);
  if (answer === 'yes' || risk === undefined || isAlone) return null;
  const symptom = suspicion.evidence === 'silence' ? 'is silent' : 'responds wrongly';
  const reason = `${instanceId} ${symptom} and may hold the only copy of some data (${risk})`;
  return { reason, untilMs: suspicion.sinceMs + situation.policy.lastCopyWaitMs };
};

/** Why an unresponsive member may hold a last copy, also once the cluster has dropped it and made new backups. */
const lastCopyReasonOf = (situation: Assessment, member: MemberFacts): string | null => {
  const { instanceId, membership, backups, suspicion, isResponsive, mayBeRunning } = member;
  const isCovered = backups === 'empty' || situation.facts.cluster.covered.includes(instanceId);
  if (suspicion === null || isResponsive || !mayBeRunning || (membership === 'unlisted' && isCovered)) return null;
  if (membership === 'unlisted' && remainingCopy(situation, member).answer === 'yes') return null;
  const { seats } = activeGroupState(situation.state);
  const { majority, synced } = situation.facts.cluster;
  if (seats.length === 1 && majority.length === 0) return `${instanceId} holds the only copy of the data`;
  if (synced.length === 0) return `${instanceId} may hold the only copy of some data (backups were never confirmed)`;
  return membership === 'unlisted' && backups === 'unsynced'
    ? `${instanceId} may hold the only copy of some data (it left the cluster while another member had failed)`
    : (waitFor(situation, member)?.reason ?? null);
};

/** With `prefer: data`, only a person ends such a member. The gate applies this to every action. */
export const blocksForPreferredData = (situation: Assessment, member: MemberFacts): readonly SafetyBlock[] => {
  const reason = situation.policy.prefer === 'data' ? lastCopyReasonOf(situation, member) : null;
  return reason === null
    ? []
    : [blockedUnlessEvicted('I13', `${reason}, and the fleets file says prefer: data`, member.instanceId)];
};

/**
 * The last-copy rule (I13) for the eviction of an unresponsive member, with `prefer: mitigation`. A member that
 * Hazelcast has dropped gets its startup grace instead (restart-grace.ts).
 */
export const blocksSilentLastCopy = (situation: Assessment, member: MemberFacts): readonly SafetyBlock[] => {
  const { policy, facts, observation } = situation;
  const wait = member.membership === 'unlisted' || policy.prefer === 'data' ? null : waitFor(situation, member);
  // Without quorum, no eviction would follow the wait.
  return wait !== null && observation.nowMs < wait.untilMs && facts.cluster.canServe
    ? [{ ...blockedUnlessEvicted('I13', wait.reason, member.instanceId, wait.untilMs), code: 'awaited' }]
    : [];
};

/**
 * The same wait for an automatic failover or rebuild, which gives up all failed members at once. That includes those
 * that Hazelcast has dropped, because they merge their data when they return. A rebuild destroys them, so with
 * `prefer: data` it waits for a person.
 */
export const blocksFailoverOfLastCopy = (situation: Assessment, path: 'move' | 'rebuild'): readonly SafetyBlock[] => {
  const [kept] = situation.nodes.flatMap(({ facts }) => blocksForPreferredData(situation, facts));
  if (kept !== undefined && path === 'rebuild')
    return [withOverride(blockedBy('I13', `${kept.reason}, so the rebuild needs your approval`), 'failover')];
  const [last] = situation.nodes
    .flatMap(({ facts }) => waitFor(situation, facts) ?? [])
    .toSorted((a, b) => b.untilMs - a.untilMs);
  return last === undefined || situation.observation.nowMs >= last.untilMs
    ? []
    : [withOverride(blockedBy('I13', `${last.reason}, so the recovery waits`, null, last.untilMs), 'failover')];
};

/** Whether the member is within its wait for a last copy. */
export const isAwaitedLastCopy = (situation: Assessment, member: MemberFacts): boolean =>
  blocksSilentLastCopy(situation, member).some(({ code }) => code === 'awaited');
