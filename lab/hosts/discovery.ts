/**
 * What DescribeInstances would return to a member during discovery: all running instances, or those with one Auto
 * Scaling group's tag, as the `hazelcast-aws` plug-in filters them. The lists are files with one address per line,
 * visible to every host.
 */
import { mkdir, rename, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { HostSpec } from '../run/interfaces.ts';

/** The folder of the discovery lists. Its path is the same in the lab and on every host. */
export const DISCOVERY = '/run/lab/discovery';

/**
 * Returns the path of a group's address list, relative to `DISCOVERY`.
 * @param group `null` for the list of all running instances
 */
export const listFor = (group: string | null): string => (group === null ? 'running' : join('groups', group));

/** @returns a function that publishes the running hosts. Each file is replaced atomically. */
export const createDiscovery = (): ((running: readonly HostSpec[]) => Promise<void>) => {
  const groups = new Set<string>();
  return async (running) => {
    for (const { group } of running) if (group != null) groups.add(group);
    await replace(listFor(null), running);
    // Every group seen so far is rewritten, so that a group without instances does not keep a stale list.
    for (const name of groups) {
      await replace(
        listFor(name),
        running.filter(({ group }) => group === name),
      );
    }
  };
};

const replace = async (name: string, specs: readonly HostSpec[]): Promise<void> => {
  const file = join(DISCOVERY, name);
  await mkdir(dirname(file), { recursive: true });
  await writeFile(`${file}.new`, specs.map(({ address }) => `${address}\n`).join(''));
  await rename(`${file}.new`, file);
};
