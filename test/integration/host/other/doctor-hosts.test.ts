/** The script `check-host` on a real process, and what doctor concludes from its output. */
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { DEFAULT_POLICY, FAST } from '../../../../src/core/policy.ts';
import { evaluateHost } from '../../../../src/doctor/fleet/hosts.ts';
import { FLEET } from '../../../support/aws/wire-fleet.ts';
import { createHost, createVictim, type Host, INSTANCE, type Victim } from '../../../support/host/victim.ts';

const SENT_MS = 1_800_000_000_000;
const fleet = { ...FLEET, policy: DEFAULT_POLICY };

const problemsOf = (output: string, repliedAfterMs = 3_000) =>
  evaluateHost(fleet, {
    instanceId: INSTANCE,
    output,
    status: 'InProgress',
    sentAtMs: SENT_MS,
    repliedAtMs: SENT_MS + repliedAfterMs,
  }).problems.map(({ id, status, detail }) => `${id} ${status}: ${detail}`);

describe('the script', () => {
  let host: Host;
  let member: Victim;

  const tool = async (name: string, script: string): Promise<void> =>
    await writeFile(join(host.root, 'bin', name), `#!/bin/bash\n${script}\n`, { mode: 0o755 });
  const check = async (overrides: Readonly<Record<string, string>> = {}) => {
    const { stdout } = await host.run({ Hosts: INSTANCE, ...overrides });
    return problemsOf(stdout.replace(/^now=\d{13}$/m, `now=${SENT_MS}`));
  };

  beforeEach(async () => {
    member = await createVictim();
    host = await createHost(member.port, 'check-host');
    await host.setMainPid(member.pid);
    await mkdir(join(host.root, 'run'));
    for (const name of ['ip', 'nft']) await tool(name, 'exit 1');
  });
  afterEach(async () => {
    member.process.kill('SIGKILL');
    await host.remove();
  });

  it('passes on a healthy host, and leaves no file', async () => {
    expect(await check()).toEqual([]);
    expect(await readdir(join(host.root, 'run'))).toEqual([]);
    expect((await host.systemctlCalls()).filter((call) => !/^(show|is-enabled) /.test(call))).toEqual([]);
    expect(member.process.signalCode).toBeNull();
  });

  it('names a host that has no firewall tool for a quarantine', async () => {
    await writeFile(join(host.root, 'without'), 'command() { [[ $2 != @(nft|iptables) ]] && builtin command "$@"; }');
    const { stdout } = await host.run({ Hosts: INSTANCE }, { BASH_ENV: join(host.root, 'without') });
    expect(problemsOf(stdout)).toContain(
      'quarantine failed: cannot quarantine its member: it has neither nft nor iptables',
    );
  });

  it('names a host whose kernel cannot reset connections', async () => {
    await tool('zcat', "echo '# CONFIG_INET_DIAG_DESTROY is not set'");
    expect(await check()).toEqual(['quarantine failed: cannot quarantine its member: ss -K does not work']);
  });

  it('touches neither the lock nor the fencing token', async () => {
    const folder = join(host.root, 'run/quorate');
    await mkdir(folder);
    await writeFile(join(folder, `fence-${INSTANCE}`), '9\n');

    expect(await check()).toEqual([]);
    expect(await readdir(folder)).toEqual([`fence-${INSTANCE}`]);
    expect(await readFile(join(folder, `fence-${INSTANCE}`), 'utf8')).toBe('9\n');
  });

  it('reports a host that cannot store the fencing token', async () => {
    await writeFile(join(host.root, 'run/quorate'), '');
    expect(await check()).toEqual([expect.stringMatching(/^disk failed/)]);
  });

  it('names the unit that really owns the port', async () => {
    await tool(
      'systemctl',
      `case $1:$2 in
        status:*) echo '* shop.service - Shop' ;;
        show:shop.service) echo MainPID=${member.pid} ;;
        *) echo LoadState=not-found; echo MainPID=0 ;;
      esac`,
    );

    expect(await check()).toEqual([
      `unit failed: unit member.service does not exist, and port ${member.port} belongs to shop.service`,
    ]);
  });

  it('reports a host without the member, and one with the wrong instance ID', async () => {
    await host.setMainPid(0);
    expect(await check({ Port: '1', Hosts: 'i-00000000' })).toEqual([
      expect.stringMatching(/^identity failed/),
      expect.stringMatching(/^unit failed: .* is not running/),
      expect.stringMatching(/^process failed/),
    ]);
  });
});

it.each([
  [{ restart: true }, 'owner=unit\nrestart=yes', []],
  [{}, 'owner=process\nrestart=no', []],
  [
    { restart: true },
    'owner=process\nrestart=no',
    [{ status: 'failed', fix: expect.stringContaining('restart: false') }],
  ],
  [FAST, 'owner=docker\nrestart=no', [{ status: 'failed', fix: expect.stringContaining('profile balanced') }]],
  [{ restart: true }, 'owner=unit', [{ status: 'not-checked' }]],
  [{ restart: true }, 'unit=failed: wrong\nowner=process\nrestart=no', [{ status: 'not-checked' }]],
] as const)('the restart needs an owner that can start the member (%#)', (policy, hostOutput, expected) => {
  const reply = { instanceId: INSTANCE, status: '', sentAtMs: SENT_MS, repliedAtMs: SENT_MS };
  const { problems } = evaluateHost(
    { ...fleet, policy: { ...DEFAULT_POLICY, ...policy } },
    { ...reply, output: `now=${SENT_MS}\n${hostOutput}` },
  );

  expect(problems.filter(({ id }) => id === 'restart')).toMatchObject(expected);
});

it.each([
  ['', []],
  ['boot=enabled\ntracked=yes', []],
  ['boot=unknown', []],
  ['boot=disabled', [{ id: 'unit-enabled', commands: ['systemctl enable shop.service'], isNotApplicable: true }]],
  ['boot=static', [{ id: 'unit-enabled', fix: expect.stringContaining('[Install]') }]],
  ['tracked=no', [{ id: 'unit-tracked', isNotApplicable: true }]],
])('warns of a unit that would stay down after a reboot or a crash (%j)', (hostOutput, expected) => {
  const reply = { instanceId: INSTANCE, status: '', sentAtMs: SENT_MS, repliedAtMs: SENT_MS };
  const { warnings } = evaluateHost(
    { ...fleet, member: { ...fleet.member, service: 'shop.service' } },
    { ...reply, output: `now=${SENT_MS}\nowner=unit\nmonit=no\nWatchdogSec=no\n${hostOutput}` },
  );

  expect(warnings).toMatchObject(expected);
});

describe('the timing', () => {
  const at = (afterMs: number): string =>
    `now=${SENT_MS + afterMs}\ntools=ok\nidentity=ok\ndisk=ok\nunit=ok\nprocess=ok\ncontrol=ok\nfence=ok\nquarantine=ok`;

  it.each([
    [1_500, 3_000, []],
    [5_400, 7_000, []],
    [5_600, 7_000, [expect.stringMatching(/^ssm-delay failed: SSM delivered after 5.6 s/)]],
    [60_000, 3_000, [expect.stringMatching(/^clock failed: .* 57 s ahead/)]],
    [-60_000, 3_000, [expect.stringMatching(/^clock failed: .* 60 s behind/)]],
  ])('of a host at %i ms, whose reply came after %i ms', (hostMs, repliedMs, expected) => {
    expect(problemsOf(at(hostMs), repliedMs)).toEqual(expected);
  });

  it('fails a host that has not responded, and never passes a check that the host omitted', () => {
    expect(problemsOf('')).toEqual([expect.stringMatching(/^agent failed/)]);
    expect(problemsOf(at(0).replace('\nfence=ok', ''))).toEqual([expect.stringMatching(/^fence not-checked/)]);
  });
});
