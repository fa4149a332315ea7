/** Finds the files that define each lab scenario, because a change to one scenario must not void the others' results. */
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { CHECKOUT } from './projects.ts';

const FILES = globSync('lab/scenarios/**/*.ts', { cwd: CHECKOUT, exclude: ['lab/scenarios/all.ts'] })
  .map((file) => file.replaceAll('\\', '/'))
  .toSorted();

const exportsOf = async (file: string): Promise<readonly unknown[]> => {
  const module: Readonly<Record<string, unknown>> = await import(pathToFileURL(join(CHECKOUT, file)).href);
  return Object.values(module).flat();
};

const MODULES = await Promise.all(FILES.map(async (file) => ({ file, exported: await exportsOf(file) })));

/** The files that export the scenario, alone or in a list. If none does, any of them may define it. */
export const definitionsOf = (scenario: string): readonly string[] => {
  const isIt = (value: unknown): boolean =>
    typeof value === 'object' && value !== null && 'name' in value && value.name === scenario;
  const found = MODULES.filter(({ exported }) => exported.some(isIt)).map(({ file }) => file);
  return found.length > 0 ? found : FILES;
};
