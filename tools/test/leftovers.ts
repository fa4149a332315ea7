/** Ends what an interrupted job has left behind. Builds and installs run in process groups that Ctrl+C does not reach. */
import { randomUUID } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';

const NAME = 'QUORATE_TEST_JOB';

export interface Mark {
  /** The job's processes inherit this. */
  readonly environment: Readonly<Record<string, string>>;
  /** Kills every process with the mark. Without Linux's /proc, it does nothing. */
  killAll(): void;
}

export const createMark = (): Mark => {
  const id = randomUUID();
  const killIfMarked = (pid: string): boolean => {
    try {
      return readFileSync(`/proc/${pid}/environ`, 'latin1').includes(`${NAME}=${id}`) && process.kill(+pid, 'SIGKILL');
    } catch {
      // The process has ended, or belongs to another user.
      return false;
    }
  };
  const pids = (): readonly string[] => readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  return {
    environment: { [NAME]: id },
    killAll: () => {
      // A process may start another one just before it is killed, so the search repeats until it finds no new one.
      const killed = new Set<string>();
      for (let before = -1; existsSync('/proc/self/environ') && killed.size > before; ) {
        before = killed.size;
        for (const pid of pids().filter(killIfMarked)) killed.add(pid);
      }
    },
  };
};
