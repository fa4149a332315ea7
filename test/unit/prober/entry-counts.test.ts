import { readFileSync } from 'node:fs';
import { deflateSync, inflateSync } from 'node:zlib';
import fc from 'fast-check';
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { ProtocolMessage } from '../../../src/prober/client/frames.ts';
import { createStoredMetricsReader } from '../../../src/prober/client/measured.ts';
import type { Peer } from '../../../src/prober/client/peer.ts';
import { type EntrySums, entryCountsOf, mapCountsIn } from '../../../src/prober/entries/sums.ts';

/**
 * The metrics of two real members, of which only the first has called `getMap`. Their other maps are `empty`,
 * `__jet.records`, `quorate-canary`, one with statistics off, and one with a name of 300 characters.
 */
const recorded = (version: string, member: number): Buffer =>
  readFileSync(new URL(`../../fixtures/member-metrics/${version}-${member}.bin`, import.meta.url));

const countsOf = (...byMember: EntrySums['maps'][]) =>
  entryCountsOf(byMember.map((maps, n) => ({ entries: { members: [`i-${n}`], ageMs: n, maps } })));

const map = (name: string, owned: number, backups: number, backupCount = 2) => ({
  name,
  owned,
  backups,
  backupCount,
  lowestCount: backupCount,
});

describe('the entry counts', () => {
  it.each(['4.2.8', '5.0.5', '5.7.0'])("are the sums for the application's maps on %s", (version) => {
    expect(countsOf(...[1, 2].map((n) => mapCountsIn(recorded(version, n), 'quorate-canary') ?? []))).toEqual({
      members: ['i-0', 'i-1'],
      ageMs: 1,
      maps: [
        { name: 'sessions', owned: 1_000, backups: 1_000, backupCount: 1 },
        { name: 'async', owned: 100, backups: 100, backupCount: 1 },
        { name: 'two', owned: 10, backups: 10, backupCount: 2 },
        { name: '__vertx.subs', owned: 1, backups: 1, backupCount: 1 },
      ],
    });
  });

  it('are natural numbers or absent if the metrics are damaged', () => {
    const packed = recorded('5.7.0', 1);
    const start = 10 + packed.readUInt32BE(2);
    const body = inflateSync(packed.subarray(start));
    expect(mapCountsIn(packed.subarray(0, -20), null)).toBeNull();
    fc.assert(
      fc.property(fc.nat(body.length - 1), fc.nat(255), (at, byte) => {
        const damaged = Buffer.concat([packed.subarray(0, start), deflateSync(body.with(at, byte))]);
        const counts = (mapCountsIn(damaged, null) ?? []).flatMap(({ owned, backups }) => [owned, backups]);
        expect(counts.every((count) => Number.isSafeInteger(count) && count >= 0)).toBe(true);
      }),
    );
  });

  it('are short if the members disagree on the backup count', () => {
    expect(countsOf([map('m', 5, 0)], [map('m', 0, 5, 1)], [map('m', 0, 5)])?.maps).toEqual([
      { name: 'm', owned: 5, backups: 5, backupCount: 2 },
    ]);
  });

  it('keep the largest of many maps, and those with the fewest copies', () => {
    const maps = [
      ...Array.from({ length: 2_000 }, (_, n) => map(`full-${n}`, 9_000 - n, 2 * (9_000 - n), n % 2 === 0 ? 2 : 6)),
      ...Array.from({ length: 50 }, (_, n) => map(`noisy-${n}`, 10, 17)),
      map('short', 1_000, 1_900),
      map('tiny', 1, 1),
      map('no\nbackup', 1, 0, 0),
    ];
    const names = countsOf(maps, [], [])?.maps.map(({ name }) => name) ?? [];
    expect(names.slice(0, 10)).toEqual(maps.slice(0, 10).map(({ name }) => name));
    expect(names).toEqual(expect.arrayContaining(['short', 'tiny', 'no backup']));
    expect(names.length).toBeLessThanOrEqual(31);
  });
});

describe("a member's stored metrics", () => {
  afterEach(() => void vi.useRealTimers());

  const readerOf = (respond: () => Promise<ProtocolMessage>) => {
    vi.useFakeTimers();
    const ask = vi.fn<Peer['ask']>(respond);
    return { ask, read: createStoredMetricsReader({ ask }, '2c4e64a8-7a2d-453f-ad8d-000000000001') };
  };
  const stored = async (agoMs: number): Promise<ProtocolMessage> => {
    const [head, time] = [Buffer.alloc(21), Buffer.alloc(8)];
    head.writeInt32LE(0x20_01_01);
    head.writeBigInt64LE(8n, 13);
    time.writeBigInt64LE(BigInt(Date.now() - agoMs));
    return await Promise.resolve([head, [Buffer.alloc(1)], time]);
  };

  it('are requested from the newest measurement on, not from the next', async () => {
    const { ask, read } = readerOf(async () => await stored(0));
    await read();
    await read();
    expect(ask.mock.calls.map(([{ fields }]) => fields?.readBigInt64LE(17))).toEqual([0n, 7n]);
  });

  it.each([
    [-60_000, 5_000],
    [1_000, 5_000],
    [60_000, 60_000],
  ])("that are %i ms old by the member's clock count as %i ms old", async (agoMs, ageMs) => {
    const { read } = readerOf(async () => await stored(agoMs));
    expect((await read())?.measuredAtMs).toBe(performance.now() - ageMs);
  });

  it.each<[string, Promise<ProtocolMessage>]>([
    ['an error', Promise.resolve([Buffer.alloc(13)])],
    ['no response', Promise.withResolvers<ProtocolMessage>().promise],
  ])('are not requested for ten minutes after %s', async (_what, response) => {
    const { ask, read } = readerOf(async () => await response);
    for (let minute = 0; minute <= 10; minute += 1) {
      void read();
      await vi.advanceTimersByTimeAsync(60_000);
    }
    expect(ask).toHaveBeenCalledTimes(2);
  });
});
