/** Members whose instance EC2 has terminated, or that the inventory leaves out. */

import { type Address, type InstanceId, type Inventory, isReused } from '../observation.ts';
import type { Policy } from '../policy.ts';
import { GONE_AFTER_MS, type NodeMemory, type SideMemory } from '../side.ts';
import type { Diagnosis } from '../state.ts';
import { STOPPED_TIMERS } from './timers.ts';

/**
 * Members whose instance is gone but that the core still lists: no connection broke (the power was cut), so the core waits for its
 * heart-beat time-out, and every call that needs the ghost's data waits with it.
 *
 * A ghost is never taken from a member's list: it must be an instance that EC2 reported before, under the address that EC2 gave it,
 * and that address must not belong to another instance now (I12).
 */
interface Ghost {
  readonly instanceId: InstanceId;
  readonly memory: NodeMemory;
}

export const ghostsOf = (
  { nodes }: SideMemory,
  inventory: Inventory,
  listed: ReadonlySet<Address>,
): readonly Ghost[] => {
  const present = new Map(inventory.instances.map((each) => [each.instanceId, each]));
  return Object.entries(nodes).flatMap(([instanceId, memory]) => {
    const isListed = memory.hasWorked && listed.has(memory.address);
    if (!isListed || isReused(inventory, { ...memory, instanceId })) return [];
    const isTerminated =
      present.get(instanceId)?.ec2State === 'terminated' || inventory.departed.includes(instanceId);
    const isMissing =
      !present.has(instanceId) &&
      inventory.unread?.includes(instanceId) !== true &&
      inventory.outside?.includes(instanceId) !== true &&
      memory.missingSinceMs !== null &&
      inventory.readAtMs - memory.missingSinceMs >= GONE_AFTER_MS;
    return isTerminated || isMissing ? [{ instanceId, memory }] : [];
  });
};

export const diagnoseGhost = (
  policy: Policy,
  { instanceId, memory }: Ghost,
  nowMs: number,
): Diagnosis => {
  // It has hurt the others since it fell silent, before EC2 reported it as gone.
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
 * Instances that the inventory leaves out. A reading may be stale, so they are remembered, seat and all,
 * until readings this far apart agree; those that it reports as not read, for as long as it does; and a member that runs outside the
 * group, for as long as the core waits for it.
 */
export const missingNodes = (
  { nodes }: SideMemory,
  { instances, unread = [], outside = [], readAtMs }: Inventory,
  listed: ReadonlySet<Address>,
): readonly (readonly [InstanceId, NodeMemory])[] => {
  const present = new Set(instances.map(({ instanceId }) => instanceId));
  return Object.entries(nodes)
    .filter(([id]) => !present.has(id))
    .map(([id, node]) => {
      const missingSinceMs = unread.includes(id) ? readAtMs : (node.missingSinceMs ?? readAtMs);
      return [id, { ...node, ...STOPPED_TIMERS, missingSinceMs }] as const;
    })
    .filter(
      ([id, { address, missingSinceMs }]) =>
        readAtMs - missingSinceMs < GONE_AFTER_MS || (outside.includes(id) && listed.has(address)),
    );
};
