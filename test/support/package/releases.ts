/** Earlier releases, unpacked from the git history, so that their behaviour is tested rather than assumed. */
import { execFileSync, spawnSync } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { once } from './once.ts';

/** The releases that must work with this version's CLI and functions. Add each new release at the top. */
export const RELEASE_COMMITS = {
  '0.7.0': 'eaff841',
  '0.6.0': '10fe98e',
  '0.5.0': '7093773',
  '0.4.0': '7ec1b9a',
  '0.3.0': 'ed52cd0',
  '0.2.0': 'b196375',
} as const;

/**
 * @returns a checkout of the commit, which shares this checkout's dependencies
 * @throws Error if the commit is missing. A skipped test would let a release break the previous one unnoticed.
 */
export const checkoutOf = (commit: string): string => {
  if (spawnSync('git', ['cat-file', '-e', `${commit}:src`]).status !== 0) {
    throw new Error(`commit ${commit} is missing: this test needs the history (git fetch --unshallow)`);
  }
  return once(`release-${commit}`, (folder) => {
    execFileSync('tar', ['-x', '-C', folder], { input: execFileSync('git', ['archive', commit], { maxBuffer: 1e9 }) });
    symlinkSync(resolve('node_modules'), join(folder, 'node_modules'));
    return null;
  }).folder;
};
