/** A read extends a session's life without an event, so its copy lives on only if its partition is read again in time. */
import { expect, it } from 'vitest';
import { benchOf } from './fixture.ts';
import { entryOf } from './world.ts';

const MINUTE_MS = 60_000;
const PARTITIONS = 100;

/** The report a minute after a first pass of 15 min. */
const reportAfterSlowPass = async (maxIdleMs: number) => {
  const { clock, world, invoke, word } = benchOf();
  world.old.clear();
  for (let key = 0; key < 9 * PARTITIONS; key += 1)
    world.old.set(`${key}`, entryOf('in use', { maxIdleMs, endsInMs: maxIdleMs }));
  const page = async (_map: number, partition: number) => {
    const keys = [...world.old.keys()].filter((key) => Number(key) % PARTITIONS === partition);
    return { ok: true, value: { keys: keys.map((key) => Buffer.from(key)), next: null } };
  };
  Object.assign(world.source, { partitionCount: () => PARTITIONS, readerOf: () => 1, ownerOf: () => 'm', page });
  void invoke({ entriesPerS: 1, untilMs: Infinity });
  await clock.run(clock.sleep(16 * MINUTE_MS));
  return word();
};

it('does not catch up if a pass takes longer than the idle time, and names the setting', async () => {
  const { phase, lagMs, detail } = await reportAfterSlowPass(10 * MINUTE_MS);
  expect(phase).toBe('level');
  expect(lagMs).toBeGreaterThan(MINUTE_MS);
  expect(detail).toContain('raise sessions.entriesPerS');
});

it.each([
  ['sessions that outlive a pass', 30 * MINUTE_MS],
  ['short-lived tickets', 5 * MINUTE_MS],
])('catches up with %s', async (_name, maxIdleMs) => {
  expect(await reportAfterSlowPass(maxIdleMs)).toMatchObject({ phase: 'level', lagMs: 0 });
});
