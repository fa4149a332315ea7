/** A host with real systemd for the tests of a quarantine. Its firewall rules exist only in its own network namespace. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, beforeAll, expect } from 'vitest';
import { type DocumentName, scriptOf } from '../../../support/host/documents.ts';
import { hasTool } from '../../../support/host/has-tool.ts';
import { INSTANCE } from '../../../support/host/victim.ts';
import { once as madeOnce } from '../../../support/package/once.ts';
import { prepareRelease } from '../prepare.ts';
import { RELEASES, type Release } from '../releases.ts';
import { bootRealHost, canBoot, type RealHost } from '../runtimes/host.ts';
import { isMissing, isThorough } from '../selection.ts';

export const canRun = isThorough && !isMissing && canBoot && hasTool('nft') && hasTool('iptables');
export const JAVA =
  '/usr/bin/java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx160m -cp /opt/test/classes:/opt/test/hazelcast.jar';
export const POLL = { timeout: 120_000, interval: 200 };

type Given = Readonly<Record<string, string>>;

let host: RealHost;

/** Registers the hooks that boot and stop the host. Call it inside a `describe`. */
export const useHost = (): void => {
  beforeAll(async () => {
    const jar = (await prepareRelease(RELEASES.at(-1) as Release)).classPath.split(':').at(-1) ?? '';
    const { folder: classes } = madeOnce('quarantine-members', (folder) => {
      const sources = ['Peer.java', 'Ticker.java'].map((name) => join(import.meta.dirname, name));
      execFileSync('javac', ['-proc:none', '-cp', jar, '-d', folder, ...sources]);
      return null;
    });
    host = await bootRealHost({ classes, 'hazelcast.jar': jar });
  });
  afterAll(async () => await host?.stop());
};

/** Runs a script that may fail, and returns its output. */
export const attempt = async (script: string): Promise<string> => (await host.run(script)).stdout.trim();

export const sh = async (script: string): Promise<string> => {
  const { exitCode, stdout, stderr } = await host.run(script);
  if (exitCode !== 0) throw new Error(`${script}: exit code ${exitCode}: ${stdout}${stderr}`);
  return stdout.trim();
};

export const startUnit = async (name: string, settings: string): Promise<void> => {
  await sh(`cat >/etc/systemd/system/${name}.service <<'END'\n[Service]\n${settings}\nEND
    systemctl daemon-reload && systemctl start ${name}`);
};

/** Runs a document, and returns its exit code and last line of output. */
export const send = async (document: DocumentName, given: Given = {}): Promise<string> => {
  const parameters = {
    InstanceId: INSTANCE,
    Hosts: INSTANCE,
    Service: 'api.service',
    Port: '5701',
    Reached: 'no',
    Cluster: '-',
    Fence: '7',
    NotAfter: `${Date.now() + 60_000}`,
    StartedBefore: `${Date.now()}`,
    CaptureMs: '500',
    IfSilentAt: '0',
    SentAt: '0',
    EvenIfBusy: 'no',
    StopMs: '30000',
    ...given,
  };
  const variables = Object.entries(parameters).map(([name, value]) => [`SSM_${name}`, value]);
  const ran = await host.run(scriptOf(document), { ...Object.fromEntries(variables), AWS_SSM_INSTANCE_ID: INSTANCE });
  expect(ran.stderr).toBe('');
  return `${ran.exitCode} ${ran.stdout.trim().split('\n').at(-1)}`;
};

export const quarantine = async (Mode: 'begin' | 'renew' | 'release', given: Given = {}): Promise<string> =>
  await send('quarantine-member', { Mode, ...given });

/** Makes programs fail on the host, until `restoreTools`. */
export const breakTools = async (...names: readonly string[]): Promise<void> => {
  for (const name of names) await sh(`ln -s /bin/false /usr/local/bin/${name}`);
};

/** On a kernel without CONFIG_INET_DIAG_DESTROY, `ss -K` resets nothing and reports no error. */
export const disableResets = async (): Promise<void> => {
  await sh(
    `printf '%s\\n' '#!/bin/bash' '[[ $1 == -K* ]] || exec /usr/bin/ss "$@"' >/usr/local/bin/ss; chmod +x /usr/local/bin/ss`,
  );
};

export const restoreTools = async (): Promise<void> => {
  await sh('rm -f /usr/local/bin/{ss,zcat,nft,iptables,systemd-run}');
};

export const reboot = async (): Promise<void> => await host.reboot();
