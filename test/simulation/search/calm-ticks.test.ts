import { expect, it } from 'vitest';
import { FAULTS } from '../stories/faults.ts';
import { lineOf } from '../stories/line.ts';
import { drive } from '../world/drive.ts';
import { at } from '../world/faults.ts';
import { FASTEST_CHECK } from '../world/fleet.ts';
import { ordinaryStory } from './stories.ts';

const QUICK = { healthCheck: FASTEST_CHECK, bootMs: 15_000, drainMs: 8_000 };
const ERRORS = { at: at(20), what: 'application', seenBy: 'users', lastsMs: 90_000 } as const;

it.each([
  ordinaryStory('two faults, minutes apart', QUICK, [FAULTS.hang(2, 47), FAULTS.stall(3, 431)]),
  ordinaryStory('the profile fast', { ...QUICK, profile: 'fast' }, [FAULTS.gc(1, 33), FAULTS.crash(2, 200)]),
  ordinaryStory('a standby group', { ...QUICK, failover: 'standby', resyncMs: 45_000 }, [FAULTS.reboot(2, 140)]),
  ordinaryStory('errors that only metrics show', { ...QUICK, readsMetrics: true }, [ERRORS, FAULTS.gc(2, 700)]),
])('skipping calm ticks changes no action or message: $name', async ({ name, script }) => {
  const playedWith = async (skipsCalmTicks: boolean) => await drive({ ...script, skipsCalmTicks });
  const [skipped, whole] = [await playedWith(true), await playedWith(false)];

  expect(lineOf(name, skipped)).toBe(lineOf(name, whole));
  expect(skipped.reports.length).toBeLessThan(whole.reports.length);
});

it('a story lasts until the metrics have shown its errors', async () => {
  const { messages } = await drive(ordinaryStory('errors', { ...QUICK, readsMetrics: true }, [ERRORS]).script);
  expect(messages.map(({ kind }) => kind)).toEqual(['page', 'closing']);
});
