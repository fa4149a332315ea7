/** The rules for a silent member that may hold the last copy of some data. It cannot hand that data over, but it may come back. */
import { type Assessment, blockedBy, blockedUnlessEvicted, type SafetyBlock } from '../model/actions.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import { evictionsOf, type State } from '../model/state.ts';
import type { MemberFacts } from './facts/facts.ts';
import { lastCopyRisk, otherLoss } from './last-copy.ts';

const needsRecheck = (situation: Assessment, member: MemberFacts): boolean =>
  member.isSilent && lastCopyRisk(situation, member) !== null;

/**
 * I2: the member has been asked with a long deadline (diagnosis/late-responses.ts). A quorum that has dropped the member has already waited
 * for a whole heartbeat timeout, and may split during a further wait (docs/adr/0019). Recordings of earlier versions have no rechecks.
 */
export const blocksUntilRechecked = (situation: Assessment, member: MemberFacts): readonly SafetyBlock[] => {
  const { instanceId, wasRechecked, droppedBy, backups } = member;
  if (situation.observation.rechecks === undefined || wasRechecked) return [];
  const hasBackups = backups === 'synced' && otherLoss(situation, member, droppedBy) === null;
  if (droppedBy.length > 0 && hasBackups) return [];
  const reason = `${instanceId} may hold the only copy of some data, and is being asked again with a longer deadline`;
  return needsRecheck(situation, member) ? [blockedBy('I2', reason, instanceId)] : [];
};

/** Records the members that the loop asks again: also those of a group that a failover has left, until its fate is decided. */
export const withRechecksDue = (situation: Assessment, planned: State): State => {
  const { rechecksDue: _, ...state } = planned;
  const { failover, sides } = state;
  const isKilled = (instanceId: InstanceId): boolean =>
    evictionsOf(state).some((each) => each.instanceId === instanceId && each.confirmedAtMs !== null);
  const active = situation.nodes
    .filter(({ facts }) => needsRecheck(situation, facts) && !isKilled(facts.instanceId))
    .map(({ instanceId }) => instanceId);
  const left = Object.entries(failover?.phase === 'drain' ? sides[failover.from].nodes : {})
    .filter(([, { failingSinceMs, rechecks }]) => failingSinceMs !== null && rechecks !== undefined)
    .map(([instanceId]) => instanceId);
  const due = [...new Set([...active, ...left])];
  return due.length === 0 ? state : { ...state, rechecksDue: due };
};

/** I13 with `prefer: data`: members that fail together may only be cut off, so none of them is evicted while the cluster lists it. */
export const blocksSilentLastCopy = (situation: Assessment, member: MemberFacts): readonly SafetyBlock[] => {
  const { policy, facts } = situation;
  const { instanceId, suspicion, isResponsive, isListed, mayBeRunning } = member;
  const isCovered = suspicion?.evidence === 'silence' && !isResponsive && isListed && mayBeRunning;
  if (policy.prefer !== 'data' || !isCovered) return [];
  const failing = [...facts.members.values()].find(
    (other) => other !== member && other.isListed && other.suspicion !== null,
  );
  const risk = otherLoss(situation, member) ?? (failing && `${failing.instanceId} fails too`);
  if (risk === undefined) return [];
  const reason = `${instanceId} is silent and may hold the only copy of some data (${risk}), and the fleets file says prefer: data`;
  return [blockedUnlessEvicted('I13', reason, instanceId)];
};
