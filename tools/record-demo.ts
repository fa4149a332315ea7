/**
 * `npm run demo:record [-- SCENARIO]`: runs the demo's scenarios in the lab, and replaces their recordings and the
 * manual's screenshot.
 */
import { copyFile, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { shortcomings } from '../lab/measure/verdict.ts';
import { canRehearse, rehearseWithFiles } from '../lab/run/launch.ts';
import { heartbeatOf, packageOf } from '../lab/scenarios/all.ts';
import { createPackages } from '../lab/setup/packages.ts';
import { DEMOS } from '../src/cli/incidents/commands.ts';
import { HOME } from '../src/deploy/home.ts';
import { takePicture } from './demo-picture.ts';

const FOLDER = join(HOME, 'assets/demo');

/** @returns whether the run went as its scenario expects. Only then does its recording replace the old one. */
const record = async (scenario: string): Promise<boolean> => {
  const setting = { controller: 'on', profile: 'balanced' } as const;
  const build = await createPackages().for({ ...setting, ...packageOf(scenario) });
  const { result, recording, report } = await rehearseWithFiles(scenario, {
    ...setting,
    build,
    heartbeatS: heartbeatOf(scenario),
    ssmDelayMs: 1_500,
    isBrief: true,
    seed: 1,
    offCapMs: 0,
    // The deregistration delay that docs/tuning.md recommends.
    toTheEnd: { drainS: 60 },
  });
  const problems = shortcomings(result);
  for (const problem of problems) console.error(`${scenario} was not recorded: ${problem}`);
  if (problems.length > 0) return false;
  await mkdir(FOLDER, { recursive: true });
  await copyFile(recording, join(FOLDER, `${scenario}.jsonl.gz`));
  if (scenario === DEMOS[0]) await takePicture();
  console.log(`\nrecorded ${scenario}; its report: ${report}`);
  return true;
};

const main = async (wanted: string | undefined): Promise<number> => {
  const scenarios = DEMOS.filter((name) => wanted === undefined || name === wanted);
  if (scenarios.length === 0) console.error(`The demo's scenarios are ${DEMOS.join(', ')}.`);
  if (scenarios.length === 0 || !canRehearse()) return 2;
  let isComplete = true;
  for (const scenario of scenarios) isComplete = (await record(scenario)) && isComplete;
  return isComplete ? 0 : 1;
};

process.exitCode = await main(process.argv[2]);
