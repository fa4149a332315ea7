/** Reads a member's metrics, which show a client whether backups are in sync, and how many entries the maps have. */
import { errorIn, metricsIn, metricsTimeIn, readMetrics } from './messages.ts';
import { metricIn } from './metrics.ts';
import { onceAtATime } from './once-at-a-time.ts';
import type { Peer } from './peer.ts';
import { startStopwatch } from './stopwatch.ts';

export interface MigrationMetrics {
  /** Partitions and backups that this member has yet to move or create. `null`: the member does not report them. */
  readonly migrations: number | null;
  /** An upper bound of the measurement's age. */
  readonly ageMs: number;
}

/** Members measure every 5 s by default. */
const MEASURED_EVERY_MS = 5_000;
/**
 * If a response takes at least this long, the member waited for its next measurement, so the metrics are fresh. A
 * faster response may hold a measurement that the member took earlier.
 */
const WAITED_FROM_MS = 1_000;
/**
 * After an error response, no metrics are requested for this long. A member with metrics switched off logs a stack
 * trace at level SEVERE for each request (measured on 4.2 and 5.7).
 */
export const PAUSE_AFTER_ERROR_MS = 600_000;

interface MetricsResponse {
  readonly migrations: number | null;
  readonly isError: boolean;
  /** The earliest time at which the member can have measured. */
  readonly measuredAtMs: number;
  readonly answeredAtMs: number;
}

/** The returned function never rejects. */
export const createMetricsReader = (
  peer: Pick<Peer, 'ask'>,
  uuid: string,
): (() => Promise<MigrationMetrics | null>) => {
  let next = 0n;
  let last: MetricsResponse | null = null;
  const renewed = onceAtATime(async (): Promise<void> => {
    const requestedAtMs = performance.now();
    const stop = startStopwatch();
    const response = await peer.ask(readMetrics(uuid, next));
    const answeredAtMs = requestedAtMs + stop();
    const metrics = response && metricsIn(response);
    const hasWaited = next > 0n && answeredAtMs - requestedAtMs >= WAITED_FROM_MS;
    // A stored measurement is at most one measuring interval old. It was also taken after the previous response,
    // because a member never returns the same measurement twice.
    const storedSinceMs = Math.max(requestedAtMs - MEASURED_EVERY_MS, last?.answeredAtMs ?? -Infinity);
    if (metrics !== null) next = metrics.next;
    last = {
      migrations: metrics && metricIn(metrics.packed, 'partitions', 'migrationQueueSize'),
      isError: response !== null && errorIn(response) !== null,
      measuredAtMs: hasWaited ? answeredAtMs : storedSinceMs,
      answeredAtMs,
    };
  });
  return async () => {
    const sinceAnswerMs = performance.now() - (last?.answeredAtMs ?? -Infinity);
    if (last?.isError !== true || sinceAnswerMs >= PAUSE_AFTER_ERROR_MS) {
      const renewal = renewed.ask();
      // Normally the last result is returned while the new request runs in the background. After a gap in the requests,
      // the member already has a newer measurement and responds at once, so the response is awaited.
      if (sinceAnswerMs > 2 * MEASURED_EVERY_MS) await renewal;
    }
    if (last === null) return null;
    return {
      migrations: last.migrations,
      ageMs: Math.round(performance.now() - last.measuredAtMs),
    };
  };
};

export interface StoredMetrics {
  readonly packed: Buffer;
  /** The earliest time at which the member can have measured. */
  readonly measuredAtMs: number;
}

/**
 * The returned function reads the newest measurement, even if it has been read before, so the member responds at once.
 * It never rejects. It returns `null` while an earlier request is pending, and for a while after an error.
 */
export const createStoredMetricsReader = (
  peer: Pick<Peer, 'ask'>,
  uuid: string,
): (() => Promise<StoredMetrics | null>) => {
  let newest = 0n;
  let pausedUntilMs = 0;
  return async () => {
    const requestedAtMs = performance.now();
    if (requestedAtMs < pausedUntilMs) return null;
    pausedUntilMs = requestedAtMs + PAUSE_AFTER_ERROR_MS;
    const response = await peer.ask(readMetrics(uuid, newest));
    const metrics = response && metricsIn(response);
    if (response === null || metrics === null || metrics.next < 1n) return null;
    [newest, pausedUntilMs] = [metrics.next - 1n, 0];
    // The member's clock reveals a longer measuring interval. The clock may be wrong, so it can only add to the age.
    const storedAtMs = performance.now() - Date.now() + (metricsTimeIn(response) ?? Infinity);
    return { packed: metrics.packed, measuredAtMs: Math.min(requestedAtMs - MEASURED_EVERY_MS, storedAtMs) };
  };
};
