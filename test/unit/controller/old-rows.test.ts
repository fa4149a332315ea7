/**
 * The first version of Quorate and the current version must read each other's state rows. Both run during a deployment,
 * and after a rollback the older version reads the newer rows.
 */

import { readFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import * as v from 'valibot';
import { describe, expect, it } from 'vitest';
import { rowOf, textOfState } from '../../../src/controller/state-row.ts';
import { FAILOVER_PHASES } from '../../../src/core/model/stored/failover.ts';
import { FirstSchema } from '../../fixtures/rows/first-schema.ts';
import type { Script } from '../../simulation/failover/drive.ts';
import { asks, MINUTE_MS, onceIn, ordered, play, strike } from '../../simulation/failover/play.ts';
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

const STORIES: Readonly<Record<string, Partial<Script>>> = {
  'a lost majority': { happens: strike(2, 'hung') },
  'a total loss': {
    happens: strike(3, 'dead'),
    vault: 'whole',
    policy: { vault: { everyMs: MINUTE_MS, maxAgeMs: 60 * MINUTE_MS } },
  },
  'a rebuilding': { happens: strike(3, 'dead'), policy: { standby: false } },
  'a side that does not answer': { isMute: true, happens: strike(2, 'hung') },
  'a way back': {
    happens: (world, store) => {
      ordered(world, store);
      onceIn('drain', { world, store }, () => asks(world, store, 'abort'));
    },
  },
};

it('reads every row that is written today', async () => {
  const phases = new Set<string>();
  const refused: unknown[] = [];
  for (const script of Object.values(STORIES)) {
    await play({
      untilMs: T0 + 14 * MINUTE_MS,
      isBrief: true,
      ...script,
      happens: (world, store) => {
        script.happens?.(world, store);
        store.beforeSave = ({ state }) => {
          const stored = JSON.parse(textOfState(state));
          const { issues, output } = v.safeParse(FirstSchema, stored);
          // The first version must find every field that it knows, without filling in defaults.
          if (issues !== undefined || !isDeepStrictEqual(output, stored)) {
            refused.push(issues ?? output);
          }
          phases.add(state.failover?.phase ?? 'none');
        };
      },
    });
  }
  expect(refused).toEqual([]);
  expect([...phases]).toEqual(
    expect.arrayContaining(['launch', 'form', 'copy', 'restore', 'verify', 'switch', 'drain']),
  );
  expect([...phases]).toEqual(expect.arrayContaining(['retire', 'undo', 'replace', 'settle']));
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
