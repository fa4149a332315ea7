/**
 * Keeps the load balancer's request and error counts from one tick to the next. They are read once a minute, and no
 * action depends on them.
 */
import type { Observation } from '../model/observation.ts';
import type { BalancerCounts, Summary } from '../model/stored/history.ts';

export const MINUTE_MS = 60_000;
/** CloudWatch may have only part of a minute's data until this long after its end (Netflix/atlas, pull request 1300). */
export const COUNTS_LAG_MS = 2 * MINUTE_MS;
export const COUNTED_MINUTES = 3;
/**
 * A minute's counts are dropped this long after that minute began. That is long enough for the newest counts to survive
 * three failed reads.
 */
const STALE_AFTER_MS = 7 * MINUTE_MS;
/** The longest error text that is stored. It fits an IAM denial together with the advice on how to fix it. */
const ERROR_CHARS_MAX = 300;

export const countsSummaryOf = (
  { counts: read, nowMs }: Observation,
  before: Summary | undefined,
): Pick<Summary, 'counts' | 'countsRead'> => {
  if (read === undefined) return {};
  const known = read?.ok === true ? read.value : (before?.counts ?? []);
  const counts = known.filter(({ fromMs }) => nowMs - fromMs < STALE_AFTER_MS);
  const countsRead =
    read === null
      ? before?.countsRead
      : { atMs: nowMs, ...(!read.ok && { error: read.error.slice(0, ERROR_CHARS_MAX) }) };
  return { counts, ...(countsRead && { countsRead }) };
};

const ERROR_SHARE = 0.05;
/**
 * The fewest errors in a minute that can count as a high error rate. With fewer, a single client that retries could
 * cause that rate.
 */
const ERRORS_MIN = 10;

/** Over 5 % of the requests got a 5xx in each of the last two minutes. */
export const hasManyErrors = (counts: readonly BalancerCounts[]): boolean =>
  counts.slice(-2).filter(({ requests, errors }) => errors >= ERRORS_MIN && errors > ERROR_SHARE * requests).length ===
  2;
