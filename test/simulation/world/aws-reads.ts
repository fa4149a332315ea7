/** What Quorate's adapters in src/aws return when AWS throttles one read, or answers it too late. */
import type { Fallible } from '../../../src/core/model/observed/fallible.ts';
import type { Instance, Inventory } from '../../../src/core/model/observed/inventory.ts';
import type { AwsRead } from './faults.ts';
import type { Truth } from './world.ts';

/** The deadlines of src/aws/inventory/inventory.ts, for the whole inventory and for each of its optional reads. */
const REQUIRED_DEADLINE_MS = 4_000;
const OPTIONAL_DEADLINE_MS = 1_500;

export const THROTTLED = { ok: false, error: 'Throttling' } as const;

const withInstances =
  (change: (instance: Instance) => Instance) =>
  (inventory: Inventory): Inventory => ({ ...inventory, instances: inventory.instances.map(change) });

const REFRESH_UNKNOWN = {
  kind: 'instanceRefresh',
  detail: 'whether an instance refresh is under way is not known: Throttling',
} as const;

/** For each optional read, the inventory without its answer. The cached reads are taken to have nothing cached. */
const WITHOUT: Readonly<Partial<Record<AwsRead, (inventory: Inventory) => Inventory>>> = {
  targetHealth: (inventory) =>
    inventory.hasTargetGroup
      ? withInstances(({ isTargetSilent: _silent, ...instance }) => ({ ...instance, target: 'unread' }))(inventory)
      : inventory,
  agents: withInstances((instance) => ({ ...instance, agentOnline: null })),
  impairments: withInstances((instance) => ({ ...instance, impairments: [], areImpairmentsUnread: true })),
  refreshes: ({ refresh: _refresh, otherActors, ...inventory }) => ({
    ...inventory,
    otherActors: [REFRESH_UNKNOWN, ...otherActors.filter(({ kind }) => kind !== 'instanceRefresh')],
  }),
  balancerAddresses: (inventory) => ({ ...inventory, balancerAddresses: null, mayRegisterSlowly: true }),
  crossZone: (inventory) => ({ ...inventory, isZonal: true }),
  deregistrationDelay: ({ deregistrationDelayMs: _delayMs, ...inventory }) => inventory,
  scalingActivities: ({ scaling: _scaling, ...inventory }) => inventory,
};

export const isUnread = (truth: Truth, read: AwsRead): boolean =>
  truth.lasting('unread').some((each) => each.read === read);

export const withoutUnread = (truth: Truth, inventory: Fallible<Inventory>): Fallible<Inventory> => {
  if (isUnread(truth, 'group')) return THROTTLED;
  if (!inventory.ok) return inventory;
  const value = truth.lasting('unread').reduce((left, { read }) => WITHOUT[read]?.(left) ?? left, inventory.value);
  return { ok: true, value };
};

/** How long the inventory waits for its late reads; 0 if none is late. */
export const inventoryDelayMs = (truth: Truth): number => {
  const late = truth.lasting('unread').filter(({ as }) => as === 'late');
  if (late.some(({ read }) => read === 'group')) return REQUIRED_DEADLINE_MS;
  return late.some(({ read }) => read in WITHOUT) ? OPTIONAL_DEADLINE_MS : 0;
};
