/** `npm run bench`: measures every figure that the project publishes. `--help` explains how to run a subset. */

import { resolve } from 'node:path';
import { canRehearse } from '../lab/run/launch.ts';
import { findScenario } from '../lab/scenarios/all.ts';
import { createPackages, packageQuorate } from '../lab/setup/packages.ts';
import { prepare } from '../lab/setup/prepare.ts';
import { timeCommand } from './bench/commands.ts';
import { describeMachine } from './bench/machine.ts';
import { commandOf, type Options, readOptions, USAGE } from './bench/options.ts';
import { pageOf } from './bench/page.ts';
import { keyOf, type PlannedRun, planRuns, remainingOf } from './bench/plan.ts';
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
  runsSince,
  type Startup,
  writeReport,
} from './bench/report.ts';
import { estimateMs, playRuns } from './bench/runs.ts';
import { measureSizes, measureSoak } from './bench/size/measure.ts';
import { sizeGoals, sizeGoalsTable, sizeSection } from './bench/size/section.ts';
import { measureStartup } from './bench/startup.ts';
import { startupSection } from './bench/startup-section.ts';
import { WATCH_S } from './bench/table/layout.ts';
import { unmet } from './bench/verdict.ts';

const CHECKOUT = resolve(import.meta.dirname, '..');

const measureRecorder = async (): Promise<NonNullable<Report['recorder']>> => ({
  machine: await describeMachine(),
  calm: await measureCalmTicks(),
  reports: [...(await measureLargeReports())],
});

/** Handles `--recorder`. With `--publish`, only the recorder's stored figures are replaced. */
const benchRecorder = async (options: Options, before: readonly Report[]): Promise<number> => {
  const recorder = await measureRecorder();
  console.log(recorderSection({ recorder }).join('\n'));
  const published = before.at(-1);
  if (options.publish && published) await publish(CHECKOUT, { ...published, recorder });
  return recorderRows({ recorder }).every(({ isMet }) => isMet) ? 0 : 1;
};

/** Each size has the controller memory that it needs. */
const SIZES = [
  { members: 20, memoryMb: 192 },
  { members: 50, memoryMb: 256 },
  { members: 100, memoryMb: 384 },
  { members: 200, memoryMb: 640 },
] as const;

/** Handles `--size` and `--soak`. With `--publish`, only their stored figures are replaced. */
const benchSize = async (options: Options, before: readonly Report[]): Promise<number> => {
  const machine = await describeMachine();
  const measured = {
    ...(options.size && { size: { machine, runs: await measureSizes(SIZES) } }),
    ...(options.soak && { soak: { machine, ...(await measureSoak(SIZES[0])) } }),
  };
  console.log([...sizeSection(measured), '', ...sizeGoalsTable(measured)].join('\n'));
  const published = before.at(-1);
  if (options.publish && published) await publish(CHECKOUT, { ...published, ...measured });
  return sizeGoals(measured).every(({ isMet }) => isMet) ? 0 : 1;
};

const isPartial = ({ only, sections, controllers, settings, profiles }: Options): boolean =>
  [only, sections, controllers, settings, profiles].some((names) => names.length > 0);

const measureImport = async (): Promise<Startup> => {
  await prepare();
  return await measureStartup(await packageQuorate({ profile: 'balanced', line: '5.7', hasStandby: false }));
};

const measureAll = async (options: Options, before: readonly Report[]): Promise<Report> => {
  const machine = await describeMachine();
  const isAll = !isPartial(options) && options.from.length === 0;
  const startup = { machine, ...(isAll ? await measureImport() : { proberImportMs: [] }) };
  const recorder = isAll ? await measureRecorder() : undefined;
  const keep = async (runs: readonly PlayedRun[], commands: readonly CommandTime[]): Promise<Report> => {
    const sessions = [{ command: commandOf(options), machine, runs: [...runs] }];
    const now: Report = { sessions, startup, recorder, commands: [...commands] };
    const report = merge(before, now);
    if (options.json !== undefined) await writeReport(options.json, report);
    if (options.publish) await publish(CHECKOUT, report);
    return report;
  };
  const remaining = (sofar: readonly PlayedRun[]): readonly PlannedRun[] => planOf(options, before, sofar);
  const played = await playRuns(remaining, createPackages(), async (sofar) => {
    await keep(sofar, []);
  });
  const commands: CommandTime[] = [];
  if (options.start) commands.push(await timeCommand('start'));
  if (options.test) commands.push(await timeCommand('test'));
  return await keep(played, commands);
};

/** A run is not comparable if it was watched for a shorter time. */
const isIncomparable = ({ settings, offCapMs }: PlayedRun): boolean =>
  settings !== undefined && offCapMs < WATCH_S * 1_000;

/** Whether every run of the table was attempted. A run without a result counts, and the page shows it as such. */
const isTableComplete = (report: Report): boolean => {
  const runs = runsOf(report);
  const played = new Set(runs.filter((run) => !isIncomparable(run)).map(keyOf));
  const plan = planRuns({ runs: 1, only: [], sections: ['table'], controllers: [] });
  return plan.every((run) => played.has(keyOf(run)));
};

const planOf = (options: Options, before: readonly Report[], played: readonly PlayedRun[]): readonly PlannedRun[] => {
  const isOnlyMerging = options.from.length > 0 && !options.missing && !isPartial(options);
  const earlier = before.flatMap((report) => runsSince(report, options.sinceMs));
  return isOnlyMerging ? [] : remainingOf(options, earlier, played);
};

const tellPlan = (plan: readonly PlannedRun[]): void => {
  const minutes = Math.ceil(estimateMs(plan) / 60_000);
  console.log(`${plan.length} runs, up to ${minutes} min`);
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
    if (options.publish && before.flatMap(runsOf).some(isIncomparable)) {
      throw new Error(`--from has runs that were watched for less than ${WATCH_S} s: omit --publish`);
    }
  } catch (error) {
    console.error(error instanceof Error ? error.message : error);
    return 2;
  }
  if (options.help) {
    console.log(USAGE);
    return 0;
  }
  if (options.recorder) return await benchRecorder(options, before);
  if (options.size || options.soak) return await benchSize(options, before);
  const plan = planOf(options, before, []);
  tellPlan(plan);
  if (options.plan) {
    for (const run of plan) console.log(keyOf(run));
    return 0;
  }
  const iptables = plan.some(({ scenario }) => findScenario(scenario)?.losesPackets);
  if (!canRehearse({ iptables, watchdog: plan.some(({ settings }) => settings === 'watchdog') })) return 2;
  const report = await measureAll(options, before);
  if (options.publish || isTableComplete(report)) await publish(CHECKOUT, report);
  else console.log(pageOf(report));
  console.log([...startupSection(report), '', ...recorderSection(report)].join('\n'));
  const missed = unmet(report);
  for (const what of missed) console.error(`goal not met: ${what}`);
  return missed.length === 0 ? 0 : 1;
};

process.exitCode = await main(process.argv.slice(2));
