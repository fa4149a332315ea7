/** Defines the benchmark's goals and checks whether they were met. Pure. */

import { median } from '../../lab/measure/measure.ts';
import type { ScenarioResult } from '../../lab/measure/result.ts';
import { shortcomings } from '../../lab/measure/verdict.ts';
import type { Controller } from '../../lab/run/controllers.ts';
import { findScenario } from '../../lab/scenarios/all.ts';
import { medianSinceFaultMs } from './figures.ts';
import { EAGER_SCENARIOS, nameOf } from './plan.ts';
import { recorderRows } from './recorder/section.ts';
import { type CommandTime, type PlayedRun, type Report, runsOf, type Startup } from './report.ts';
import { missesOf } from './table/goal.ts';

/** A function needs headroom for larger fleets than the lab's three members. */
export const MEMORY_MAX_SHARE = 0.8;
export const IMPORT_MAX_MS = 100;
/** The mitigation goal of the eager profile. */
const EAGER_GOAL_MS = 10_000;
/** The goal from mitigation to full recovery, excluding the replacement's boot time. */
const RECOVERY_AFTER_MITIGATION_MS = 30_000;

/** The median time from the fault within which requests must succeed again; `null` if there is no time goal. */
const goalMs = ({ scenario, profile, toleranceMs }: ScenarioResult): number | null => {
  if (profile === 'eager' && EAGER_SCENARIOS.includes(scenario)) return EAGER_GOAL_MS;
  const above = findScenario(scenario)?.goalMs;
  return above === undefined ? null : toleranceMs + above;
};

/** The commits on which the runs of a series were measured. */
export const commitsOf = ({ sessions }: Report, series: Series): string => {
  const measured = sessions.filter(({ runs }) => runs.some(isOf(series)));
  return [...new Set(measured.map(({ machine }) => machine.commit ?? 'unknown'))].join(', ');
};

/** Identifies a group of comparable runs of one scenario, outside the comparison table. */
export interface Series {
  readonly scenario: string;
  readonly controller: Controller;
  readonly profile: ScenarioResult['profile'];
}

export const allSeries = (report: Report): readonly Series[] => {
  const runs = runsOf(report).filter(({ settings }) => settings === undefined);
  return runs.filter((run) => runs.find(isOf(run)) === run);
};

const isOf =
  (series: Series) =>
  (run: PlayedRun): boolean =>
    run.settings === undefined &&
    run.scenario === series.scenario &&
    run.controller === series.controller &&
    run.profile === series.profile;

const seriesOf = (report: Report, series: Series): readonly PlayedRun[] => runsOf(report).filter(isOf(series));

export const resultsOf = (report: Report, series: Series): readonly ScenarioResult[] =>
  seriesOf(report, series).flatMap(({ result }) => (result === null ? [] : [result]));

/**
 * The recovery time that the controller is responsible for, which excludes the fleet's own boot time. `null` if the
 * fault was not mitigated or the fleet did not recover.
 */
const recoveryExcludingBootMs = (
  { recoveredAtMs, bootMs, scenario }: ScenarioResult,
  fromMs: number | null,
): number | null => {
  // Without a replacement, the time that the member itself is down is excluded instead.
  const ownMs = bootMs ?? findScenario(scenario)?.passes?.afterMs ?? 0;
  return recoveredAtMs === null || fromMs === null ? null : recoveredAtMs - fromMs - ownMs;
};

/** Whether the median recovery time met the goal, if there is one. */
const isRecoveredInTime = (results: readonly ScenarioResult[], { scenario }: Series): boolean => {
  const definition = findScenario(scenario);
  const from = definition?.wholeGoalMs === undefined ? 'mitigatedAtMs' : 'faultAtMs';
  const maxMs = definition?.wholeGoalMs ?? (definition?.goalMs === undefined ? null : RECOVERY_AFTER_MITIGATION_MS);
  const ms = median(results.map((result) => recoveryExcludingBootMs(result, result[from])));
  return maxMs === null || (ms !== null && ms <= maxMs);
};

/**
 * The goal is met if every run was remediated, no other member was harmed, and the median mitigation and recovery times
 * met any time goal.
 */
export const meetsGoal = (report: Report, series: Series): boolean => {
  const results = resultsOf(report, series);
  const [first] = results;
  if (first === undefined || !isAsExpected(report, series)) return false;
  if (!isRecoveredInTime(results, series)) return false;
  const maxMs = goalMs(first);
  const medianMs = medianSinceFaultMs(results, 'mitigatedAtMs');
  return maxMs === null || (medianMs !== null && medianMs <= maxMs);
};

/** Whether every run produced a result without shortcomings. */
const isAsExpected = (report: Report, series: Series): boolean =>
  seriesOf(report, series).every(({ result }) => result !== null && shortcomings(result).length === 0);

/** Describes each unmet goal; empty if all were met. Runs without Quorate have no goals. */
export const unmet = (report: Report): readonly string[] => {
  const { startup, commands } = report;
  return [
    ...missesOf(runsOf(report)),
    ...runsOf(report)
      .filter(({ settings, result }) => settings !== undefined && result === null)
      .map((run) => `${nameOf(run)}: no result`),
    ...allSeries(report)
      .filter((series) => series.controller === 'on' && !meetsGoal(report, series))
      .map(({ scenario, profile }) => (profile === 'balanced' ? scenario : `${scenario} (${profile})`)),
    ...peakMemory(report)
      .filter((each) => !hasHeadroom(each))
      .map(({ name }) => `memory of ${name}`),
    ...(isQuick(startup) ? [] : ['import time']),
    ...recorderRows(report).flatMap(({ what, isMet }) => (isMet ? [] : [what])),
    ...commands.filter((each) => !isInTime(each)).map(({ command }) => command),
  ];
};

interface PeakMemory {
  readonly name: string;
  readonly peakMb: number;
  readonly limitMb: number;
}

/** For each Lambda function, the run in which it used the largest share of its limit. */
export const peakMemory = (report: Report): readonly PeakMemory[] => {
  const all = runsOf(report)
    .flatMap(({ result }) => Object.entries(result?.functions ?? {}))
    .map(([name, memory]) => ({ name, ...memory }))
    .toSorted((a, b) => a.peakMb / a.limitMb - b.peakMb / b.limitMb);
  return [...new Map(all.map((each) => [each.name, each])).values()];
};

export const hasHeadroom = ({ peakMb, limitMb }: PeakMemory): boolean => peakMb <= limitMb * MEMORY_MAX_SHARE;

export const isQuick = ({ proberImportMs }: Startup): boolean => (median(proberImportMs) ?? 0) < IMPORT_MAX_MS;

export const isInTime = ({ exitCode, wallMs, goalMs: maxMs }: CommandTime): boolean => exitCode === 0 && wallMs < maxMs;
