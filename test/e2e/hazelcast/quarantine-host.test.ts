/** What keeps a quarantined process suspended, and what ends its quarantine, with real systemd and container engines. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import {
  attempt,
  breakTools,
  canRun,
  disableResets,
  JAVA,
  POLL,
  quarantine,
  reboot,
  restoreTools,
  send,
  sh,
  startUnit,
  useHost,
} from './quarantine/host.ts';
import { hasDocker, hasPodman } from './runtimes/host.ts';

const TICKER = `${JAVA} Ticker 5703`;
const REACHED = { Port: '5703', Reached: 'yes' };
const ENGINES = [...(hasPodman ? ['podman'] : []), ...(hasDocker ? ['docker'] : [])];
const IMAGE = '-v /usr:/usr:ro -v /opt/test:/opt/test localhost/member';
const CLIENT = `setsid bash -c 'exec 3<>/dev/tcp/127.0.0.1/5703; cat <&3' >/dev/null 2>&1 &
  until ss -Htn state established | grep -q 5703; do sleep 0.1; done`;
const END = 'bash /run/quorate/end-quarantine';
const JVMS = '$(grep -lsx java /proc/[0-9]*/comm | cut -d/ -f3)';
const LEFTOVERS = `nft list tables | grep quorate; iptables -S | grep quorate; ls /run/quorate | grep quarantine
  systemctl list-units --all --no-legend 'quorate-quarantine*'; systemctl service-watchdogs | grep no`;

/** The first process's file, and the process itself. */
let file: string;
let pid: string;

const ticks = async (): Promise<number> => Number(await sh(`stat -c %s ${file}`));
const isAlive = async (): Promise<boolean> => (await attempt(`grep -s '^State:.[^Z]' /proc/${pid}/status`)) !== '';
const connect = async (): Promise<string> =>
  await attempt(`timeout 5 bash -c ': <>/dev/tcp/127.0.0.1/5703 && echo open' 2>&1 | grep -om1 'open\\|refused'`);

const untilTicking = async (): Promise<void> => {
  await expect.poll(async () => await attempt('find /opt/test/ticks-* -size +0'), POLL).not.toBe('');
  [file, pid] = [await sh('echo /opt/test/ticks-*'), await sh(`echo ${JVMS}`)];
};

const startMember = async (settings = ''): Promise<void> => {
  await startUnit('api', `ExecStart=${TICKER}\n${settings}`);
  await untilTicking();
};

/** @returns the ticks so far */
const begin = async (given = {}): Promise<number> => {
  expect(await quarantine('begin', { ...REACHED, ...given })).toBe(`0 quarantined pid ${pid}, fence 7`);
  return await ticks();
};

const expectNothingLeft = async (): Promise<void> => {
  await expect.poll(async () => await attempt(LEFTOVERS), { timeout: 10_000 }).toBe('');
};

const expectRunning = async (): Promise<void> => {
  await expect.poll(ticks, POLL).toBeGreaterThan(await ticks());
  expect(await connect()).toBe('open');
  await expectNothingLeft();
};

const expectEndedAt = async (last: number): Promise<void> => {
  await expect.poll(isAlive, POLL).toBe(false);
  expect(await ticks()).toBe(last);
};

describe.skipIf(!canRun)('a quarantine', { timeout: 180_000 }, () => {
  useHost();
  beforeEach(async () => void (await sh('rm -f /opt/test/{ticks-*,graceful}')));
  afterEach(async () => {
    await restoreTools();
    await attempt(`${END} kill; systemctl stop --no-block api script; kill -KILL ${JVMS}; systemctl stop api script
      ${ENGINES.map((engine) => `${engine} rm -f api`).join('\n')}
      systemctl reset-failed; rm -rf /{etc,run}/systemd/system/* /run/quorate /var/lib/quorate; systemctl daemon-reload`);
  });

  it.each([
    ['nft', [], 'nft flush ruleset'],
    ['iptables', ['nft'], 'iptables -F'],
  ])('with %s holds, is renewed without the port, and is released', async (_, broken, flush) => {
    await startMember();
    await breakTools(...broken);
    await sh(CLIENT);
    const held = await begin();
    expect(await sh('ss -Htn state established')).toBe('');
    expect([await begin(), await connect()]).toEqual([held, 'refused']);

    await sh(flush);
    expect(await connect()).toBe('open');
    expect(await quarantine('renew')).toBe(`0 still quarantined pid ${pid}, fence 7`);
    expect(await send('stop-member')).toMatch(/^28 refused: the member is quarantined/);
    expect([await ticks(), await connect()]).toEqual([held, 'refused']);

    await sh(`kill -CONT ${pid}`);
    expect(await quarantine('renew')).toMatch(/^30 resumed/);
    expect(await quarantine('renew')).toMatch(/^0 /);

    expect(await quarantine('release')).toBe(`0 released pid ${pid}, fence 7`);
    expect(await quarantine('release')).toMatch(/^0 already released/);
    await expectRunning();
    expect(await send('stop-member')).toMatch(/^0 stopped/);
    expect(await sh('cat /opt/test/graceful')).toBe('yes');
  });

  it('changes nothing when it is refused', async () => {
    await startMember();
    const refused = async (given: Readonly<Record<string, string>>) =>
      await quarantine('begin', { ...REACHED, ...given });
    expect(await refused({ Mode: 'end' })).toMatch(/^10 /);
    expect(await refused({ NotAfter: '1000000000000' })).toMatch(/^11 /);
    expect(await refused({ InstanceId: 'i-0aaaaaaaa' })).toMatch(/^12 /);
    expect(await refused({ StartedBefore: '1000000000000' })).toMatch(/^14 /);
    expect(await refused({ Fence: '6' })).toMatch(/^13 /);
    expect(await refused({ Mode: 'renew' })).toMatch(/^32 /);
    await breakTools('nft', 'iptables');
    expect(await refused({})).toMatch(/^25 .*install nftables or iptables$/);
    await restoreTools();
    await sh(`echo "echo '# CONFIG_INET_DIAG_DESTROY is not set'" >/usr/local/bin/zcat; chmod +x /usr/local/bin/zcat`);
    expect(await refused({})).toMatch(/^25 .*CONFIG_INET_DIAG_DESTROY$/);
    await expectRunning();
    await sh('systemctl stop api');
    expect(await refused({})).toMatch(/^31 /);
  });

  it('is not confirmed while a connection is left', async () => {
    await startMember();
    await disableResets();
    await sh(CLIENT);
    expect(await quarantine('begin', REACHED)).toMatch(/^20 .*ss -K resets nothing/);
    await restoreTools();
    await begin();
  });

  it.each(['with', 'without'])('ends in a kill that never resumes the process, %s its guard', async (guard) => {
    await startMember('Restart=always');
    if (guard === 'without') await breakTools('systemd-run');
    expect(await quarantine('begin', REACHED)).toMatch(guard === 'with' ? /fence 7$/ : /a stop may resume it$/);
    const held = await ticks();
    expect(await send('kill-member')).toMatch(/^0 killed/);
    await expectEndedAt(held);
    await expectNothingLeft();
    await expect.poll(async () => await send('ask-host'), POLL).toBe('0 inactive own');
    expect(await send('start-member')).toMatch(/^0 started/);
    await expect.poll(connect, POLL).toBe('open');
  });

  it("would be resumed by systemd's stop without its guard", async () => {
    await startMember();
    await breakTools('systemd-run');
    await quarantine('begin', REACHED);
    const held = await ticks();
    await sh('systemctl stop api');
    expect(await ticks()).toBeGreaterThan(held);
  });

  it.each(['systemctl stop api', 'systemctl restart api', 'systemctl start shutdown.target', `${END} kill`])(
    'ends without resuming the process after `%s`',
    async (command) => {
      await startMember(`Restart=always\nExecStop=/bin/kill -CONT $MAINPID`);
      const held = await begin();
      await sh(`systemctl daemon-reload; ${command}`);
      await expectEndedAt(held);
      await expectNothingLeft();
      expect([await quarantine('renew'), await quarantine('release')].join()).toMatch(/^31 .*,31 /);
      await sh('systemctl stop shutdown.target');
    },
  );

  it('covers a process that a script has started, and is cleared by the renewal once that has ended', async () => {
    await startUnit('script', `Type=oneshot\nRemainAfterExit=yes\nExecStart=/bin/sh -c '${TICKER} &'`);
    await untilTicking();
    const held = await begin({ Service: 'none' });
    await sh('systemctl stop script');
    await expectEndedAt(held);

    await sh('rm /opt/test/ticks-*; systemctl start script');
    await untilTicking();
    await begin({ Service: 'none' });
    await sh(`kill -KILL ${pid}`);
    await expect.poll(isAlive, POLL).toBe(false);
    expect(await quarantine('renew', { Service: 'none' })).toMatch(/^31 /);
    await expectNothingLeft();
  });

  it('is not begun again once a person has released the member', async () => {
    await startMember();
    await begin();
    expect(await sh(`${END} release`)).toBe(`released pid ${pid}`);
    expect(await quarantine('renew')).toMatch(/^32 /);
    await expectRunning();
  });

  it("outlasts a rehearsal's timer", async () => {
    await startMember();
    expect(await send('hang-member', { Seconds: '10' })).toMatch(/^0 held still/);
    const held = await begin();
    const timer = async () => await attempt("systemctl list-units --no-legend 'quorate-rehearsal*'");
    expect(await timer()).not.toBe('');
    await expect.poll(timer, POLL).toBe('');
    expect([await quarantine('renew'), await ticks()]).toEqual([expect.stringMatching(/^0 /), held]);
  });

  it('outlasts WatchdogSec', async () => {
    await sh(`echo '${TICKER} & while systemd-notify WATCHDOG=1; do sleep 1; done' >/opt/test/wrapper`);
    await startUnit('api', 'WatchdogSec=10\nNotifyAccess=all\nExecStart=/bin/bash /opt/test/wrapper');
    await untilTicking();
    const held = await begin();
    await sleep(12_000);
    expect([await quarantine('renew'), await ticks()]).toEqual([expect.stringMatching(/^0 /), held]);
    await quarantine('release');
    await expectRunning();
  });

  describe.each(ENGINES)('in a container of %s', (engine) => {
    const none = { Service: 'none' };
    beforeAll(async () => {
      if (engine === 'docker') await sh('systemctl start docker');
      await sh(`${engine} import /opt/image.tar localhost/member`);
    });

    it.each([
      ['the host network', '--network host', TICKER],
      ['a bridge network', '-p 5703:5701', `${JAVA} Ticker 5701`],
    ])('on %s is released, and is not resumed by a stop or a kill', async (_, options, command) => {
      await sh(`${engine} run -d --name api --restart always ${options} ${IMAGE} ${command}`);
      await untilTicking();
      await begin(none);
      expect(await sh(`nsenter -t ${pid} -n nft list tables`)).toContain('quorate_quarantine');
      expect(await quarantine('release', none)).toMatch(/^0 released/);
      await expectRunning();
      const held = await begin(none);
      await sh(`${engine} stop -t 1 api`);
      await expectEndedAt(held);
      expect(await quarantine('renew', none)).toMatch(/^31 /);

      await sh(`rm /opt/test/ticks-*; ${engine} start api`);
      await untilTicking();
      const heldAgain = await begin(none);
      expect(await send('kill-member', none)).toMatch(/^0 killed/);
      await expectEndedAt(heldAgain);
      await expectNothingLeft();
    });

    it('is not resumed by a stop of the unit that runs the container', async () => {
      await startUnit('api', `ExecStart=/usr/bin/env ${engine} run --rm --name api --network host ${IMAGE} ${TICKER}`);
      await untilTicking();
      const held = await begin();
      await sh('systemctl stop api');
      await expectEndedAt(held);
    });
  });

  it('has ended after a reboot', async () => {
    await startMember();
    const StartedBefore = `${Date.now()}`;
    await begin();
    await reboot();
    await sh('rm -f /opt/test/ticks-*; systemctl start api');
    await untilTicking();
    expect(await quarantine('renew', { ...REACHED, StartedBefore })).toMatch(/^31 /);
    await expectRunning();
  });
});
