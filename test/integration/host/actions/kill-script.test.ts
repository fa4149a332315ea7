/** The script of the kill document against real processes. */
import { spawn } from 'node:child_process';
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { hasTool } from '../../../support/host/has-tool.ts';
import {
  createHost,
  createVictim,
  createWrapper,
  type Host,
  INSTANCE,
  listeningClass,
  type Victim,
  victimOf,
} from '../../../support/host/victim.ts';

const canRun = process.platform === 'linux' && hasTool('ss') && hasTool('flock');
/** Java is not part of the project: the tests that need it are skipped if it is missing. */
const JVM = 'java';
const hasJdk = hasTool(JVM) && hasTool('jcmd');

describe.skipIf(!canRun)('the kill script (needs Linux, ss and flock)', () => {
  let victim: Victim;
  let host: Host;

  beforeEach(async () => {
    victim = await createVictim();
    host = await createHost(victim.port);
    await host.setMainPid(victim.pid);
  });

  afterEach(async () => {
    victim.process.kill('SIGKILL');
    await victim.ended;
    await host.remove();
  });

  const isAlive = (): boolean => victim.process.exitCode === null && victim.process.signalCode === null;

  const expectRefusal = async (
    overrides: Readonly<Record<string, string>>,
    exitCode: number,
    line: RegExp,
  ): Promise<void> => {
    expect(await host.run(overrides)).toMatchObject({
      exitCode,
      lastLine: expect.stringMatching(line),
      stderr: '',
    });
    expect(isAlive()).toBe(true);
    expect(await host.systemctlCalls()).not.toContain('stop --no-block member.service');
  };

  it('kills the process that listens on the port, and reports it', async () => {
    const ran = await host.run();
    expect(ran).toMatchObject({ exitCode: 0, stderr: '' });
    expect(ran.lastLine).toMatch(new RegExp(`^killed pid ${victim.pid} \\(started 20\\d\\d-.*Z\\), fence 7$`));
    expect(await victim.ended).toBe('SIGKILL');
  });

  it('kills a process that hangs', async () => {
    victim.process.kill('SIGSTOP');
    expect(await host.run()).toMatchObject({ exitCode: 0 });
    expect(await victim.ended).toBe('SIGKILL');
  });

  it("kills the unit's main process and the listener it started", async () => {
    const wrapper = await createWrapper();
    await host.setMainPid(wrapper.pid);
    const ran = await host.run({ Port: `${wrapper.port}` });
    expect(ran.lastLine).toContain(`${wrapper.pid} (started`);
    expect(ran.lastLine).toContain(`${wrapper.listener} (started`);
    expect(await wrapper.ended).toBe('SIGKILL');
  });

  it.each([
    ['a unit that runs something else', 'member.service', false],
    ['a container engine', 'docker.service', true],
    ["user data's unit", 'cloud-final.service', true],
  ])('kills only the listener if the fleets file names %s', async (_, Service, isParent) => {
    const other = await createWrapper();
    await host.setMainPid(other.pid);
    const ran = await host.run({ Service, ...(isParent && { Port: `${other.port}` }) });
    other.process.kill('SIGTERM');
    if (!isParent) process.kill(other.listener, 'SIGKILL');
    const killed = isParent ? other.listener : victim.pid;
    expect(ran.lastLine).toMatch(new RegExp(`^killed pid ${killed} \\([^,]*, fence 7$`));
    expect(await other.ended).toBe('SIGTERM');
    expect((await host.systemctlCalls()).filter((call) => !call.startsWith('show'))).toEqual([]);
  });

  it('fails, and reports what it searched, if it finds neither the member nor an owner', async () => {
    const line = /^failed: member not found: nothing listens on port 1, .* member.service is not set$/;
    await expectRefusal({ Service: 'none', Port: '1' }, 24, line);
    await expectRefusal({ Service: 'docker.service', Port: '1' }, 24, /runs more than the member$/);
  });

  it('kills only a JVM when there is no unit', async () => {
    await expectRefusal({ Service: 'none' }, 22, /, which is not a JVM$/);
  });

  it('asks systemd to stop the unit before the kill, so that it is not restarted', async () => {
    await host.run();
    expect(await host.systemctlCalls()).toEqual([
      expect.stringMatching(/^show member.service /),
      'stop --no-block member.service',
      'kill -s SIGKILL member.service',
      expect.stringMatching(/^show member.service /),
      'mask --runtime member.service',
    ]);
  });

  it('keeps a service down that its supervisor would restart immediately', async () => {
    const { port } = victim;
    const node = process.execPath;
    const again = `while [ ! -e "$0/stopped" ]; do "${node}" -e "require('node:net').createServer().listen(${port}, '127.0.0.1', () => console.log(${port}))"; done`;
    victim.process.kill('SIGKILL');
    await victim.ended;
    const supervisor = await victimOf(
      // Ignore stderr, where the shell reports that its child was killed.
      spawn('bash', ['-c', again, host.root], { stdio: ['ignore', 'pipe', 'ignore'] }),
    );
    const [listener] = (await readFile(`/proc/${supervisor.pid}/task/${supervisor.pid}/children`, 'utf8')).split(' ');
    await host.setMainPid(Number(listener));
    expect(await host.run()).toMatchObject({ exitCode: 0 });
    expect(await supervisor.ended).toBe(null);
  });

  it('fails when something restarts the member anyway', async () => {
    const listen = `require('node:net').createServer().listen(${victim.port}, '127.0.0.1', () => console.log('up'))`;
    const onKill = join(host.root, 'on-kill');
    await writeFile(
      onKill,
      `"${process.execPath}" -e "${listen}" >"$QUORATE_ROOT/up" &
       until [ -s "$QUORATE_ROOT/up" ]; do sleep 0.02; done`,
    );
    const ran = await host.run();
    await rm(onKill);
    const again = await host.run({ Fence: '8' });
    expect(ran).toMatchObject({
      exitCode: 21,
      lastLine: expect.stringMatching(/^failed: port \d+ is listened on again by pid \d+$/),
    });
    expect(again).toMatchObject({ exitCode: 0 });
  });

  it('waits for a port that stays open for 3 s after the kill, as that of a JVM with a large heap does', async () => {
    const linger = `console.log('up'); setTimeout(process.exit, 3000)`;
    const listen = `require('node:net').createServer().listen(${victim.port}, '127.0.0.1', () => { ${linger} })`;
    await writeFile(
      join(host.root, 'on-kill'),
      `"${process.execPath}" -e "${listen}" >"$QUORATE_ROOT/up" &
       until [ -s "$QUORATE_ROOT/up" ]; do sleep 0.02; done`,
    );
    expect(await host.run()).toMatchObject({ exitCode: 0 });
  });

  it('answers a repeated delivery with "already gone"', async () => {
    await host.run();
    expect(await host.run()).toMatchObject({
      exitCode: 0,
      lastLine: `already gone: member.service does not run and nothing listens on port ${victim.port}, fence 7`,
    });
  });

  it('does not claim to have killed a process that exited on its own', async () => {
    victim.process.kill('SIGKILL');
    await victim.ended;
    expect(await host.run()).toMatchObject({
      exitCode: 0,
      lastLine: expect.stringMatching(/^already gone: /),
    });
  });

  it('kills only once for concurrent deliveries', async () => {
    const runs = Array.from({ length: 4 }, async () => await host.run());
    const lines = (await Promise.all(runs)).map((ran) => ran.lastLine);
    expect(lines.filter((line) => line.startsWith('killed'))).toHaveLength(1);
    // Concurrent runs wait at most 5 s for each other, so on a busy machine a run may be refused instead.
    const isHarmless = /^(killed|already gone|refused: another run is busy)/;
    expect(lines.filter((line) => !isHarmless.test(line))).toEqual([]);
  });

  it('refuses a late command', async () => {
    await expectRefusal({ NotAfter: `${Date.now() - 11_500}` }, 11, /^refused: late by 1[2-9] s$/);
  });

  it('refuses a command for another instance', async () => {
    const line = /^refused: this host is i-0123456789abcdef0, not i-0aaaaaaaa$/;
    await expectRefusal({ InstanceId: 'i-0aaaaaaaa' }, 12, line);
  });

  it('refuses a fencing token lower than the stored one', async () => {
    const hourAgo = `${Date.now() - 3_600_000}`;
    await host.run({ Fence: '8', StartedBefore: hourAgo });
    await expectRefusal({}, 13, /^refused: fence 7 is older than 8$/);
  });

  it('compares fencing tokens as decimal numbers', async () => {
    const hourAgo = `${Date.now() - 3_600_000}`;
    await host.run({ Fence: '9', StartedBefore: hourAgo });
    expect(await host.run({ Fence: '010' })).toMatchObject({ exitCode: 0 });
  });

  it('stores the fencing token even if the first folder is not writable', async () => {
    await writeFile(join(host.root, 'var'), 'in the way');
    const hourAgo = `${Date.now() - 3_600_000}`;
    await host.run({ Fence: '8', StartedBefore: hourAgo });
    await expectRefusal({}, 13, /^refused: fence 7 is older than 8$/);
  });

  it('refuses when it cannot store the fencing token', async () => {
    await writeFile(join(host.root, 'var'), 'in the way');
    await writeFile(join(host.root, 'run'), 'in the way');
    await expectRefusal({}, 15, /^refused: cannot remember the fence number/);
  });

  it('refuses to kill a process that started after the fault', async () => {
    const line = /^refused: pid \d+ started \d+ ms after the member misbehaved/;
    await expectRefusal({ StartedBefore: `${Date.now() - 60_000}` }, 14, line);
  });

  it("determines a process's start time to within hundredths of a second", async () => {
    const before = Date.now();
    const young = await createVictim();
    const after = Date.now();
    const other = await createHost(young.port);
    const refused = await other.run({ StartedBefore: `${before - 50}` });
    const killed = await other.run({ StartedBefore: `${after + 50}` });
    await other.remove();
    expect(refused).toMatchObject({ exitCode: 14 });
    expect(killed).toMatchObject({ exitCode: 0 });
  });

  it.each([
    ['Fence', '7; touch owned'],
    ['Fence', ''],
    ['NotAfter', '$(touch owned)'],
    ['StartedBefore', '1e9'],
    ['Port', '1 or sport = :22'],
    ['CaptureMs', '-1'],
    ['Service', '--version'],
    ['Service', 'a b'],
    ['Service', 'x; touch owned'],
    ['Service', ''],
  ])("refuses %s=%j even if the document's validation allowed it", async (name, value) => {
    await expectRefusal({ [name]: value }, 10, /^refused: /);
    expect(await readdir(host.root)).not.toContain('owned');
  });

  it('reads the instance ID from cloud-init when the agent does not provide it', async () => {
    await mkdir(join(host.root, 'var/lib/cloud/data'), { recursive: true });
    await writeFile(join(host.root, 'var/lib/cloud/data/instance-id'), `${INSTANCE}\n`);
    expect(await host.run({ InstanceId: 'i-0bbbbbbbb' })).toMatchObject({ exitCode: 12 });
  });

  it('captures evidence from a hung process within the time limit', async () => {
    victim.process.kill('SIGSTOP');
    expect(await host.run({ CaptureMs: '9000' })).toMatchObject({ exitCode: 0, stderr: '' });
    const folder = join(host.root, 'var/log/quorate');
    const files = await readdir(folder);
    expect(files).toContain('fence-7-sockets.txt');
    expect(await readFile(join(folder, `fence-7-${victim.pid}-process.txt`), 'utf8')).toContain('State:\tT (stopped)');
  });

  describe.skipIf(!hasJdk)('with a JVM (needs a JDK)', () => {
    let member: Victim;

    const startJvm = async (port = 0): Promise<Victim> => {
      const program = ['-XX:TieredStopAtLevel=1', `-Dport=${port}`, '-cp', listeningClass(), 'Member'];
      return await victimOf(spawn(JVM, program, { cwd: host.root, stdio: ['ignore', 'pipe', 'inherit'] }));
    };

    beforeEach(async () => {
      member = await startJvm();
    });

    afterEach(async () => {
      member.process.kill('SIGKILL');
      await member.ended;
    });

    const evidence = async (what: string): Promise<string> =>
      await readFile(join(host.root, `var/log/quorate/fence-7-${member.pid}-${what}.txt`), 'utf8');

    it('captures its thread dump and Metaspace usage', async () => {
      const ran = await host.run({ Port: `${member.port}`, CaptureMs: '9000' });
      expect(ran).toMatchObject({ exitCode: 0, stderr: '' });
      expect(await member.ended).toBe('SIGKILL');
      expect(await evidence('threads')).toContain('"main"');
      expect(await evidence('metaspace')).toContain('Non-class space');
    });

    it('kills it without a unit, and finds the moved port again in its record', async () => {
      const ran = await host.run({ Service: 'none', Port: `${member.port}` });
      expect(ran).toMatchObject({ exitCode: 0, stderr: '' });
      expect(await member.ended).toBe('SIGKILL');
      const again = await host.run({ Service: 'none', Port: `${member.port - 2}`, Reached: 'no' });
      expect(again.lastLine).toMatch(new RegExp(`^already gone: .* port ${member.port}, fence 7$`));
      expect(await host.systemctlCalls()).toEqual([]);
    });

    it.each(['none', 'member.service'])(
      'with Service=%s, spares a JVM that took member.port while the member ran, but kills one that took it afterwards',
      async (Service) => {
        const later = { Service, Port: `${member.port - 2}`, Reached: 'no' };
        const neighbour = await startJvm(member.port - 2);
        onTestFinished(() => void neighbour.process.kill('SIGKILL'));
        await host.setMainPid(neighbour.pid);
        expect(await host.run({ Service, Port: `${member.port}` })).toMatchObject({ exitCode: 0 });
        expect((await host.run(later)).lastLine).toMatch(/^already gone/);
        neighbour.process.kill('SIGINT');
        expect(await neighbour.ended).not.toBe('SIGKILL');
        const successor = await startJvm(member.port - 2);
        onTestFinished(() => void successor.process.kill('SIGKILL'));
        await host.setMainPid(successor.pid);
        expect((await host.run(later)).lastLine).toMatch(new RegExp(`^killed pid ${successor.pid} `));
      },
    );

    describe("beside another application's JVM on the next port", () => {
      let neighbour: Victim;

      beforeEach(async () => {
        neighbour = await startJvm(member.port + 1);
        await host.setMainPid(member.pid);
        await writeFile(join(host.root, 'properties'), 'LoadState=loaded\nActiveState=active\n');
      });

      afterEach(() => void neighbour.process.kill('SIGKILL'));

      const ask = async (parameters: Record<string, string>): Promise<string> => {
        await host.load('ask-host');
        const { lastLine } = await host.run(parameters);
        await host.load('kill-member');
        return lastLine;
      };

      it.each([
        ['member.service', /^killed pid/],
        ['none', /^failed: port \d+ belongs to pid \d+, which ran beside the member/],
      ])('with Service=%s, spares that JVM although the command names its port', async (Service, result) => {
        await ask({ Service, Port: `${member.port}` });
        expect((await host.run({ Service, Port: `${neighbour.port}` })).lastLine).toMatch(result);
        neighbour.process.kill('SIGINT');
        expect(await neighbour.ended).not.toBe('SIGKILL');
      });

      it.each(['none', 'member.service'])(
        'with Service=%s, takes it for a successor once the member has ended',
        async (Service) => {
          await ask({ Service, Port: `${member.port}` });
          member.process.kill('SIGKILL');
          await member.ended;
          expect((await host.run({ Service, Port: `${neighbour.port}` })).lastLine).toMatch(
            `killed pid ${neighbour.pid} `,
          );
        },
      );

      it('spares both once the unit has started the member again', async () => {
        await ask({ Port: `${member.port}` });
        const StartedBefore = `${Date.now() - 60_000}`;
        const ran = await host.run({ Port: `${neighbour.port}`, StartedBefore });
        expect(ran.lastLine).toMatch(new RegExp(`^refused: pid ${member.pid} started`));
      });

      it("tells the controller the unit's port, if nothing listens on the one that it knows", async () => {
        expect(await ask({ Port: `${member.port - 1}`, Reached: 'no' })).toMatch(new RegExp(` port=${member.port}$`));
        expect(await ask({ Port: `${member.port}` })).not.toContain('port=');
      });
    });

    // An earlier version writes no owner.seen, so the file is missing after an upgrade, and outdated after a rollback.
    it.each([
      ['is missing', (file: string) => rm(file)],
      ['names another process', (file: string) => writeFile(file, `1/1 ${2 ** 40}\n`)],
    ])('kills a JVM that started after the member on member.port if owner.seen %s', async (_, asEarlierVersion) => {
      expect(await host.run({ Service: 'none', Port: `${member.port}` })).toMatchObject({ exitCode: 0 });
      await asEarlierVersion(join(host.root, 'run/quorate/owner.seen'));
      const successor = await startJvm(member.port - 2);
      onTestFinished(() => void successor.process.kill('SIGKILL'));
      const later = await host.run({ Service: 'none', Port: `${member.port - 2}`, Reached: 'no' });
      expect(later.lastLine).toMatch(new RegExp(`^killed pid ${successor.pid} `));
    });

    it('kills it when it hangs and no tool can attach to it', async () => {
      member.process.kill('SIGSTOP');
      const ran = await host.run({ Port: `${member.port}`, CaptureMs: '1500' });
      expect(ran).toMatchObject({ exitCode: 0, stderr: '' });
      expect(await member.ended).toBe('SIGKILL');
      expect(await evidence('process')).toContain('State:\tT (stopped)');
      await expect(evidence('threads')).rejects.toThrow('ENOENT');
    });
  });
});
