/**
 * The host scripts run as root. These tests use real processes to check how the scripts handle input that the service's
 * user controls (process names, tools beside its binary, folders), and whether they store its secrets.
 */
import { execFileSync, spawn } from 'node:child_process';
import {
  chmod,
  chown,
  copyFile,
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  realpath,
  rm,
  stat,
  symlink,
  writeFile,
} from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  createHost,
  createVictim,
  type Host,
  listeningClass,
  type Victim,
  victimOf,
} from '../../../support/host/victim.ts';

const pathOf = (tool: string): string => {
  try {
    return execFileSync('sh', ['-c', `command -v ${tool}`], { encoding: 'utf8' }).trim();
  } catch {
    return '';
  }
};

const canRun = process.platform === 'linux' && pathOf('ss') !== '' && pathOf('flock') !== '';

const isAlive = ({ process: { exitCode, signalCode } }: Victim): boolean => exitCode === null && signalCode === null;

describe.skipIf(!canRun)('the scripts on a host (need Linux, ss and flock)', () => {
  const started: Victim[] = [];
  const hosts: Host[] = [];

  const victim = async (...how: Parameters<typeof createVictim>): Promise<Victim> => {
    const created = await createVictim(...how);
    started.push(created);
    return created;
  };
  const hostOf = async (...how: Parameters<typeof createHost>): Promise<Host> => {
    const created = await createHost(...how);
    hosts.push(created);
    return created;
  };

  afterEach(async () => {
    for (const { process: child, ended } of started.splice(0)) {
      child.kill('SIGKILL');
      await ended;
    }
    for (const host of hosts.splice(0)) await host.remove();
  });

  describe('with a listener that is named like a pid', () => {
    it('kill the listener, not the process that it names', async () => {
      const bystander = await victim();
      const member = await victim(`pid=${bystander.pid}`);
      const host = await hostOf(member.port);
      expect((await host.run()).lastLine).toMatch(new RegExp(`^killed pid ${member.pid} \\(`));
      expect(await member.ended).toBe('SIGKILL');
      expect(isAlive(bystander)).toBe(true);
    });

    it('kill the listener when its name refers to pid 1 and one of its file descriptors', async () => {
      const member = await victim('pid=1,fd=3');
      const host = await hostOf(member.port);
      expect(await host.run()).toMatchObject({ exitCode: 0, stderr: '' });
      expect(await member.ended).toBe('SIGKILL');
    });

    it('wait only for the listener to exit when they stop it', async () => {
      const bystander = await victim();
      const member = await victim(`pid=${bystander.pid}`);
      const host = await hostOf(member.port, 'stop-member');
      await host.setMainPid(member.pid);
      await writeFile(join(host.root, 'on-stop'), `kill -INT ${member.pid}`);
      expect((await host.run({ StopMs: '3000' })).lastLine).toMatch(new RegExp(`^stopped pid ${member.pid} in `));
    });
  });

  it.each([
    ['leave a main process alone that is not in the control group of the unit', 'other', true],
    ['kill a main process that is', 'own', false],
  ])('%s', async (_, group, survives) => {
    const main = await victim();
    const member = await victim();
    const host = await hostOf(member.port);
    await host.setMainPid(main.pid);
    const groups = await readFile(`/proc/${main.pid}/cgroup`, 'utf8');
    const [own = ''] = groups
      .split('\n')
      .map((line) => line.split(':').at(-1) ?? '')
      .sort((a, b) => b.length - a.length);
    const unit = group === 'own' ? own : '/system.slice/other.service';
    await writeFile(join(host.root, 'control-group'), unit);
    expect(await host.run()).toMatchObject({ exitCode: 0 });
    expect(await member.ended).toBe('SIGKILL');
    expect(isAlive(main)).toBe(survives);
  });

  describe('when they store evidence', () => {
    const evidenceOf = async (folder: string): Promise<string> => {
      const files = await readdir(folder);
      const texts = await Promise.all(files.map((file) => readFile(join(folder, file), 'utf8')));
      return texts.join('\n');
    };

    it("redact option values that may be secrets, and keep the JVM's size options", async () => {
      const member = await victim('', [
        '-Djdbc.password=hunter1',
        '-Dnote=two\n-Xmx1g\n-Dhunter2',
        '-XX:MaxMetaspaceSize=64m',
        '-XX:OnOutOfMemoryError=notify --key hunter3',
        '-javaagent:/opt/agent.jar=key=hunter4',
        '--password',
        'hunter5',
        '--token=hunter6',
        'jdbc:mysql://app:hunter7@db/sessions',
      ]);
      const host = await hostOf(member.port);
      await host.run({ CaptureMs: '9000' });
      const storedEvidence = await evidenceOf(join(host.root, 'var/log/quorate'));
      expect(storedEvidence).toMatch(/^-Djdbc\.password=\.\.\.\n-Dnote=\.\.\.\n-XX:MaxMetaspaceSize=64m\nName:/m);
      expect(storedEvidence).not.toContain('hunter');
    });

    it('deny access to other users, even in a folder that was readable before', async () => {
      const member = await victim();
      const host = await hostOf(member.port);
      const folder = join(host.root, 'var/log/quorate');
      await mkdir(folder, { recursive: true, mode: 0o755 });
      await host.run({ CaptureMs: '9000' });
      const files = (await readdir(folder)).map((file) => join(folder, file));
      const modes = await Promise.all(files.map(async (file) => (await stat(file)).mode & 0o777));
      expect(modes.length).toBeGreaterThan(1);
      expect(new Set(modes)).toEqual(new Set([0o600]));
      for (const each of ['var/log/quorate', 'var/lib/quorate', 'run/quorate']) {
        expect([each, (await stat(join(host.root, each))).mode & 0o777]).toEqual([each, 0o700]);
      }
    });

    it('do not follow a symlink in place of the folder', async () => {
      const member = await victim();
      const host = await hostOf(member.port);
      const elsewhere = join(host.root, 'elsewhere');
      await mkdir(elsewhere);
      await mkdir(join(host.root, 'var/log'), { recursive: true });
      await symlink(elsewhere, join(host.root, 'var/log/quorate'));
      await host.run({ CaptureMs: '9000' });
      expect(await readdir(elsewhere)).toEqual([]);
      expect(await readdir(join(host.root, 'run/quorate'))).toContain('fence-7-sockets.txt');
    });
  });

  /** The user and group `nobody` on most systems. Any non-root ID would work. */
  const OTHER_USER = 65_534;
  const canSwitchUser = process.getuid?.() === 0 && ['java', 'jcmd', 'setpriv'].every(pathOf);

  describe.skipIf(!canSwitchUser)('with a JVM of another user (need root, a JDK and setpriv)', () => {
    let home: string;
    let member: Victim;

    /** Creates a JDK in that user's folder, with a `jcmd` that prints and records which user runs it. */
    beforeEach(async () => {
      home = await mkdtemp(join(tmpdir(), 'quorate-home-'));
      const java = await realpath(pathOf('java'));
      await mkdir(join(home, 'bin'));
      await copyFile(java, join(home, 'bin/java'));
      for (const part of ['lib', 'conf']) {
        await symlink(join(dirname(java), '..', part), join(home, part));
      }
      const tool = `#!/bin/sh\n{ id -u; id -G; grep NoNewPrivs /proc/self/status; env; } | tee '${home}/ran'\n`;
      await writeFile(join(home, 'bin/jcmd'), tool, { mode: 0o755 });
      await copyFile(join(listeningClass(), 'Member.class'), join(home, 'Member.class'));
      for (const each of ['', 'bin', 'bin/jcmd']) await chown(join(home, each), OTHER_USER, OTHER_USER);
      await chmod(home, 0o755);
      member = await victimOf(
        spawn(join(home, 'bin/java'), ['-XX:TieredStopAtLevel=1', 'Member'], {
          cwd: home,
          uid: OTHER_USER,
          gid: OTHER_USER,
          stdio: ['ignore', 'pipe', 'inherit'],
        }),
      );
      started.push(member);
    });

    afterEach(async () => {
      await rm(home, { recursive: true });
    });

    const evidence = async (host: Host, what: string): Promise<string> =>
      await readFile(join(host.root, `var/log/quorate/fence-7-${member.pid}-${what}.txt`), 'utf8');

    it('run the tools beside its binary as that user, without the SSM environment', async () => {
      const host = await hostOf(member.port);
      expect(await host.run({ CaptureMs: '9000' })).toMatchObject({ exitCode: 0, stderr: '' });
      const toolOutput = await evidence(host, 'threads');
      expect(toolOutput).toMatch(new RegExp(`^${OTHER_USER}\n${OTHER_USER}\nNoNewPrivs:\t1\n`));
      expect(toolOutput).not.toContain('SSM_');
    });

    it('capture its thread dump and Metaspace usage', async () => {
      await rm(join(home, 'bin/jcmd'));
      const host = await hostOf(member.port);
      expect(await host.run({ CaptureMs: '9000' })).toMatchObject({ exitCode: 0, stderr: '' });
      expect(await evidence(host, 'threads')).toContain('"main"');
      expect(await evidence(host, 'metaspace')).toContain('Non-class space');
    });

    it('skip those tools when the host has no setpriv', async () => {
      const host = await hostOf(member.port);
      const tools = join(host.root, 'tools');
      await mkdir(tools);
      for (const folder of ['/bin', '/usr/bin']) {
        for (const tool of await readdir(folder)) {
          if (tool === 'setpriv') continue;
          await symlink(join(folder, tool), join(tools, tool)).catch(() => {});
        }
      }
      const ran = await host.run({ CaptureMs: '9000' }, { PATH: `${host.root}/bin:${tools}` });
      expect(ran).toMatchObject({ exitCode: 0, stderr: '' });
      expect(await member.ended).toBe('SIGKILL');
      expect(await readdir(home)).not.toContain('ran');
    });
  });
});
