/** Rows of every release open whole, and the previous release reads today's rows. */

import { readFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { describe, expect, inject, it } from 'vitest';
import { rowOf, textOfState } from '../../../src/controller/state-row.ts';
import type { State } from '../../../src/core/model/state.ts';
import { FAILOVER_PHASES } from '../../../src/core/model/stored/failover.ts';
import { buildPreviousRelease } from '../../simulation/failover/previous-release.ts';
import { command, FAULTS, inPhase } from '../../simulation/stories/faults.ts';
import { story } from '../../simulation/stories/story.ts';
import { drive, type Script } from '../../simulation/world/drive.ts';
import { at, type Trouble } from '../../simulation/world/faults.ts';
import { OTHER_COLUMNS } from '../../support/fakes/memory-store.ts';
import { hasPreviousRelease } from '../../support/package/releases.ts';

const read = (state: string): State => rowOf('api', { ...OTHER_COLUMNS, state }).state!;

/** State rows that the first version wrote in simulations: an eviction, and failovers in several phases. */
const RECORDED = readFileSync(new URL('../../fixtures/rows/recorded.jsonl', import.meta.url), 'utf8')
  .trim()
  .split('\n');

/** A row as today's version writes it, but with each member's lists in full and with the padding of a failover. */
const writtenBack = (text: string): unknown => {
  const { memberLists, ...row } = JSON.parse(textOfState(read(text)));
  const padding = { undoneFor: null, abortedFor: null, isSwitchAsked: row.failover?.phase === 'switch' };
  const padded = { ...row, failover: row.failover && { ...padding, ...row.failover } };
  return JSON.parse(JSON.stringify(padded), (_, value) => {
    const [view, lastView] =
      value?.listsAt?.map((index: number | null) => memberLists.lists[index ?? -1] ?? null) ?? [];
    return value?.listsAt === undefined ? value : { ...value, view, lastView };
  });
};

describe('rows of the first version', () => {
  it.each([...RECORDED.entries()])('are read, and all of row %i is written back', (_, text) => {
    expect(writtenBack(text)).toMatchObject(JSON.parse(text));
  });

  it.each(FAILOVER_PHASES)('are read in phase %s', (phase) => {
    const recorded = JSON.parse(RECORDED.at(-2)!);
    const text = JSON.stringify({ ...recorded, failover: { ...recorded.failover, phase } });
    expect(read(text).failover?.phase).toBe(phase);
  });

  it('are read when they have neither planned switchovers nor recorded aborts', () => {
    const recorded = JSON.parse(RECORDED[1]!);
    const { abortedFor: _, isPlanned: __, ...failover } = recorded.failover;
    expect(writtenBack(JSON.stringify({ ...recorded, failover }))).toMatchObject(recorded);
  });
});

const { hang, crash } = FAULTS;
const ALL_CRASH = [crash(1), crash(2), crash(3)];
const SILENT_STANDBY: Trouble = { at: at(), what: 'application', seenBy: 'probers', side: 'green', lastsMs: Infinity };

const STORIES: Readonly<Record<string, readonly [Partial<Script>, readonly Trouble[]]>> = {
  'a failover': [{}, [hang(2), hang(3)]],
  'a restore': [{ policy: { vault: { everyMs: 60_000, maxAgeMs: 3_600_000 } } }, ALL_CRASH],
  'a rebuild': [{ failover: 'rebuild' }, ALL_CRASH],
  'a rollback': [{ heartbeatMs: 60_000, policy: { verifyDeadlineMs: 5_000 } }, [SILENT_STANDBY, hang(2), hang(3)]],
  'a failback': [{}, [command('move')(0), inPhase('drain', command('abort')(0))]],
  'a restart, and a refused retirement': [{}, [command('restart')(0, 2), command('retire')(1)]],
  'a slow member': [{}, [FAULTS.slow(2)]],
};

it.runIf(hasPreviousRelease)("today's rows are read by the previous release, and come back unchanged", async () => {
  const previous = await buildPreviousRelease(inject('scratch'));
  const written: State[] = [];
  const adapt: Script['adapt'] = (deps, { store }) => {
    store.beforeSave = ({ state }) => void written.push(state);
    return deps;
  };
  for (const [name, [fleet, troubles]] of Object.entries(STORIES))
    await drive(story(name, 5, { ...fleet, adapt, calmMs: 5_000 }, troubles).script);

  const textOf = (state: State): unknown => JSON.parse(textOfState(state));
  const changed = written.filter((state) => {
    const theirs = previous.rowOf('api', { ...OTHER_COLUMNS, state: textOfState(state) }).state!;
    return !isDeepStrictEqual(textOf(read(previous.textOfState(theirs))), textOf(state));
  });
  expect(changed.slice(0, 1).map((state) => textOf(read(textOfState(state))))).toEqual(changed.slice(0, 1).map(textOf));
  expect(changed).toHaveLength(0);
  expect(written.flatMap(({ orders }) => orders.map(({ kind }) => kind))).toEqual(
    expect.arrayContaining(['restart', 'retire']),
  );
  expect(written.some(({ aside }) => aside.length > 0)).toBe(true);
  expect(written.some(({ sides }) => Object.values(sides.blue.nodes).some(({ late }) => late !== undefined))).toBe(
    true,
  );
  const phases = [...new Set(written.map(({ failover }) => failover?.phase))];
  expect(phases).toEqual(expect.arrayContaining(['launch', 'form', 'copy', 'restore', 'verify', 'switch', 'drain']));
  expect(phases).toEqual(expect.arrayContaining(['retire', 'undo', 'replace', 'settle']));
});
