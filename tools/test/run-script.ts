/** Runs one test job in its own process, with a timeout so that it cannot block the other jobs indefinitely. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants, getPriority, setPriority } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { createMark } from './leftovers.ts';
import { CHECKOUT } from './projects.ts';

/** Ends a job that hangs. The longest job takes about 22 minutes on two cores. */
const RUN_TIMEOUT_MS = 2_400_000;
/** How long to wait for the remaining output after a script has exited. */
const OUTPUT_WITHIN_MS = 5_000;

/**
 * On Linux, this gives a tenth of a busy core, where the lowest priority would starve a test that waits for a timer.
 * Only root may raise a priority, so a run that is already lower keeps its own.
 */
export const BACKGROUND_PRIORITY = Math.max(getPriority(), constants.priority.PRIORITY_BELOW_NORMAL);

export interface Options {
  readonly environment?: Readonly<Record<string, string>>;
  /** Receives stdout and stderr as they arrive. */
  readonly onOutput?: (text: string) => void;
  /** The script and its children give way to other processes. */
  readonly isBackground?: boolean;
  /** Interrupts the script, as Ctrl+C does. */
  readonly signal?: AbortSignal;
  /**
   * Node can deadlock while it exits (https://github.com/nodejs/node/issues/54918). A script that prints
   * something once it `hasResult` has done its work, and is killed if it has not exited `withinMs` later.
   */
  readonly exits?: { readonly hasResult: () => boolean; readonly withinMs: number };
}

/** @returns whether the script exited with 0, or had its result and then did not exit */
export const runScript = async (
  args: readonly string[],
  { environment, onOutput = () => {}, isBackground, signal, exits }: Options,
): Promise<boolean> => {
  const mark = createMark();
  const child = spawn(process.execPath, args, {
    cwd: CHECKOUT,
    stdio: ['ignore', 'pipe', 'pipe'],
    timeout: RUN_TIMEOUT_MS,
    killSignal: 'SIGKILL',
    env: { ...process.env, ...environment, ...mark.environment },
  });
  if (isBackground && child.pid !== undefined) setPriority(child.pid, BACKGROUND_PRIORITY);
  const interrupt = (): void => void child.kill('SIGINT');
  signal?.addEventListener('abort', interrupt);
  let deadline: NodeJS.Timeout | undefined;
  let didNotExit = false;
  child.stderr.setEncoding('utf8').on('data', onOutput);
  child.stdout.setEncoding('utf8').on('data', (chunk: string) => {
    onOutput(chunk);
    if (deadline !== undefined || exits === undefined || !exits.hasResult()) return;
    deadline = setTimeout(() => {
      didNotExit = child.kill('SIGKILL');
    }, exits.withinMs);
  });
  const closed = new Promise((resolve) => child.once('close', resolve));
  await once(child, 'exit');
  if (signal?.aborted || child.signalCode !== null) mark.killAll();
  // A process that the script left behind may hold its output streams open.
  await Promise.race([closed, sleep(OUTPUT_WITHIN_MS, null, { ref: false })]);
  for (const stream of [child.stdout, child.stderr]) stream.destroy();
  clearTimeout(deadline);
  signal?.removeEventListener('abort', interrupt);
  if (didNotExit) onOutput('killed, as it did not exit after its result\n');
  else if (child.signalCode !== null) onOutput(`ended by ${child.signalCode}\n`);
  return didNotExit || child.exitCode === 0;
};
