/**
 * The boot script of the example fleet, on a clean Debian with its own systemd. The host's only way out is a proxy, which
 * passes on the downloads from Debian and Maven Central. AWS is not reached: a stand-in replaces the SSM agent's package,
 * and the lab's metadata service answers the member.
 */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { dirname, join, resolve } from 'node:path';
import { getCACertificates } from 'node:tls';
import { createProxy } from 'proxy';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { proxyOptionsFor, startMetadataProxy } from '../../../lab/aws/ec2/metadata-proxy.ts';
import type { Gateway, Listen } from '../../../lab/aws/gateway/gateway.ts';
import { startRelay } from '../../../lab/namespaces/relay.ts';
import { PLAN } from '../../../lab/run/interfaces.ts';
import { PATHS } from '../../../lab/setup/paths.ts';
import { prepareDebian } from '../../../lab/setup/prepare.ts';
import { missingDebootstrap } from '../../../lab/setup/tools.ts';
import { discoveryScript } from '../../../src/cli/setup/init/host.ts';
import { BOOT_FAILED } from '../../../tools/sandbox/hosts.ts';
import { listen } from '../../support/aws/listen.ts';
import { type DocumentName, scriptOf } from '../../support/host/documents.ts';
import { INSTANCE } from '../../support/host/victim.ts';
import { makeCertificate } from '../../support/members/certificate.ts';
import { bootScript } from '../../support/sandbox/template.ts';
import { type Boot, powerOn } from '../hazelcast/runtimes/host.ts';

const [DEBIAN, MAVEN, S3] = ['deb.debian.org', 'repo.maven.apache.org', `s3.${PLAN.region}.amazonaws.com`];
/** Where the two proxies listen inside the host. */
const DOWNLOADS: Listen = { host: '127.0.0.1', port: 3128 };
const METADATA: Listen = { host: '127.0.0.1', port: 3129 };
/** Prints the size of the cluster. */
const MEMBERS = "/health -w '%header{members}'";
const SCRIPT_MS = 900_000;
const POLL = { timeout: 120_000, interval: 1_000 };

describe.skipIf(missingDebootstrap().length > 0)('the boot script on a clean Debian', { timeout: SCRIPT_MS }, () => {
  const folder = mkdtempSync(join(inject('scratch'), 'boot-'));
  const reached = new Set<string>();
  const [mockedPaths, discoveries]: [string[], URLSearchParams[]] = [[], []];
  const relays: ChildProcess[] = [];
  const proxy = createProxy();
  let mocked = [S3];
  let agent: Buffer;
  let mock: ReturnType<typeof createServer>;
  let metadata: Gateway;
  let host: Boot;

  const put = (path: string, content: string): void => {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), content);
  };
  const relayInto = async (from: Listen, port: number): Promise<void> => {
    const path = join(folder, `${from.port}.socket`);
    await startRelay({ path }, { host: '127.0.0.1', port });
    const program = [
      process.execPath,
      resolve('lab/namespaces/relay-process.ts'),
      JSON.stringify({ from, to: { path } }),
    ];
    const relay = spawn('nsenter', [`--net=${dirname(host.root())}/ns/net`, ...program], {
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    });
    relays.push(relay);
    await once(relay, 'message');
  };
  /** cloud-init runs the script from a file, and without `HOME`. */
  const runBootScript = async (parameters = {}) => {
    const url = `http://${DOWNLOADS.host}:${DOWNLOADS.port}`;
    writeFileSync(join(host.root(), 'root/user-data'), bootScript(parameters), { mode: 0o700 });
    const network = { http_proxy: url, https_proxy: url, no_proxy: '127.0.0.1', CURL_CA_BUNDLE: '/root/trusted.pem' };
    return await host.run('env -u HOME /root/user-data 2>&1', network, SCRIPT_MS);
  };
  const curl = async (args: string): Promise<string> => (await host.run(`curl -s -m 5 127.0.0.1:8080${args}`)).stdout;
  const runDocument = async (name: DocumentName) => {
    const now = Date.now();
    const parameters = {
      InstanceId: INSTANCE,
      Hosts: INSTANCE,
      Service: 'api-server.service',
      Port: 5701,
      Cluster: 'api',
      Reached: 'yes',
      Fence: 7,
      NotAfter: now + 60_000,
      StartedBefore: now,
      CaptureMs: 0,
      IfSilentAt: 0,
      SentAt: 0,
      EvenIfBusy: 'no',
      Seconds: 120,
    };
    const variables = Object.entries(parameters).map(([key, value]) => [`SSM_${key}`, String(value)]);
    return await host.run(scriptOf(name), { ...Object.fromEntries(variables), AWS_SSM_INSTANCE_ID: INSTANCE });
  };

  beforeAll(async () => {
    await prepareDebian();
    symlinkSync(PATHS.debian, join(folder, 'image'));
    const control =
      'Package: amazon-ssm-agent\nVersion: 0\nArchitecture: all\nMaintainer: none\nDescription: stand-in\n';
    put('agent/DEBIAN/control', control);
    execFileSync('dpkg-deb', ['--build', join(folder, 'agent')]);
    agent = readFileSync(join(folder, 'agent.deb'));
    const certificate = makeCertificate(`DNS:${S3},DNS:${MAVEN}`)!;
    // The EC2 image lists its release's backports, which Debian will archive as it has those of Debian 11.
    put('files/etc/apt/sources.list.d/archived.list', `deb http://${DEBIAN}/debian bullseye-backports main\n`);
    put('files/root/trusted.pem', [...getCACertificates(), certificate.cert].join('\n'));
    put(
      'files/etc/systemd/system/api-server.service.d/metadata.conf',
      `[Service]\nEnvironment="JAVA_TOOL_OPTIONS=${proxyOptionsFor(METADATA)}"\n`,
    );
    mock = createServer(certificate, ({ url = '' }, response) => {
      mockedPaths.push(url);
      response.end(agent);
    });
    const mockPort = await listen(mock);
    // The library adds a listener for each of apt's many requests on one connection.
    proxy.on('connection', (socket) => socket.setMaxListeners(0));
    proxy.authenticate = (request) => {
      const { hostname } = new URL(request.method === 'CONNECT' ? `https://${request.url}` : (request.url ?? ''));
      reached.add(hostname);
      if (request.method !== 'CONNECT' || !mocked.includes(hostname)) return [DEBIAN, MAVEN].includes(hostname);
      request.url = `127.0.0.1:${mockPort}`;
      return true;
    };
    const noPeers = Buffer.from('<DescribeInstancesResponse><reservationSet/></DescribeInstancesResponse>');
    metadata = await startMetadataProxy(
      { host: '127.0.0.1', port: 0 },
      {
        answer: async ({ body }) => {
          discoveries.push(new URLSearchParams(body.toString()));
          return { status: 200, headers: {}, body: noPeers };
        },
      },
      async () => ({ availabilityZone: `${PLAN.region}a`, role: 'member' }),
    );
    host = await powerOn(folder, {
      script: resolve('test/e2e/fleet/sandbox/clean-root.sh'),
      target: 'multi-user.target',
    });
    await relayInto(DOWNLOADS, await listen(proxy));
    await relayInto(METADATA, Number(new URL(metadata.endpoint).port));
  }, SCRIPT_MS);

  afterAll(async () => {
    for (const relay of relays) relay.kill();
    await host?.powerOff();
    await metadata?.stop();
    for (const server of [proxy, mock]) server?.close().closeAllConnections();
  });

  it('installs the agent and a member that serves sessions', async () => {
    expect((await host.run('command -v java curl nft')).stdout).toBe('');

    const { exitCode, stdout } = await runBootScript();

    expect([exitCode, stdout]).toEqual([0, expect.stringMatching(/hazelcast.jar: OK\n.*BOOT COMPLETE\n$/s)]);
    expect(stdout).toMatch(/^E: .*bullseye-backports/m);
    expect(reached).toEqual(new Set([DEBIAN, MAVEN, S3]));
    expect(mockedPaths).toEqual([`/amazon-ssm-${PLAN.region}/latest/debian_amd64/amazon-ssm-agent.deb`]);
    expect((await host.run('dpkg -s amazon-ssm-agent')).stdout).toContain('install ok installed');
    await curl('/sessions/a -X PUT -d cart');
    expect([await curl('/sessions/a'), await curl(MEMBERS)]).toEqual(['cart', '1']);
    expect([...(discoveries[0]?.values() ?? [])]).toEqual(
      expect.arrayContaining(['DescribeInstances', 'tag:aws:autoscaling:groupName', 'fleet']),
    );
  });

  it("gives Quorate's scripts what they need", async () => {
    const discovered = await host.run(discoveryScript([], { endpoints: ['http:8080'], path: '/health' }, ''));
    const checks = await runDocument('check-host');
    const settings = await runDocument('read-member');

    expect(discovered.stdout.split('\n')).toEqual(
      expect.arrayContaining(['service=api-server.service', 'cluster=api', 'health=http:8080/health']),
    );
    expect(checks.stdout.split('\n').filter((line) => !/^now=|=ok$|^$/.test(line))).toEqual([
      'owner=unit',
      'restart=yes',
      'boot=enabled',
      'tracked=yes',
      'monit=no',
      'WatchdogSec=no',
    ]);
    expect(settings.stdout.split('\n')).toEqual(
      expect.arrayContaining([
        'Restart=always',
        'ExitOnOutOfMemoryError=yes',
        'hazelcast.shutdownhook.policy=GRACEFUL',
        'zones=ZONE_AWARE',
        'discovery=aws',
      ]),
    );
  });

  it('lets Quorate hang the member, kill it and start it again', async () => {
    expect(await runDocument('hang-member')).toMatchObject({ exitCode: 0 });
    expect(await runDocument('kill-member')).toMatchObject({ exitCode: 0 });
    expect((await host.run('systemctl is-enabled api-server')).stdout).toBe('masked-runtime\n');
    expect(await runDocument('start-member')).toMatchObject({ exitCode: 0 });

    await expect.poll(async () => await curl(MEMBERS), POLL).toBe('1');
  });

  it.each([
    ['agent.deb', () => ({ AgentSha256: hash('sha256', 'another package') })],
    ['hazelcast.jar', () => ({ AgentSha256: hash('sha256', agent) })],
  ])('gives up, and says so, if %s has another checksum', async (file, parameters) => {
    mocked = [S3, MAVEN];

    const { exitCode, stdout } = await runBootScript(parameters());

    expect([exitCode, stdout]).toEqual([
      1,
      expect.stringMatching(new RegExp(`${file}: FAILED\n.*${BOOT_FAILED}`, 's')),
    ]);
  });
});
