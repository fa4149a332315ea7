/** Tests replay and the recording reader. The recordings are made at test time by the current decision code. */
import { gunzipSync, gzipSync } from 'node:zlib';
import { beforeAll, describe, expect, it } from 'vitest';
import { PROFILES } from '../../../src/core/policy.ts';
import type { RecordedTick } from '../../../src/incidents/recording/format.ts';
import { readRecording } from '../../../src/incidents/recording/read.ts';
import { replay } from '../../../src/incidents/recording/replay.ts';
import { BLOCKED, EVICTION, FAILOVER, linesIn, packed, type Recorded, record } from '../../support/recorded.ts';

let eviction: Recorded;

beforeAll(async () => {
  eviction = await record(EVICTION);
});

/** Replays the eviction after `change` has edited each tick. */
const replayEdited = async (change: (tick: RecordedTick) => object) => {
  const lines = linesIn(eviction.bytes).map((line) => (line.type === 'tick' ? change(line) : line));
  return await replay(readRecording([packed(lines)]));
};

describe('replay', () => {
  it.each([
    ['an eviction', EVICTION],
    ['a failover', FAILOVER],
    ['a blocked eviction', BLOCKED],
    ['shadow mode', { ...EVICTION, policy: { mode: 'shadow' } } as const],
  ])('finds no difference in %s', async (_, script) => {
    const { bytes, reports } = await record(script);
    expect(await replay(readRecording([bytes]))).toMatchObject({
      ticks: reports.length,
      identical: reports.length,
      gaps: 0,
      difference: null,
    });
  });

  it('with profile eager evicts within one tick of a live fleet with that profile', async () => {
    const quarantineAt = ({ reports }: Recorded): number =>
      reports.find(({ plan }) => plan.kind === 'act' && plan.acts.some((a) => a.kind === 'quarantine'))!.atMs;
    const eager = await record({ ...EVICTION, policy: PROFILES.eager });
    const { difference } = await replay(readRecording([eviction.bytes]), 'eager');
    expect(quarantineAt(eager)).toBeLessThan(quarantineAt(eviction));
    // The times may differ by one tick: a replay has only the recorded ticks, while a live controller schedules an
    // extra tick for the moment the tolerance ends.
    expect(Math.abs(difference!.atMs - quarantineAt(eager))).toBeLessThanOrEqual(1_000);
    expect(difference?.recordedLaterAtMs).toBe(quarantineAt(eviction));
    expect(difference?.replayed.actions).toContainEqual({ kind: 'quarantine', target: 'i-3' });
  });

  it('does not act yet with profile careful', async () => {
    const { difference } = await replay(readRecording([eviction.bytes]), 'careful');
    expect(difference?.recorded.actions).toContainEqual({ kind: 'deregister', target: 'i-3' });
    expect(difference?.replayed.actions).toEqual([]);
  });

  it('ignores changed wording, but detects a changed target', async () => {
    const reworded = await replayEdited((tick) => ({
      ...tick,
      plan: { ...tick.plan, reason: '' },
    }));
    expect(reworded.difference).toBeNull();
    const retargeted = await replayEdited((tick) => ({
      ...tick,
      plan: JSON.parse(JSON.stringify(tick.plan).replaceAll('i-3', 'i-2')) as object,
    }));
    expect(retargeted.difference?.recorded.actions).toContainEqual({ kind: 'deregister', target: 'i-2' });
  });

  it('gives defaults to policy and state fields that an older version did not record', async () => {
    const older = linesIn(eviction.bytes).map((line) => {
      if (line.type === 'header') return { ...line, policy: { ...line.policy, fleetBudgetWindowMs: undefined } };
      return line.type === 'tick' ? { ...line, state: { ...line.state, orders: undefined } } : line;
    });
    const result = await replay(readRecording([packed(older)]));
    expect(result).toMatchObject({ identical: result.ticks, unreadable: 0 });
  });

  it('counts ticks that it cannot read as not checked', async () => {
    const result = await replayEdited((tick) => ({ ...tick, observation: {} }));
    expect(result).toMatchObject({ identical: 0, unreadable: result.ticks, difference: null });
  });

  it('resumes from the recorded state after a gap', async () => {
    const lines = linesIn(eviction.bytes).toSpliced(10, 12);
    const result = await replay(readRecording([packed(lines)]));
    expect(result).toMatchObject({ identical: result.ticks, gaps: 1 });
  });
});

describe('the reader', () => {
  it('reads plain JSON lines, and skips line types of a later version', async () => {
    const plain = Buffer.concat([gunzipSync(eviction.bytes), Buffer.from('{"type":"later"}\n')]);
    expect(await replay(readRecording([plain]))).toMatchObject({
      identical: eviction.reports.length,
      gaps: 0,
    });
  });

  it.each([
    ['no recording', Buffer.from('hello\n'), /not a Quorate recording/],
    ['an empty file', Buffer.alloc(0), /not a Quorate recording/],
    [
      'a newer format',
      packed([{ type: 'header', format: 'quorate-recording', version: 2 }]),
      /format 2, .* upgrade Quorate/,
    ],
    ['a line without end', gzipSync(Buffer.alloc(17 * 1024 ** 2, 'x')), /more than 16 MiB/],
  ])('refuses %s', async (_, bytes, message) => {
    await expect(replay(readRecording([bytes]))).rejects.toThrow(message);
  });

  it('refuses a recording over the unpacked limit', async () => {
    await expect(replay(readRecording([eviction.bytes], { maxBytes: 100_000 }))).rejects.toThrow(
      /larger than .* unpacked/,
    );
  });
});
