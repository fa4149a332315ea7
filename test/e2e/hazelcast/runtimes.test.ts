/** The host scripts, as shipped, against real systemd, Podman and Docker. Each runtime that the machine lacks is skipped. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { NEWEST } from '../../../lab/apps/release-lines.ts';
import { PATHS } from '../../../lab/setup/paths.ts';
import { prepare } from '../../../lab/setup/prepare.ts';
import { discoveryScript, parseHostReport } from '../../../src/cli/setup/init/host.ts';
import { readHostText } from '../../../src/doctor/audit/host-text.ts';
import { parseEvidence } from '../../../src/incidents/recording/evidence.ts';
import { type DocumentName, scriptOf } from '../../support/host/documents.ts';
import { INSTANCE } from '../../support/host/victim.ts';
import { once as madeOnce } from '../../support/package/once.ts';
import { bootRealHost, canBoot, hasDocker, hasPodman, type RealHost } from './runtimes/host.ts';
import { isMissing, isThorough } from './selection.ts';

const JAVA = '/usr/bin/java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx128m';
const member = (port = 5703): string => `${JAVA} -cp /opt/test/classes Member ${port}`;
const HAZELCAST = `${JAVA} -cp '/opt/test/lib/*' -Dhazelcast.phone.home.enabled=false com.hazelcast.core.server.HazelcastMemberStarter`;
/** A service that starts faster than a JVM, and runs its argument on SIGTERM. */
const SERVICE = `#!/bin/bash
trap "$1" TERM
: >/opt/test/ready
while :; do read -rt 0.1 <> <(:); done
`;
const IMAGE = '-v /usr:/usr:ro -v /opt/test:/opt/test localhost/member';
const ENGINES = [...(hasPodman ? ['podman'] : []), ...(hasDocker ? ['docker'] : [])];
const POLL = { timeout: 60_000, interval: 200 };
/** How long to wait before concluding that a member stays down. Restart policies take effect within 0.2 s. */
const REVIVAL_MS = 1_500;

let host: RealHost;

const sh = async (script: string): Promise<string> => {
  const { exitCode, stdout, stderr } = await host.run(script);
  if (exitCode !== 0) throw new Error(`${script}: exit code ${exitCode}: ${stdout}${stderr}`);
  return stdout.trim();
};

type DocumentParameters = Readonly<Record<string, string>>;

const runDocument = async (document: DocumentName, given: DocumentParameters = {}) => {
  const nowMs = Date.now();
  const parameters = {
    InstanceId: INSTANCE,
    Hosts: INSTANCE,
    Service: 'none',
    Port: '5703',
    Reached: 'yes',
    Cluster: document === 'ask-host' ? '-' : 'dev',
    Fence: '7',
    NotAfter: `${nowMs + 60_000}`,
    StartedBefore: `${nowMs}`,
    CaptureMs: '0',
    IfSilentAt: '0',
    SentAt: '0',
    EvenIfBusy: 'no',
    StopMs: '20000',
    ...given,
  };
  const variables = Object.entries(parameters).map(([name, value]) => [`SSM_${name}`, value]);
  const ran = await host.run(scriptOf(document), {
    ...Object.fromEntries(variables),
    AWS_SSM_INSTANCE_ID: INSTANCE,
  });
  expect(ran.stderr).toBe('');
  return ran;
};

/** Runs a document, and returns its exit code and last line of output. */
const send = async (document: DocumentName, given: DocumentParameters = {}): Promise<string> => {
  const { exitCode, stdout } = await runDocument(document, given);
  return `${exitCode} ${stdout.trim().split('\n').at(-1)}`;
};

const restart = async (given: DocumentParameters = {}): Promise<boolean> =>
  (await runDocument('start-member', given)).exitCode === 0;

/** The host's report, without the figures that follow `running`. */
const state = async (given: DocumentParameters = {}): Promise<string> =>
  (await send('ask-host', given)).replace(/^0 | \w+=\w+/g, '');

/** The check-host output that doctor reads, without the preconditions that are met and the absent watchdogs. */
const doctor = async (given: DocumentParameters = {}): Promise<readonly string[]> =>
  (await runDocument('check-host', { Port: '5701', ...given })).stdout
    .trim()
    .split('\n')
    .filter((line) => !/^now=|=ok$|^(monit|WatchdogSec)=no$/.test(line));

const discover = async (port = ''): Promise<string> => await sh(discoveryScript([], { endpoints: [], path: '' }, port));

const jvms = async (): Promise<readonly string[]> =>
  (await sh('grep -lsx java /proc/[0-9]*/comm | cut -d/ -f3')).split('\n').filter((pid) => pid !== '');

const sendToMember = async (text: string, port = 5703): Promise<boolean> =>
  (await host.run(`exec 3<>/dev/tcp/127.0.0.1/${port} && read -rn1 -t1 <&3 && printf %s '${text}' >&3`)).exitCode === 0;

const untilServing = async (port = 5703): Promise<void> => {
  await expect.poll(async () => await sendToMember('', port), POLL).toBe(true);
};

const expectDown = async (left: readonly string[] = []): Promise<void> => {
  await sleep(REVIVAL_MS);
  expect(await jvms()).toEqual(left);
};

const startUnit = async (name: string, settings: string, options = ''): Promise<void> => {
  await host.run(`printf '[Service]\\n%s\\n' "$SETTINGS" >/etc/systemd/system/${name}.service`, {
    SETTINGS: settings,
  });
  await sh(`systemctl daemon-reload && systemctl start ${options} ${name}`);
};

/** Waits until the member is down, then checks the host's report, and that only a failed member is started. */
const expectEnding = async (expected: string, given: DocumentParameters = {}): Promise<void> => {
  await expect.poll(async () => await state(given), POLL).not.toMatch(/^(running|starting)/);
  expect(await state(given)).toBe(expected);
  expect((await runDocument('start-member', given)).exitCode).toBe(expected === 'failed' ? 0 : 26);
};

/** Kills, starts, gracefully stops and starts the member again, and checks the result of each step. */
const expectFullControl = async (given: DocumentParameters, others: readonly string[] = []): Promise<void> => {
  const [jvm] = (await jvms()).filter((pid) => !others.includes(pid));
  expect(await send('ask-host', given)).toMatch(/^0 running .*heap=\d+/);
  await sh(`rm -f /opt/test/graceful; kill -STOP ${jvm}`);
  expect(await send('kill-member', given)).toMatch(/^0 killed pid .*, fence 7$/);
  await expectDown(others);
  // Once the member refuses connections, the controller knows only the configured `member.port`, not the port that the
  // member used.
  const later = { ...given, Port: '5701', Reached: 'no' };
  expect(await send('kill-member', later)).toMatch(/^0 already gone: .* port 5703, fence 7$/);
  expect(await state(later)).toBe('inactive own');
  expect(await restart(later)).toBe(true);
  await untilServing();
  expect(await send('stop-member', given)).toMatch(/^0 stopped pid .*, fence 7$/);
  expect(await sh('cat /opt/test/graceful')).toBe('yes');
  await expectDown(others);
  expect(await state(later)).toBe('inactive own');
  expect(await restart(later)).toBe(true);
  await untilServing();
};

describe.skipIf(!isThorough || isMissing || !canBoot)('the host scripts on real runtimes', () => {
  beforeAll(async () => {
    await prepare([NEWEST]);
    const { folder: classes } = madeOnce('runtimes-member', (folder) => {
      execFileSync('javac', ['-d', folder, join(import.meta.dirname, 'runtimes/Member.java')]);
      return null;
    });
    host = await bootRealHost({ classes, lib: join(PATHS.member(NEWEST), 'lib') });
    await host.run('printf %s "$SERVICE" >/opt/test/service && chmod +x /opt/test/service', { SERVICE });
    if (hasDocker) await sh('systemctl start docker');
    for (const engine of ENGINES) await sh(`${engine} import /opt/image.tar localhost/member`);
  });

  afterEach(async () => {
    const containers = ENGINES.map(
      (engine) => `for id in $(${engine} ps -aq); do ${engine} kill $id; ${engine} rm -f $id; done`,
    );
    await host.run(`units=$(ls /etc/systemd/system); systemctl stop --no-block $units; systemctl kill -s KILL $units
      ${containers.join('\n')}
      kill -KILL ${(await jvms()).join(' ')}; systemctl stop $units; systemctl reset-failed
      rm -rf /etc/systemd/system/* /run/systemd/system/* /run/quorate /var/lib/quorate; systemctl daemon-reload`);
  });

  afterAll(async () => await host?.stop());

  describe('a systemd unit', () => {
    const unit = { Service: 'api.service' };

    it('with Restart=always is killed, started and stopped', async () => {
      await startUnit('api', `Restart=always\nExecStart=${member()}`);
      await untilServing();
      expect(await doctor(unit)).toEqual(['owner=unit', 'restart=yes', 'boot=static', 'tracked=yes']);
      expect(await doctor()).toContain('unit=port 5703 belongs to api.service, which member.service does not name');
      expect(parseHostReport(await discover())).toMatchObject({
        service: 'api.service',
        port: '5703',
      });
      await expectFullControl(unit);
    });

    it("is told from another service's JVM on member.port, which is never killed", async () => {
      await startUnit('other', `ExecStart=${member(5701)}`);
      await untilServing(5701);
      const others = await jvms();
      const configured = { ...unit, Port: '5701' };
      await startUnit('api', `ExecStart=${member()}`);
      await sh('systemctl stop api');
      expect(await send('kill-member', configured)).toMatch(/^22 failed: .* another service than api.service runs$/);

      await sh('systemctl start api');
      await untilServing();
      expect(await send('ask-host', configured)).toMatch(/^0 running .* port=5703$/);
      expect(await send('kill-member', configured)).toMatch(/^0 killed pid/);
      await expectDown(others);
    });

    it('is reported as failed after a crash, and as inactive after an operator has stopped it', async () => {
      await startUnit('api', `ExecStart=${member()}`);
      await untilServing();
      await sendToMember('!');
      await expect.poll(async () => await state(unit), POLL).toBe('failed');
      expect(await restart(unit)).toBe(true);
      await untilServing();
      await sh('systemctl stop api');
      expect(await state(unit)).toBe('inactive');
    });

    const STOP = 'systemctl stop api';
    const CLEAR_JOURNAL = 'journalctl --rotate && journalctl -q --vacuum-size=1';
    const signal = (name: string): string => `kill -${name} $(systemctl show --value -p MainPID api)`;
    const simple = (onTerm = 'exit 143'): string => `ExecStart=/opt/test/service '${onTerm}'`;
    const forking = `Type=forking\nExecStart=/bin/sh -c '/opt/test/service "exit 137" &'`;
    const neverReady = `${simple('exit 137')}\nType=notify`;
    const killOnStop = 'ExecStop=/bin/kill -9 $MAINPID';
    const restarts = `${simple()}\nRestart=on-failure`;
    const untilDelay = 'until systemctl show -p SubState api | grep -q auto-restart; do sleep 0.1; done';

    it.each([
      ['a stop that ends in exit 143', 'inactive', simple(), STOP],
      ['a stop that ends in exit 137', 'inactive', simple('exit 137'), STOP],
      ['a stop that ends in exit 130', 'inactive', simple('exit 130'), STOP],
      ['a stop that ends in exit 1', 'inactive', simple('exit 1'), STOP],
      ['an ExecStop with kill -9', 'inactive', `${simple()}\n${killOnStop}`, STOP],
      ['a stop that times out', 'inactive', `${simple(':')}\nTimeoutStopSec=1`, STOP],
      ['an ExecStop that times out', 'inactive', `${simple()}\nExecStop=/bin/sleep 60\nTimeoutStopSec=1`, STOP],
      ['a stop while it activates', 'inactive', neverReady, STOP],
      [
        'a stop during the restart delay',
        'inactive',
        `${restarts}\nRestartSec=60`,
        `${signal('KILL')}; ${untilDelay}; ${STOP}`,
      ],
      ['a stop of Type=forking', 'inactive', forking, STOP],
      ['a stop of Type=forking with kill -9', 'inactive', `${forking}\n${killOnStop}`, STOP],
      ['a bare SIGTERM', 'inactive', simple(), signal('TERM')],
      ['SIGKILL', 'failed', simple(), signal('KILL')],
      ['SIGSEGV', 'failed', simple(), signal('SEGV')],
      ['exit 1', 'failed', simple('exit 1'), signal('TERM')],
      [
        'a crash with stop commands',
        'failed',
        `${simple()}\nExecStop=/bin/sleep 0.3\nExecStopPost=/bin/sleep 0.3`,
        signal('KILL'),
      ],
      [
        'a crash at its start limit',
        'failed',
        `${restarts}\n[Unit]\nStartLimitBurst=1\nStartLimitIntervalSec=600`,
        signal('KILL'),
      ],
      ['a crash while it activates', 'failed', neverReady, signal('KILL')],
      [
        'a crash while it activates, at its start limit',
        'failed',
        `${neverReady}\nRestart=on-failure\n[Unit]\nStartLimitBurst=1\nStartLimitIntervalSec=600`,
        signal('KILL'),
      ],
      ['a crash of Type=forking', 'failed', forking, signal('KILL')],
      ['a start that times out', 'failed', `${neverReady}\nTimeoutStartSec=2`, ':'],
      ['a missed watchdog', 'failed', `${simple()}\nWatchdogSec=2`, ':'],
    ])('after %s is reported as %s', async (_, expected, settings, ending) => {
      await sh('rm -f /opt/test/ready');
      await startUnit('api', settings, '--no-block');
      await sh(`until [ -e /opt/test/ready ]; do sleep 0.1; done; sleep 0.3; ${ending}`);
      await sh('while systemctl is-active api | grep -qvE "^(inactive|failed)"; do sleep 0.1; done; journalctl --sync');
      // For a unit that became active, systemd's timestamps must decide alone.
      if (!settings.includes(neverReady)) await sh(CLEAR_JOURNAL);
      await expectEnding(expected, unit);
    });

    it('that crashed while it activated is left down if the journal has lost the entry', async () => {
      await startUnit('api', 'Type=notify\nExecStart=/bin/false', '--no-block');
      await expect.poll(async () => await state(unit), POLL).toBe('failed');
      await sh(CLEAR_JOURNAL);
      await expectEnding('inactive unsure', unit);
    });

    it('whose start waits for another unit is reported as starting', async () => {
      await startUnit('first', 'Type=oneshot\nExecStart=/bin/sleep 600', '--no-block');
      await startUnit('api', `${simple()}\n[Unit]\nAfter=first.service`, '--no-block');
      expect(await state(unit)).toBe('starting');
    });

    it.each([
      ['kill-member', ''],
      ['stop-member', ''],
      // systemd forgets this unit after each stop, because the stop succeeds and the unit is not enabled.
      ['stop-member', 'SuccessExitStatus=143'],
    ] as const)('that an operator starts and stops after %s is left alone %s', async (document, settings) => {
      await startUnit('api', `ExecStart=${member()}\n${settings}`);
      await untilServing();
      expect(await send(document, unit)).toMatch(/^0 /);
      await expect.poll(async () => await state(unit), POLL).toBe('inactive own');
      await sh('systemctl unmask --runtime api && systemctl start api');
      await untilServing();
      await sh(`${STOP}; journalctl --sync`);
      await expectEnding('inactive', unit);
    });

    it('that runs something else is left alone', async () => {
      await startUnit('api', `ExecStart=${member(9000)}`);
      await untilServing(9000);
      const others = await jvms();
      await sh(`setsid ${member()} >/dev/null 2>&1 &`);
      await untilServing();
      expect(await doctor(unit)).toContain('unit=unit api.service runs another process');
      expect(await send('kill-member', unit)).toMatch(/^0 killed/);
      expect(await send('kill-member', unit)).toMatch(/^0 already gone/);
      await expectDown(others);
    });
  });

  describe('a member started by EC2 user data', () => {
    const start = async (...ports: readonly number[]): Promise<void> => {
      const commands = ports.map((port) => `${member(port)} &`).join(' ');
      await startUnit('cloud-final', `Type=oneshot\nRemainAfterExit=yes\nExecStart=/bin/sh -c '${commands}'`);
      for (const port of ports) await untilServing(port);
    };

    it.each(['none', 'cloud-final.service'])(
      'is killed without its neighbour with Service=%s, and cannot be started',
      async (Service) => {
        await start(5703, 5701);
        expect(await send('kill-member', { Service })).toMatch(/^0 killed pid \d+ \([^,]*, fence 7$/);
        const later = { Service, Port: '5701', Reached: 'no' };
        expect(await send('kill-member', later)).toMatch(/^0 already gone/);
        expect(await restart(later)).toBe(false);
        expect(await state(later)).toBe('inactive own');
        expect(await sendToMember('', 5701)).toBe(true);
      },
    );

    it("is no longer reported as Quorate's takedown once another process has run", async () => {
      await start(5703);
      expect(await send('kill-member')).toMatch(/^0 killed/);
      await sh(`setsid ${member()} >/dev/null 2>&1 &`);
      await untilServing();
      expect(await state()).toBe('running');
      await sendToMember('!');
      await expect.poll(async () => await state(), POLL).toBe('unknown');
    });

    it('passes doctor, and is stopped gracefully', async () => {
      await start(5703);
      expect(await doctor()).toEqual(['owner=process', 'restart=no']);
      expect(parseHostReport(await discover())).toMatchObject({ service: 'none', port: '5703' });
      await sh('rm -f /opt/test/graceful');
      expect(await send('stop-member')).toMatch(/^0 stopped pid/);
      expect(await sh('cat /opt/test/graceful')).toBe('yes');
    });

    it("is not found on the wrong port, and is killed from the host's record after closing its port", async () => {
      await start(5703);
      expect(await send('kill-member', { Port: '5701' })).toMatch(
        /^24 failed: member not found: nothing listens on port 5701/,
      );
      expect(await state()).toBe('running');
      await sendToMember('-');
      await expect.poll(async () => await sendToMember(''), POLL).toBe(false);
      expect(await send('kill-member')).toMatch(/^0 killed/);
      await expectDown();
    });

    it('is listed by init together with a second member', async () => {
      await start(5801, 5701);
      expect(await discover()).toBe('member=5701 process\nmember=5801 process');
      expect(parseHostReport(await discover('5801')).port).toBe('5801');
    });
  });

  describe.each(ENGINES)('a container of %s', (engine) => {
    const start = async (options: string, command = member()): Promise<void> => {
      await sh(`${engine} run -d --name api ${options} ${IMAGE} ${command}`);
      await untilServing();
    };

    it.each([
      ['on the host network', '--network host', member()],
      ['on a bridge network', '-p 5703:5701', member(5701)],
      ['behind a shell that passes no signal on', '--network host', `sh -c '${member()}; exit'`],
    ])('%s is controlled, and a second container is untouched', async (_, options, command) => {
      await sh(`${engine} run -d --name other -p 9000:5701 ${IMAGE} ${member(5701)}`);
      await untilServing(9000);
      const others = await jvms();
      await start(`--restart always ${options}`, command);
      expect(await doctor()).toEqual([`owner=${engine}`, 'restart=yes']);
      expect(await discover()).toBe(`member=5703 ${engine}\nmember=9000 ${engine}`);
      await expectFullControl({}, others);
      expect(await sendToMember('', 9000)).toBe(true);
    });

    it("is killed without its engine, even if the fleets file names the engine's unit", async () => {
      const named = { Service: `${engine}.service` };
      if (engine === 'podman') await startUnit('podman', 'ExecStart=/usr/bin/podman system service --time 0');
      await start('--restart on-failure --network host');
      expect(await doctor(named)).toContain(`unit=unit ${engine}.service runs more than the member`);
      expect(await send('kill-member', named)).toMatch(/^0 killed/);
      await expectDown();
      expect(await sh(`systemctl is-active ${engine}; ls /run/systemd/system`)).toBe('active');
    });

    it('is controlled through the unit that runs it', async () => {
      await startUnit(
        'api',
        `Restart=always\nExecStart=/usr/bin/env ${engine} run --rm --name api -p 5703:5701 ${IMAGE} ${member(5701)}`,
      );
      await untilServing();
      expect(parseHostReport(await discover()).service).toBe('api.service');
      expect(await doctor({ Service: 'api.service' })).toEqual([
        'owner=unit',
        'restart=yes',
        'boot=static',
        'tracked=yes',
      ]);
      await expectFullControl({ Service: 'api.service' });
    });

    it('is killed alone, if the named unit runs another container', async () => {
      await sh(`${engine} tag localhost/member localhost/proxy`);
      const image = IMAGE.replace('/member', '/proxy');
      await startUnit('proxy', `ExecStart=/usr/bin/env ${engine} run --rm --network host ${image} ${member(9000)}`);
      await untilServing(9000);
      const others = await jvms();
      await start('--network host');
      expect(await send('kill-member', { Service: 'proxy.service' })).toMatch(/^0 killed/);
      await expectDown(others);
    });

    it('is reported as failed after a crash, and as inactive after an operator has stopped it', async () => {
      await start('--network host');
      expect(await state()).toBe('running');
      await sendToMember('!');
      await expect.poll(async () => await state(), POLL).toBe('failed');
      expect(await restart()).toBe(true);
      await untilServing();
      await sh(`${engine} stop api`);
      expect(await state()).toBe('inactive');
    });

    it('reports the restarts of its policy, until a restart is requested', async () => {
      await start('--restart always --network host');
      await sendToMember('!');
      await expect.poll(async () => await send('ask-host'), POLL).toMatch(/^0 running .*restarts=1$/);
      await sh(`${engine} restart api`);
      await untilServing();
      expect(await send('ask-host')).toMatch(/^0 running .*restarts=0$/);
    });

    it('is not reported as failed after a stop that timed out', async () => {
      await start('--network host');
      expect(await state()).toBe('running');
      await sh(`${engine} stop -t 0 api`);
      // Older versions of Podman do not report who ended a container.
      expect(await state()).toMatch(engine === 'docker' ? /^inactive$/ : /^inactive( unsure)?$/);
      expect(await send('start-member')).toMatch(/^26 /);
    });

    it('that an operator starts and stops after a kill is left alone', async () => {
      await start('--network host');
      expect(await send('kill-member')).toMatch(/^0 killed/);
      await expect.poll(async () => await state(), POLL).toBe('inactive own');
      await sh(`${engine} start api`);
      await untilServing();
      await sh(`${engine} stop api`);
      await expectEnding('inactive');
    });

    it.each([
      ['a stop of the unit that ends in exit 137', 'inactive', 'systemctl stop api'],
      ['a stop through the engine', 'inactive', `${engine} stop api`],
      ['SIGKILL', 'failed', 'kill -KILL $(grep -lsx java /proc/[0-9]*/comm | cut -d/ -f3)'],
    ])('that a unit runs is reported after %s as %s', async (_, expected, ending) => {
      const unit = { Service: 'api.service' };
      const run = `/usr/bin/env ${engine} run --rm --name api --network host ${IMAGE} ${member()}`;
      await startUnit('api', `ExecStart=${run}\nExecStop=-/usr/bin/env ${engine} stop -t 0 api`);
      await untilServing();
      expect(await state(unit)).toBe('running');
      await sh(ending);
      await expectEnding(expected, unit);
    });

    it('that was run with --rm is killed, and doctor reports that it cannot be started', async () => {
      await start('--rm --network host');
      expect(await doctor()).toEqual([`owner=${engine}`, 'restart=no']);
      expect(await send('kill-member')).toMatch(/^0 killed .*, fence 7$/);
      await expect.poll(async () => await state(), POLL).toBe('inactive own');
      expect(await restart()).toBe(false);
    });

    it('with real Hazelcast is read by init and audit, and leaves evidence', async () => {
      await sh(`${engine} run -d --stop-timeout 45 -e HZ_CLUSTERNAME=shop -p 5703:5701 ${IMAGE} ${HAZELCAST}`);
      const found = async () =>
        parseHostReport((await host.run(discoveryScript([], { endpoints: [], path: '' }))).stdout);
      await expect.poll(found, POLL).toMatchObject({ service: 'none', port: '5703', cluster: 'shop', line: '5.x' });
      const read = async () =>
        readHostText(INSTANCE, (await runDocument('read-member', { Port: '5701', Cluster: 'shop' })).stdout);
      await expect.poll(read, POLL).toMatchObject({
        failure: null,
        settings: {
          owner: 'container',
          MaxHeapSize: '128m',
          TimeoutStopUSec: '45s',
          configuration: 'member',
        },
      });
      const evidence = parseEvidence((await runDocument('kill-member', { CaptureMs: '1000' })).stdout);
      expect(evidence).toMatchObject({ deadlocks: 0, loadedClasses: expect.any(Number) });
      expect(evidence?.stacks).not.toEqual([]);
    });
  });

  describe.skipIf(!hasDocker)('Docker', () => {
    it('distinguishes a container that the kernel killed from one that was stopped', async () => {
      await sh(`docker run -d --network host ${IMAGE} ${member()}`);
      await untilServing();
      expect(await state()).toBe('running');
      await sh(`kill -KILL ${(await jvms()).join(' ')}`);
      await expect.poll(async () => await state(), POLL).toBe('failed');
    });

    it.each(['none', 'api.service'])(
      'reports a forced stop of a removed container, with Service=%s',
      async (Service) => {
        await startUnit('api', `ExecStart=/usr/bin/env docker run --rm --name api --network host ${IMAGE} ${member()}`);
        await untilServing();
        expect(await state({ Service })).toBe('running');
        await sh('docker stop -t 0 api; while docker inspect api >/dev/null; do sleep 0.1; done');
        await expectEnding('inactive', { Service });
      },
    );

    it('cannot tell a stop from a kill once its daemon has restarted', async () => {
      await sh(`docker run -d --name api --network host ${IMAGE} ${member()}`);
      await untilServing();
      expect(await state()).toBe('running');
      await sh('docker stop -t 0 api && systemctl restart docker');
      await expectEnding('inactive unsure');
    });

    it('does not prevent the kill when its daemon hangs', async () => {
      await sh(`docker run -d --network host ${IMAGE} ${member()}`);
      await untilServing();
      await sh('systemctl kill --kill-who=main -s STOP docker');
      const killResult = await send('kill-member');
      await sh('systemctl kill --kill-who=main -s CONT docker');
      expect(killResult).toMatch(/^0 killed .*a restart policy may revive it$/);
      await expectDown();
    });
  });
});
