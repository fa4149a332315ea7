/** The rules for a silent member that may hold the last copy of some data. It cannot hand that data over, but it may come back. */
import { type Assessment, blockedBy, blockedUnlessEvicted, type SafetyBlock } from '../model/actions.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import { evictionsOf, type State } from '../model/state.ts';
import type { MemberFacts } from './facts/facts.ts';
import { lastCopyRisk, otherLoss } from './last-copy.ts';

const needsRecheck = (situation: Assessment, member: MemberFacts): boolean =>
  member.isSilent && lastCopyRisk(situation, member) !== null;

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
  const hasBackups = backups === 'synced' && otherLoss(situation, member, droppedBy) === null;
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

/**
 * The last-copy rule (I13) with `prefer: data`: when several members fail together, they may only be cut off by the
 * network. So none of them is evicted while the cluster still lists it.
 */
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
