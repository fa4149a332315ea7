/**
 * Builds the controllers of earlier versions from the git history, so that their handling of current rows is tested
 * rather than assumed.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import type { runLoop } from '../../../src/controller/loop.ts';
import type { Row, StateStore } from '../../../src/controller/ports.ts';
import { rowOf, textOfState } from '../../../src/controller/state-row.ts';
import { OTHER_COLUMNS } from '../../support/fakes/memory-store.ts';

const COMMIT = '8934953';
/** The last version whose code kept `inFlight` and `finishing` apart. */
const PREVIOUS_COMMIT = 'af8930d';
const LAST_RELEASE = '7ec1b9a4';

/** Whether the first version's commit is available. It is missing from a shallow clone or a source archive. */
export const hasFirstVersion = spawnSync('git', ['cat-file', '-e', `${COMMIT}:src`]).status === 0;

type Read = (fleet: string, columns: typeof OTHER_COLUMNS & { readonly state: string }) => Row;

const reread = (read: Read, text: string): Row['state'] => read('api', { ...OTHER_COLUMNS, state: text }).state;

/** Wraps the store so that state passes between the two versions only in serialized form, as it does in production. */
const asText = (
  store: StateStore,
  readFirst: Read,
  writeFirst: typeof textOfState,
): Pick<StateStore, 'register' | 'load' | 'save'> => ({
  register: store.register.bind(store),
  load: async (fleet) => {
    const row = await store.load(fleet);
    return { ...row, state: row.state && reread(readFirst, textOfState(row.state)) };
  },
  save: async (fleet, write) => await store.save(fleet, { ...write, state: reread(rowOf, writeFirst(write.state))! }),
});

/** @param contents the export statements of the bundle's entry point */
const buildFirst = async (folder: string, contents: string, commit = COMMIT): Promise<string> => {
  mkdirSync(folder, { recursive: true });
  const archive = execFileSync('git', ['archive', commit, 'src', 'package.json'], { maxBuffer: 1e8 });
  execFileSync('tar', ['-x', '-C', folder], { input: archive });
  const outfile = join(folder, 'built.mjs');
  await build({
    stdin: { contents, resolveDir: folder },
    bundle: true,
    platform: 'node',
    format: 'esm',
    nodePaths: [resolve('node_modules')],
    outfile,
    logLevel: 'error',
  });
  return pathToFileURL(outfile).href;
};

/** @param scratch the folder in which that version is built */
export const watchOfFirstVersion = async (scratch: string): Promise<typeof runLoop> => {
  const contents = `export { watch } from './src/watch.ts';
    export { rowOf } from './src/adapters/state-row.ts';`;
  const first = await import(await buildFirst(join(scratch, 'first-version'), contents));
  return async (deps, options) =>
    await first.watch({ ...deps, store: asText(deps.store, first.rowOf, JSON.stringify) }, options);
};

/** @param scratch the folder in which that version is built */
export const watchOfPreviousVersion = async (scratch: string, commit = PREVIOUS_COMMIT): Promise<typeof runLoop> => {
  const contents = `export { watch } from './src/loop/watch.ts';
    export { rowOf, textOfState } from './src/adapters/state-row.ts';`;
  const folder = join(scratch, commit);
  const built = await import(await buildFirst(folder, contents, commit));
  return async (deps, options) =>
    await built.watch({ ...deps, store: asText(deps.store, built.rowOf, built.textOfState) }, options);
};

/** Builds the controller of 0.4.0, or of a later commit. @param scratch the folder in which that version is built */
export const loopOfLastRelease = async (scratch: string, commit = LAST_RELEASE): Promise<typeof runLoop> => {
  const contents = `export { runLoop } from './src/controller/loop.ts';
    export { rowOf, textOfState } from './src/controller/state-row.ts';`;
  const built = await import(await buildFirst(join(scratch, commit), contents, commit));
  return async (deps, options) =>
    await built.runLoop({ ...deps, store: asText(deps.store, built.rowOf, built.textOfState) }, options);
};

type Reader = Pick<typeof import('../../../src/incidents/recording/read.ts'), 'readRecording'> &
  Pick<typeof import('../../../src/incidents/recording/replay.ts'), 'replay'> &
  Pick<typeof import('../../../src/incidents/report/summary.ts'), 'reportOf'>;

/** The functions with which the CLI of 0.4.0 reads a recording. @param scratch the folder in which they are built */
export const readerOfLastRelease = async (scratch: string): Promise<Reader> => {
  const contents = `export { readRecording } from './src/incidents/recording/read.ts';
    export { replay } from './src/incidents/recording/replay.ts';
    export { reportOf } from './src/incidents/report/summary.ts';`;
  return await import(await buildFirst(join(scratch, `${LAST_RELEASE}-reader`), contents, LAST_RELEASE));
};

type Wire = Pick<typeof import('../../../src/prober/protocol.ts'), 'readReply' | 'readRequest'>;

/** The functions with which the first version's controller and prober parse each other's messages. */
export const wireOfFirstVersion = async (scratch: string): Promise<Wire> =>
  await import(await buildFirst(join(scratch, 'first-wire'), `export * from './src/observation-wire.ts';`));
