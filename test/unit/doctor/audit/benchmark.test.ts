/** Compares the audit's worst cases with the stored runs of the benchmark, in each of its columns. */
import { expect, it } from 'vitest';
import { RECOMMENDED } from '../../../../lab/hosts/tuning.ts';
import type { ScenarioResult } from '../../../../lab/measure/result.ts';
import { DEFAULT_POLICY, DEREGISTER_AFTER_MS, FAST } from '../../../../src/core/policy.ts';
import { ASSUMED_SETTINGS, type RecoverySettings } from '../../../../src/doctor/audit/recovery-settings.ts';
import { worstCase } from '../../../../src/doctor/audit/worst-cases.ts';
import { RUNS } from '../../../../tools/bench/published.ts';
import { readReport, runsOf } from '../../../../tools/bench/report.ts';
import { cellOf } from '../../../../tools/bench/table/cells.ts';
import { COLUMNS, type Column, ROWS, STARTER, WATCH_S } from '../../../../tools/bench/table/layout.ts';

const runs = runsOf(await readReport(RUNS));

const FAULTS = { 'hung-member': 'hangs', 'metaspace-zombie': 'metaspace', 'stuck-member': 'stuck' } as const;

const { intervalS, timeoutS, unhealthyCount, healthyCount } = RECOMMENDED.checkTiming;
const QUICK_CHECK = { intervalS, timeoutS, failures: unhealthyCount, successes: healthyCount };

/** The settings of docs/benchmarks.md, "Method". */
const settingsOf = ({ controller, settings }: Column, result: ScenarioResult): RecoverySettings => {
  const { instanceBootMs = 0, appStartMs = 0, deregistrationLagMs = 0 } = result.conditions ?? {};
  const isDefault = settings === 'defaults';
  return {
    ...ASSUMED_SETTINGS,
    policy: {
      ...DEFAULT_POLICY,
      restart: true,
      deregisterAfterMs: DEREGISTER_AFTER_MS,
      ...(result.profile === 'fast' && FAST),
    },
    isDeployed: controller === 'on',
    usesElbChecks: settings !== 'recommended',
    bootS: (instanceBootMs + appStartMs) / 1000,
    heartbeatS: result.heartbeatS ?? Number.NaN,
    heartbeatIntervalS: settings === 'tuned' ? 1 : 5,
    exitsOnOutOfMemory: !isDefault,
    restartsOnExit: !isDefault,
    check: QUICK_CHECK,
    isCheckLocal: false,
    deregistrationS: isDefault ? 300 : RECOMMENDED.drainS,
    deregistrationLagS: deregistrationLagMs / 1000,
  };
};

/** A measured outage must be at least this share of the prediction, or the prediction says little. */
const LEAST_SHARE = 0.5;
/** The stored runs that miss that share, by their outage in ms. */
const EARLY_ENDS = new Map([
  // Out of Metaspace, with the defaults: the peers dropped the member before Auto Scaling's deregistration delay had
  // ended. A worst case cannot count on that, because such a JVM may keep sending heartbeats.
  [74_785, 0.18],
  [68_348, 0.17],
  // Stuck threads, with the defaults: Auto Scaling terminated the stuck member early. The worst case has it go last.
  [346_185, 0.27],
]);

const MEASURED = Object.entries(FAULTS).flatMap(([scenario, fault]) =>
  [...COLUMNS, STARTER].flatMap((column) =>
    (cellOf(runs, ROWS.find((row) => row.scenario === scenario)!, column)?.results ?? []).map(
      (result) => [scenario, column.head, { fault, column, result }] as const,
    ),
  ),
);

it.each(MEASURED)('predicts the outage of %s in the column %s', (_, __, { fault, column, result }) => {
  // The model ends with the mitigation. A single write can time out later, when a member joins or is terminated.
  const { outageMs: allMs } = result.impact;
  const outageMs = allMs === null ? null : Math.min(allMs, result.mitigatedAtMs! - result.faultAtMs!);

  const predictedS = worstCase(settingsOf(column, result), fault).relievedS ?? Number.POSITIVE_INFINITY;

  // A run that was not mitigated shows only that the outage outlasts the watch.
  const [leastS, mostS] =
    outageMs === null
      ? [WATCH_S, Number.POSITIVE_INFINITY]
      : [outageMs / 1000, outageMs / 1000 / (EARLY_ENDS.get(outageMs) ?? LEAST_SHARE)];
  expect(predictedS).toBeGreaterThanOrEqual(leastS);
  expect(predictedS).toBeLessThanOrEqual(mostS);
});
