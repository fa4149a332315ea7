/**
 * The waits that three counted copies, or the profile `fast`, shorten for one sick member among healthy peers (docs/adr/0035). A wrong diagnosis
 * then costs that member, but no data. A fleet in doubt keeps the usual waits.
 */

import { getsTraffic } from '../facts/targets.ts';
import type { Assessment } from '../model/actions.ts';
import { type InstanceId, isSame } from '../model/observed/identity.ts';
import { activeGroupState } from '../model/state.ts';
import { hasRecentFailures, type MemberState } from '../model/stored/group.ts';
import type { Policy } from '../policy.ts';
import { areBackupsInSync, backupsOf } from './backups.ts';

/**
 * Whether the fleet can spare this member: every entry has a counted copy, every peer serves in time, and there is no
 * load or deployment. It reads only stored records, because the tolerance is chosen before this tick's facts exist.
 */
export const mayShortenWaits = (
  { policy, state, observation: { inventory } }: Pick<Assessment, 'policy' | 'state' | 'observation'>,
  instanceId: InstanceId,
): boolean => {
  if (policy.witnessedToleranceMs === undefined || policy.restart !== true || policy.prefer === 'data') return false;
  if (!inventory.ok || inventory.value.otherActors.length > 0 || state.applicationRemedies?.load !== undefined)
    return false;
  const group = activeGroupState(state);
  const { instances } = inventory.value;
  const serves = (id: InstanceId): boolean => {
    const [peer, instance] = [group.nodes[id], instances.find(isSame({ instanceId: id }))];
    return peer !== undefined && isSteady(peer) && instance !== undefined && getsTraffic(instance, instances) === 'yes';
  };
  return (
    areBackupsInSync(group) &&
    (backupsOf(group).copies ?? 0) > 1 &&
    group.seats.every((slot) => slot.instanceId === instanceId || (slot.instanceId !== null && serves(slot.instanceId)))
  );
};

const isSteady = (member: MemberState): boolean =>
  member.worksSinceMs !== null &&
  !hasRecentFailures(member) &&
  (member.late ?? member.slowCheck ?? member.checkFailure) === undefined;

const PROBERS = 2;

/** Whether both probers have found all of the member's partitions stalled, in the last round and an earlier one. */
export const isFullyStalled = ({ streaks }: Pick<MemberState, 'streaks'>): boolean =>
  Object.values(streaks).filter(({ stall }) => stall?.seenAtMs != null && (stall.allMs ?? 0) > 0).length >= PROBERS;

/** A kill takes effect this long after it is sent: 1.5 s for SSM, and 0.5 s for the evidence. */
const KILL_TAKES_MS = 2_000;

/**
 * The tolerance after which a stalled member's kill is sent, so that it lands when `faultToleranceMs` ends. A host cannot
 * see a stall, so the final check is the last witness. It never comes before the short tolerance.
 */
export const stallToleranceMs = ({ faultToleranceMs, witnessedToleranceMs = Infinity }: Policy): number =>
  Math.min(faultToleranceMs, Math.max(witnessedToleranceMs, faultToleranceMs - KILL_TAKES_MS));

/** The time for which a load balancer is assumed to keep sending requests to a deregistered target (lab/differences.md). */
export const SHORT_DRAIN_MS = 5_000;
