/**
 * Emulates the delay with which a deregistration reaches the load balancer's nodes. Each target has its own timer, and
 * other configuration changes are not delayed.
 */
import type { BalancerSpec } from '../../run/interfaces.ts';
import { activeTargets, targetKey } from './health.ts';

export interface Lag {
  /** Takes note of a new configuration. @returns the targets that it registers again, by `targetKey` */
  note(spec: BalancerSpec): readonly string[];
  /**
   * Returns the configuration as the load balancer's nodes see it, in which a target whose deregistration has not
   * arrived yet is not draining.
   */
  asKnown(spec: BalancerSpec): BalancerSpec;
}

const activeKeys = (spec: BalancerSpec): readonly string[] =>
  spec.targetGroups.flatMap((group) => activeTargets(group).map((target) => targetKey(group.arn, target)));

/** @param onLagOver called when the lag of a target has ended */
export const createLag = (lagMs: number, onLagOver: () => void): Lag => {
  const everActive = new Set<string>();
  const lagging = new Map<string, NodeJS.Timeout>();
  let active: ReadonlySet<string> = new Set();

  const endLag = (key: string): void => {
    clearTimeout(lagging.get(key));
    lagging.delete(key);
  };
  const beginLag = (key: string): void => {
    const over = (): void => {
      endLag(key);
      onLagOver();
    };
    if (lagMs > 0) lagging.set(key, setTimeout(over, lagMs));
  };

  return {
    note: (spec) => {
      const before = active;
      active = new Set(activeKeys(spec));
      for (const key of before) if (!active.has(key)) beginLag(key);
      const returned = [...active].filter((key) => everActive.has(key) && !before.has(key));
      for (const key of returned) endLag(key);
      for (const key of active) everActive.add(key);
      return returned;
    },
    asKnown: (spec) => ({
      ...spec,
      targetGroups: spec.targetGroups.map((group) => {
        const late = group.targets.filter((target) => lagging.has(targetKey(group.arn, target)));
        const draining = group.draining.filter((id) => !late.some((each) => each.instanceId === id));
        return { ...group, draining };
      }),
    }),
  };
};
