/** Runs a watchdog on every host of a run, and reads what the watchdogs killed. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { killTimesIn, type Page, type WatchdogName, watchdogCommandOf } from '../../hosts/watchdog.ts';
import type { Truth } from '../../measure/measure.ts';
import type { Stage } from './stage.ts';

const LOOK_EVERY_MS = 500;

/**
 * Starts a watchdog on each host that is on, and on each that boots later.
 * @returns a function after which no further watchdog is started. The running ones end with their hosts.
 */
export const startWatchdogs = (
  { region, hypervisor }: Stage,
  name: WatchdogName,
  health: Omit<Page, 'address'>,
): (() => void) => {
  const guarded = new Set<string>();
  const guard = async (instanceId: string, address: string): Promise<void> => {
    guarded.add(instanceId);
    const command = watchdogCommandOf(name, { ...health, address });
    // The command ends when its host is off. After a reboot, the host needs a new watchdog.
    await hypervisor.exec(instanceId, command, new AbortController().signal).catch(() => {});
    guarded.delete(instanceId);
  };
  const look = (): void => {
    for (const { id, address } of region.instances.all()) {
      if (hypervisor.isOn(id) && !guarded.has(id)) void guard(id, address);
    }
  };
  look();
  const timer = setInterval(look, LOOK_EVERY_MS);
  return () => clearInterval(timer);
};

/** @param logs the run's log folder, in which a host that never booted has no file */
export const watchdogKills = async (instanceIds: readonly string[], logs: string): Promise<Truth['removals']> => {
  const kills = instanceIds.map(async (instanceId) => {
    const log = await readFile(join(logs, `${instanceId}.log`), 'utf8').catch(() => '');
    return killTimesIn(log).map((atMs) => ({ what: 'killed' as const, instanceId, atMs }));
  });
  return (await Promise.all(kills)).flat();
};
