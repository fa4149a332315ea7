/**
 * Launches a run. Its prerequisites are checked, downloaded and built outside the lab's namespaces, and the run itself
 * happens inside.
 */
import { mkdir, mkdtemp, open, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { passMsFor } from '../apps/bulk.ts';
import { type ScenarioResult, validate } from '../measure/result.ts';
import { enter } from '../namespaces/enter.ts';
import { RECORDING, writeReport } from '../report/recording.ts';
import { PATHS } from '../setup/paths.ts';
import { describeMissing, missingIptables, missingTools, missingWatchdog, setUp } from '../setup/tools.ts';
import { extraCapMsOf } from './conditions.ts';
import type { PlayOptions } from './run.ts';

/**
 * The deadline that ends a hung run. It exceeds the sum of all deadlines within a run, excluding the observation time.
 */
const RUN_DEADLINE_MS = 1_200_000;
/** The passes over the sessions of `--sessions`: loading, a snapshot, the remediation and the final read. */
const BULK_PASSES = 4;

/** The job that is passed to `inside.ts`. */
export interface RunJob {
  readonly scenario: string;
  readonly play: PlayOptions;
  /** File for the result. */
  readonly result: string;
}

export type RunOptions = Omit<PlayOptions, 'logs'>;

/** The tools that only some runs need. */
export interface Needs {
  readonly iptables?: boolean;
  readonly watchdog?: boolean;
}

/**
 * Lists the lab's missing prerequisites on standard error. In CI, it first tries to install them.
 * @returns whether the lab can run on this machine
 */
export const canRehearse = ({ iptables, watchdog }: Needs = {}): boolean => {
  const missing = setUp(() => [
    ...missingTools(),
    ...(iptables ? missingIptables() : []),
    ...(watchdog ? missingWatchdog() : []),
  ]);
  if (missing.length > 0) console.error(describeMissing(missing));
  return missing.length === 0;
};

export interface Rehearsed {
  readonly result: ScenarioResult;
  /** The paths of the recording and the report in the run's log folder. */
  readonly recording: string;
  readonly report: string | null;
}

/** Runs a scenario as `rehearseWithFiles` does, but returns only the result. */
export const rehearse = async (...args: Parameters<typeof rehearseWithFiles>): Promise<ScenarioResult> =>
  (await rehearseWithFiles(...args)).result;

/**
 * Runs a scenario inside the lab's namespaces, and writes its report.
 * @param told where the run's timeline is printed; `file` means story.txt in the run's log folder
 * @throws Error when the run produced no result; the error names the log folder.
 */
export const rehearseWithFiles = async (
  scenario: string,
  options: RunOptions,
  told: 'terminal' | 'file' = 'terminal',
): Promise<Rehearsed> => {
  await mkdir(PATHS.logs, { recursive: true });
  const logs = await mkdtemp(join(PATHS.logs, `${scenario}-${options.controller}-`));
  const result = join(logs, 'result.json');
  const errand: RunJob = { scenario, play: { ...options, logs }, result };
  const story = told === 'file' ? await open(join(logs, 'story.txt'), 'w') : null;
  // The extra time counts twice, because simulated delays lengthen both the preparation of a fault and its remediation.
  const deadlineMs =
    RUN_DEADLINE_MS +
    options.offCapMs +
    2 * extraCapMsOf(options.conditions) +
    BULK_PASSES * passMsFor(options.sessions);
  try {
    const code = await enter(join(PATHS.lab, 'run/inside.ts'), [JSON.stringify(errand)], {
      stdio: story === null ? 'inherit' : ['ignore', story.fd, story.fd],
      signal: AbortSignal.timeout(deadlineMs),
    });
    if (code !== 0) throw new Error(`it ended with code ${code}`);
    return {
      result: validate(JSON.parse(await readFile(result, 'utf8'))),
      recording: join(logs, RECORDING),
      report: await writeReport(logs),
    };
  } catch (error) {
    throw new Error(`the run came to no result; its logs are in ${logs}`, { cause: error });
  } finally {
    await story?.close();
  }
};
