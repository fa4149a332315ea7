/**
 * Supports fleets that get a new Auto Scaling group with each deployment. Such a fleet selects its groups by tag, and
 * Quorate follows the one that receives traffic. The state names the single group that is monitored and acted on.
 * Quorate changes over to another group only while no action is in progress, or when the monitored group has been
 * deleted.
 */
import { blockedBy, type SafetyBlock } from './model/actions.ts';
import type { Fallible } from './model/observed/fallible.ts';
import { isSame } from './model/observed/identity.ts';
import type { Inventory } from './model/observed/inventory.ts';
import type { State } from './model/state.ts';
import { type Eviction, evictionStepOf } from './model/stored/eviction.ts';
import { EMPTY_GROUP_STATE } from './model/stored/group.ts';
import { type Operation, operationsOf } from './operations.ts';

/** What the inventory reader needs to know in order to choose the group. */
export interface Followed {
  readonly group: string;
  /** No action is in progress, so the reader may change over to the group that receives traffic. */
  readonly mayLeave: boolean;
  /** Quorate itself is emptying the group, so a lack of traffic does not mean that it was replaced. */
  readonly isRebuilding: boolean;
}

export const followedIn = (state: State): Followed | undefined =>
  state.following && {
    group: state.following.group,
    mayLeave:
      !operationsOf(state).some(delaysChangeover) &&
      state.fences.length === 0 &&
      (state.still?.processes.length ?? 0) === 0,
    isRebuilding: state.failover !== null,
  };

/** Whether a changeover would leave this operation half done, for example with a member that is killed but not started. */
const delaysChangeover = ({ kind, record }: Operation): boolean => {
  switch (kind) {
    case 'failover':
    case 'replacement':
    case 'witnessedKill':
      return true;
    case 'eviction':
      return record.confirmedAtMs !== null && !isOnlyDraining(record);
    case 'restart':
      return record.phase !== 'join' && record.phase !== 'rejoined';
    // These two only protect the data of a group that no longer receives traffic.
    case 'handover':
    case 'refreshHold':
      return false;
  }
};

/**
 * Whether the eviction only waits for Auto Scaling to drain and terminate the instance. That can take minutes, so it
 * does not delay the changeover: the group that receives traffic must not go unmonitored for that long.
 */
const isOnlyDraining = (eviction: Eviction): boolean =>
  eviction.evictedAtMs !== null && evictionStepOf(eviction, 'replace')?.outcome === 'done';

/** Whether the traffic clearly goes to a different group than the one that this inventory describes. */
export const hasTrafficLeft = (inventory: Fallible<Inventory>): boolean => {
  const following = inventory.ok ? inventory.value.following : undefined;
  return following?.traffic.ok === true && following.traffic.value !== following.group;
};

/**
 * Blocks all actions under the insufficient-evidence rule (I2) while it is unclear which group receives traffic,
 * because any action might disturb a deployment.
 */
export const blocksUnclearGroup = (inventory: Fallible<Inventory>): readonly SafetyBlock[] => {
  const traffic = inventory.ok ? inventory.value.following?.traffic : undefined;
  return traffic?.ok === false ? [blockedBy('I2', traffic.error)] : [];
};

/**
 * Builds the state's `following` record: the monitored group, and any reason to doubt that it is the right one. Returns
 * `undefined` if the fleets file names the group instead of selecting it by tag.
 */
export const followingOf = ({ following }: Inventory): State['following'] => {
  if (following === undefined) return undefined;
  const { group, traffic } = following;
  if (!traffic.ok) return { group, doubt: `${traffic.error}, so Quorate takes no action` };
  const waiting = `${traffic.value} receives the traffic, but is not monitored until the action in ${group} has ended`;
  return { group, doubt: traffic.value === group ? null : waiting };
};

/** Records the group that the inventory describes. After a changeover, the state describes the new group from scratch. */
export const withFollowedGroup = (stored: State, inventory: Fallible<Inventory>): State => {
  if (!inventory.ok) return stored;
  const following = followingOf(inventory.value);
  const { following: known, ...state } = stored;
  if (following === undefined) return known === undefined ? stored : state;
  if (known !== undefined && known.group !== following.group) return { ...forNewGroup(state), following };
  return { ...(hasTrafficLeft(inventory) ? withoutRegistrations(state) : state), following };
};

/**
 * Forgets the deregistered members of a group that has lost the traffic, so that Quorate does not register them again
 * when they recover. The old and the new group may share a target group, where such a member would serve the previous
 * release.
 */
const withoutRegistrations = (state: State): State => {
  const { evictions, retirement } = state;
  const isKept = (eviction: Eviction): boolean =>
    eviction.confirmedAtMs !== null || (retirement !== null && isSame(retirement)(eviction));
  return { ...state, aside: [], evictions: evictions.filter(isKept) };
};

/**
 * Resets the state for a newly followed group. Rate limits and boot times describe the whole fleet, and are kept.
 * Actions in progress are dropped; there can be any only if the previous group was deleted.
 */
const forNewGroup = (state: State): State => {
  const {
    asked: _asked,
    failedLaunches: _failedLaunches,
    restarts: _restarts,
    exits: _exits,
    summary: _summary,
    ...kept
  } = state;
  const blue = { ...EMPTY_GROUP_STATE, boots: state.sides.blue.boots };
  return {
    ...kept,
    sides: { blue, green: EMPTY_GROUP_STATE },
    aside: [],
    evictions: [],
    fences: [],
    retirement: null,
    failover: null,
    still: null,
    orders: state.orders.map((order) =>
      order.status === 'accepted' ? { ...order, status: 'done', detail: 'a deployment replaced the group' } : order,
    ),
  };
};
