/** Tracks members whose instance EC2 has terminated, or that are missing from the inventory. */

import { instanceStateOf, isInstanceGone } from '../facts/instance.ts';
import type { Diagnosis } from '../model/diagnosis.ts';
import type { Address, InstanceId } from '../model/observed/identity.ts';
import { type Inventory, isReused } from '../model/observed/inventory.ts';
import { GONE_AFTER_MS, type GroupState, type MemberState } from '../model/stored/group.ts';
import type { Policy } from '../policy.ts';
import { STOPPED_TIMERS } from './timers.ts';

/**
 * A member whose instance is gone, but that the cluster still lists. No connection was closed (after a power loss, for
 * example), so the cluster waits for the heartbeat timeout, and so does every request that needs the member's data.
 *
 * A ghost is never derived from a member list alone. It must be an instance that EC2 reported earlier, at the address
 * that EC2 gave, and that address must not belong to another instance now (I12).
 */
export interface Ghost {
  readonly instanceId: InstanceId;
  readonly memory: MemberState;
}

export const ghostsOf = ({ nodes }: GroupState, inventory: Inventory, listed: ReadonlySet<Address>): readonly Ghost[] =>
  Object.entries(nodes)
    .filter(([, { hasWorked, address }]) => hasWorked && listed.has(address))
    .filter(([id, memory]) => isInstanceGone(instanceStateOf({ ok: true, value: inventory }, id, memory)))
    .filter(([instanceId, { address }]) => !isReused(inventory, { instanceId, address }))
    .map(([instanceId, memory]) => ({ instanceId, memory }));

export const diagnoseGhost = (policy: Policy, { instanceId, memory }: Ghost, nowMs: number): Diagnosis => {
  // The member has affected the cluster since it stopped answering, which is before EC2 reported it as gone.
  const goneSinceMs = memory.condition === 'Ghost' ? memory.conditionSinceMs : nowMs;
  const sinceMs = memory.failingSinceMs ?? goneSinceMs;
  return {
    instanceId,
    address: memory.address,
    condition: 'Ghost',
    suspicion: {
      evidence: 'fault',
      sinceMs,
      ripeAtMs: sinceMs + policy.faultToleranceMs,
      cause: 'is gone',
    },
    because: 'has no instance any more, but is still a cluster member',
    hostSilent: true,
  };
};

/**
 * Formerly healthy members whose instance is still running, but is no longer listed by the Auto Scaling group. They are
 * not probed, and may still be healthy.
 */
export const unprobedMembers = (nodes: GroupState['nodes'], { outside = [] }: Inventory): readonly InstanceId[] =>
  outside.filter((id) => nodes[id]?.hasWorked === true);

/**
 * Returns the instances that are missing from the inventory but stay in the state, and so keep their member slots. One
 * inventory may be stale, so an instance is forgotten only after it has been missing for `GONE_AFTER_MS`. It is also
 * kept while Auto Scaling lists it but EC2 does not describe it (`unread`), and while it runs outside the group, unless
 * a healthy cluster no longer lists it.
 */
export const missingNodes = (
  { nodes }: GroupState,
  { instances, quarantined = [], unread = [], outside = [], readAtMs }: Inventory,
  listed: ReadonlySet<Address>,
): readonly (readonly [InstanceId, MemberState])[] => {
  const present = new Set([...instances, ...quarantined].map(({ instanceId }) => instanceId));
  return Object.entries(nodes)
    .filter(([id]) => !present.has(id))
    .map(([id, node]) => {
      const missingSinceMs = unread.includes(id) ? readAtMs : (node.missingSinceMs ?? readAtMs);
      return [id, { ...node, ...STOPPED_TIMERS, missingSinceMs }] as const;
    })
    .filter(
      ([id, { address, missingSinceMs, hasWorked }]) =>
        readAtMs - missingSinceMs < GONE_AFTER_MS ||
        (outside.includes(id) && (listed.has(address) || (hasWorked && listed.size === 0))),
    );
};
