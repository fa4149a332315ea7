/** The previous release, unpacked from the git history, so that its behaviour is tested rather than assumed. */
import { execFileSync, spawnSync } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { once } from './once.ts';

/** The only release that must work beside this version. Each release replaces it with itself. */
export const PREVIOUS_RELEASE = { version: '0.8.0', commit: 'ae731bbd' } as const;

/** Whether the release's commit is available. It is missing from a shallow clone or a source archive. */
export const hasPreviousRelease = spawnSync('git', ['cat-file', '-e', `${PREVIOUS_RELEASE.commit}:src`]).status === 0;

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
