/**
 * Decides which prober, if any, reads a member's metrics in a probe round. Serving metrics is expensive: when two
 * probers read the JMX exporter's page in every round, it cost 12 % of a CPU core (measured).
 */
import type { MemberState } from '../../model/stored/group.ts';
import { MIN_MEMORY_GROWTH } from './memory.ts';

const STEADY_INTERVAL_MS = 60_000;
/**
 * The interval between metrics reads while memory usage grows. It is a little over 30 s, because the history keeps at
 * most one reading per 30 s, and the tick that reads the metrics may be some seconds late.
 */
const GROWING_INTERVAL_MS = 35_000;
/**
 * The interval between metrics reads in the first minute of a member's failure. These readings are evidence for the
 * incident report.
 */
const FAILING_INTERVAL_MS = 5_000;
/** Memory counts as growing only if the reading that showed the growth is younger than this. */
const GROWTH_AGE_S = 120;

type MetricsScheduleState = Pick<MemberState, 'filling' | 'failingSinceMs' | 'unservedSinceMs'>;

/**
 * Decides whether the member's metrics are due. Clock time is divided into fixed intervals, and the metrics are read in
 * the first tick of each, so the schedule needs no stored state.
 *
 * @returns the number of the current interval, from which the probers derive whose turn it is; `null` if the metrics
 * are not due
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

/**
 * Whether class metadata or heap usage grew between the last two readings. G1's old generation is ignored, because it
 * always grows between collections.
 */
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
