/**
 * `npm run lab -- SCENARIO`: runs scenarios, prints a timeline of each, and writes their results. The exit code is 1 if
 * a fault was not remediated.
 */

import { type ScenarioResult, writeResults } from '../measure/result.ts';
import { unusedPermissions } from '../measure/unused-permissions.ts';
import { shortcomings } from '../measure/verdict.ts';
import { reasonOf } from '../namespaces/command.ts';
import { createStory } from '../report/story.ts';
import { type RunOutcome, tallyOf } from '../report/tally.ts';
import { canRehearse, rehearseWithFiles } from '../run/launch.ts';
import { findScenario, ownAppOf, packageOf, SCENARIOS, THEMES, unknownScenario } from '../scenarios/all.ts';
import { createPackages, type Packages } from '../setup/packages.ts';
import { type LabOptions, optionsFor, profileRefusalOf, readLabOptions, refusalOf, runOptionsOf } from './options.ts';
import { serve } from './serve.ts';
import { sizeRefusalOf } from './size-refusal.ts';

const list = (): void => {
  const width = Math.max(...SCENARIOS.map(({ name }) => name.length)) + 2;
  for (const { title, scenarios } of THEMES) {
    console.log(`\n${title}`);
    for (const { name, title: headline } of scenarios) {
      console.log(`  ${name.padEnd(width)}${headline}`);
    }
  }
};

const chosen = (name: string): readonly string[] => {
  if (name === 'all') return SCENARIOS.map((scenario) => scenario.name);
  return findScenario(name) === undefined ? [] : [name];
};

/** A run without a result is reported as failed, and the remaining runs continue. */
const playOne = async (
  name: string,
  options: LabOptions,
  { packages, run }: { readonly packages: Packages; readonly run: number },
): Promise<RunOutcome> => {
  try {
    const build = await packages.for({ ...options, ...packageOf(name) });
    const playing = { ...runOptionsOf(name, options, run), build };
    const { result, report } = await rehearseWithFiles(name, playing);
    createStory(process.stdout).summary(result);
    if (report !== null) console.log(`  Report: ${report}`);
    return { scenario: name, result, problems: shortcomings(result) };
  } catch (error) {
    return { scenario: name, result: null, problems: [reasonOf(error)] };
  }
};

const resultsOf = (endings: readonly RunOutcome[]): readonly ScenarioResult[] =>
  endings.flatMap(({ result }) => (result === null ? [] : [result]));

const playAll = async (names: readonly string[], options: LabOptions): Promise<RunOutcome[]> => {
  const packages = createPackages();
  const endings: RunOutcome[] = [];
  for (const name of names) {
    for (let run = 0; run < options.runs; run += 1) {
      const ending = await playOne(name, optionsFor(name, options), { packages, run });
      endings.push(ending);
      for (const problem of ending.problems) console.error(`${name}: ${problem}`);
      if (options.json !== undefined) await writeResults(options.json, resultsOf(endings));
    }
  }
  return endings;
};

const main = async (): Promise<number> => {
  const options = readLabOptions(process.argv.slice(2));
  if (options.scenario === 'list') {
    list();
    return 0;
  }
  if (options.scenario === 'cloud') return await serve(options);
  const names = chosen(options.scenario);
  if (names.length === 0) {
    console.error(unknownScenario(options.scenario));
    return 2;
  }
  const whyNot = (name: string): string | null =>
    refusalOf(name, options.controller, options.app, options.host) ??
    profileRefusalOf(name, options) ??
    sizeRefusalOf(name, { ...options, ...ownAppOf(name) });
  const playable = names.filter((name) => whyNot(name) === null);
  for (const name of names) {
    const refusal = whyNot(name);
    if (refusal !== null) console.error(refusal);
  }
  const iptables = playable.some((name) => findScenario(name)?.losesPackets === true);
  if (playable.length === 0 || !canRehearse({ iptables, watchdog: options.watchdog !== undefined })) return 2;
  const endings = await playAll(playable, options);
  const surplus = options.scenario === 'all' ? unusedPermissions(resultsOf(endings)) : [];
  if (endings.length > 1) console.log(`\n${tallyOf(endings).join('\n')}`);
  for (const problem of surplus) console.error(`IAM permissions: ${problem}`);
  const isCured = endings.every(({ problems }) => problems.length === 0);
  return isCured && surplus.length === 0 ? 0 : 1;
};

process.exitCode = await main();
