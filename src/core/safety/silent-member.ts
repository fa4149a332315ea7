/** The rules for an unresponsive member that may hold the last copy of some data. It cannot hand that data over, but it may come back. */
import { lostPartitionsOf } from '../data/lost-partitions.ts';
import { copiedLeaversOf } from '../data/measurement.ts';
import { areBackupsInSync, isResyncAssumed } from '../diagnosis/backups.ts';
import { killStateOf } from '../facts/operation.ts';
import { type Assessment, blockedBy, blockedUnlessEvicted, type SafetyBlock, withOverride } from '../model/actions.ts';
import type { MemberFacts } from '../model/derived-facts.ts';
import { type InstanceId, isSame } from '../model/observed/identity.ts';
import { quarantineOf } from '../model/quarantines.ts';
import { isRestarting } from '../model/restarts.ts';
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
    ['pending', 'done'].includes(killStateOf(state.evictions.find(isSame({ instanceId })), situation.observation));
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
 * Why an unresponsive member may hold the only copy of some data: it has not failed alone. Its symptom does not matter,
 * because wrong responses suggest a lack of memory, but do not prove it.
 * `null`: it cannot return, or a copy remains without it.
 */
const lastCopyReasonOf = (situation: Assessment, member: MemberFacts): string | null => {
  const { policy, state, facts } = situation;
  const { instanceId, membership, backups, suspicion, isResponsive, mayBeRunning, droppedBy } = member;
  const { majority, synced, covered, expected } = facts.cluster;
  const isOut = membership === 'unlisted';
  if (suspicion === null || isResponsive || !mayBeRunning) return null;
  if (isOut && (backups === 'empty' || covered.includes(instanceId))) return null;
  if (expected.length === 1 && majority.length === 0) return `${instanceId} holds the only copy of the data`;
  // The members that have dropped this one may miss probes only because of it (docs/adr/0019).
  // The sides of a split that only this member holds up keep their copies too.
  const responding = member.holdsUpSplit ? expected.flatMap((id) => (id === instanceId ? [] : (id ?? []))) : droppedBy;
  const { answer, otherLoss } = remainingCopy(situation, member, responding);
  if (answer === 'yes') return null;
  const failing = [...facts.members.values()].find(
    (each) =>
      each !== member && each.membership !== 'unlisted' && !each.isReliable && !responding.includes(each.instanceId),
  );
  const symptom = suspicion.evidence === 'silence' ? 'is silent' : 'responds wrongly';
  const because = (risk: string): string =>
    `${instanceId} ${symptom} and may hold the only copy of some data (${risk})`;
  // The backup record is empty until backups were first confirmed in sync.
  if (synced.length === 0 && policy.prefer === 'data') return because('backups were never confirmed');
  const missing = expected.filter((id) => id === null || ![instanceId, ...majority, ...responding].includes(id));
  // A member whose instance is leaving has given up its own slot.
  const hasVacated = member.slot === null && member.isLeaving && missing.includes(null);
  if (synced.length === 0 && missing.length > (hasVacated ? 1 : 0)) return because('another member is missing');
  const group = activeGroupState(state);
  const isResynced = isResyncAssumed(policy, group, suspicion.sinceMs);
  if (synced.length === 0 && !isOut && group.resync !== null && !isResynced)
    return because('another member has just left');
  if (isOut && backups === 'unsynced') return because('it left the cluster while another member had failed');
  const risk = otherLoss ?? (failing && `${failing.instanceId} is not healthy either`);
  const isAlone = !failing && isResynced;
  return risk === undefined || isAlone ? null : because(risk);
};

/** Members that keep recovering prolong the wait for a last copy to at most this multiple of `lastCopyWait`. */
const WAITS_MAX = 3;

/** When a failed member has had its time to return. The recovery of another member suggests that this one follows. */
export const lastCopyWaitEndOf = ({ policy, state, facts }: Assessment, { suspicion }: MemberFacts): number => {
  const { nodes } = activeGroupState(state);
  const sinceMs = suspicion?.sinceMs ?? Infinity;
  const recoveries = facts.cluster.majority.flatMap((id) => {
    const { worksSinceMs = null, uuidSinceMs = 0 } = nodes[id] ?? {};
    return worksSinceMs !== null && uuidSinceMs < sinceMs ? worksSinceMs : [];
  });
  return Math.min(
    Math.max(sinceMs, ...recoveries) + policy.lastCopyWaitMs,
    sinceMs + WAITS_MAX * policy.lastCopyWaitMs,
  );
};

/** The longest wait for new backups. If they stay out of sync, they have a page of their own before it ends. */
export const BACKUPS_AWAITED_MS = 300_000;

/**
 * Whether the cluster has kept a copy of everything that the member holds. The member that a majority restart keeps is
 * the survivors' only backup, until they have made others.
 */
const isHarmless = ({ state, cluster }: Assessment, instanceId: InstanceId): boolean =>
  quarantineOf(state, instanceId)?.isOfMajority === true
    ? cluster.core.length > 1 && areBackupsInSync(activeGroupState(state)) && !isLossMeasured(state)
    : copiedLeaversOf(state).includes(instanceId);

const isLossMeasured = (state: State): boolean => lostPartitionsOf(state.summary?.measurement).lost > 0;

/** Whether a survivor of a hung majority serves, or may only be pausing. */
const hasSurvivor = ({ state, nodes, observation }: Assessment): boolean =>
  nodes.some(
    ({ instanceId, suspicion, facts }) =>
      facts.mayBeRunning &&
      facts.slot !== null &&
      !isRestarting(state, instanceId) &&
      quarantineOf(state, instanceId) === undefined &&
      observation.nowMs < (suspicion?.ripeAtMs ?? Infinity),
  );

/** Whether AWS is taking every healthy member away, and their copies with them. */
const areAllDeparting = ({ cluster, facts }: Assessment): boolean =>
  cluster.core.length > 0 && cluster.core.every((id) => (facts.members.get(id)?.departsAtMs ?? null) !== null);

/** Nothing was lost with the quarantined member, but some entries have a single copy until the others have made backups. */
export const awaitsBackupsWithout = (situation: Assessment, instanceId: InstanceId): boolean => {
  const { state, cluster, observation } = situation;
  const { startedAtMs = -Infinity, isOfMajority = false } = quarantineOf(state, instanceId) ?? {};
  // A member that is left alone makes no backups, unless its peer is being restarted.
  const areBackupsComing = isOfMajority
    ? hasSurvivor(situation) && !isLossMeasured(state) && !isHarmless(situation, instanceId)
    : isHarmless(situation, instanceId) && cluster.core.length > 1 && !areBackupsInSync(activeGroupState(state));
  return areBackupsComing && observation.nowMs - startedAtMs < BACKUPS_AWAITED_MS;
};

/**
 * The last-copy rule (I13) for an unresponsive member: only a person ends it. The gate applies this to every action.
 * Once its wait is over, the member is quarantined instead.
 */
export const blocksSilentLastCopy = (situation: Assessment, member: MemberFacts): readonly SafetyBlock[] => {
  const { instanceId } = member;
  const reason = lastCopyReasonOf(situation, member);
  const isDispensable =
    reason === null &&
    isHarmless(situation, instanceId) &&
    !awaitsBackupsWithout(situation, instanceId) &&
    !areAllDeparting(situation);
  const isHeld = member.mayBeRunning && !isDispensable;
  if (isHeld && quarantineOf(situation.state, instanceId) !== undefined)
    return [{ ...blockedUnlessEvicted('I13', `${instanceId} is in quarantine`, instanceId), code: 'quarantined' }];
  if (reason === null) return [];
  const untilMs = lastCopyWaitEndOf(situation, member);
  // Without a healthy member, no quarantine follows the wait.
  return situation.observation.nowMs < untilMs && situation.facts.cluster.majority.length > 0
    ? [{ ...blockedUnlessEvicted('I13', reason, instanceId, untilMs), code: 'awaited' }]
    : [blockedUnlessEvicted('I13', reason, instanceId)];
};

/** The same wait for an automatic failover or rebuild, which gives up on all failed members at once. */
export const blocksFailoverOfLastCopy = (situation: Assessment): readonly SafetyBlock[] => {
  const [last] = situation.nodes
    .filter(({ instanceId }) => quarantineOf(situation.state, instanceId) === undefined)
    .map(({ facts }) => ({ reason: lastCopyReasonOf(situation, facts), untilMs: lastCopyWaitEndOf(situation, facts) }))
    .filter(({ reason }) => reason !== null)
    .toSorted((a, b) => b.untilMs - a.untilMs);
  return last === undefined || situation.observation.nowMs >= last.untilMs
    ? []
    : [withOverride(blockedBy('I13', `${last.reason}, so the recovery waits`, null, last.untilMs), 'failover')];
};

/** Whether the member is within its wait for a last copy, while the others have quorum. */
export const isAwaitedLastCopy = (situation: Assessment, member: MemberFacts): boolean =>
  situation.facts.cluster.canServe && blocksSilentLastCopy(situation, member).some(({ code }) => code === 'awaited');
