/**
 * Decides which prober reads a member's metrics in a round, if any. A metrics page is expensive: read in every round by
 * two probers, that of the JMX exporter cost 12 % of a core (measured).
 */
import type { MemberState } from '../../model/stored/group.ts';
import { MIN_MEMORY_GROWTH } from './memory.ts';

const STEADY_INTERVAL_MS = 60_000;
/** A trend keeps one reading per 30 s at most, and the tick that reads may be some seconds late. */
const GROWING_INTERVAL_MS = 35_000;
/** For the first minute of a failure the readings are evidence for the incident report. */
const FAILING_INTERVAL_MS = 5_000;
/** Growth that was last seen longer ago has ended. */
const GROWTH_AGE_S = 120;

type MetricsScheduleState = Pick<MemberState, 'filling' | 'failingSinceMs' | 'unservedSinceMs'>;

/**
 * The metrics are due in the first tick of each interval of the clock, so the schedule needs no state of its own.
 *
 * @returns the number of the interval, by which the probers take turns; `null`: the metrics are not due
 */
export const metricsTurnOf = (member: MetricsScheduleState, lastTickMs: number, nowMs: number): number | null => {
  const intervalMs = intervalOf(member, nowMs);
  const turn = Math.floor(nowMs / intervalMs);
  return turn === Math.floor(lastTickMs / intervalMs) ? null : turn;
};

const intervalOf = (member: MetricsScheduleState, nowMs: number): number => {
  const failingSinceMs = member.failingSinceMs ?? member.unservedSinceMs ?? -Infinity;
  if (nowMs - failingSinceMs < STEADY_INTERVAL_MS) return FAILING_INTERVAL_MS;
  return isGrowing(member, nowMs) ? GROWING_INTERVAL_MS : STEADY_INTERVAL_MS;
};

/** G1's old generation does not count, because it grows all the time between collections. */
const isGrowing = ({ filling }: MetricsScheduleState, nowMs: number): boolean =>
  (['classes', 'heap'] as const).some((pool) => {
    const [last, before] = filling?.[pool] ?? [];
    return (
      last !== undefined &&
      before !== undefined &&
      nowMs / 1000 - last.atS < GROWTH_AGE_S &&
      last.full - before.full >= MIN_MEMORY_GROWTH
    );
  });
