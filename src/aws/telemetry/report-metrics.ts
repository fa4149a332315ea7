/**
 * Metrics of one fleet: gauges from the last tick, and counts and durations since metrics were last sent.
 *
 * CloudWatch bills a metric for each hour in which it is sent. Metrics that are usually zero are therefore sent only
 * when nonzero, and their absence means zero. A healthy fleet that ticks once a minute sends only its heartbeat
 * (docs/cost.md).
 */
import type { MetricDatum } from '@aws-sdk/client-cloudwatch';
import type { TickReport } from '../../controller/ports.ts';
import { latestSnapshotAgeMs } from '../../core/failover/sessions.ts';
import { blocksOf } from '../../core/model/actions.ts';
import { quorumOf } from '../../core/model/diagnosis.ts';

/** What has happened since the metrics were last sent. */
export interface MetricsTally {
  readonly actsStarted: number;
  readonly holds: number;
  /** At least one tick evaluated the fleet's health. */
  readonly hasSeen: boolean;
  /** One for each tick, the newest last; PutMetricData takes 150 values of one metric. */
  readonly tickMs: readonly number[];
  /** The longest time from a tick's due time to its observation; 0 if no tick closely followed another. */
  readonly delayMs: number;
  /** When the next tick is due. Not reset when metrics are sent. */
  readonly dueAtMs: number | null;
}

const NOTHING = { actsStarted: 0, holds: 0, hasSeen: false, tickMs: [], delayMs: 0 };
export const EMPTY_TALLY: MetricsTally = { ...NOTHING, dueAtMs: null };
const TICKS_MAX = 150;
/** A longer delay is a gap between invocations, and does not count as a late tick. */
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

/** Counts the calls that were made, whatever their outcome. Snapshots are excluded because they change nothing. */
export const actionsStartedIn = ({ outcome }: TickReport): number =>
  outcome?.kind === 'acted'
    ? outcome.outcomes.filter(({ kind, outcome: how }) => kind !== 'keep' && how !== 'skipped' && how !== 'deferred')
        .length
    : 0;

/**
 * Without its table (I6) Quorate can neither act nor notify, so the `blind` alarm must fire. An empty group needs no
 * evaluation.
 */
const canEvaluate = ({ cluster, plan, isScaledToZero }: TickReport): boolean =>
  blocksOf(plan).every(({ rail }) => rail !== 'I6') &&
  (isScaledToZero === true || (cluster.condition !== 'Blind' && cluster.condition !== 'Unknown'));

/**
 * Quorum is lost, or one more failure would lose it. A complete fleet is excluded, because a fleet of two is always one
 * failure away.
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
