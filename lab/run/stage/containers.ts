/**
 * Checks the logs of container hosts for signs that the sidecar container was touched (hosts/bin/dockerd and
 * host/bin/docker).
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Stage } from './stage.ts';

export const containerProblems = async ({ region }: Stage, logs: string): Promise<readonly string[]> => {
  const problems = region.instances.all().map(async ({ id }) => {
    // An instance that was launched at the end of the run has no log yet.
    const log = await readFile(join(logs, `${id}.log`), 'utf8').catch(() => '');
    return log.includes('sidecar: touched') ? [`the second container on ${id} was touched`] : [];
  });
  return (await Promise.all(problems)).flat();
};
