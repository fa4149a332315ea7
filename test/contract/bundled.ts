import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { once } from '../package/once.ts';

/** A program of this folder as one file, which starts with a third of the work: tests start dozens. @returns its path */
export const bundled = (name: string): string => {
  const { folder } = once(name, (made) => {
    const output = ['--file', join(made, 'index.mjs'), '--no-codeSplitting'];
    const args = [`test/contract/${name}.ts`, '--platform', 'node', ...output];
    execFileSync(process.execPath, ['node_modules/rolldown/bin/cli.mjs', ...args]);
    return null;
  });
  return join(folder, 'index.mjs');
};
