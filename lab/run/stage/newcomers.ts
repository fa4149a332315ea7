/** Instances that were launched since the fault, and when the first of them joined the cluster. */
import type { Instance } from '../../aws/ec2/instance.ts';
import type { Stage } from './stage.ts';

export interface Newcomer {
  readonly instance: Instance;
  /** When the lab first saw the instance. */
  readonly sinceMs: number;
  /** When the lab first saw the instance's member in the cluster. */
  readonly workedAtMs: number;
}

export interface Newcomers {
  /** Records new instances; called repeatedly. */
  look(): void;
  /** The new instances' ids, in launch order. */
  ids(): readonly string[];
  /**
   * Returns the first new instance that joined after the last fault, or else the first that joined before it, or `null`
   * if none has joined.
   */
  working(): Newcomer | null;
}

/**
 * Tracks the instances that are launched after this call.
 * @param onNew called once for each new instance
 */
export const watchNewcomers = ({ region, truth, routing }: Stage, onNew: (instance: Instance) => void): Newcomers => {
  const veterans = new Set(region.instances.all());
  const newcomers = new Map<Instance, number>();
  let working: Newcomer | null = null;
  /** Instances that had already joined when first seen, because they replaced an earlier victim. */
  const early = new Map<Instance, Newcomer>();
  /**
   * Whether the instance has joined its group's cluster. In a group without traffic, this requires that all members
   * have joined, because each member starts as a cluster of its own.
   */
  const isIn = ({ group, address }: Instance): boolean => {
    const cluster = truth.cluster(group);
    const wanted = region.scaling.groups.get(group ?? '')?.desired ?? 0;
    const isWhole = group === routing.now() || cluster.length >= wanted;
    return isWhole && cluster.includes(address);
  };
  return {
    look: () => {
      for (const instance of region.instances.all()) {
        if (veterans.has(instance) || newcomers.has(instance)) continue;
        const sinceMs = Date.now();
        newcomers.set(instance, sinceMs);
        if (isIn(instance)) early.set(instance, { instance, sinceMs, workedAtMs: sinceMs });
        onNew(instance);
      }
      for (const [instance, sinceMs] of newcomers) {
        if (isIn(instance) && !early.has(instance)) {
          working ??= { instance, sinceMs, workedAtMs: Date.now() };
        }
      }
    },
    ids: () => [...newcomers.keys()].map(({ id }) => id),
    working: () => working ?? [...early.values()].at(0) ?? null,
  };
};
