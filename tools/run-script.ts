/** Runs one part of `npm test` in a process of its own, which cannot hold up the others for ever. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants, setPriority } from 'node:os';
import { resolve } from 'node:path';

const CHECKOUT = resolve(import.meta.dirname, '..');

/** Against a run that hangs; the longest one takes about 15 minutes on two cores. */
const RUN_TIMEOUT_MS = 2_400_000;

export interface Options {
  /** Otherwise the output is shown at the end, so that parallel runs do not mix their lines. */
  readonly isShownAtOnce: boolean;
  /** Runs at the lowest CPU priority. */
  readonly isPatient?: boolean;
  /**
   * Node can deadlock while it exits (https://github.com/nodejs/node/issues/54918). A script whose output matches `result`
   * has done its work, and is killed if it has not exited `withinMs` later.
   */
  readonly exits?: { readonly result: RegExp; readonly withinMs: number };
}

export interface Outcome {
  /** The script exited with 0, or printed its result and then did not exit. */
  readonly isComplete: boolean;
  readonly output: string;
}

export const runScript = async (
  args: readonly string[],
  { isShownAtOnce, isPatient = false, exits }: Options,
): Promise<Outcome> => {
  const child = spawn(process.execPath, args, {
    cwd: CHECKOUT,
    stdio: ['ignore', 'pipe', 'inherit'],
    timeout: RUN_TIMEOUT_MS,
    killSignal: 'SIGKILL',
    env: process.stdout.isTTY ? { FORCE_COLOR: '1', ...process.env } : process.env,
  });
  if (isPatient && child.pid !== undefined) setPriority(child.pid, constants.priority.PRIORITY_LOW);
  let output = '';
  let deadline: NodeJS.Timeout | undefined;
  let didNotExit = false;
  child.stdout.setEncoding('utf8').on('data', (chunk: string) => {
    output += chunk;
    if (isShownAtOnce) process.stdout.write(chunk);
    if (deadline !== undefined || exits === undefined || !exits.result.test(output)) return;
    deadline = setTimeout(() => {
      didNotExit = child.kill('SIGKILL');
    }, exits.withinMs);
  });
  await once(child, 'close');
  clearTimeout(deadline);
  if (!isShownAtOnce) process.stdout.write(output);
  if (didNotExit) console.log(`killed, as it did not exit after its result: ${args.join(' ')}`);
  else if (child.signalCode !== null)
    console.log(`ended by ${child.signalCode}: ${args.join(' ')}`);
  return { isComplete: didNotExit || child.exitCode === 0, output };
};
