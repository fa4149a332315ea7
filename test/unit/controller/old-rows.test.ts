/**
 * The first version of Quorate and the current version must read each other's state rows. Both run during a deployment,
 * and after a rollback the older version reads the newer rows.
 */

import { readFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import * as v from 'valibot';
import { describe, expect, it } from 'vitest';
import { rowOf, textOfState } from '../../../src/controller/state-row.ts';
import type { State } from '../../../src/core/model/state.ts';
import { FAILOVER_PHASES } from '../../../src/core/model/stored/failover.ts';
import { FirstSchema } from '../../fixtures/rows/first-schema.ts';
import { command, FAULTS, inPhase } from '../../simulation/stories/faults.ts';
import { story } from '../../simulation/stories/story.ts';
import { drive, type Script } from '../../simulation/world/drive.ts';
import { at, type Trouble } from '../../simulation/world/faults.ts';
import { T0 } from '../../support/core/observations.ts';
import { stateWith } from '../../support/region/states.ts';

const read = (state: string) =>
  rowOf('api', {
    version: 1,
    state,
    leaseHolder: null,
    leaseUntilMs: null,
    watcherId: null,
    watcherSinceMs: null,
    pause: null,
    orders: null,
  }).state!;

/** State rows that the first version wrote in simulations: an eviction, and failovers in several phases. */
const RECORDED = readFileSync(new URL('../../fixtures/rows/recorded.jsonl', import.meta.url), 'utf8')
  .trim()
  .split('\n');

describe('rows of the first version', () => {
  it.each([...RECORDED.entries()])('are read, and all of row %i is written back', (_, text) => {
    expect(JSON.parse(textOfState(read(text)))).toMatchObject(JSON.parse(text));
  });

  it.each(FAILOVER_PHASES)('are read in phase %s', (phase) => {
    const recorded = JSON.parse(RECORDED.at(-2)!);
    const text = JSON.stringify({ ...recorded, failover: { ...recorded.failover, phase } });
    expect(read(text).failover?.phase).toBe(phase);
  });

  it('are read when they have neither planned switchovers nor recorded aborts', () => {
    const recorded = JSON.parse(RECORDED[1]!);
    const { abortedFor: _, isPlanned: __, ...failover } = recorded.failover;
    expect(JSON.parse(textOfState(read(JSON.stringify({ ...recorded, failover }))))).toMatchObject(recorded);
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
};

it('reads every row that is written today', async () => {
  const written: State[] = [];
  const adapt: Script['adapt'] = (deps, { store }) => {
    store.beforeSave = ({ state }) => void written.push(state);
    return deps;
  };
  for (const [name, [fleet, troubles]] of Object.entries(STORIES))
    await drive(story(name, 5, { ...fleet, adapt, calmMs: 5_000 }, troubles).script);

  const refused = written.flatMap((state) => {
    const stored = JSON.parse(textOfState(state));
    const { issues, output } = v.safeParse(FirstSchema, stored);
    // The first version must find every field that it knows, without filling in defaults.
    return issues === undefined && isDeepStrictEqual(output, stored) ? [] : [issues ?? output];
  });
  expect(refused).toEqual([]);
  const phases = [...new Set(written.map(({ failover }) => failover?.phase))];
  expect(phases).toEqual(expect.arrayContaining(['launch', 'form', 'copy', 'restore', 'verify', 'switch', 'drain']));
  expect(phases).toEqual(expect.arrayContaining(['retire', 'undo', 'replace', 'settle']));
});

it('lets it read and keep the group that a fleet follows', () => {
  const following = { group: 'api-42', doubt: null };
  const text = textOfState({ ...stateWith(9), following, reminders: { deployment: T0 } });
  const rewritten = JSON.stringify(v.parse(FirstSchema, JSON.parse(text)));

  expect(read(rewritten)?.following).toEqual(following);
});

it('shows it a member that is only deregistered as an eviction that was never confirmed', () => {
  const state = { ...stateWith(9), evictions: [] };
  const text = textOfState(state);
  expect(v.parse(FirstSchema, JSON.parse(text))).toMatchObject({
    inFlight: { instanceId: 'i-0b', address: '10.0.2.4', confirmedAtMs: null, evictedAtMs: null },
  });
  expect(read(text)).toEqual(state);
});
