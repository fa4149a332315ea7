/** Executes the planned runs in sequence and reports progress. A failed run is recorded as failed. */

import { type LabOptions, runOptionsOf } from '../../lab/cli/options.ts';
import type { ScenarioResult } from '../../lab/measure/result.ts';
import { shortcomings } from '../../lab/measure/verdict.ts';
import { type RunOptions, rehearse } from '../../lab/run/launch.ts';
import { findScenario, packageOf } from '../../lab/scenarios/all.ts';
import type { Packages } from '../../lab/setup/packages.ts';
import { seconds } from './figures.ts';
import { watchLoad } from './machine.ts';
import { GOAL_SCENARIOS, INCIDENT_SCENARIOS, keyOf, nameOf, type PlannedRun, QUORUM_SCENARIOS } from './plan.ts';
import type { PlayedRun } from './report.ts';
import {
  DEFAULT_HEARTBEAT_S,
  hasIntendedPause,
  PHASES,
  rowOf,
  SETTLE_S,
  type Settings,
  SLOW_LAG_S,
} from './table/layout.ts';

/** The time that SSM takes to dispatch a command, and again to report its result. Published with every figure. */
const SSM_DELAY_MS = 1_500;
/** Covers the boot, the healthy period and the census. A run with Quorate adds its remediation time. */
const RUN_OVERHEAD_MS = 50_000;
const REMEDIATION_MS = 35_000;
/** A failover lasts until the old group is gone as well. */
const FAILOVER_MS = 90_000;

/**
 * In scenarios with a time goal, Auto Scaling uses ELB health checks: most fleets are configured that way, and it is
 * the harder case.
 */
const HAS_ELB_CHECKS: ReadonlySet<string> = new Set([...GOAL_SCENARIOS, ...INCIDENT_SCENARIOS]);

/**
 * @param remaining called before each run, because a run without a result is retried
 * @param onEach called after each run, with the latest attempt of every run so far
 */
export const playRuns = async (
  remaining: (played: readonly PlayedRun[]) => readonly PlannedRun[],
  packages: Packages,
  onEach: (sofar: readonly PlayedRun[]) => Promise<void>,
): Promise<readonly PlayedRun[]> => {
  const played: PlayedRun[] = [];
  const latest = new Map<string, PlayedRun>();
  for (;;) {
    const plan = remaining(played);
    const [run] = plan;
    if (run === undefined) return [...latest.values()];
    console.log(headlineOf(run, played.length, plan));
    const stopLoad = watchLoad();
    const ended = { ...(await playOne(run, packages)), load: stopLoad() };
    played.push(ended);
    latest.set(keyOf(run), ended);
    await onEach([...latest.values()]);
  }
};

const LAB_FLAGS: Readonly<Record<Settings, Partial<LabOptions>>> = {
  defaults: { heartbeat: DEFAULT_HEARTBEAT_S, elb: true },
  recommended: { recommended: true },
  // The ICMP failure detector stays off, because it splits the cluster in a short network fault (docs/tuning.md).
  tuned: { recommended: true, tuned: true, elb: true },
  watchdog: { recommended: true, tuned: true, watchdog: 'both' },
  lagging: { recommended: true, deregistrationLag: SLOW_LAG_S },
};

export const labOptionsOf = (run: PlannedRun): Omit<RunOptions, 'build'> => {
  const { scenario, controller, profile, seed, offCapMs, settings } = run;
  const baseOptions = { controller, profile, seed, ssmDelay: SSM_DELAY_MS, cap: offCapMs / 1_000 };
  if (settings === undefined) {
    const elb = controller === 'on' && HAS_ELB_CHECKS.has(scenario);
    const recommended = findScenario(scenario)?.isRecommended === true;
    return runOptionsOf(scenario, { ...baseOptions, elb, recommended }, 0);
  }
  const { isLasting, endsWithProcess, javaOptions } = rowOf(scenario) ?? {};
  const mayEndEarly = !isLasting || endsWithProcess;
  const shared = { production: true, watch: baseOptions.cap, ...(mayEndEarly && { settle: SETTLE_S }) };
  return {
    ...runOptionsOf(scenario, { ...baseOptions, ...LAB_FLAGS[settings], ...shared }, 0),
    ...(settings !== 'defaults' && javaOptions && { moreJavaOptions: javaOptions }),
    checkPhase: PHASES[seed - 1] ?? 0,
  };
};

/** Never rejects. */
const playOne = async (run: PlannedRun, packages: Packages): Promise<PlayedRun> => {
  const { scenario, controller, profile } = run;
  const options = labOptionsOf(run);
  try {
    const build = await packages.for({ controller, profile, ...packageOf(scenario) });
    const result = await rehearse(scenario, { ...options, build }, 'file');
    if (run.settings !== undefined && !hasIntendedPause(scenario, result.gcPauseMs))
      throw new Error(`the collection took ${result.gcPauseMs} ms, which is too far from the intended pause`);
    console.log(`  ${tale(result)}`);
    return { ...run, result, why: null };
  } catch (error) {
    const reasons = reasonsOf(error);
    console.log(`  FAILED: ${reasons.join(': ')}`);
    return { ...run, result: null, why: reasons.at(-1) ?? 'unknown' };
  }
};

/**
 * The expected duration of a run. Outside the table, a run without Quorate may end sooner if the cluster recovers by
 * itself.
 */
const expectedDurationMs = ({ scenario, controller, offCapMs, settings }: PlannedRun): number => {
  if (settings !== undefined) return RUN_OVERHEAD_MS + (findScenario(scenario)?.latentMs ?? 0) + offCapMs;
  const cureMs = QUORUM_SCENARIOS.includes(scenario) ? FAILOVER_MS : REMEDIATION_MS;
  return RUN_OVERHEAD_MS + (controller === 'on' ? cureMs : offCapMs);
};

/** The expected duration of a plan, in ms. */
export const estimateMs = (plan: readonly PlannedRun[]): number =>
  plan.reduce((sum, run) => sum + expectedDurationMs(run), 0);

const headlineOf = (run: PlannedRun, done: number, remaining: readonly PlannedRun[]): string => {
  const left = Math.ceil(estimateMs(remaining) / 60_000);
  const about = `about ${Math.round(expectedDurationMs(run) / 1_000)} s, ${left} min to the end`;
  return `[${done + 1} of ${done + remaining.length}] ${nameOf(run)}: ${about}`;
};

const tale = (result: ScenarioResult): string => {
  const { outageMs, loggedOut } = result.impact;
  const outage = outageMs === null ? 'not mitigated' : `${seconds(outageMs)} of outage`;
  const figures = `${outage}, ${result.calls.failed} failed requests, ${loggedOut} users logged out`;
  return [figures, ...shortcomings(result)].join('; ');
};

/** Lists error messages from the outermost, which names the logs, to the root cause. */
const reasonsOf = (error: unknown): readonly string[] => {
  if (!(error instanceof Error)) return [String(error)];
  return [error.message, ...(error.cause === undefined ? [] : reasonsOf(error.cause))];
};
