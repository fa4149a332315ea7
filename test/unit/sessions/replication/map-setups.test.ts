/** Session maps that differ from Hazelcast's defaults: OBJECT format, a shared MapStore, and a wrong name. */
import { describe, expect, it } from 'vitest';
import { type Bench, benchOf, newGroupValue } from './fixture.ts';
import { entryOf } from './world.ts';

const HOUR = { ttlMs: 3_600_000, endsInMs: 3_600_000 };

/** Runs one replication job, and calls `meanwhile` after its first pass. */
const copy = async (bench: Bench, meanwhile: () => void = () => {}, job = {}): Promise<void> => {
  const end = (): void => {
    bench.memory.instruction = { endJob: 7 };
  };
  await bench.clock.run(Promise.all([bench.invoke(job), bench.later(10_000, meanwhile), bench.later(20_000, end)]));
};

describe('a map in OBJECT format, which returns other bytes than it was given', () => {
  const objectBench = (): Bench => {
    const bench = benchOf();
    bench.world.setUp.isObjectFormat = true;
    return bench;
  };

  it('gets logouts and changes, and its read-back is equal', async () => {
    const bench = objectBench();
    const { world } = bench;
    await copy(bench, () => {
      world.remove('a');
      world.put('b', 'second b');
    });
    expect([newGroupValue(world, 'a'), newGroupValue(world, 'b')]).toEqual([null, 'second b']);
    expect(bench.word()).toMatchObject({ conflicts: 0, readBack: { equal: 4, different: 0 } });
  });

  it('keeps what a user wrote in the new group', async () => {
    const bench = objectBench();
    const { world } = bench;
    await copy(bench, () => {
      world.fresh.set('b', entryOf('theirs'));
      world.put('b', 'second b');
    });
    expect([newGroupValue(world, 'b'), bench.word().conflicts]).toEqual(['theirs', 1]);
  });

  it('is recognized by a successor, from the journal', async () => {
    const bench = objectBench();
    const { world, clock, later } = bench;
    await clock.run(
      Promise.all([
        bench.invoke({ untilMs: clock.nowMs() + 5_000 }),
        later(3_000, () => world.put('b', 'second b')),
        clock.sleep(7_000).then(async () => await bench.invoke()),
        later(15_000, () => world.remove('b')),
        later(20_000, () => Object.assign(bench.memory, { instruction: { endJob: 7 } })),
      ]),
    );
    expect(bench.memory.standing?.cursor.segments).toHaveLength(2);
    expect([newGroupValue(world, 'b'), bench.word().conflicts]).toEqual([null, 0]);
  });
});

describe('a MapStore that both groups share', () => {
  it('does not keep an outdated value, which write-behind leaves in the store', async () => {
    const bench = benchOf();
    const { world } = bench;
    for (const key of ['a', 'b', 'e']) world.setUp.store.set(key, entryOf(`outdated ${key}`));
    await copy(bench, () => {
      world.remove('a');
      world.put('e', 'first e');
    });
    expect(['a', 'b', 'e'].map((key) => newGroupValue(world, key))).toEqual([null, 'first b', 'first e']);
    expect(bench.word().conflicts).toBe(0);
  });

  it('does not take the expiry from an entry that it loads', async () => {
    const bench = benchOf();
    const { world } = bench;
    world.old.set('a', entryOf('first a', HOUR));
    world.setUp.store.set('a', entryOf('first a'));
    await copy(bench);
    expect(world.fresh.get('a')?.ttlMs).toBe(HOUR.ttlMs);
  });

  it('does not keep a session that the new group loaded at startup, before its logout', async () => {
    const bench = benchOf();
    const { world } = bench;
    for (const key of ['a', 'logged out']) world.fresh.set(key, entryOf('loaded'));
    await copy(bench);
    expect([newGroupValue(world, 'a'), newGroupValue(world, 'logged out')]).toEqual(['first a', null]);
  });

  it('reports a conflict when a loaded session cannot be checked against the old group', async () => {
    const bench = benchOf();
    const { world } = bench;
    for (const key of ['a', 'logged out']) world.fresh.set(key, entryOf('loaded'));
    Object.assign(world.target, { page: async () => ({ ok: false, error: 'timeout' }) });
    await copy(bench);
    expect(bench.word().conflicts).toBe(1);
  });

  it('keeps a loaded entry that was updated in the new group', async () => {
    const bench = benchOf();
    const { world } = bench;
    world.fresh.set('a', entryOf('loaded')).set('a', entryOf('theirs'));
    await copy(bench);
    expect([newGroupValue(world, 'a'), bench.word().conflicts]).toEqual(['theirs', 1]);
  });
});

it('a job ends with a list of what it has not copied, the unnamed data first', async () => {
  const bench = benchOf();
  const [named, cache, orders] = [
    { name: 'sessions', size: 1, isNamed: true },
    { name: 'cache', size: 900, isNamed: false },
    { name: 'orders', size: 3, isNamed: false },
  ];
  bench.world.source.mapSizes = async () => ({ ok: true, value: [named, cache, orders] });
  await copy(bench, () => {}, { discard: ['cache'] });
  expect(bench.word().maps).toEqual([named, orders, { ...cache, isDiscarded: true }]);
});

describe('a job that finds nothing to copy', () => {
  it('reports the other maps that hold entries', async () => {
    const bench = benchOf();
    const named = { name: 'sessions', size: null, isNamed: true };
    const used = { name: 'spring:session:sessions', size: 30, isNamed: false };
    const value = [named, { name: 'unused', size: 0, isNamed: false }, used];
    bench.world.old.clear();
    bench.world.source.mapSizes = async () => ({ ok: true, value });
    await copy(bench);
    expect(bench.word().maps).toEqual([{ ...named, size: 0 }, used]);
  });
});
