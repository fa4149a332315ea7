/** A host with real systemd and real container engines, in namespaces and a control group subtree of its own (boot.sh). */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmdirSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { run } from '../../../../lab/namespaces/command.ts';
import type { ScriptResult } from '../../../../lab/run/interfaces.ts';
import { hasTool } from '../../../support/host/has-tool.ts';
import { eventually } from '../cluster.ts';

export interface RealHost {
  /** Runs a script as root, as the SSM agent does. */
  run(script: string, variables?: Readonly<Record<string, string>>): Promise<ScriptResult>;
  /** Cuts the power and boots again. The host keeps its units, their enablement, and a journal in /var/log/journal. */
  reboot(): Promise<void>;
  stop(): Promise<void>;
}

const SCRIPT_DEADLINE_MS = 90_000;
const BOOT_DEADLINE_MS = 30_000;
/** The paths that survive a reboot. */
const DISK = ['etc/systemd/system', 'etc/machine-id', 'var/log/journal'];
const PATH = '/usr/local/bin:/usr/sbin:/usr/bin';

const pathOf = (program: string): string | undefined =>
  [...(process.env['PATH'] ?? '').split(delimiter), '/usr/sbin']
    .map((folder) => join(folder, program))
    .find((file) => existsSync(file));

const DOCKER = ['docker', 'dockerd', 'docker-proxy', 'containerd', 'containerd-shim-runc-v2', 'runc'];

/** The host starts its own daemon from these programs. An engine that runs on the machine is never used. */
export const hasDocker = DOCKER.every((name) => pathOf(name) !== undefined);
export const hasPodman = hasTool('runc') && hasTool('podman');

const ownControlGroup = (): string | undefined => {
  const mount = /^\S+ (\S+) cgroup2 rw/m.exec(readFileSync('/proc/mounts', 'utf8'))?.[1];
  const own = /^0::(.*)$/m.exec(readFileSync('/proc/self/cgroup', 'utf8'))?.[1];
  return mount === undefined || own === undefined ? undefined : join(mount, own);
};

export const canBoot =
  process.getuid?.() === 0 &&
  existsSync('/lib/systemd/system/dbus.service') &&
  ownControlGroup() !== undefined &&
  spawnSync('unshare', ['-mnpiuCf', 'true']).status === 0;

/** Runs the remaining arguments in the control group. */
const inGroup = (group: string): readonly string[] => ['-c', 'echo $$ >"$0/cgroup.procs" && exec "$@"', group];

/** @param folders source folders to copy into /opt/test, keyed by their name there */
export const bootRealHost = async (folders: Readonly<Record<string, string>>): Promise<RealHost> => {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-runtimes-'));
  for (const [name, source] of Object.entries(folders)) {
    cpSync(source, join(folder, 'files/opt/test', name), { recursive: true });
  }
  if (hasDocker) {
    mkdirSync(join(folder, 'docker'));
    for (const name of DOCKER) symlinkSync(pathOf(name) ?? '', join(folder, 'docker', name));
  }
  const remove = (): void => rmSync(folder, { recursive: true });
  let boot = await powerOn(folder).catch((error: unknown) => {
    remove();
    throw error;
  });
  return {
    run: async (script, variables) => await boot.run(script, variables),
    reboot: async () => {
      for (const path of DISK) {
        const [source, kept] = [join(boot.root(), path), join(folder, 'files', path)];
        rmSync(kept, { recursive: true, force: true });
        mkdirSync(dirname(kept), { recursive: true });
        if (existsSync(source)) execFileSync('cp', ['-a', source, kept]);
      }
      await boot.powerOff();
      boot = await powerOn(folder);
    },
    stop: async () => {
      await boot.powerOff();
      remove();
    },
  };
};

export interface Boot {
  run(script: string, variables?: Readonly<Record<string, string>>, deadlineMs?: number): Promise<ScriptResult>;
  /** The host's root folder, as the machine sees it. */
  root(): string;
  powerOff(): Promise<void>;
}

/** The script that builds a host's root and starts its systemd, and the target that this reaches. */
const MACHINES_OWN = { script: join(import.meta.dirname, 'boot.sh'), target: 'test.target' };

export const powerOn = async (folder: string, system = MACHINES_OWN): Promise<Boot> => {
  const group = join(ownControlGroup() ?? '', `quorate-test-${process.pid}`);
  mkdirSync(group);
  const script = ['bash', system.script, folder];
  const namespaces = ['setpriv', '--pdeathsig', 'KILL', 'unshare', '-mnpiuCf', '--kill-child'];
  const child = spawn('bash', [...inGroup(group), ...namespaces, ...script], {
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  const ended = once(child, 'exit');
  const initOf = (): string => readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, 'utf8').trim();
  const boot: Boot = {
    root: () => `/proc/${initOf()}/root`,
    powerOff: async () => {
      child.kill('SIGKILL');
      await ended;
      if (existsSync(group)) await removeGroup(group);
    },
    run: async (command, variables = {}, deadlineMs = SCRIPT_DEADLINE_MS) => {
      const inside = ['nsenter', '--all', '--target', initOf(), 'bash', '-c', command];
      return await run('bash', [...inGroup(join(group, 'init.scope')), ...inside], {
        environment: { PATH, HOME: '/root', ...variables },
        signal: AbortSignal.timeout(deadlineMs),
      });
    },
  };
  // Wait for init.scope, which only systemd creates, so that no script runs before the test host has switched away from
  // the real machine's root file system.
  const isUp = async (): Promise<boolean> =>
    existsSync(join(group, 'init.scope')) && (await boot.run(`systemctl is-active ${system.target}`)).exitCode === 0;
  await eventually(BOOT_DEADLINE_MS, 'systemd has booted', isUp).catch(async (error: unknown) => {
    await boot.powerOff();
    throw error;
  });
  return boot;
};

const removeGroup = async (group: string): Promise<void> => {
  const isEmpty = (): Promise<boolean> =>
    Promise.resolve(readFileSync(join(group, 'cgroup.events'), 'utf8').includes('populated 0'));
  await eventually(BOOT_DEADLINE_MS, 'the host has no process left', isEmpty);
  const files = globSync(join(group, '**/cgroup.events')).toSorted((a, b) => b.length - a.length);
  for (const file of files) rmdirSync(join(file, '..'));
};
