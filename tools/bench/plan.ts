/** Plans a benchmark's runs: the comparison table and, on request, the lab's scenarios by section. */

import { OFF_CAP_S, refusalOf } from '../../lab/cli/options.ts';
import type { ScenarioResult } from '../../lab/measure/result.ts';
import type { Controller } from '../../lab/run/controllers.ts';
import { findScenario, SCENARIOS } from '../../lab/scenarios/all.ts';
import { BALANCERS } from '../../lab/scenarios/balancers.ts';
import { DOORS } from '../../lab/scenarios/doors.ts';
import { FAILOVER_SCENARIOS } from '../../lab/scenarios/failover.ts';
import { INCIDENT } from '../../lab/scenarios/incident.ts';
import { QUORUM } from '../../lab/scenarios/quorum.ts';
import { totalLossWithSnapshots } from '../../lab/scenarios/snapshots.ts';
import type { PlayedRun } from './report.ts';
import { type Settings, TABLE_RUNS, WATCH_S } from './table/layout.ts';

export const SECTIONS = [
  'goal',
  'eager',
  'incident',
  'baselines',
  'disturbed',
  'doors',
  'quorum',
  'spared',
  'table',
] as const;
export type Section = (typeof SECTIONS)[number];
type TestSection = Exclude<Section, 'table'>;

export interface PlannedRun {
  readonly scenario: string;
  readonly controller: Controller;
  readonly profile: ScenarioResult['profile'];
  readonly seed: number;
  /** How long the run is observed after the fault. Outside the table, a run with Quorate ends by itself. */
  readonly offCapMs: number;
  /** Set only for runs of the comparison table. */
  readonly settings?: Settings;
}

const namesOf = (isMeant: (scenario: (typeof SCENARIOS)[number]) => boolean): readonly string[] =>
  SCENARIOS.filter(isMeant).map(({ name }) => name);

export const INCIDENT_SCENARIOS: readonly string[] = INCIDENT.map(({ name }) => name);
/** Scenarios with a single fault and a time goal for its remediation. */
export const GOAL_SCENARIOS: readonly string[] = namesOf(({ goalMs }) => goalMs !== undefined);
/**
 * An unresponsive member, a faulty member and the original incident. The eager profile, which differs only in shorter
 * waits, remediates each in ten seconds.
 */
export const EAGER_SCENARIOS: readonly string[] = ['hung-member', 'stuck-member', 'metaspace-zombie'];
/** The alternatives that teams use today instead of Quorate. Each run takes minutes. */
const BASELINES: Readonly<Record<string, readonly Controller[]>> = {
  'the-incident': ['off', 'aws-only', 'detach'],
  // Also runs with the health check that depends on the whole cluster.
  'hung-member': ['off', 'aws-only', 'aws-only-deep'],
};
const BASELINE_SCENARIOS: readonly string[] = Object.keys(BASELINES);
/** Scenarios in which more than one member is lost, or the whole cluster fails over. */
export const QUORUM_SCENARIOS: readonly string[] = [
  ...QUORUM,
  totalLossWithSnapshots,
  ...FAILOVER_SCENARIOS,
  ...BALANCERS,
].map(({ name }) => name);
const SPARED_SCENARIOS: readonly string[] = namesOf(
  ({ name, mustSpare, mustNotFail }) =>
    (mustSpare === true || mustNotFail === true) && !QUORUM_SCENARIOS.includes(name),
);
/** No controller runs until an alarm or an operator invokes it. These scenarios test whether Quorate starts. */
const TRIGGER_SCENARIOS: readonly string[] = DOORS.map(({ name }) => name).filter(
  (name) => !SPARED_SCENARIOS.includes(name),
);
/** Scenarios with a second failure. They test whether remediation succeeds, not how fast. */
const DISTURBED_SCENARIOS: readonly string[] = namesOf(
  ({ name, goalMs }) =>
    goalMs === undefined && ![...SPARED_SCENARIOS, ...QUORUM_SCENARIOS, ...TRIGGER_SCENARIOS].includes(name),
);

const SCENARIOS_OF: Readonly<Record<TestSection, readonly string[]>> = {
  goal: GOAL_SCENARIOS,
  eager: EAGER_SCENARIOS,
  incident: INCIDENT_SCENARIOS,
  baselines: BASELINE_SCENARIOS,
  disturbed: DISTURBED_SCENARIOS,
  doors: TRIGGER_SCENARIOS,
  quorum: QUORUM_SCENARIOS,
  spared: SPARED_SCENARIOS,
};

/** Remediation by AWS alone takes minutes, and the run without a controller is compared with it. */
const LONG_CAP_MS = OFF_CAP_S['aws-only'] * 1_000;
const without = (scenario: string, controller: Controller): PlannedRun => ({
  scenario,
  controller,
  profile: 'balanced',
  seed: 1,
  offCapMs: LONG_CAP_MS,
});

const withQuorate = (
  scenario: string,
  runs: number,
  profile: PlannedRun['profile'] = 'balanced',
): readonly PlannedRun[] =>
  Array.from({ length: runs }, (_, run) => ({
    scenario,
    controller: 'on',
    profile,
    seed: run + 1,
    offCapMs: 0,
  }));

const beside = (scenario: string, controllers: readonly Controller[]): readonly PlannedRun[] =>
  controllers
    .filter((each) => each !== 'on' && refusalOf(scenario, each) === null)
    .map((each) => without(scenario, each));

/** Fewer runs suffice to show that the same path works with shorter waits. */
const EAGER_RUNS = 3;

const RUNS: Readonly<Record<TestSection, (scenario: string, runs: number) => readonly PlannedRun[]>> = {
  goal: (scenario, runs) => withQuorate(scenario, findScenario(scenario)?.isVariant === true ? 1 : runs),
  eager: (scenario, runs) => withQuorate(scenario, Math.min(runs, EAGER_RUNS), 'eager'),
  incident: withQuorate,
  baselines: (scenario) => beside(scenario, BASELINES[scenario] ?? []),
  disturbed: (scenario) => withQuorate(scenario, 1),
  doors: (scenario) => withQuorate(scenario, 1),
  quorum: (scenario) => withQuorate(scenario, 1),
  spared: (scenario) => withQuorate(scenario, 1),
};

export interface RunSelection {
  /** The number of runs with the controller on, for scenarios that have a goal. */
  readonly runs: number;
  /** The scenarios to run; all if empty. */
  readonly only: readonly string[];
  /** The sections to run. If empty: the table, plus anything in `only` and `controllers` that the table lacks. */
  readonly sections: readonly Section[];
  /** The controllers to run with; all if empty. */
  readonly controllers: readonly Controller[];
  /** The settings of the table's runs. If any is given, no run outside the table is selected. */
  readonly settings?: readonly Settings[];
  /** The profiles to run with; all if absent or empty. */
  readonly profiles?: readonly string[];
  /** How long a run of the table is observed, in seconds. Defaults to `WATCH_S`. */
  readonly watchS?: number;
}

const tableRuns = (watchS: number): readonly PlannedRun[] =>
  TABLE_RUNS.map((run) => ({ ...run, offCapMs: watchS * 1_000 }));

const testRuns = ({ runs, only, sections, controllers }: RunSelection): readonly PlannedRun[] => {
  const lacks = (key: 'scenario' | 'controller', run: PlannedRun): boolean =>
    TABLE_RUNS.every((each) => each[key] !== run[key]);
  const isAsked = (run: PlannedRun): boolean =>
    (only.length > 0 && lacks('scenario', run)) || (controllers.length > 0 && lacks('controller', run));
  const of = (section: Section): readonly PlannedRun[] =>
    section === 'table' ? [] : SCENARIOS_OF[section].flatMap((name) => RUNS[section](name, runs));
  return sections.length > 0
    ? SECTIONS.filter((each) => sections.includes(each)).flatMap(of)
    : SECTIONS.flatMap(of).filter(isAsked);
};

/**
 * A run that belongs to two sections is planned once. A run requested by scenario and controller is planned even if no
 * section includes it.
 */
export const planRuns = (selection: RunSelection): readonly PlannedRun[] => {
  const { only, sections, controllers, settings = [], profiles = [], watchS = WATCH_S } = selection;
  const hasTable = sections.length === 0 || sections.includes('table');
  const wanted = [...(hasTable ? tableRuns(watchS) : []), ...testRuns(selection)]
    .filter(({ scenario }) => only.length === 0 || only.includes(scenario))
    .filter(({ controller }) => controllers.length === 0 || controllers.includes(controller))
    .filter(({ profile }) => profiles.length === 0 || profiles.includes(profile));
  const named = only
    .flatMap((name) => beside(name, controllers))
    .filter((run) => !wanted.some((each) => each.scenario === run.scenario && each.controller === run.controller));
  const selected = [...wanted, ...named].filter(
    (run) => settings.length === 0 || settings.some((each) => each === run.settings),
  );
  return [...new Map(selected.map((run) => [keyOf(run), run])).values()];
};

/**
 * Omits runs that already have a result and were observed for as long. Failed runs come last, so that they do not block
 * the others.
 */
export const missingOf = (plan: readonly PlannedRun[], played: readonly PlayedRun[]): readonly PlannedRun[] => {
  const tries = (run: PlannedRun): readonly PlayedRun[] =>
    played.filter((other) => keyOf(other) === keyOf(run) && other.offCapMs >= run.offCapMs);
  return plan
    .filter((run) => tries(run).every(({ result }) => result === null))
    .sort((a, b) => tries(a).length - tries(b).length);
};

/** A run of the table that produces no result is retried once, so that a single lab failure leaves no gap. */
const TABLE_TRIES = 2;

/**
 * Returns the runs that remain.
 * @param earlier the runs of earlier benchmarks; they are repeated unless `missing` is set
 * @param played the runs of this benchmark so far
 */
export const remainingOf = (
  selection: RunSelection & { readonly missing: boolean; readonly limit: number },
  earlier: readonly PlayedRun[],
  played: readonly PlayedRun[],
): readonly PlannedRun[] => {
  const known = [...earlier, ...played];
  const hasTriesLeft = (run: PlannedRun): boolean =>
    played.filter((other) => keyOf(other) === keyOf(run)).length < (run.settings === undefined ? 1 : TABLE_TRIES);
  return missingOf(planRuns(selection), selection.missing ? known : played)
    .filter(hasTriesLeft)
    .slice(0, selection.limit - played.length);
};

/** Two runs with the same key are repetitions of the same run. */
export const keyOf = ({ scenario, controller, profile, seed, settings }: Omit<PlannedRun, 'offCapMs'>): string =>
  [scenario, controller, profile, seed, settings ?? []].flat().join(' ');

export const nameOf = ({ scenario, controller, profile, seed, settings }: PlannedRun): string => {
  const who = profile === 'balanced' ? controller : `${controller} (${profile})`;
  return [scenario, settings ?? [], `controller ${who}`, `seed ${seed}`].flat().join(', ');
};
