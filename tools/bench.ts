/** `npm run bench`: measures every figure that the project publishes. `--help` tells how to play a part of it. */
import { resolve } from 'node:path';
import { createPackages, packageQuorate } from '../lab/packages.ts';
import { prepare } from '../lab/prepare.ts';
import { canRehearse } from '../lab/rehearse.ts';
import { timeCommand } from './bench/commands.ts';
import { describeMachine } from './bench/machine.ts';
import { commandOf, type Options, readOptions, USAGE } from './bench/options.ts';
import { pageOf } from './bench/page.ts';
import { keyOf, missingOf, type PlannedRun, planRuns } from './bench/plan.ts';
import { publish, readPublished } from './bench/published.ts';
import { measureCalmTicks } from './bench/recorder/calm-ticks.ts';
import { measureLargeReports } from './bench/recorder/large-reports.ts';
import { recorderRows, recorderSection } from './bench/recorder/section.ts';
import {
  type CommandTime,
  merge,
  type PlayedRun,
  type Report,
  readReport,
  runsOf,
  writeReport,
} from './bench/report.ts';
import { estimateMs, playRuns } from './bench/runs.ts';
import { measureStartup } from './bench/startup.ts';
import { unmet } from './bench/verdict.ts';

const CHECKOUT = resolve(import.meta.dirname, '..');

const measureRecorder = async (): Promise<NonNullable<Report['recorder']>> => ({
  machine: await describeMachine(),
  calm: await measureCalmTicks(),
  reports: [...(await measureLargeReports())],
});

/** `--recorder`: with `--publish` the figures replace those on the page, and everything else stays. */
const benchRecorder = async (options: Options, before: readonly Report[]): Promise<number> => {
  const recorder = await measureRecorder();
  console.log(recorderSection({ recorder }).join('\n'));
  const published = before.at(-1);
  if (options.publish && published) await publish(CHECKOUT, { ...published, recorder });
  return recorderRows({ recorder }).every(({ isMet }) => isMet) ? 0 : 1;
};

const measureAll = async (
  options: Options,
  before: readonly Report[],
  plan: readonly PlannedRun[],
): Promise<Report> => {
  const machine = await describeMachine();
  await prepare();
  const build = await packageQuorate({ profile: 'balanced', line: '5.7', hasStandby: false });
  const startup = { machine, ...(await measureStartup(build)) };
  const isPartial = options.only.length + options.sections.length + options.controllers.length > 0;
  const recorder = isPartial ? undefined : await measureRecorder();
  const keep = async (
    runs: readonly PlayedRun[],
    commands: readonly CommandTime[],
  ): Promise<Report> => {
    const sessions = [{ command: commandOf(options), machine, runs: [...runs] }];
    const now: Report = { sessions, startup, recorder, commands: [...commands] };
    const report = merge(before, now);
    if (options.json !== undefined) await writeReport(options.json, report);
    if (options.publish) await publish(CHECKOUT, report);
    return report;
  };
  const played = await playRuns(plan, createPackages(), async (sofar) => {
    await keep(sofar, []);
  });
  const commands: CommandTime[] = [];
  if (options.start) commands.push(await timeCommand('start'));
  if (options.test) commands.push(await timeCommand('test'));
  return await keep(played, commands);
};

/** Each run of the plan was played: one that came to no result is on the page as such. */
const isWhole = (options: Options, report: Report): boolean => {
  const played = new Set(runsOf(report).map(keyOf));
  return planRuns({ runs: options.runs, only: [], sections: [], controllers: [] }).every((run) =>
    played.has(keyOf(run)),
  );
};

const planOf = (options: Options, before: readonly Report[]): readonly PlannedRun[] => {
  if (options.missing) return missingOf(planRuns(options), before.flatMap(runsOf));
  const isTold = [options.only, options.sections, options.controllers].some(
    (chosen) => chosen.length > 0,
  );
  return options.from.length > 0 && !isTold ? [] : planRuns(options);
};

const tellPlan = (plan: readonly PlannedRun[]): void => {
  const minutes = Math.ceil(estimateMs(plan) / 60_000);
  console.log(`${plan.length} runs, about ${minutes} min`);
};

const main = async (argv: readonly string[]): Promise<number> => {
  let options: Options;
  let before: readonly Report[];
  try {
    options = readOptions(argv);
    before = [
      ...(options.publish ? await readPublished(CHECKOUT) : []),
      ...(await Promise.all(options.from.map(readReport))),
    ];
  } catch (error) {
    console.error(error instanceof Error ? error.message : error);
    return 2;
  }
  if (options.help) {
    console.log(USAGE);
    return 0;
  }
  if (options.recorder) return await benchRecorder(options, before);
  const plan = planOf(options, before);
  tellPlan(plan);
  if (options.plan) {
    for (const { scenario, controller, profile, seed } of plan) {
      console.log(`${scenario} ${controller} ${profile} ${seed}`);
    }
    return 0;
  }
  if (!canRehearse()) return 2;
  const report = await measureAll(options, before, plan);
  if (options.publish || isWhole(options, report)) await publish(CHECKOUT, report);
  else console.log(pageOf(report));
  const missed = unmet(report);
  for (const what of missed) console.error(`goal not met: ${what}`);
  return missed.length === 0 ? 0 : 1;
};

process.exitCode = await main(process.argv.slice(2));
