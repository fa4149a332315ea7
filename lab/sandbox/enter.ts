/**
 * Enters the lab: a script runs as root of its own user, network, mount and process namespaces. Nothing inside can
 * reach a network or another process, and everything inside ends with the script.
 */
import { type StdioOptions, spawn } from 'node:child_process';
import { join } from 'node:path';
import { PATHS } from '../setup/paths.ts';
import { exitCodeOf } from './command.ts';

export interface EnterOptions {
  /** The script's standard streams; this process's own when absent. */
  readonly stdio?: StdioOptions;
  /** Ends everything inside. */
  readonly signal?: AbortSignal;
}

/**
 * Runs a Node script inside. Works for root and for ordinary users.
 * When this process dies, however it dies, the kernel ends everything inside.
 * @returns the script's exit code, 128 + n when signal n ended it.
 * @throws Error when the namespaces' tools cannot be started, or `signal` aborts.
 */
export const enter = (
  scriptPath: string,
  args: readonly string[],
  { stdio = 'inherit', signal }: EnterOptions = {},
): Promise<number> => {
  const inside = [join(PATHS.lab, 'sandbox/inside.sh'), process.execPath, scriptPath, ...args];
  const child = spawn('setpriv', ['--pdeathsig', 'KILL', 'unshare', ...NAMESPACE_FLAGS, 'bash', ...inside], {
    stdio,
    killSignal: 'SIGKILL',
    ...(signal && { signal }),
  });
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('exit', (code, killedBy) => resolve(exitCodeOf(code, killedBy)));
  });
};

/** User (this user as root), network, mount and process namespaces; the last dies with `unshare`. */
export const NAMESPACE_FLAGS = ['-Urnmpf', '--mount-proc', '--kill-child'] as const;
