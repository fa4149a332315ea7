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
  /** Aborting this signal kills every process in the namespaces. */
  readonly signal?: AbortSignal;
}

/**
 * Runs a Node script in new namespaces, as root or as an ordinary user. If this process dies for any reason, the kernel
 * kills every process in them.
 * @returns the script's exit code, 128 + n when signal n ended it.
 * @throws Error when the namespaces' tools cannot be started, or `signal` aborts.
 */
export const enter = (
  scriptPath: string,
  args: readonly string[],
  { stdio = 'inherit', signal }: EnterOptions = {},
): Promise<number> => {
  const inside = [join(PATHS.lab, 'namespaces/inside.sh'), process.execPath, scriptPath, ...args];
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

/**
 * The `unshare` flags for new user, network, mount and PID namespaces. The current user becomes root, and all processes
 * inside are killed when `unshare` exits.
 */
export const NAMESPACE_FLAGS = ['-Urnmpf', '--mount-proc', '--kill-child'] as const;
