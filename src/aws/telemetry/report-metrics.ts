/**
 * Metrics of one fleet: gauges from the last tick, and counts and durations since metrics were last sent.
 *
 * CloudWatch bills a metric for each hour in which it is sent. Metrics that are usually zero are therefore sent only
 * when nonzero, and their absence means zero. A healthy fleet that ticks once a minute sends only its heartbeat
 * (docs/cost.md).
 */

import type { MetricDatum } from '@aws-sdk/client-cloudwatch';
import type { TickReport } from '../../controller/ports.ts';
import { latestSnapshotAgeMs } from '../../core/data/snapshot.ts';
import { blocksOf } from '../../core/model/actions.ts';
import { quorumOf } from '../../core/model/diagnosis.ts';
import { ruleOf } from '../../core/safety/names.ts';

/** What has happened since the metrics were last sent. */
export interface MetricsTally {
  readonly actsStarted: number;
  readonly holds: number;
  /** At least one tick evaluated the fleet's health. */
  readonly hasSeen: boolean;
  /**
   * The duration of each tick, the newest last. At most 150 are kept, which is PutMetricData's limit for the values of
   * one metric.
   */
  readonly tickMs: readonly number[];
  /**
   * The longest delay from the time a tick was due until it observed the fleet. Delays of `GAP_MS` or more are ignored,
   * so the value is 0 if all delays were that long.
   */
  readonly delayMs: number;
  /** When the next tick is due. Not reset when metrics are sent. */
  readonly dueAtMs: number | null;
}

const NOTHING = { actsStarted: 0, holds: 0, hasSeen: false, tickMs: [], delayMs: 0 };
export const EMPTY_TALLY: MetricsTally = { ...NOTHING, dueAtMs: null };
const TICKS_MAX = 150;
/**
 * A tick that starts at least this long after it was due is not counted as late. Such a delay is a gap between two
 * controller invocations.
 */
const GAP_MS = 30_000;

export const tallied = (tally: MetricsTally, report: TickReport): MetricsTally => {
  const delayMs = tally.dueAtMs === null ? 0 : report.atMs - tally.dueAtMs;
  return {
    actsStarted: tally.actsStarted + actionsStartedIn(report),
    holds: tally.holds + (blocksOf(report.plan).length > 0 ? 1 : 0),
    hasSeen: tally.hasSeen || canEvaluate(report),
    tickMs: [...tally.tickMs, report.tookMs].slice(-TICKS_MAX),
    delayMs: delayMs < GAP_MS ? Math.max(tally.delayMs, delayMs) : tally.delayMs,
    dueAtMs: report.plan.nextCheckAtMs,
  };
};

/** Resets the tally after its metrics were sent. */
export const emptied = ({ dueAtMs }: MetricsTally): MetricsTally => ({ ...NOTHING, dueAtMs });

/**
 * Counts the actions that the tick sent to AWS, whether or not they succeeded. Taking a session snapshot is not
 * counted, because it does not change the fleet.
 */
export const actionsStartedIn = ({ outcome }: TickReport): number =>
  outcome?.kind === 'acted'
    ? outcome.outcomes.filter(({ kind, outcome: how }) => kind !== 'keep' && how !== 'skipped' && how !== 'deferred')
        .length
    : 0;

/**
 * Whether this tick counts for the `Heartbeat` metric, which the `blind` alarm watches. It does not count if the
 * cluster's health is unknown, unless the group is scaled to zero and so has nothing to evaluate. It never counts while
 * the state store rule (I6) blocks actions, because without its table Quorate can neither act nor notify.
 */
const canEvaluate = ({ cluster, plan, isScaledToZero }: TickReport): boolean =>
  blocksOf(plan).every((block) => !ruleOf(block).isStoreDown) &&
  (isScaledToZero === true || (cluster.condition !== 'Blind' && cluster.condition !== 'Unknown'));

/**
 * Whether quorum is lost, or one more member failure would lose it. A fleet with all its expected members never counts
 * as at risk, because otherwise a fleet of two always would.
 */
const isAtRisk = ({ cluster: { condition, core }, seats }: TickReport): boolean =>
  condition !== 'Blind' && core.length < seats && core.length <= quorumOf(seats);

/** @param isLowCost the fleet ticks once a minute */
export const metricsOf = (report: TickReport, tally: MetricsTally, isLowCost: boolean): MetricDatum[] => {
  const { nodes, cluster } = report;
  const problemCounts: Readonly<Record<string, number>> = {
    NotQuorate: cluster.condition === 'Quorate' ? 0 : 1,
    QuorumAtRisk: isAtRisk(report) ? 1 : 0,
    UsersFailing: report.usersFail === undefined ? 0 : 1,
    SuspectNodes: nodes.filter((node) => node.suspicion !== null).length,
    ActsStarted: tally.actsStarted,
    Holds: tally.holds,
  };
  const nonzero = Object.entries(problemCounts).filter(([, value]) => value > 0);
  const sendsAllGauges = !isLowCost || nonzero.length > 0;
  const gauges: Readonly<Record<string, number>> = {
    Heartbeat: tally.hasSeen ? 1 : 0,
    ...(sendsAllGauges && {
      WorkingNodes: nodes.filter((node) => node.condition === 'Healthy').length,
      CoreSize: cluster.core.length,
    }),
    ...(report.lostPartitions !== undefined && { LostPartitions: report.lostPartitions }),
    ...Object.fromEntries(nonzero),
  };
  const every = {
    Timestamp: new Date(report.atMs),
    Dimensions: [{ Name: 'Fleet', Value: report.fleet }],
  };
  const counts = Object.entries(gauges).map(([name, value]): MetricDatum => {
    return { ...every, MetricName: name, Value: value, Unit: 'Count' };
  });
  const ageMs = latestSnapshotAgeMs(report.vault, report.atMs);
  if (ageMs !== null) {
    counts.push({ ...every, MetricName: 'VaultAgeS', Value: ageMs / 1_000, Unit: 'Seconds' });
  }
  if (isLowCost) return counts;
  const times = { TickMs: [...tally.tickMs], TickDelayMs: [tally.delayMs] };
  return [
    ...counts,
    ...Object.entries(times).map(([name, values]): MetricDatum => {
      return { ...every, MetricName: name, Values: values, Unit: 'Milliseconds' };
    }),
  ];
};
