/**
 * Runs a scenario with real members, the AWS wire protocol and the packaged functions, and makes the assertions that
 * apply to every run.
 */
import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import { type ScenarioResult, writeResults } from '../../../lab/measure/result.ts';
import { shortcomings } from '../../../lab/measure/verdict.ts';
import { mustRun } from '../../../lab/namespaces/command.ts';
import { type RunOptions, rehearseWithFiles } from '../../../lab/run/launch.ts';
import { heartbeatOf, packageOf } from '../../../lab/scenarios/all.ts';
import { createPackages } from '../../../lab/setup/packages.ts';
import { PATHS } from '../../../lab/setup/paths.ts';
import { describeMissing, missingTools } from '../../../lab/setup/tools.ts';

/** Describes the missing tools. Empty if the lab can run. */
export const missing = describeMissing(missingTools());
if (missing !== '') console.warn(`lab scenarios are skipped:\n${missing}`);

const OPTIONS: Omit<RunOptions, 'build' | 'heartbeatS'> = {
  controller: 'on',
  profile: 'balanced',
  ssmDelayMs: 1_500,
  seed: 1,
  offCapMs: 0,
  // Skip the emulated launch and resize delays of AWS, which are not under test here. `npm run lab` uses realistic
  // delays.
  pace: { launchMs: 0, resizeMs: 0 },
};

export const runScenario = async (scenario: string): Promise<ScenarioResult> => {
  const build = await createPackages().for({ ...OPTIONS, ...packageOf(scenario) });
  const { result, recording, report } = await rehearseWithFiles(
    scenario,
    { ...OPTIONS, heartbeatS: heartbeatOf(scenario), build },
    'file',
  );
  // `test:full` looks for unused IAM permissions in the results of all scenarios.
  if (process.env['MEASUREMENTS'] !== undefined) await writeResults(process.env['MEASUREMENTS'], [result]);
  expect(shortcomings(result), `the run's logs are beside ${recording}`).toEqual([]);
  // The scenarios suspend member processes. The report can say so only from the evidence that a kill collects.
  const hasKilled = result.acts.some(({ kind }) => kind === 'kill');
  expect(readFileSync(report!, 'utf8').includes('The process was suspended')).toBe(hasKilled);
  expect(await mustRun(process.execPath, [PATHS.cli, 'replay', recording])).toContain('No difference');
  return result;
};
