/** Tests what the incident recorder stores, and that a recorder failure never affects the controller loop. */
import { existsSync, mkdirSync, mkdtempSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, inject, it } from 'vitest';
import type { Clock } from '../../../src/controller/ports.ts';
import type { RecordedTick } from '../../../src/incidents/recording/format.ts';
import { segmentName, segmentsIn } from '../../../src/incidents/recording/segments.ts';
import { createRecordingFolder } from '../../../src/system/recording-folder.ts';
import { T0 } from '../../support/core/observations.ts';
import { EVICTION, linesIn, METASPACE_OUTPUT, record } from '../../support/recorded.ts';
import { FAULTS } from '../stories/faults.ts';

const MINUTE_MS = 60_000;

const ticksIn = (bytes: Uint8Array): RecordedTick[] => linesIn(bytes).filter((l) => l.type === 'tick');
const evidenceIn = (bytes: Uint8Array) => linesIn(bytes).filter((l) => l.type === 'evidence');

/** A clock that advances by the requested time on each sleep, without waiting that long. */
const fastForwardClock = (): Clock => {
  let nowMs = T0;
  return {
    nowMs: () => nowMs,
    sleep: async (ms) => {
      nowMs += ms;
      await new Promise((resolve) => setTimeout(resolve, 5));
    },
  };
};

describe('the recorder', () => {
  it.each(['act', 'shadow'] as const)('stores every tick in mode %s', async (mode) => {
    const { bytes, reports, warnings } = await record({ ...EVICTION, policy: { mode } });
    expect(ticksIn(bytes).map(({ atMs }) => atMs)).toEqual(reports.map(({ atMs }) => atMs));
    expect(linesIn(bytes)[0]).toMatchObject({ type: 'header', version: 1, policy: { mode } });
    expect(warnings).toEqual([]);
  });

  it('writes one segment for a minute without incident', async () => {
    expect((await record({ untilMs: T0 + 62_000 })).segments.size).toBe(1);
  });

  it('stores no uneventful ticks in a long-lived process, except the lead-up to an incident', async () => {
    const faultMs = T0 + 10 * MINUTE_MS;
    const script = { untilMs: faultMs + MINUTE_MS, troubles: [FAULTS.hang(1, 600)] };
    const { bytes } = await record(script, { calmTicks: 'lead-up' });
    const firstMs = ticksIn(bytes)[0]!.atMs;
    expect(firstMs).toBeLessThanOrEqual(faultMs - MINUTE_MS);
    expect(firstMs).toBeGreaterThan(faultMs - 5 * MINUTE_MS);
  });

  it.each([
    ['fails', async () => await Promise.reject(new Error('access denied'))],
    ['never answers', async () => await new Promise<void>(() => undefined)],
  ])('changes neither the actions nor their timing when storage %s', async (_, put) => {
    const without = await record(EVICTION, null);
    const { acts } = await record(EVICTION, { writer: { put }, clock: fastForwardClock() });
    expect(acts.length).toBeGreaterThan(0);
    expect(acts).toEqual(without.acts);
  });

  it('warns of a failed write, and stores the segment with the next one', async () => {
    const stored: Uint8Array[] = [];
    let attempts = 0;
    const put = async (_: string, bytes: Uint8Array): Promise<void> => {
      attempts += 1;
      if (attempts === 1) throw new Error('throttled');
      stored.push(await Promise.resolve(bytes));
    };
    const { warnings, reports } = await record(EVICTION, { writer: { put } });
    expect(warnings).toEqual(['recording failed: throttled']);
    expect(ticksIn(Buffer.concat(stored))).toHaveLength(reports.length);
  });

  it('stores the evidence of a kill once the host has responded', async () => {
    let reads = 0;
    const readOutput = async () => {
      reads += 1;
      return await Promise.resolve(reads < 3 ? { waiting: 'pending' } : { output: METASPACE_OUTPUT });
    };
    const { bytes } = await record(EVICTION, { readOutput });
    expect(evidenceIn(bytes)).toMatchObject([{ instanceId: 'i-3', evidence: { fullCollections: 41 } }]);
  });

  it('records why evidence is missing when the host never responds', async () => {
    const readOutput = async () => await Promise.resolve({ waiting: 'no agent' });
    // With two backups the kill comes first, and its output is given up before the invocation would wait for it.
    const { bytes } = await record({ ...EVICTION, backupCount: 2 }, { readOutput });
    expect(evidenceIn(bytes)).toMatchObject([{ evidence: null, missing: 'no agent' }]);
  });
});

describe('a folder of recordings', () => {
  const DAY_MS = 86_400_000;
  const midnightMs = Math.floor(T0 / DAY_MS) * DAY_MS;
  const nameAt = (fromMs: number): string => segmentName('api', { fromMs, toMs: fromMs + MINUTE_MS }, 'x');

  it('gives the segments that overlap a period, also one that began the day before', async () => {
    const folder = createRecordingFolder(mkdtempSync(join(inject('scratch'), 'recordings-')));
    const starts = [-200_000, -30_000, 30_000, 200_000];
    for (const ms of starts) await folder.put(nameAt(midnightMs + ms), Buffer.from(`${ms}`));
    const period = { fromMs: midnightMs + 1_000, toMs: midnightMs + 40_000 };
    const found: string[] = [];
    for await (const bytes of segmentsIn([folder], 'api', period)) found.push(bytes.toString());
    expect(found).toEqual(['-30000', '30000']);
  });

  it('is private, and deletes expired days and nothing else', async () => {
    const root = mkdtempSync(join(inject('scratch'), 'recordings-'));
    const folder = createRecordingFolder(root);
    mkdirSync(join(root, 'api/notes'), { recursive: true });
    const names = [91, 89, 0].map((days) => nameAt(T0 - days * DAY_MS));
    for (const name of names) await folder.put(name, Buffer.from('x'));
    expect([...names, 'api/notes'].map((name) => existsSync(join(root, name)))).toEqual([false, true, true, true]);
    expect(statSync(join(root, names[2]!)).mode & 0o077).toBe(0);
  });
});
