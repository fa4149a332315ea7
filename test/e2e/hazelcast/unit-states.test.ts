/**
 * What the host scripts report about a member that does not run, on real systemd, across reboots and across versions.
 * `sleep` stands in for the JVM; runtimes.test.ts has the cases that need a port or a container.
 */
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { type DocumentName, scriptIn, scriptOf } from '../../support/host/documents.ts';
import { INSTANCE } from '../../support/host/victim.ts';
import { checkoutOf, PREVIOUS_RELEASE } from '../../support/package/releases.ts';
import { bootRealHost, canBoot, type RealHost } from './runtimes/host.ts';
import { isThorough } from './selection.ts';

const POLL = { timeout: 30_000, interval: 200 };
const SLEEPS = 'ExecStart=/bin/sleep 600';
const INSTALL = '[Install]\nWantedBy=test.target';
const CLEAR_JOURNAL = 'journalctl --rotate && journalctl -q --vacuum-size=1';
const CRASH = 'kill -KILL $(systemctl show --value -p MainPID api)';
const PREVIOUS = PREVIOUS_RELEASE.commit;
const CURRENT = 'current';

let host: RealHost;

const sh = async (script: string, variables: Readonly<Record<string, string>> = {}): Promise<string> => {
  const { exitCode, stdout, stderr } = await host.run(`set -e; ${script}; journalctl --sync`, variables);
  if (exitCode !== 0) throw new Error(`${script}: exit code ${exitCode}: ${stdout}${stderr}`);
  return stdout.trim();
};

const install = async (settings: string, name = 'api'): Promise<void> => {
  const write = `printf '[Service]\\n%s\\n' "$SETTINGS" >/etc/systemd/system/${name}.service`;
  await sh(`${write}; systemctl daemon-reload`, { SETTINGS: settings });
};

/** @param commit the version whose document runs */
const run = async (document: DocumentName, commit = CURRENT) => {
  const nowMs = Date.now();
  const script = commit === CURRENT ? scriptOf(document) : scriptIn(checkoutOf(commit), document);
  const { exitCode, stdout, stderr } = await host.run(script, {
    AWS_SSM_INSTANCE_ID: INSTANCE,
    SSM_InstanceId: INSTANCE,
    SSM_Hosts: INSTANCE,
    SSM_Service: 'api.service',
    SSM_Port: '5701',
    SSM_Reached: 'no',
    SSM_Fence: '7',
    SSM_NotAfter: `${nowMs + 60_000}`,
    SSM_StartedBefore: `${nowMs + 1_000}`,
    SSM_CaptureMs: '0',
    SSM_IfSilentAt: '0',
    SSM_SentAt: '0',
    SSM_EvenIfBusy: 'no',
    SSM_Cluster: '-',
    SSM_StopMs: '20000',
  });
  expect(stderr).toBe('');
  return { exitCode, lines: stdout.trim().split('\n') };
};

const ask = async (): Promise<string> =>
  ((await run('ask-host')).lines.at(-1) ?? '').replaceAll(/ (age|signal|status|ended)=\d+/g, '');

const untilAnswer = async (expected: string): Promise<void> => await expect.poll(ask, POLL).toBe(expected);

const expectStarted = async (commit = CURRENT): Promise<void> => {
  expect((await run('start-member', commit)).lines).toEqual(['started api.service, fence 7']);
  await untilAnswer('running restarts=0');
};

const expectLeftDown = async (answer: string): Promise<void> => {
  expect(await ask()).toBe(answer);
  expect((await run('start-member')).exitCode).toBe(26);
};

const doctor = async (): Promise<readonly string[]> =>
  (await run('check-host')).lines.filter((line) => /^(boot|tracked)=/.test(line));

const reboot = async (): Promise<void> => {
  await host.reboot();
  await sh('journalctl --flush');
};

describe.skipIf(!isThorough || !canBoot)('the states of a unit on real systemd', () => {
  beforeAll(async () => {
    host = await bootRealHost({ unused: `${import.meta.dirname}/runtimes` });
  });

  // The journal remembers a unit until the next boot, so each test has a boot of its own.
  beforeEach(async () => {
    await host.run('rm -rf /etc/systemd/system/* /var/log/journal');
    await host.reboot();
  });

  afterAll(async () => await host?.stop());

  describe('a unit that is not enabled', () => {
    beforeEach(async () => await install(`${SLEEPS}\n${INSTALL}`));

    it('is unknown during a shutdown, unstarted after the reboot, and can be started', async () => {
      await install('Type=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\nExecStop=/bin/sleep 600', 'slow');
      await sh('mkdir /var/log/journal; journalctl --flush; systemctl start api slow');
      expect(await ask()).toBe('running restarts=0');
      await sh('systemctl start --no-block shutdown.target; while systemctl is-active -q api; do sleep 0.1; done');
      expect(await ask()).toBe('unknown');
      expect((await run('start-member')).exitCode).toBe(22);
      await reboot();
      expect(await sh('journalctl -q -b -1 -u api')).toContain('Stopped');
      expect(await ask()).toBe('inactive unstarted');
      await expectStarted();
    });

    it('is starting for as long as a boot script runs, unless it was stopped', async () => {
      await install(`Type=oneshot\nExecStart=/bin/sleep 600\n[Unit]\nAfter=test.target\n${INSTALL}`, 'cloud-final');
      await sh('systemctl enable -q cloud-final');
      await reboot();
      expect(await ask()).toBe('starting restarts=0');
      await sh('systemctl start api; systemctl stop api');
      await expectLeftDown('inactive');
      await reboot();
      await sh('systemctl kill -s KILL cloud-final');
      await untilAnswer('inactive unstarted');
    });

    it.each([
      ['a start and a stop', 'systemctl start api; systemctl stop api'],
      [
        'a stop that the journal has lost',
        `systemctl start api; systemctl stop api; journalctl --sync; ${CLEAR_JOURNAL}`,
      ],
      ['a mask in /run', 'systemctl mask -q --runtime api'],
      ['a mask in /etc', 'rm /etc/systemd/system/api.service; systemctl mask -q api'],
      ['SIGTERM through systemd', 'systemctl start api; systemctl kill api; sleep 0.3'],
    ])('is left down after %s', async (_, steps) => {
      await sh(steps);
      await expectLeftDown('inactive');
    });

    it('is left down after a stop that its log level hides', async () => {
      await install(`${SLEEPS}\nLogLevelMax=notice`);
      await sh('systemctl start api; systemctl stop api');
      await expectLeftDown('inactive');
    });

    it('is unstarted if a dependency has failed', async () => {
      await install('Type=oneshot\nExecStart=/bin/false', 'first');
      await install(`${SLEEPS}\n[Unit]\nRequires=first.service\nAfter=first.service`);
      await sh('! systemctl start api');
      expect(await ask()).toBe('inactive unstarted');
    });

    it("does not look like an operator's stop after a kill", async () => {
      expect((await run('kill-member')).exitCode).toBe(0);
      expect(await ask()).toBe('inactive own');
      await expectStarted();
    });

    it('is named by doctor', async () => {
      expect(await doctor()).toEqual(['boot=disabled', 'tracked=yes']);
      await sh('systemctl enable -q api');
      expect(await doctor()).toEqual(['boot=enabled', 'tracked=yes']);
      await reboot();
      expect(await ask()).toBe('running restarts=0');
    });
  });

  it.each([
    ['exit 0', 'inactive exited', 'ExecStart=/bin/sleep 0.2', ':'],
    ['exit 0 of an enabled unit', 'inactive exited', `ExecStart=/bin/sleep 0.2\n${INSTALL}`, 'systemctl enable -q api'],
    ['a crash behind a pipe', 'inactive exited', "ExecStart=/bin/sh -c '(sleep 0.2; exit 3) | cat'", ':'],
    [
      'SIGTERM to an enabled unit',
      'inactive',
      `ExecStart=/bin/sh -c 'kill $$$$'\n${INSTALL}`,
      'systemctl enable -q api',
    ],
  ])('after %s the answer is %s, and nothing is started', async (_, expected, settings, before) => {
    await install(settings);
    await sh(`${before}; systemctl start api; while systemctl is-active -q api; do sleep 0.1; done`);
    await expectLeftDown(expected);
  });

  it('a oneshot unit that has lost its process is unknown, and is started after a kill', async () => {
    await install("Type=oneshot\nRemainAfterExit=yes\nExecStart=/bin/sh -c 'sleep 600 &'");
    await sh('systemctl start api');
    expect(await ask()).toBe('running restarts=0');
    expect(await doctor()).toEqual(['boot=static', 'tracked=no']);
    await sh('systemctl kill -s KILL api');
    await untilAnswer('unknown');
    expect((await run('kill-member')).exitCode).toBe(0);
    await untilAnswer('inactive own');
    await expectStarted();
  });

  it('a successful exit is not reported as the crash before it', async () => {
    await install(`${SLEEPS}\nRestart=always`);
    await sh(`systemctl start api; ${CRASH}`);
    await untilAnswer('running restarts=1');
    expect((await run('ask-host')).lines.at(-1)).toContain(' signal=9 ended=');
    await sh(CRASH.replace('KILL', 'TERM'));
    await untilAnswer('running success restarts=2');
  });

  it('a crash is still reported once the start limit refuses a restart', async () => {
    await install(`${SLEEPS}\nRestart=always\nStartLimitBurst=1\nStartLimitInterval=60`);
    await sh(`systemctl start api; ${CRASH}`);
    await untilAnswer('failed');
    expect((await run('ask-host')).lines.at(-1)).toMatch(/^failed signal=9 ended=\d+$/);
  });

  it('each crash is counted once, also while its restart is pending, until a restart is requested', async () => {
    await install(`${SLEEPS}\nRestart=always\nRestartSec=3`);
    await sh('systemctl start api');
    for (const count of [1, 2]) {
      await sh(CRASH);
      await untilAnswer(`starting restarts=${count}`);
      await untilAnswer(`running restarts=${count}`);
    }
    await sh('systemctl restart api');
    expect(await ask()).toBe('running restarts=0');
  });

  describe.each([
    ['enabled', 'systemctl enable -q api'],
    ['forgotten once it has stopped', ':'],
  ])('a unit that is %s', (_, before) => {
    beforeEach(async () => {
      await install(`${SLEEPS}\n${INSTALL}`);
      // The journal is searched by whole seconds, so the start must be in an earlier second than the takedown.
      await sh(`${before}; systemctl start api; sleep 1`);
    });

    it.each([
      ['kill-member', PREVIOUS, CURRENT],
      ['stop-member', PREVIOUS, CURRENT],
      ['kill-member', CURRENT, PREVIOUS],
    ] as const)('is started after %s of version %s by version %s', async (document, takesDown, starts) => {
      expect((await run(document, takesDown)).exitCode).toBe(0);
      await untilAnswer('inactive own');
      await expectStarted(starts);
    });

    it('is left down if an operator starts and stops it after a kill', async () => {
      await run('kill-member', PREVIOUS);
      await sh('systemctl unmask -q --runtime api; systemctl start api; systemctl stop api');
      await expectLeftDown('inactive');
    });
  });
});
