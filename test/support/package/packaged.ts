/** Builds the deployment packages that several test files share. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { FLEETS, type FleetsFile } from './fleets.ts';
import { once } from './once.ts';
import { packageInto, templateInto } from './template.ts';

export interface Packaged {
  /** The folder that `--out` writes. */
  readonly out: string;
  readonly fleetsFile: string;
}

/**
 * @throws Error with the packaging output if packaging failed. Every test that requests the package gets this error.
 */
export const packaged = (name: keyof typeof FLEETS): Packaged => {
  const { text, file, options = [] }: FleetsFile = FLEETS[name];
  const fleetsIn = (folder: string): string => file ?? join(folder, 'fleets.yml');
  const { folder, result } = once(name, (made) => {
    if (file === undefined) writeFileSync(fleetsIn(made), text);
    // Only the package `one` needs real function code, because no test reads the bundles or zips of the others.
    const make = name === 'one' ? packageInto : templateInto;
    return make(join(made, 'out'), fleetsIn(made), ...options);
  });
  if (result.exit !== 0) throw new Error(`packaging failed:\n${result.output}`);
  return { out: join(folder, 'out'), fleetsFile: fleetsIn(folder) };
};
