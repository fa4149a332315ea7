import { execFileSync } from 'node:child_process';
import { basename, join } from 'node:path';
import { once } from '../package/once.ts';

/**
 * Bundles a program into one file. Tests start dozens of processes, and a bundle starts with a third of the work.
 * @param source the program's path in the checkout
 * @returns the bundle's path
 */
export const bundled = (source: string): string => {
  const { folder } = once(basename(source, '.ts'), (made) => {
    const output = ['--file', join(made, 'index.mjs'), '--no-codeSplitting'];
    const args = [source, '--platform', 'node', ...output];
    execFileSync(process.execPath, ['node_modules/rolldown/bin/cli.mjs', ...args]);
    return null;
  });
  return join(folder, 'index.mjs');
};
