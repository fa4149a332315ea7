import { readdir } from 'node:fs/promises';
import { resolve } from 'node:path';
import { toJsonSchema } from '@valibot/to-json-schema';
import * as v from 'valibot';
import { describe, expect, it } from 'vitest';
import { EVENT_SCHEMAS } from '../../../../src/aws/telemetry/event-schemas.ts';
import { blockKeysOf, eventsOf } from '../../../../src/aws/telemetry/report-events.ts';
import type { TickReport } from '../../../../src/controller/ports.ts';
import {
  BLOCKED,
  ENDED,
  EVICTION,
  FAILING,
  LOW_MEMORY,
  provenAfter,
  QUIET,
  STARTING,
} from '../../../support/aws/reports.ts';

const namesOf = (report: TickReport, toldHolds: readonly string[] = []) =>
  eventsOf(report, toldHolds).map(({ name }) => name);

describe('events of a tick', () => {
  it('are none when nothing happened', () => {
    expect(eventsOf(QUIET, [])).toEqual([]);
  });

  it('report the changes, the start of an eviction and each step', () => {
    expect(eventsOf(STARTING, [])).toMatchObject([
      {
        name: 'NodeConditionChanged',
        detail: { instanceId: 'i-c', from: 'Healthy', to: 'Zombie' },
      },
      {
        name: 'ClusterConditionChanged',
        detail: { to: 'Degraded', core: ['i-a', 'i-b'], seats: 3 },
      },
      { name: 'EvictionStarted', detail: { fence: 7, reason: 'i-c has not answered for 10 s' } },
      { name: 'EvictionStepped', detail: { act: 'deregister', outcome: 'skipped', fence: 7 } },
      { name: 'EvictionStepped', detail: { act: 'kill', outcome: 'done', address: '10.0.3.4' } },
    ]);
  });

  it('do not start an eviction again in later ticks', () => {
    const later = {
      ...STARTING,
      atMs: STARTING.atMs + 1_000,
      inFlightBefore: EVICTION,
      changes: [],
      outcome: null,
    };
    expect(namesOf(later)).toEqual([]);
  });

  it('report once that the member has left, and how long it took', () => {
    expect(eventsOf(provenAfter(4_000), [])).toMatchObject([
      { name: 'MemberEvicted', detail: { instanceId: 'i-c', afterMs: 14_000 } },
    ]);
    const later = { ...provenAfter(4_000), atMs: QUIET.atMs + 5_000 };
    expect(namesOf(later)).toEqual([]);
  });

  it('report the end of an eviction, even if another invocation began it', () => {
    expect(eventsOf(ENDED, [])).toMatchObject([
      { name: 'EvictionEnded', detail: { fence: 7, ended: 'completed', tookMs: 90_000 } },
    ]);
    const unconfirmed = { ...ENDED, inFlightBefore: { ...EVICTION, confirmedAtMs: null } };
    expect(eventsOf(unconfirmed, [])).toMatchObject([{ detail: { ended: 'stoodDown' } }]);
  });

  it('report a block once, although the numbers in its reason change', () => {
    expect(namesOf(BLOCKED)).toEqual(['ActHeld']);
    expect(namesOf(BLOCKED, blockKeysOf(BLOCKED))).toEqual([]);
  });

  it('report once that requests are failing while all members are healthy', () => {
    expect(namesOf(FAILING)).toEqual(['UsersFailing']);
    expect(namesOf({ ...FAILING, usersFail: { sinceMs: 1, isNew: false } })).toEqual([]);
  });

  it('notify once that a member is running out of memory', () => {
    expect(namesOf(LOW_MEMORY)).toEqual(['NodeConditionChanged', 'MemoryRunsOut']);
    expect(namesOf({ ...LOW_MEMORY, changes: [] })).toEqual([]);
  });

  it.each([STARTING, BLOCKED, provenAfter(1_000), ENDED, FAILING, LOW_MEMORY])('fit their schemas: %#', (report) => {
    const events = eventsOf(report, []);
    const misfits = events.filter(({ name, detail }) => !v.is(EVENT_SCHEMAS[name], detail));
    expect(events.length).toBeGreaterThan(0);
    expect(misfits).toEqual([]);
  });
});

describe('docs/events', () => {
  const folder = resolve(import.meta.dirname, '../../../../docs/events');

  it.each(Object.entries(EVENT_SCHEMAS))('has the schema of %s', async (name, schema) => {
    const text = `${JSON.stringify({ title: name, ...toJsonSchema(schema) }, null, 2)}\n`;
    // `npx vitest run test/unit/aws/telemetry/report-events.test.ts -u` regenerates the files.
    await expect(text).toMatchFileSnapshot(resolve(folder, `${name}.schema.json`));
  });

  it('has no others', async () => {
    const files = (await readdir(folder)).filter((file) => file.endsWith('.schema.json'));
    const names = files.map((file) => file.replace('.schema.json', ''));
    expect(new Set(names)).toEqual(new Set(Object.keys(EVENT_SCHEMAS)));
  });
});
