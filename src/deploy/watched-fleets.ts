/**
 * The fleet configuration of a deployment. It is written next to the function bundles, so that the bundles are
 * identical for all users.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { readdir, writeFile } from 'node:fs/promises';
import { dirname, join, relative, resolve } from 'node:path';
import type { DeployConfig } from '../config/deploy-field.ts';
import type { Fleet } from '../config/fleet.ts';
import { readDeployment, readFleetsFile } from '../config/read-fleets.ts';
import { ingressRules } from './ingress.ts';

export interface WatchedFleets {
  /** The fleets file's name, for display. */
  readonly source: string;
  readonly path: string;
  /**
   * The hash of the fleets file at packaging time. Deploying the package is refused if the file has changed since then.
   */
  readonly sha256: string;
  readonly fleets: readonly Fleet[];
  readonly deploy: DeployConfig;
}

/** @throws ConfigInvalid */
export const watchedFleets = (file: string, source = file): WatchedFleets => {
  const fleets = readFleetsFile(file);
  const sha256 = createHash('sha256').update(readFileSync(file)).digest('hex');
  return { source, path: resolve(file), sha256, fleets, deploy: readDeployment(file) };
};

/** Writes `fleets.js` for each function in `dir`, and `fleets.json` for the template and the tool that deploys it. */
export const putFleets = async (
  watched: Omit<WatchedFleets, 'deploy'> & Partial<WatchedFleets>,
  dir: string,
): Promise<void> => {
  const module = [
    `exports.bundledFleets = ${JSON.stringify(watched.fleets)};`,
    `exports.bundledDeployment = ${JSON.stringify(watched.deploy ?? {})};`,
    `exports.fleetsSource = ${JSON.stringify(watched.source)};`,
    '',
  ].join('\n');
  const functions = await readdir(dir, { withFileTypes: true });
  for (const each of functions) {
    if (each.isDirectory()) await writeFile(join(dir, each.name, 'fleets.js'), module);
  }
  // The path is relative to the service folder, so that a deployment can check on any machine whether the file has
  // changed.
  const path = relative(dirname(dir), watched.path);
  const built = { ...watched, path, ingress: ingressRules(watched.fleets) };
  await writeFile(join(dir, 'fleets.json'), `${JSON.stringify(built, null, 2)}\n`);
};
