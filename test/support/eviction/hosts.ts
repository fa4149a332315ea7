/** Hosts for the eviction tests. Each has a member process on a loopback address and its own directory. */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { HostSpec, Hypervisor } from '../../../lab/run/interfaces.ts';

/** Maps an address in the emulated VPC to a loopback address: 10.77.1.4 becomes 127.77.1.4. */
export const loopbackOf = (address: string): string => address.replace(/^10\./, '127.');

export interface Hosts extends Hypervisor {
  /** The members' port, the same on all hosts. */
  readonly port: number;
  readonly withoutAgent: Set<string>;
  /** Freezes (SIGSTOP) or resumes (SIGCONT) the member process on a host. */
  signal: (instanceId: string, signal: 'SIGSTOP' | 'SIGCONT') => void;
  /** Addresses that the members list, oldest first. */
  readonly members: () => readonly string[];
  /** Makes the members report that their backups are in sync. Until then, they do not report on them. */
  readonly confirmBackups: () => void;
  readonly stop: () => Promise<void>;
}

interface Host {
  readonly spec: HostSpec;
  readonly folder: string;
  readonly member: ChildProcess;
}

/**
 * A wrapper for `ss` that shows only one host's listeners. The wrapper is needed because all test hosts share a kernel.
 * Only doctor's check sees that `ss` can reset connections, because a real quarantine would change this machine's firewall.
 */
const SS = (address: string): string => `#!/bin/bash
if [ -n "$IS_CHECK" ] && [ "$1" = --help ]; then echo --kill; exit; fi
PATH=${REAL_PATH} ss "$@" | grep -F '${address}:'
`;

/** A fake `systemctl` script, because tests must not touch the machine's systemd. */
const SYSTEMCTL = (pid: number): string => `#!/bin/bash
case "$*" in
  show*wrong.service*) printf 'LoadState=not-found\\nMainPID=0\\n' ;;
  show*WatchdogUSec) echo WatchdogUSec=0 ;;
  show*) echo MainPID=${pid} ;;
esac
`;

const REAL_PATH = `${process.env['PATH'] ?? ''}:/usr/sbin:/sbin`;
const MEMBER = fileURLToPath(new URL('./member.ts', import.meta.url));

/** Finds an unused port, because other programs on this machine may use the same addresses. */
const freePort = async (): Promise<number> => {
  const server = createServer();
  server.listen(0, '0.0.0.0');
  await once(server, 'listening');
  const address = server.address();
  await new Promise((resolve) => server.close(resolve));
  if (address === null || typeof address === 'string') throw new Error('not a TCP server');
  return address.port;
};

export const createHosts = async (): Promise<Hosts> => {
  const port = await freePort();
  const root = mkdtempSync(join(tmpdir(), 'ladder-'));
  const membersFile = join(root, 'members.json');
  const inSyncFile = join(root, 'in-sync');
  const hosts = new Map<string, Host>();
  const withoutAgent = new Set<string>();
  let listed: readonly { readonly address: string; readonly uuid: string }[] = [];

  /**
   * Writes the member list that all members report. A member is removed as soon as its process exits, because real
   * peers notice the closed connections immediately.
   */
  const list = (members: typeof listed): void => {
    listed = members;
    writeFileSync(`${membersFile}.new`, JSON.stringify(listed));
    renameSync(`${membersFile}.new`, membersFile);
  };
  list([]);
  const startMember = async ({ address }: HostSpec): Promise<ChildProcess> => {
    const args = [MEMBER, loopbackOf(address), `${port}`, membersFile, inSyncFile];
    const member = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    member.once('exit', () => list(listed.filter((each) => each.address !== address)));
    const said = await Promise.race([once(member.stdout, 'data'), once(member, 'exit')]);
    if (!String(said[0]).startsWith('listening')) throw new Error('the member did not start');
    list([...listed, { address, uuid: randomUUID() }]);
    return member;
  };
  const hostOf = (instanceId: string): Host => {
    const host = hosts.get(instanceId);
    if (host === undefined) throw new Error(`host ${instanceId} is off`);
    return host;
  };
  const powerOff = async (instanceId: string): Promise<void> => {
    const member = hosts.get(instanceId)?.member;
    hosts.delete(instanceId);
    if (member === undefined || member.exitCode !== null || member.signalCode !== null) return;
    const ended = once(member, 'exit');
    member.kill('SIGKILL');
    await ended;
  };
  return {
    port,
    withoutAgent,
    members: () => listed.map(({ address }) => address),
    confirmBackups: () => writeFileSync(inSyncFile, ''),
    signal: (instanceId, signal) => hostOf(instanceId).member.kill(signal),
    stop: async () => {
      await Promise.all([...hosts.keys()].map(powerOff));
      rmSync(root, { recursive: true });
    },
    powerOn: async (spec) => {
      const folder = join(root, spec.instanceId);
      for (const name of ['bin', 'run']) mkdirSync(join(folder, name), { recursive: true });
      const member = await startMember(spec);
      const tool = (name: string, text: string): void =>
        writeFileSync(join(folder, 'bin', name), text, { mode: 0o755 });
      tool('ss', SS(loopbackOf(spec.address)));
      tool('systemctl', SYSTEMCTL(member.pid ?? 0));
      hosts.set(spec.instanceId, { spec, folder, member });
    },
    powerOff,
    isOn: (instanceId) => hosts.has(instanceId),
    hasAgent: (instanceId) => !withoutAgent.has(instanceId),
    run: async (instanceId, script, environment, signal) => {
      const { folder } = hostOf(instanceId);
      const env = {
        ...environment,
        PATH: `${join(folder, 'bin')}:${REAL_PATH}`,
        QUORATE_ROOT: folder,
        IS_CHECK: script.includes('check_quarantine()') ? 'yes' : '',
        AWS_SSM_INSTANCE_ID: instanceId,
      };
      return await new Promise((resolve, reject) => {
        execFile('bash', ['--norc', '-c', script], { env, signal }, (error, stdout, stderr) => {
          if (error !== null && typeof error.code !== 'number') reject(error);
          else resolve({ exitCode: Number(error?.code ?? 0), stdout, stderr });
        });
      });
    },
  };
};
