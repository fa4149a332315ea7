/** Runs a short-lived program with some input, and collects its output. */
import { type SpawnOptions, spawn } from 'node:child_process';
import { constants } from 'node:os';
import type { ScriptResult } from '../run/interfaces.ts';

/** More output than this is cut off: a script that prints for ever must not fill our memory. */
const OUTPUT_CHARS_MAX = 1 << 20;
const DEADLINE_MS = 30_000;

export interface CommandOptions {
  readonly input?: string;
  /** The whole environment; the caller's own when absent. */
  readonly environment?: Readonly<Record<string, string>>;
  readonly cwd?: string;
  /** Aborting this signal kills the program and its whole process group. The default is a timeout of 30 s. */
  readonly signal?: AbortSignal;
}

const collect = (stream: NodeJS.ReadableStream | null): (() => string) => {
  let text = '';
  stream?.setEncoding('utf8').on('data', (chunk: string) => {
    if (text.length < OUTPUT_CHARS_MAX) text += chunk;
  });
  return () => text;
};

const spawnOptions = (options: CommandOptions): SpawnOptions => ({
  stdio: ['pipe', 'pipe', 'pipe'],
  // The program gets its own process group, so that one signal reaches all of it, even across namespaces.
  detached: true,
  ...(options.environment && { env: { ...options.environment } }),
  ...(options.cwd !== undefined && { cwd: options.cwd }),
});

/**
 * Runs a program until it exits.
 * @returns its output and exit code, which is 128 + n if signal n ended it, as in a shell.
 * @throws Error when it cannot be started, or `signal` aborts.
 */
export const run = (program: string, args: readonly string[], options: CommandOptions = {}): Promise<ScriptResult> =>
  new Promise((resolve, reject) => {
    const signal = options.signal ?? AbortSignal.timeout(DEADLINE_MS);
    if (signal.aborted) {
      reject(new Error(`${program}: not started`, { cause: signal.reason }));
      return;
    }
    const child = spawn(program, args, spawnOptions(options));
    const stdout = collect(child.stdout);
    const stderr = collect(child.stderr);
    const abort = (): void => {
      killGroup(child.pid);
      reject(new Error(`${program}: given up`, { cause: signal.reason }));
    };
    signal.addEventListener('abort', abort, { once: true });
    child.once('error', (error) => {
      signal.removeEventListener('abort', abort);
      reject(error);
    });
    child.once('close', (code, killedBy) => {
      signal.removeEventListener('abort', abort);
      resolve({ exitCode: exitCodeOf(code, killedBy), stdout: stdout(), stderr: stderr() });
    });
    // A program may exit without reading its input.
    child.stdin?.on('error', () => {}).end(options.input ?? '');
  });

/** The exit code as a shell reports it: 128 + n if signal n ended the program. */
export const exitCodeOf = (code: number | null, signal: NodeJS.Signals | null): number =>
  code ?? 128 + (signal === null ? 0 : constants.signals[signal]);

/**
 * Runs a program like `run`, but requires it to succeed.
 * @throws Error with the program's output.
 */
export const mustRun = async (
  program: string,
  args: readonly string[],
  options: CommandOptions = {},
): Promise<string> => {
  const result = await run(program, args, options);
  if (result.exitCode !== 0) {
    const said = `${result.stderr}${result.stdout}`.trim();
    throw new Error(`${program} ${args.join(' ')}: exit code ${result.exitCode}: ${said}`);
  }
  return result.stdout;
};

const killGroup = (pid: number | undefined): void => {
  if (pid === undefined) return;
  try {
    process.kill(-pid, 'SIGKILL');
  } catch {
    // The process group has already exited.
  }
};

/** An error's message and those of its causes. */
export const reasonOf = (error: unknown): string => {
  if (!(error instanceof Error)) return String(error);
  return error.cause === undefined ? error.message : `${error.message}: ${reasonOf(error.cause)}`;
};
