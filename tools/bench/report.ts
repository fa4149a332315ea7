/** The benchmark report: the format of the `--json` file, and the only input of the page. */
import { readFile, writeFile } from 'node:fs/promises';
import * as v from 'valibot';
import { PROFILES, validate } from '../../lab/measure/result.ts';
import { CONTROLLERS } from '../../lab/run/controllers.ts';
import { keyOf } from './plan.ts';
import { SETTINGS } from './table/layout.ts';

const machineSchema = v.object({
  /** ISO 8601, UTC, when the measurement began. */
  date: v.pipe(v.string(), v.isoTimestamp()),
  /** The measured commit; `null` outside a git repository. */
  commit: v.nullable(v.string()),
  cpu: v.string(),
  cores: v.number(),
  memoryGiB: v.number(),
  os: v.string(),
  node: v.string(),
  java: v.string(),
});

const runSchema = v.object({
  scenario: v.string(),
  controller: v.picklist(CONTROLLERS),
  profile: v.picklist(PROFILES),
  seed: v.number(),
  offCapMs: v.number(),
  /** Set only for runs of the comparison table. */
  settings: v.exactOptional(v.picklist(SETTINGS)),
  /** The machine's one-minute load average during the run, including the lab's own. */
  load: v.exactOptional(v.object({ mean: v.number(), peak: v.number() })),
  /** `null` if the run produced no result; `why` holds the reason. */
  result: v.nullable(v.pipe(v.unknown(), v.transform(validate))),
  why: v.nullable(v.string()),
});

/** One benchmark invocation: its command line, machine and results. */
const sessionSchema = v.object({
  command: v.string(),
  machine: machineSchema,
  runs: v.array(runSchema),
});

const sizeSchema = v.object({
  members: v.number(),
  memoryMb: v.number(),
  tickCpuMs: v.number(),
  ticksPerMinute: v.number(),
  /** From the start of a hang until its kill is sent; `null`: it never was. */
  killMs: v.nullable(v.number()),
  peakMb: v.number(),
  stateBytes: v.number(),
  tickBytes: v.number(),
});

const soakSchema = v.object({
  members: v.number(),
  memoryMb: v.number(),
  samples: v.array(v.object({ ticks: v.number(), residentMb: v.number(), heapMb: v.number() })),
});

const reportSchema = v.object({
  sessions: v.array(sessionSchema),
  startup: v.object({
    machine: machineSchema,
    /** The prober's import time in each fresh process. */
    proberImportMs: v.array(v.number()),
  }),
  /** Absent in reports from before the recorder. */
  recorder: v.optional(
    v.object({
      machine: machineSchema,
      calm: v.object({
        tickCpuMs: v.number(),
        recorderCpuMs: v.number(),
        writesPerMinute: v.number(),
        bytesPerMinute: v.number(),
      }),
      reports: v.array(v.object({ minutes: v.number(), ticks: v.number(), cpuMs: v.number(), bytes: v.number() })),
    }),
  ),
  size: v.optional(v.object({ machine: machineSchema, runs: v.array(sizeSchema) })),
  soak: v.optional(v.object({ machine: machineSchema, ...soakSchema.entries })),
  /** End-to-end timings of the README's commands. */
  commands: v.array(v.object({ command: v.string(), goalMs: v.number(), wallMs: v.number(), exitCode: v.number() })),
});

export type Machine = Readonly<v.InferOutput<typeof machineSchema>>;
export type PlayedRun = Readonly<v.InferOutput<typeof runSchema>>;
export type Session = Readonly<v.InferOutput<typeof sessionSchema>>;
export type Report = Readonly<v.InferOutput<typeof reportSchema>>;
export type SizeRun = Readonly<v.InferOutput<typeof sizeSchema>>;
export type Soak = Readonly<v.InferOutput<typeof soakSchema>>;
export type Startup = Omit<Report['startup'], 'machine'>;
export type CommandTime = Readonly<Report['commands'][number]>;

export const writeReport = async (file: string, report: Report): Promise<void> =>
  await writeFile(file, `${JSON.stringify(report, null, 2)}\n`);

/** @throws Error that describes the problem with the file */
export const readReport = async (file: string): Promise<Report> => {
  try {
    return v.parse(reportSchema, JSON.parse(await readFile(file, 'utf8')));
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause);
    throw new Error(`${file}: no report that npm run bench -- --json wrote: ${why}`, { cause });
  }
};

/**
 * Merges several reports. The newer result wins for a repeated run, and for each measurement of startup, the recorder
 * and a command.
 * @param before oldest first
 */
export const merge = (before: readonly Report[], now: Report): Report => {
  const reports = [...before, now];
  const played = new Set<string>();
  const sessions: Session[] = [];
  for (const session of reports.flatMap((each) => each.sessions).toReversed()) {
    const runs = session.runs.filter((run) => !played.has(keyOf(run)));
    for (const run of runs) played.add(keyOf(run));
    if (runs.length > 0) sessions.unshift({ ...session, runs });
  }
  const commands = new Map(reports.flatMap((each) => each.commands).map((timed) => [timed.command, timed]));
  const recorder = reports.findLast((each) => each.recorder !== undefined)?.recorder;
  const size = reports.findLast((each) => each.size !== undefined)?.size;
  const soak = reports.findLast((each) => each.soak !== undefined)?.soak;
  return {
    sessions,
    startup: reports.findLast(({ startup }) => startup.proberImportMs.length > 0)?.startup ?? now.startup,
    ...(recorder && { recorder }),
    ...(size && { size }),
    ...(soak && { soak }),
    commands: [...commands.values()],
  };
};

export const runsOf = ({ sessions }: Pick<Report, 'sessions'>): readonly PlayedRun[] =>
  sessions.flatMap(({ runs }) => runs);

/** The runs of the benchmarks that began at or after the given time, in ms since the epoch. */
export const runsSince = ({ sessions }: Report, sinceMs: number): readonly PlayedRun[] =>
  runsOf({ sessions: sessions.filter(({ machine }) => Date.parse(machine.date) >= sinceMs) });
