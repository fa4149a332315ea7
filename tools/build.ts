/**
 * Builds every handler: `npm run build -- [--fleets FILE] [--out DIR]`.
 *
 * Writes `DIR/FUNCTION/index.js` for each handler, and `DIR/fleets.json`, which records the fleets they were built for.
 */
import { existsSync, readdirSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { ConfigInvalid } from '../src/controller/errors.ts';
import { copyFunctions } from '../src/deploy/package.ts';
import { putFleets, type WatchedFleets, watchedFleets } from '../src/deploy/watched-fleets.ts';
import { type Bundle, bundle } from './bundle.ts';

const CHECKOUT = resolve(import.meta.dirname, '..');
const EXAMPLE = 'fleets.example.yml';

/**
 * The fleets to build for: the named file, else fleets.yml, else the example.
 * @throws ConfigInvalid
 */
export const chooseFleets = (file?: string): WatchedFleets => {
  if (file !== undefined) return watchedFleets(file);
  const source = existsSync(join(CHECKOUT, 'fleets.yml')) ? 'fleets.yml' : EXAMPLE;
  if (source === EXAMPLE) {
    console.warn(`warning: there is no fleets.yml: ${EXAMPLE} is used, and deploying will refuse`);
  }
  return watchedFleets(join(CHECKOUT, source), source);
};

/** Builds every function without fleets, so the result is the same for every deployment. */
export const buildFunctions = async (dir: string): Promise<readonly Bundle[]> => {
  const names = readdirSync(join(CHECKOUT, 'handlers'))
    .filter((file) => file.endsWith('.ts'))
    .map((file) => file.slice(0, -'.ts'.length));
  await mkdir(dir, { recursive: true });
  return await bundle(names, dir);
};

/** The test runner builds once, and names the result in `BUILT_FUNCTIONS`. */
export const buildAll = async (fleets: WatchedFleets, dir: string): Promise<void> => {
  const built = process.env['BUILT_FUNCTIONS'];
  if (built !== undefined && built !== dir) return await copyFunctions(built, fleets, dir);
  const bundles = await buildFunctions(dir);
  await putFleets(fleets, dir);
  console.log(tableOf(bundles));
};

const tableOf = (bundles: readonly Bundle[]): string =>
  bundles.map(({ name, bytes }) => `${name.padEnd(12)}${(bytes / 1024).toFixed(0).padStart(6)} KiB`).join('\n');

if (import.meta.main) {
  const { values } = parseArgs({
    options: { fleets: { type: 'string' }, out: { type: 'string', default: 'dist' } },
  });
  try {
    await buildAll(chooseFleets(values.fleets), resolve(values.out));
  } catch (error) {
    console.error(error instanceof ConfigInvalid ? error.message : error);
    process.exitCode = 1;
  }
}
