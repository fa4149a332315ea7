/**
 * Tests how the controller loop reads the load balancer's request and error counts. Time is simulated, with one
 * invocation per minute.
 */
import { describe, expect, it } from 'vitest';
import { countLines } from '../../../src/cli/inspect/count-lines.ts';
import { runLoop } from '../../../src/controller/loop.ts';
import type { BalancerMetrics } from '../../../src/controller/ports.ts';
import type { Policy } from '../../../src/core/policy.ts';
import { HEALTHY_THREE, POLICY, T0 } from '../../support/core/observations.ts';
import { FakeFleet } from '../../support/fakes/fleet.ts';
import { inSimulatedTime } from '../../support/fakes/simulated-time.ts';
import { VirtualClock } from '../../support/fakes/virtual-clock.ts';
import { messagesIn } from '../../support/messages.ts';

const MINUTE_MS = 60_000;

interface Given {
  readonly minutes: number;
  /** How long a read takes; `null` if the fleet does not read the counts. */
  readonly readMs?: number | null;
  readonly failsFromMinute?: number;
  readonly policy?: Partial<Policy>;
  /** Returns how many of the 1,200 requests in the given minute get a 5xx response. */
  readonly errorsIn?: (minute: number) => number;
  /** Another writer changes the row just before the counts of this minute are first stored. */
  readonly conflictInMinute?: number;
}

const played = async ({ minutes, readMs = 200, failsFromMinute = 99, policy, errorsIn, conflictInMinute }: Given) =>
  await inSimulatedTime(async () => {
    const clock = new VirtualClock(T0);
    const fleet = new FakeFleet(clock, HEALTHY_THREE);
    const reads: number[] = [];
    const read: BalancerMetrics['read'] = async () => {
      const minute = Math.floor((clock.nowMs() - T0) / MINUTE_MS);
      reads.push(minute);
      await clock.sleep(readMs ?? 0);
      const value = (errorsIn ? [minute - 1, minute] : [minute]).map((each) => ({
        fromMs: T0 + (each - 3) * MINUTE_MS,
        requests: 1_200,
        errors: errorsIn?.(each) ?? each,
        responseMs: 14,
      }));
      return minute >= failsFromMinute ? { ok: false, error: 'access denied' } : { ok: true, value };
    };
    let conflictFromMs = T0 + (conflictInMinute ?? Infinity) * MINUTE_MS;
    fleet.store.beforeSave = ({ state }) => {
      if ((state.summary?.countsRead?.atMs ?? 0) < conflictFromMs) return;
      conflictFromMs = Infinity;
      fleet.store.put('api', {});
    };
    const deps = { ...fleet.deps(), ...(readMs !== null && { balancerMetrics: { read } }) };
    const invocation = async (n: number): Promise<void> => {
      await clock.sleep(n * MINUTE_MS + 20_000);
      const untilMs = T0 + Math.min(n + 2, minutes) * MINUTE_MS;
      await runLoop(deps, { fleet: 'api', policy: { ...POLICY, ...policy }, id: `${n}`, untilMs });
    };
    const invocations = Array.from({ length: minutes }, async (_, n) => await invocation(n));
    await clock.run(Promise.all(invocations));
    const { summary } = fleet.store.row('api').state!;
    const ticks = fleet.reports.map(({ atMs }) => atMs);
    const told = messagesIn(fleet.reports);
    const toldAtMs = fleet.reports.find(({ message }) => message)?.atMs ?? Infinity;
    return { reads, summary, ticks, told, toldAtMs, lines: countLines(summary, T0 + minutes * MINUTE_MS) };
  });

describe("the load balancer's counts", () => {
  it('are read once a minute, although invocations overlap', async () => {
    const { reads, lines } = await played({ minutes: 4 });
    expect(reads).toEqual([0, 1, 2, 3]);
    expect(lines).toEqual([
      'requests   3 of 1,200 requests got a 5xx; mean response time 14 ms',
      '           in the minute that ended 180 s ago (CloudWatch)',
    ]);
  });

  it('notify of errors in two minutes running', async () => {
    const { told } = await played({ minutes: 4, errorsIn: (minute) => (minute > 0 ? 600 : 0) });
    const subject = 'api: the load balancer reports errors';
    expect(told).toMatchObject([{ moment: 'begun', subject }]);
    const once = await played({ minutes: 4, errorsIn: (minute) => (minute === 1 ? 100 : 0) });
    expect(once.told).toEqual([]);
  });

  it('page once when over half of the requests of a minute fail', async () => {
    const { told } = await played({ minutes: 4, errorsIn: (minute) => (minute > 0 ? 601 : 0) });
    expect(told).toMatchObject([{ moment: 'person' }]);
  });

  it.each([{}, { tickEveryMs: MINUTE_MS, blindGapMs: 3 * MINUTE_MS }])(
    'are read again if a write conflict discarded them, with %j',
    async (policy) => {
      const given = { minutes: 4, policy, errorsIn: (minute: number) => (minute > 0 ? 601 : 0) };
      const usual = await played(given);
      const { reads, toldAtMs } = await played({ ...given, conflictInMinute: 1 });
      expect(reads).toEqual([0, 1, 1, 2, 3]);
      // The message comes two ticks after a read begins.
      expect(toldAtMs - usual.toldAtMs).toBeLessThan(3 * POLICY.tickEveryMs);
    },
  );

  it('delay no tick, and are absent when turned off', async () => {
    const slow = await played({ minutes: 2, readMs: 9_000 });
    const off = await played({ minutes: 2, readMs: null });
    expect(slow.ticks).toEqual(off.ticks);
    expect(slow.summary?.counts).toHaveLength(1);
    expect(off.summary).not.toHaveProperty('counts');
    expect(off.lines).toEqual([]);
  });

  it('outlast failed reads for a while, and are then unknown', async () => {
    const recent = await played({ minutes: 3, failsFromMinute: 1 });
    expect(recent.summary?.counts).toMatchObject([{ requests: 1_200 }]);
    const { summary, lines, reads } = await played({ minutes: 5, failsFromMinute: 1 });
    expect([summary?.counts, lines]).toEqual([[], ['requests   unknown: access denied']]);
    expect(reads).toHaveLength(5);
  });

  it('reach the only tick of a low-cost invocation, which waits a second for them at most', async () => {
    const policy = { tickEveryMs: MINUTE_MS, blindGapMs: 3 * MINUTE_MS };
    const { summary } = await played({ minutes: 2, readMs: 900, policy });
    expect(summary?.counts).toMatchObject([{ errors: 1 }]);
    const slow = await played({ minutes: 2, readMs: 9_000, policy });
    const off = await played({ minutes: 2, readMs: null, policy });
    expect(slow.ticks).toEqual(off.ticks.map((atMs) => expect.closeTo(atMs + 1_000, -2)));
    expect(slow.lines).toEqual(['requests   unknown: AWS did not answer in the second that low-cost mode waits']);
  });
});
