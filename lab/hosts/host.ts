/** One host: namespaces with an init process (bin/init), and the lab's access to them. */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdir, open, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { run } from '../namespaces/command.ts';
import type { HostSpec, ScriptResult } from '../run/interfaces.ts';
import { PATHS } from '../setup/paths.ts';
import { listFor } from './discovery.ts';
import { type HostKind, memberPortOf } from './kinds.ts';
import type { StartDelays } from './start-delays.ts';

/** The parent of every host's folder. The lab has its own private /run. */
const HOSTS = '/run/lab/hosts';
/** The parent of the folders that survive a reboot, one for each instance. */
const DISKS = '/run/lab/disks';
const BIN = join(PATHS.lab, 'hosts/bin');
/** A boot consists of a few mounts, so exceeding this timeout indicates a defect even on a busy machine. */
const BOOT_DEADLINE_MS = 20_000;

/** The configurable settings of api-server.service. */
export interface UnitSettings {
  /** `Restart=`. */
  readonly restart: 'no' | 'always';
  /** `TimeoutStopSec=`, whole seconds. */
  readonly stopTimeoutMs: number;
  /** A unit file in /etc cannot be masked at runtime, one in /usr/lib can (systemd.unit(5)). */
  readonly unitDirectory: '/etc/systemd/system' | '/usr/lib/systemd/system';
}

export interface BootOptions {
  readonly kind: HostKind;
  readonly unit: UnitSettings;
  readonly delays: StartDelays;
  /** The folder with `member.jar` and `lib/`. */
  readonly application: string;
  /** The JDK that the host has. */
  readonly javaHome: string;
  /** Folder with the list of running instances (see discovery.ts). */
  readonly discovery: string;
  /** The API server's environment variables. */
  readonly environment: Readonly<Record<string, string>>;
  /** All output of init and the member, across restarts. */
  readonly logFile: string;
}

export interface Host {
  /** Runs a bash script on the host, as root. Rejects when `signal` aborts. */
  exec(script: string, environment: Readonly<Record<string, string>>, signal: AbortSignal): Promise<ScriptResult>;
  /** Asks init to shut down. */
  shutDown(): Promise<void>;
  /** Ends every process of the host at once. */
  kill(): void;
  /** Resolves when the last process is gone. Never rejects. */
  readonly whenOff: Promise<void>;
}

/** Starts a host in its network namespace, which must exist. @throws Error when its init does not come up. */
export const bootHost = async (spec: HostSpec, options: BootOptions): Promise<Host> => {
  const folder = join(HOSTS, spec.instanceId);
  await makeFolder(folder, spec, options);
  const path = `/run/lab/bin:${options.javaHome}/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin`;
  const init = await spawnInit(spec, folder, { options, path });
  const whenOff = new Promise<void>((resolve) => {
    init.once('exit', () => resolve());
  }).then(() => rm(folder, { recursive: true, force: true }).catch(() => {}));
  const labPid = await pidOf(init);
  let scripts = 0;
  return {
    whenOff,
    async exec(script, environment, signal) {
      scripts += 1;
      const name = `run/lab/scripts/${scripts}.sh`;
      await writeFile(join(folder, name), script);
      const inside = ['--target', `${labPid}`, '--mount', '--net', '--pid', 'bash', `/${name}`];
      return await run('nsenter', inside, {
        environment: { PATH: path, HOME: '/root', LANG: 'C.UTF-8', ...environment },
        cwd: '/',
        signal,
      });
    },
    async shutDown() {
      // If init has exited, its folder is gone and no shutdown is needed.
      await writeFile(join(folder, 'run/init/requests/0.0.shutdown'), '').catch(() => {});
    },
    kill() {
      // Killing init is enough: when process 1 of a PID namespace exits, the kernel kills and reaps all the others.
      if (init.exitCode === null && init.signalCode === null) process.kill(labPid, 'SIGKILL');
    },
  };
};

const makeFolder = async (folder: string, spec: HostSpec, options: BootOptions): Promise<void> => {
  const own = ['tmp', 'log', 'quorate', 'cloud/data', 'run/init/requests', 'run/systemd/system', 'run/lock'];
  const mounted = ['bin', 'member', 'discovery', 'disk', 'scripts'].map((name) => `run/lab/${name}`);
  for (const name of [...own, ...mounted]) await mkdir(join(folder, name), { recursive: true });
  await mkdir(join(DISKS, spec.instanceId), { recursive: true });
  // cloud-init writes the instance id to this path on EC2.
  await writeFile(join(folder, 'cloud/data/instance-id'), `${spec.instanceId}\n`);
  const { DISCOVER_GROUP, ...told } = options.environment;
  const variables = {
    ADDRESS: spec.address,
    MEMBER_PORT: `${memberPortOf(options.kind)}`,
    RUNNING_INSTANCES: join('/run/lab/discovery', listFor(DISCOVER_GROUP ?? null)),
    ...told,
  };
  const lines = Object.entries(variables).map(([name, value]) => `${name}=${quote(value)}\n`);
  await writeFile(join(folder, 'run/lab/environment'), lines.join(''));
  await mkdir(dirname(options.logFile), { recursive: true });
};

/** Quotes a string for bash. */
const quote = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;

const spawnInit = async (
  spec: HostSpec,
  folder: string,
  { options, path }: { readonly options: BootOptions; readonly path: string },
): Promise<ChildProcess> => {
  const log = await open(options.logFile, 'a');
  const namespaces = ['unshare', '--mount', '--pid', '--fork', '--kill-child'];
  const init = spawn('nsenter', [`--net=/run/netns/${spec.instanceId}`, ...namespaces, 'bash', join(BIN, 'init')], {
    stdio: ['ignore', log.fd, log.fd, 'pipe'],
    env: {
      PATH: path,
      HOST_DIR: folder,
      DISK_DIR: join(DISKS, spec.instanceId),
      HOST_KIND: options.kind,
      MEMBER_DIR: options.application,
      BIN_DIR: BIN,
      DISCOVERY_DIR: options.discovery,
      UNIT_DIR: options.unit.unitDirectory,
      RESTART: options.unit.restart,
      STOP_TIMEOUT_S: `${Math.ceil(options.unit.stopTimeoutMs / 1000)}`,
      UNIT_DELAY_MS: `${options.delays.unitMs}`,
      FIRST_START_MS: `${options.delays.firstStartMs}`,
      RESTART_MS: `${options.delays.restartMs}`,
    },
  });
  init.once('spawn', () => void log.close());
  init.once('error', () => void log.close());
  return init;
};

/** Reads init's first output, which signals that it is up and gives its process id in the lab. */
const pidOf = (init: ChildProcess): Promise<number> =>
  new Promise((resolve, reject) => {
    const fail = (why: string): void => reject(new Error(`host did not boot: ${why}`));
    const timer = setTimeout(() => {
      init.kill('SIGKILL');
      fail(`nothing within ${BOOT_DEADLINE_MS} ms`);
    }, BOOT_DEADLINE_MS);
    init.once('error', (error) => fail(error.message));
    init.once('exit', () => fail('its init ended; see the log'));
    init.stdio[3]?.once('data', (data: Buffer) => {
      clearTimeout(timer);
      resolve(Number(/^up (\d+)/.exec(data.toString())?.[1]));
    });
  });
