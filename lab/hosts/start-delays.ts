/** How long each host takes to start its service under the conditions of a run. */
import type { Conditions } from '../run/conditions.ts';

export interface StartDelays {
  /** The time from power-on until init starts the systemd unit. */
  readonly unitMs: number;
  /** The application's extra startup time at its first start after power-on. */
  readonly firstStartMs: number;
  /** The application's extra startup time at each later start. */
  readonly restartMs: number;
}

export const NO_DELAYS: StartDelays = { unitMs: 0, firstStartMs: 0, restartMs: 0 };

/**
 * Assigns start delays to hosts. The initial hosts represent a fleet that has run for days, so their first start has no
 * delay. `instanceBootMs` applies only to a launch, not to a reboot.
 * @param firstHosts how many hosts the run begins with
 * @returns a function to call at each power-on
 */
export const createStartDelays = (
  { instanceBootMs, appStartMs }: Conditions,
  firstHosts: number,
): ((instanceId: string) => StartDelays) => {
  const launched = new Set<string>();
  return (instanceId) => {
    const isLaunch = !launched.has(instanceId);
    launched.add(instanceId);
    if (isLaunch && launched.size <= firstHosts) return { ...NO_DELAYS, restartMs: appStartMs };
    return {
      unitMs: isLaunch ? instanceBootMs : 0,
      firstStartMs: appStartMs,
      restartMs: appStartMs,
    };
  };
};
