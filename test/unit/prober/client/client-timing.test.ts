/** The times that the client reports: how long a reply took, and how old a member's metrics are. */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { FIELDS, type ProtocolMessage } from '../../../../src/prober/client/frames.ts';
import { createMetricsReader } from '../../../../src/prober/client/measured.ts';
import { startStopwatch } from '../../../../src/prober/client/stopwatch.ts';
import { packMetrics } from '../../../support/members/pack-metrics.ts';

const UUID = '00000000-0000-4000-8000-000000000001';

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.restoreAllMocks();
  vi.useRealTimers();
});

describe('the stopwatch', () => {
  it('measures a long wait in full', async () => {
    const stop = startStopwatch();
    await vi.advanceTimersByTimeAsync(12_000);
    expect(stop()).toBe(12_000);
  });

  it('leaves out the time for which the process was frozen before it read the reply', async () => {
    const stop = startStopwatch();
    await vi.advanceTimersByTimeAsync(520);
    vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 2_000);
    expect(stop()).toBeCloseTo(500, -2);
  });
});

const messageOf = (type: number): ProtocolMessage => {
  const head = Buffer.alloc(FIELDS.answer + 8, 1);
  head.writeInt32LE(type, 0);
  return [head, [packMetrics({ migrationQueueSize: 0 })]];
};
const METRICS = messageOf(0x20_01_01);
const ERROR = messageOf(0);

describe("a member's metrics", () => {
  it('count as new only when the member waited for them', async () => {
    let waitMs = 0;
    const ask = async (): Promise<ProtocolMessage> => {
      if (waitMs > 0) await new Promise((resolve) => setTimeout(resolve, waitMs));
      return METRICS;
    };
    const measured = createMetricsReader({ ask }, UUID);
    expect(await measured()).toEqual({ migrations: 0, ageMs: 5_000 });
    waitMs = 3_000;
    await measured();
    await vi.advanceTimersByTimeAsync(3_100);
    expect(await measured()).toEqual({ migrations: 0, ageMs: 100 });

    // An hour later, a member joins and the metrics are read again. An immediate response may be up to 5 s old, so it
    // may predate the join.
    await vi.advanceTimersByTimeAsync(3_600_000);
    waitMs = 0;
    expect(await measured()).toEqual({ migrations: 0, ageMs: 5_000 });
  });

  it('are requested only every 10 minutes when the member answers with an error', async () => {
    const ask = vi.fn(async () => await Promise.resolve(ERROR));
    const measured = createMetricsReader({ ask }, UUID);
    for (let minute = 0; minute <= 10; minute += 1) {
      expect(await measured()).toMatchObject({ migrations: null });
      await vi.advanceTimersByTimeAsync(60_000);
    }
    expect(ask).toHaveBeenCalledTimes(2);
  });
});
