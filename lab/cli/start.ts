/**
 * `npm start [-- SCENARIO]`: runs an incident first without Quorate and then with it. The exit code is 0 only if
 * Quorate remediated the incident. On a machine that cannot run the lab, the command prints the reason and replays a
 * recorded run.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { Command } from 'commander';
import { shortcomings } from '../measure/verdict.ts';
import { reasonOf } from '../namespaces/command.ts';
import { createStory } from '../report/story.ts';
import { canRehearse, type RunOptions, rehearseWithFiles } from '../run/launch.ts';
import { findScenario, heartbeatOf, packageOf, unknownScenario } from '../scenarios/all.ts';
import type { Scenario } from '../scenarios/scenario.ts';
import { createPackages } from '../setup/packages.ts';
import { PATHS } from '../setup/paths.ts';

const DEFAULT_SCENARIO = 'hung-member';

const introductionTo = ({ standby }: Scenario): string => `
The same fault twice: first for 40 s without Quorate, then with it. Real Hazelcast members, real requests and
the AWS wire protocol, in local namespaces: nothing reaches a network or an AWS account.
It takes ${standby === undefined ? 'two to three' : 'three to four'} minutes.
`;

const OPTIONS: Omit<RunOptions, 'controller' | 'heartbeatS' | 'build'> = {
  profile: 'balanced',
  ssmDelayMs: 1_500,
  isRestOff: true,
  isBrief: true,
  seed: 1,
  offCapMs: 40_000,
};

/** Runs `quorate demo` with the recording that is closest to the scenario. @returns its exit code */
const runDemo = ({ name, standby }: Scenario): number => {
  console.log('\nThe lab cannot run on this machine, so `quorate demo` runs instead.\n');
  mkdirSync(PATHS.work, { recursive: true });
  const recorded = name === 'metaspace-zombie' ? [name] : standby === undefined ? [] : ['quorum-loss'];
  const args = [PATHS.cli, 'demo', ...recorded, '--out', join(PATHS.work, 'demo.html')];
  return spawnSync(process.execPath, args, { stdio: 'inherit' }).status ?? 1;
};

const main = async (): Promise<number> => {
  const command = new Command('npm start --')
    .description('Plays a fault on real Hazelcast, first without Quorate and then with it.')
    .argument('[scenario]', 'one of: npm run lab -- list', DEFAULT_SCENARIO)
    .showHelpAfterError()
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
    .parse();
  const [name = DEFAULT_SCENARIO] = command.args;
  const scenario = findScenario(name);
  if (scenario === undefined) {
    console.error(unknownScenario(name));
    return 2;
  }
  if (!canRehearse()) return runDemo(scenario);
  console.log(introductionTo(scenario));
  const { profile } = OPTIONS;
  const build = await createPackages().for({ controller: 'on', profile, ...packageOf(name) });
  const options = { ...OPTIONS, heartbeatS: heartbeatOf(name) };
  const off = await rehearseWithFiles(name, { ...options, controller: 'off', build: null });
  const on = await rehearseWithFiles(name, { ...options, controller: 'on', build });
  createStory(process.stdout).comparison(off.result, on.result);
  const problems = shortcomings(on.result);
  for (const problem of problems) console.error(`not remediated: ${problem}`);
  console.log('\n  Other faults: npm run lab -- list, then npm start -- NAME. Logs: .lab/logs.');
  if (on.report !== null) console.log(`  Report: ${on.report}`);
  return problems.length === 0 ? 0 : 1;
};

try {
  process.exitCode = await main();
} catch (error) {
  console.error(reasonOf(error));
  process.exitCode = 1;
}
