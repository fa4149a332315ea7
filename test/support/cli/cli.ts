import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { inject } from 'vitest';
import { run } from '../../../src/cli/program.ts';
import type { Terminal } from '../../../src/cli/shared/terminal.ts';
import { INITIAL_STATE, type State } from '../../../src/core/model/state.ts';
import { EMPTY_GROUP_STATE, type GroupState, type MemberState } from '../../../src/core/model/stored/group.ts';
import { createFileStore } from '../../../src/system/file-store.ts';

export const NOW_MS = Date.UTC(2026, 10, 23, 12, 0, 0);

/** The folder that holds the files of `newFile`. */
export const FOLDER = mkdtempSync(join(inject('scratch'), 'cli-'));
let files = 0;

export const newFile = (text?: string): string => {
  files += 1;
  const path = join(FOLDER, `${files}`);
  if (text !== undefined) writeFileSync(path, text);
  return path;
};

export const FLEETS = newFile(`
fleets:
  api: { group: api, networks: [10.77.0.0/16], member: { service: api.service } }
`);
export const TWO_FLEETS = newFile(`
fleets:
  api: { group: api, networks: [10.77.0.0/16], member: { service: api.service } }
  web: { group: web, networks: [10.77.0.0/16], member: { service: web.service } }
`);

/** Creates a store that holds the state of fleet `api`, with `changes` applied. */
export const watched = async (changes: Partial<State> = {}, side: Partial<GroupState> = {}): Promise<string> => {
  const where = `file:${newFile()}`;
  await save(where, 'api', changes, side);
  return where;
};

/** Saves a fleet in an existing store. */
export const save = async (
  where: string,
  fleet: string,
  changes: Partial<State>,
  side: Partial<GroupState> = {},
): Promise<void> => {
  const store = createFileStore(where.slice('file:'.length));
  const healthy = (address: string): MemberState => ({
    address,
    firstSeenMs: NOW_MS - 7_200_000,
    hasWorked: true,
    answered: { health: true, view: true },
    worksSinceMs: NOW_MS - 7_200_000,
    failingSinceMs: null,
    owed: {},
    streaks: {},
    listedSinceMs: NOW_MS - 7_200_000,
    lastView: null,
    view: null,
    uuid: '',
    uuidSinceMs: 0,
    coreUuid: null,
    strayingSinceMs: null,
    canaryPartition: null,
    tagged: true,
    condition: 'Healthy',
    conditionSinceMs: NOW_MS - 7_200_000,
    missingSinceMs: null,
  });
  const blue: GroupState = {
    ...EMPTY_GROUP_STATE,
    lastTickMs: NOW_MS - 2_000,
    cluster: 'Quorate',
    clusterSinceMs: NOW_MS - 7_200_000,
    nodes: {
      'i-0a1b2c3d4e5f60001': healthy('10.77.1.4'),
      'i-0a1b2c3d4e5f60002': healthy('10.77.2.4'),
    },
    seats: [
      { seat: 0, instanceId: 'i-0a1b2c3d4e5f60001' },
      { seat: 1, instanceId: 'i-0a1b2c3d4e5f60002' },
    ],
    ...side,
  };
  const sides = { ...INITIAL_STATE.sides, blue };
  const state: State = { ...INITIAL_STATE, sides, ...changes };
  await store.save(fleet, {
    expectedVersion: 0,
    state,
    lease: { holder: 'invocation-1', untilMs: NOW_MS + 9_000 },
  });
  store.close();
};

export interface Ran {
  readonly exit: number;
  readonly out: string;
  readonly error: string;
}

/** Runs a CLI command in this process. By default, `--fleets` is a file that defines a single fleet, `api`. */
export const quorate = async (...args: readonly string[]): Promise<Ran> => await quorateAsked(null, ...args);

/** Like `quorate`, with an operator at the terminal who types `answer`. */
export const quorateAsked = async (answer: string | null, ...args: readonly string[]): Promise<Ran> =>
  await quorateAt({ ask: answer === null ? null : async () => await Promise.resolve(answer) }, withFleets(args));

export const quorateInCi = async (...args: readonly string[]): Promise<Ran> =>
  await quorateAt({ isCi: true }, withFleets(args));

const withFleets = (args: readonly string[]): readonly string[] =>
  args.includes('--fleets') ? args : [...args, '--fleets', FLEETS];

/** Runs the CLI with exactly these arguments, without adding `--fleets`. */
export const quorateAt = async (own: Partial<Terminal>, args: readonly string[]): Promise<Ran> => {
  const out: string[] = [];
  const error: string[] = [];
  const terminal = {
    out: (line: string) => void out.push(line),
    error: (line: string) => void error.push(line),
    colours: false,
    nowMs: () => NOW_MS,
    ask: null,
    ...own,
  };
  const exit = await run(args, terminal, new AbortController().signal);
  return { exit, out: out.join('\n'), error: error.join('\n') };
};
