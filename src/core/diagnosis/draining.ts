/** Times the termination of an instance, because AWS does not say when it began. */

import { isDraining } from '../facts/instance.ts';
import { INVENTORY_MAX_AGE_MS, type Instance } from '../model/observed/inventory.ts';
import type { GroupState, MemberState } from '../model/stored/group.ts';

/**
 * Only a member that the last tick saw serving has a whole deregistration delay ahead. Any other may have begun to drain
 * long ago, or have nothing to drain.
 */
export const drainingAfter = (
  instance: Instance,
  { drainingSinceMs, condition, noTraffic }: MemberState,
  { cluster, lastTickMs }: GroupState,
): Pick<MemberState, 'drainingSinceMs'> => {
  if (!isDraining(instance) || drainingSinceMs !== undefined) return {};
  const wasServing = cluster !== 'Blind' && cluster !== 'Unknown' && condition === 'Healthy' && noTraffic == null;
  return { drainingSinceMs: wasServing ? lastTickMs - INVENTORY_MAX_AGE_MS : 0 };
};
