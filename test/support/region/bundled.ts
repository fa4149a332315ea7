import { execFileSync } from 'node:child_process';
import { basename, join } from 'node:path';
import { once } from '../package/once.ts';

/** A program, named by its path in the checkout, as one file, which starts with a third of the work: tests start dozens. @returns its path */
export const bundled = (source: string): string => {
  const { folder } = once(basename(source, '.ts'), (made) => {
    const output = ['--file', join(made, 'index.mjs'), '--no-codeSplitting'];
    const args = [source, '--platform', 'node', ...output];
    execFileSync(process.execPath, ['node_modules/rolldown/bin/cli.mjs', ...args]);
    return null;
  });
  return join(folder, 'index.mjs');
};
