/** Processes to kill, and a temporary directory that serves as their host's file system. */
import { type ChildProcess, execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { chmod, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { once as madeOnce } from '../package/once.ts';
import { type DocumentName, scriptOf } from './documents.ts';

export interface Host {
  readonly root: string;
  /**
   * Runs the SSM document's script.
   * @param overrides document parameters, named without the `SSM_` prefix
   * @param more additional environment variables
   */
  readonly run: (overrides?: Readonly<Record<string, string>>, more?: Readonly<Record<string, string>>) => Promise<Ran>;
  /** Replaces the host's script with the script of another SSM document. */
  readonly load: (document: DocumentName) => Promise<void>;
  /** The calls to systemctl, in order. */
  readonly systemctlCalls: () => Promise<readonly string[]>;
  /** Makes systemctl report `pid` as the unit's main process. */
  readonly setMainPid: (pid: number) => Promise<void>;
  readonly remove: () => Promise<void>;
}

export interface Ran {
  readonly exitCode: number;
  readonly lastLine: string;
  readonly stdout: string;
  readonly stderr: string;
}

export const INSTANCE = 'i-0123456789abcdef0';

/** The properties of a failed unit whose main process started at time 10 and ended at time 20. */
const failedUnit = (leftActiveAt: number): string =>
  Object.entries({ InactiveExit: 10, ActiveEnter: 10, ActiveExit: leftActiveAt, ExecMainExit: 20 })
    .map(([event, time]) => `${event}TimestampMonotonic=${time}\n`)
    .join('')
    .concat('ActiveState=failed\n');

/** What `systemctl show` prints after a crash, and after a stop that ended badly (see runtimes.test.ts). */
export const CRASHED_UNIT = failedUnit(21);
export const STOPPED_UNIT = failedUnit(19);

/**
 * A fake `systemctl` script, because tests must not touch the machine's systemd. The script logs its calls and reports
 * a main process, a control group and `properties`. It also runs the `on-stop` and `on-kill` hooks that a test
 * provides.
 */
const SYSTEMCTL = `#!/bin/bash
echo "$*" >>"$QUORATE_ROOT/systemctl.log"
case "$1" in
  show)
    echo "MainPID=$(cat "$QUORATE_ROOT/main.pid" 2>/dev/null || echo 0)"
    cat "$QUORATE_ROOT/properties" 2>/dev/null
    case "$*" in *ControlGroup*) echo "ControlGroup=$(cat "$QUORATE_ROOT/control-group" 2>/dev/null)" ;; esac ;;
  stop) touch "$QUORATE_ROOT/stopped"; if [ -e "$QUORATE_ROOT/on-stop" ]; then bash "$QUORATE_ROOT/on-stop"; fi ;;
  kill) if [ -e "$QUORATE_ROOT/on-kill" ]; then bash "$QUORATE_ROOT/on-kill"; fi ;;
esac
`;

/**
 * Creates a fake host in a temporary directory.
 * @param around a wrapper command for the script. The script's command line is appended to it.
 */
export const createHost = async (
  port: number,
  document: DocumentName = 'kill-member',
  around: readonly string[] = [],
): Promise<Host> => {
  const root = await mkdtemp(join(tmpdir(), 'quorate-host-'));
  await mkdir(join(root, 'bin'));
  await writeFile(join(root, 'script.sh'), scriptOf(document));
  await writeFile(join(root, 'bin/systemctl'), SYSTEMCTL);
  await chmod(join(root, 'bin/systemctl'), 0o755);
  // These stubs keep a test from reaching the machine's real containers and journal.
  for (const program of ['docker', 'podman', 'journalctl']) {
    await writeFile(join(root, 'bin', program), '#!/bin/bash\nexit 1\n', { mode: 0o755 });
  }
  return {
    root,
    run: async (overrides = {}, more = {}) => {
      const parameters = {
        InstanceId: INSTANCE,
        Fence: '7',
        NotAfter: `${Date.now() + 60_000}`,
        StartedBefore: `${Date.now()}`,
        Service: 'member.service',
        Port: `${port}`,
        Reached: 'yes',
        CaptureMs: '0',
        IfSilentAt: '0',
        SentAt: '0',
        EvenIfBusy: 'no',
        Cluster: '-',
        StopMs: '10000',
        ...overrides,
      };
      const variables = Object.entries(parameters).map(([name, value]) => [`SSM_${name}`, value]);
      return await runScript([...around, 'bash', join(root, 'script.sh')], {
        PATH: `${join(root, 'bin')}:${process.env['PATH'] ?? ''}`,
        QUORATE_ROOT: root,
        AWS_SSM_INSTANCE_ID: INSTANCE,
        ...Object.fromEntries(variables),
        ...more,
      });
    },
    load: async (other) => await writeFile(join(root, 'script.sh'), scriptOf(other)),
    systemctlCalls: async () => {
      const log = await readFile(join(root, 'systemctl.log'), 'utf8').catch(() => '');
      return log.split('\n').filter((line) => line !== '');
    },
    setMainPid: async (pid) => {
      await writeFile(join(root, 'main.pid'), `${pid}\n`);
    },
    remove: async () => {
      await rm(root, { recursive: true });
    },
  };
};

const runScript = async (
  [command = '', ...words]: readonly string[],
  env: Readonly<Record<string, string>>,
): Promise<Ran> =>
  await new Promise((resolveRan) => {
    execFile(command, words, { env }, (error, stdout, stderr) => {
      const lines = stdout.split('\n').filter((line) => line !== '');
      const code = error === null ? 0 : error.code;
      resolveRan({
        exitCode: typeof code === 'number' ? code : -1,
        lastLine: lines.at(-1) ?? '',
        stdout,
        stderr,
      });
    });
  });

/**
 * A Node program that listens on the port in its first argument. The `NAME` variable, if set, becomes its process
 * title.
 */
export const LISTENER = `
  if (process.env.NAME) process.title = process.env.NAME;
  const server = require('node:net').createServer((socket) => socket.end());
  server.listen(Number(process.argv[1]), '127.0.0.1', () => console.log(String(server.address().port)));
  process.on('SIGTERM', () => {});
`;

export interface Victim {
  readonly process: ChildProcess;
  readonly pid: number;
  readonly port: number;
  /** Resolves with the signal that ended the process. */
  readonly ended: Promise<string | null>;
}

/**
 * Starts a process that listens and ignores SIGTERM.
 * @param name the process title, at most 15 characters
 */
export const createVictim = async (name = '', words: readonly string[] = []): Promise<Victim> => {
  const child = spawn(process.execPath, ['-e', LISTENER, '0', ...words], {
    stdio: ['ignore', 'pipe', 'inherit'],
    env: { ...process.env, NAME: name },
  });
  return await victimOf(child);
};

/**
 * Starts a wrapper script that launches a listener and keeps running after the listener exits. The returned `port` is
 * the listener's port.
 */
export const createWrapper = async (): Promise<Victim & { readonly listener: number }> => {
  const script = '"$0" -e "$1" 0 & wait; exec sleep 60';
  const wrapper = await victimOf(
    spawn('bash', ['-c', script, process.execPath, LISTENER], {
      stdio: ['ignore', 'pipe', 'ignore'],
    }),
  );
  const children = await readFile(`/proc/${wrapper.pid}/task/${wrapper.pid}/children`, 'utf8');
  return { ...wrapper, listener: Number(children) };
};

/** @param child a process whose first line of output is the port on which it listens */
export const victimOf = async (child: ChildProcess): Promise<Victim> => {
  const ended = once(child, 'exit').then(([, signal]) => (typeof signal === 'string' ? signal : null));
  if (child.stdout === null || child.pid === undefined) throw new Error('the victim did not start');
  const [line] = await once(child.stdout, 'data');
  return { process: child, pid: child.pid, port: Number(String(line)), ended };
};

const LISTENING_CLASS = `
  class Member {
    public static void main(String[] none) throws Exception {
      var server = new java.net.ServerSocket(Integer.getInteger("port", 0), 50, java.net.InetAddress.getByName("127.0.0.1"));
      System.out.println(server.getLocalPort());
      Thread.sleep(600_000);
    }
  }`;

/**
 * Compiles the Java listener once, because running it from source would cost a second of CPU per start.
 * @returns the folder of `Member.class`
 */
export const listeningClass = (): string =>
  madeOnce('listening-class', (folder) => {
    writeFileSync(join(folder, 'Member.java'), LISTENING_CLASS);
    execFileSync('javac', ['-J-XX:TieredStopAtLevel=1', 'Member.java'], { cwd: folder });
    return null;
  }).folder;
