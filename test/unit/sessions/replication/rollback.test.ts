/** Replication during a failback: users were in the new group for a while, and their changes are copied back. */
import { describe, expect, it } from 'vitest';
import type { SessionCopyJob } from '../../../../src/sessions/replication/job.ts';
import { type Bench, benchOf, NOW_MS, newGroupValue } from './fixture.ts';
import { createWorld, entryOf, type World } from './world.ts';

/**
 * Runs job 7, which copies the sessions `a` to `d` during a failover. Returns the two clusters with source and target
 * swapped, ready for the failback.
 */
const afterFailover = async (bench: Bench): Promise<World> => {
  const { clock, world, memory, invoke, later } = bench;
  await clock.run(
    Promise.all([
      invoke(),
      later(4_000, () => {
        memory.instruction = { endJob: 7 };
      }),
    ]),
  );
  const back = createWorld();
  for (const [key, entry] of world.fresh) back.old.set(key, entry);
  for (const [key, entry] of world.old) back.fresh.set(key, entry);
  return back;
};

const BACK: Partial<SessionCopyJob> = { job: 8, undoes: 7, from: ['i-3', 'i-4'], to: ['i-1', 'i-2'] };

const goBack = async (bench: Bench, back: World, job = BACK) => {
  const { clock, memory, invoke, later } = bench;
  await clock.run(
    Promise.all([
      invoke(job, back),
      later(9_000, () => {
        memory.instruction = { endJob: 8 };
      }),
    ]),
  );
};

describe('during a failback', () => {
  it("users' changes and logouts are copied", async () => {
    const bench = benchOf();
    const back = await afterFailover(bench);
    back.old.set('a', entryOf('changed there'));
    back.old.delete('b');
    back.old.set('e', entryOf('began there'));
    await goBack(bench, back);
    expect(newGroupValue(back, 'a')).toBe('changed there');
    expect(newGroupValue(back, 'b')).toBeNull();
    expect(newGroupValue(back, 'c')).toBe('first c');
    expect(newGroupValue(back, 'e')).toBe('began there');
    expect(back.writes.toSorted()).toEqual(['a', 'b', 'e']);
    expect(bench.word()).toMatchObject({ job: 8, phase: 'ended', conflicts: 0 });
  });

  it('an entry changed in the other group meanwhile stays, because the correct value is unknown', async () => {
    const bench = benchOf();
    const back = await afterFailover(bench);
    for (const key of ['a', 'b']) back.fresh.set(key, entryOf(`late ${key}`));
    back.old.set('a', entryOf('changed there'));
    back.old.delete('b');
    await goBack(bench, back);
    expect([newGroupValue(back, 'a'), newGroupValue(back, 'b')]).toEqual(['late a', 'late b']);
    expect(back.writes).toEqual([]);
    expect(bench.word()).toMatchObject({ conflicts: 2 });
  });

  it('nothing is removed when a member is missing, because absent entries may have been lost with it', async () => {
    const bench = benchOf();
    const back = await afterFailover(bench);
    back.old.set('a', entryOf('changed there'));
    back.old.delete('b');
    await goBack(bench, back, { ...BACK, from: ['i-3'] });
    expect(back.writes).toEqual(['a']);
    expect(newGroupValue(back, 'b')).toBe('first b');
  });

  it('only the history of the latest job is used', async () => {
    const bench = benchOf();
    const back = await afterFailover(bench);
    back.old.set('a', entryOf('changed there'));
    back.old.delete('b');
    await goBack(bench, back, { ...BACK, undoes: 6 });
    expect(back.writes).toEqual([]);
    expect(bench.word()).toMatchObject({ conflicts: 1 });
  });

  it('a successor continues after a crash, with the same knowledge', async () => {
    const bench = benchOf();
    const back = await afterFailover(bench);
    const { clock, memory, invoke, later } = bench;
    let standing: typeof memory.standing = null;
    await clock.run(
      Promise.all([
        invoke(BACK, back),
        later(5_000, () => {
          standing = memory.standing;
          memory.instruction = { endJob: 8 };
        }),
      ]),
    );
    memory.standing = standing;
    memory.instruction = { endJob: 0 };
    back.old.set('a', entryOf('changed there'));
    back.old.delete('b');
    await clock.run(
      Promise.all([
        invoke(BACK, back),
        later(15_000, () => {
          memory.instruction = { endJob: 8 };
        }),
      ]),
    );
    expect(newGroupValue(back, 'a')).toBe('changed there');
    expect(newGroupValue(back, 'b')).toBeNull();
  });
});

describe('during a failback after several replicators', () => {
  it('entries that one copied while it waited for its successor are known', async () => {
    const bench = benchOf();
    const { clock, world, memory, invoke, later } = bench;
    const next = later(14_000, () => {}).then(async () => await invoke());
    await clock.run(
      Promise.all([
        invoke({ untilMs: NOW_MS + 5_000 }),
        // The replicator has stopped reporting, but still copies changes.
        later(8_000, () => world.put('e', 'first e')),
        later(9_000, () => world.put('f', 'first f')),
        next,
        later(25_000, () => {
          memory.instruction = { endJob: 7 };
        }),
      ]),
    );
    const back = createWorld();
    for (const [key, entry] of world.fresh) back.old.set(key, entry);
    for (const [key, entry] of world.old) back.fresh.set(key, entry);
    back.old.delete('e');
    await goBack(bench, back);
    expect(newGroupValue(back, 'e')).toBeNull();
    expect(back.writes).toEqual(['e']);
  });
});

describe('during a failback after a snapshot was restored', () => {
  /**
   * Runs job 7, which restores the sessions `a` to `d` from a snapshot into the new group while the old group keeps
   * running.
   */
  const restored = async (bench: Bench): Promise<World> => {
    const { world, clock, memory, invoke, later } = bench;
    await clock.run(
      Promise.all([
        invoke({ isRestoring: true, from: [] }),
        later(4_000, () => {
          memory.instruction = { endJob: 7 };
        }),
      ]),
    );
    const back = createWorld();
    for (const [key, entry] of world.fresh) back.old.set(key, entry);
    for (const [key, entry] of world.fresh) back.fresh.set(key, entry);
    return back;
  };

  it("a logout is copied if the old group still has the snapshot's value", async () => {
    const bench = benchOf();
    const back = await restored(bench);
    back.fresh.set('b', entryOf('newer than the vault'));
    for (const key of ['a', 'b']) back.old.delete(key);
    await goBack(bench, back);
    expect([newGroupValue(back, 'a'), newGroupValue(back, 'b')]).toEqual([null, 'newer than the vault']);
    expect(bench.word()).toMatchObject({ job: 8, phase: 'ended', conflicts: 1 });
  });

  it("users' changes replace the snapshot's values, and missing entries are added", async () => {
    const bench = benchOf();
    const back = await restored(bench);
    back.old.set('a', entryOf('changed there'));
    back.old.set('b', entryOf('changed there too'));
    back.fresh.set('b', entryOf('newer than the vault'));
    back.fresh.delete('c');
    await goBack(bench, back);
    const there = ['a', 'b', 'c', 'd'].map((key) => newGroupValue(back, key));
    expect(there).toEqual(['changed there', 'newer than the vault', 'first c', 'first d']);
    expect(bench.word()).toMatchObject({ conflicts: 1 });
  });

  it('an entry that was about to be written when the job ended is not a logout', async () => {
    const bench = benchOf();
    const { putIfAbsent } = bench.world.target;
    Object.assign(bench.world.target, {
      putIfAbsent: async (...put: Parameters<typeof putIfAbsent>) =>
        String(put[1]) === 'a' ? { ok: false, error: 'no answer' } : await putIfAbsent(...put),
    });
    const back = await restored(bench);
    back.fresh.set('a', entryOf('first a'));
    await goBack(bench, back);
    expect(newGroupValue(back, 'a')).toBe('first a');
  });
});
