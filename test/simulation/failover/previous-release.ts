/**
 * Builds the controller of the previous release from the git history, so that its handling of today's rows is tested
 * rather than assumed.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import type { runLoop } from '../../../src/controller/loop.ts';
import type { StateStore } from '../../../src/controller/ports.ts';
import { rowOf, textOfCommands, textOfState } from '../../../src/controller/state-row.ts';
import { OTHER_COLUMNS } from '../../support/fakes/memory-store.ts';
import { PREVIOUS_RELEASE } from '../../support/package/releases.ts';

const { commit } = PREVIOUS_RELEASE;

const EXPORTS = `export { runLoop } from './src/controller/loop.ts';
  export { DEFAULT_POLICY } from './src/core/policy.ts';
  export { rowOf, textOfState } from './src/controller/state-row.ts';
  export { readRecording } from './src/incidents/recording/read.ts';
  export { replay } from './src/incidents/recording/replay.ts';
  export { readRequest } from './src/prober/protocol.ts';
  export { readEvaluatedReply } from './src/prober/protocol-results.ts';`;

export type PreviousRelease = Pick<typeof import('../../../src/controller/loop.ts'), 'runLoop'> &
  Pick<typeof import('../../../src/core/policy.ts'), 'DEFAULT_POLICY'> &
  Pick<typeof import('../../../src/controller/state-row.ts'), 'rowOf' | 'textOfState'> &
  Pick<typeof import('../../../src/incidents/recording/read.ts'), 'readRecording'> &
  Pick<typeof import('../../../src/incidents/recording/replay.ts'), 'replay'> &
  Pick<typeof import('../../../src/prober/protocol.ts'), 'readRequest'> &
  Pick<typeof import('../../../src/prober/protocol-results.ts'), 'readEvaluatedReply'>;

/** @param scratch the folder in which the release is built */
export const buildPreviousRelease = async (scratch: string): Promise<PreviousRelease> => {
  const folder = mkdtempSync(join(scratch, `${commit}-`));
  const archive = execFileSync('git', ['archive', commit, 'src', 'package.json'], { maxBuffer: 1e8 });
  execFileSync('tar', ['-x', '-C', folder], { input: archive });
  const outfile = join(folder, 'built.mjs');
  await build({
    stdin: { contents: EXPORTS, resolveDir: folder },
    bundle: true,
    platform: 'node',
    format: 'esm',
    nodePaths: [resolve('node_modules')],
    outfile,
    logLevel: 'error',
  });
  return await import(pathToFileURL(outfile).href);
};

/** Wraps the store so that the row passes between the two versions only in serialized form, as it does in production. */
const asText = (store: StateStore, previous: PreviousRelease): Pick<StateStore, 'register' | 'load' | 'save'> => ({
  register: store.register.bind(store),
  load: async (fleet) => {
    const row = await store.load(fleet);
    const columns = {
      ...OTHER_COLUMNS,
      state: row.state && textOfState(row.state),
      orders: textOfCommands(row.orders),
    };
    const { state, orders } = previous.rowOf(fleet, columns);
    return { ...row, state, orders };
  },
  save: async (fleet, write) => {
    const { state } = rowOf(fleet, { ...OTHER_COLUMNS, state: previous.textOfState(write.state) });
    return await store.save(fleet, { ...write, state: state! });
  },
});

/** @param scratch the folder in which the release is built */
export const loopOfPreviousRelease = async (scratch: string): Promise<typeof runLoop> => {
  const previous = await buildPreviousRelease(scratch);
  // Each release reads the fleets file itself, so it has its defaults for the fields that only it knows.
  return async (deps, options) =>
    await previous.runLoop(
      { ...deps, store: asText(deps.store, previous) as StateStore },
      { ...options, policy: { ...previous.DEFAULT_POLICY, ...options.policy } },
    );
};
