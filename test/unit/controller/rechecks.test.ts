/**
 * A recheck (an extra probe of an unresponsive member) spans several ticks. These tests check that its result is kept
 * when the invocation that started it is interrupted.
 */
import { expect, it } from 'vitest';
import { runLoop } from '../../../src/controller/loop.ts';
import { RECHECK_DEADLINE_MS } from '../../../src/core/diagnosis/late-responses.ts';
import { hung, POLICY, T0, withVictim, works } from '../../support/core/observations.ts';
import { FakeFleet } from '../../support/fakes/fleet.ts';
import { VirtualClock } from '../../support/fakes/virtual-clock.ts';

const HANGS_AT_MS = T0 + 20_000;
const ENDS_AT_MS = T0 + 45_000;

interface Story {
  readonly startsEveryMs?: number;
  readonly arrange?: (fleet: FakeFleet) => void;
}

/**
 * Simulates a hang of member 3. Backups were never confirmed as in sync, so the kill waits for a recheck, which runs
 * until its deadline.
 */
const play = async ({ startsEveryMs = Infinity, arrange }: Story) => {
  const clock = new VirtualClock(T0);
  const fleet = new FakeFleet(clock, withVictim(works(1, 2, 3)));
  arrange?.(fleet);
  const observers = fleet.deps().observers.map((observer) => ({
    ...observer,
    look: async (...call: Parameters<typeof observer.look>) => {
      if (call[0].probeDeadlineMs === RECHECK_DEADLINE_MS) await clock.sleep(RECHECK_DEADLINE_MS);
      return await observer.look(...call);
    },
  }));
  const start = async (id: string) =>
    await runLoop({ ...fleet.deps(), observers }, { fleet: 'api', policy: POLICY, id, untilMs: ENDS_AT_MS });
  const schedule = async () => {
    const invocations = [start('first')];
    await clock.sleep(HANGS_AT_MS - T0);
    fleet.scene = withVictim(hung);
    while (clock.nowMs() + startsEveryMs < ENDS_AT_MS) {
      await clock.sleep(startsEveryMs);
      invocations.push(start(`at-${clock.nowMs()}`));
    }
    return await Promise.all(invocations);
  };
  const invocations = await clock.run(schedule());
  const kills = fleet.acts.filter(({ act }) => act.kind === 'kill');
  return { fleet, invocations, killedAfterMs: kills.map(({ atMs }) => atMs - HANGS_AT_MS) };
};

/**
 * The longest allowed time from the hang to the kill: one tick to detect the hang, the silence tolerance, and one more
 * tick to act.
 */
const ON_TIME_MS = POLICY.tickEveryMs + POLICY.silenceToleranceMs + POLICY.suspectTickEveryMs;

it.each([1_500, 4_000, 7_000])('kills once and on time while a successor starts every %i ms', async (startsEveryMs) => {
  const { fleet, invocations, killedAfterMs } = await play({ startsEveryMs });

  expect(killedAfterMs).toHaveLength(1);
  expect(killedAfterMs[0]).toBeLessThanOrEqual(ON_TIME_MS);
  expect(invocations[0]?.ended).toBe('superseded');
  expect(invocations.filter(({ ticks }) => ticks > 0).length).toBeGreaterThan(2);
  const gapsMs = fleet.reports.slice(1).map(({ atMs }, at) => atMs - fleet.reports[at]!.atMs);
  expect(Math.max(...gapsMs)).toBeLessThanOrEqual(POLICY.tickEveryMs + 100);
});

it('keeps an answer whose write lost against another write', async () => {
  const stored: string[] = [];
  await play({
    arrange: ({ store }) => {
      store.beforeSave = ({ state }) => {
        const answers = state.sides.blue.nodes['i-3']?.rechecks?.answers;
        if (answers === undefined) return;
        if (stored.length === 0) store.put('api', {});
        stored.push(answers);
      };
    },
  });

  // Each `0` is one prober's unanswered recheck. The retried write must carry the same two results as the rejected
  // write.
  expect(stored.slice(0, 2)).toEqual(['00', '00']);
});
