/** Times the termination of an instance, because AWS does not say when it began. */

import { isDraining } from '../facts/instance.ts';
import { INVENTORY_MAX_AGE_MS, type Instance } from '../model/observed/inventory.ts';
import type { MemberState } from '../model/stored/group.ts';

/** A member that was healthy in the last tick was in service in that tick's inventory. Of any other, that is not known. */
export const drainingAfter = (
  instance: Instance,
  { drainingSinceMs, condition }: MemberState,
  lastTickMs: number,
): Pick<MemberState, 'drainingSinceMs'> =>
  isDraining(instance) && drainingSinceMs === undefined
    ? { drainingSinceMs: condition === 'Healthy' ? lastTickMs - INVENTORY_MAX_AGE_MS : 0 }
    : {};
