/** The script of the host query document, with systemd's responses in the format of `systemctl show`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync } from 'node:fs';
import { chmod, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { countAs } from '../../../support/host/counters-file.ts';
import { hasTool } from '../../../support/host/has-tool.ts';
import {
  CRASHED_UNIT,
  createHost,
  type Host,
  listeningClass,
  STOPPED_UNIT,
  victimOf,
} from '../../../support/host/victim.ts';

describe('the host query', () => {
  let host: Host;

  beforeEach(async () => {
    host = await createHost(0, 'ask-host');
  });

  afterEach(async () => {
    await host.remove();
  });

  const systemctl = async (script: string): Promise<void> => {
    const file = join(host.root, 'bin/systemctl');
    await writeFile(file, `#!/bin/bash\necho "$*" >>"$QUORATE_ROOT/systemctl.log"\n${script}\n`);
    await chmod(file, 0o755);
  };

  it.each([
    ['loaded', 'active', 'running'],
    ['loaded', 'reloading', 'running'],
    ['loaded', 'deactivating', 'running stopping'],
    ['loaded', 'activating', 'starting'],
    ['loaded', 'inactive', 'inactive'],
    ['masked', 'inactive', 'inactive'],
    ['not-found', 'inactive', 'unknown'],
    ['loaded', 'maintenance', 'unknown'],
  ])('reports the unit\'s state: %s and %s is "%s"', async (load, active, expected) => {
    await systemctl(`echo LoadState=${load}; echo ActiveState=${active}`);
    expect(await host.run()).toMatchObject({ exitCode: 0, lastLine: expected, stderr: '' });
  });

  it.each([
    ['was stopped with SIGTERM', STOPPED_UNIT, 'exit-code 143', 'inactive'],
    ['was stopped with SIGKILL', STOPPED_UNIT, 'signal 9', 'inactive'],
    ['took too long to stop', STOPPED_UNIT, 'timeout 9', 'inactive'],
    ['was ended by the watchdog', STOPPED_UNIT, 'watchdog 6', 'failed'],
    ['was ended after an OOM kill', STOPPED_UNIT, 'oom-kill 143', 'failed'],
    ['crashed', CRASHED_UNIT, 'exit-code 1', 'failed'],
    ['was killed', CRASHED_UNIT, 'signal 9', 'failed'],
    ['shut down gracefully on a bare SIGTERM', CRASHED_UNIT, 'exit-code 143', 'inactive'],
    ['ended at an unknown time', 'ActiveState=failed', 'signal 9', 'inactive unsure'],
  ])('classifies a unit that systemd marks as failed because its JVM %s', async (_, unit, ending, expected) => {
    const [result, status] = ending.split(' ');
    await systemctl(`echo Result=${result}; echo ExecMainStatus=${status}; echo '${unit}'`);
    expect(await host.run()).toMatchObject({ exitCode: 0, lastLine: expected, stderr: '' });
  });

  it.each([
    ['active', 'running', 'NRestarts=2', 'running restarts=2'],
    ['deactivating', 'stop-sigterm', 'NRestarts=2', 'running restarts=2 stopping'],
    ['activating', 'auto-restart', 'NRestarts=2', 'starting restarts=3'],
    ['activating', 'auto-restart', 'NRestarts=2 Job=9', 'starting'],
    ['activating', 'auto-restart-queued', 'NRestarts=3 Job=9', 'starting restarts=3'],
    ['failed', 'failed', 'NRestarts=2 Job=9', 'starting'],
    ['active', 'running', '', 'running'],
  ])('counts the restarts of a unit that is %s (%s) with "%s"', async (active, sub, more, expected) => {
    await systemctl(`printf '%s\\n' ActiveState=${active} SubState=${sub} ${more}`);
    expect(await host.run()).toMatchObject({ exitCode: 0, lastLine: expected, stderr: '' });
  });

  const exited = (ending: string, command = 'ExecStart'): string =>
    `MESSAGE_ID=98e322203f7a4ed290d09fe03c09fe15 COMMAND=${command} EXIT_CODE=${ending.replace(' ', ' EXIT_STATUS=')}`;
  const SUCCEEDED = 'MESSAGE_ID=7ad2d189f7e94e70a38c781354912448';
  const FAILED = 'MESSAGE_ID=d9b373ed55a64feb8242e02dbe79a49c';

  /** Gives the lab's journalctl the entries of each run of the unit. The runs end a second apart. */
  const journal = async (...runs: readonly (readonly string[])[]): Promise<void> => {
    const file = join(host.root, 'journal');
    const lines = runs.flatMap((entries, run) =>
      entries.map(
        (entry) => `__REALTIME_TIMESTAMP=170000000${run}123456 _PID=1 UNIT=a INVOCATION_ID=${run} ${entry}\n`,
      ),
    );
    await writeFile(file, lines.join(''));
    const program = (await readFile('lab/hosts/bin/journalctl', 'utf8')).replace('/run/init/journal', file);
    await writeFile(join(host.root, 'bin/journalctl'), program, { mode: 0o755 });
  };

  it.each([
    ['SubState=running NRestarts=1', 'killed 9', 'running signal=9 ended=1700000000123 restarts=1'],
    ['SubState=running NRestarts=1', 'dumped 6', 'running signal=6 ended=1700000000123 restarts=1'],
    ['SubState=running NRestarts=1', 'exited 3', 'running status=3 ended=1700000000123 restarts=1'],
    ['SubState=running NRestarts=1', 'killed 9;x', 'running restarts=1'],
    ['SubState=running NRestarts=0', 'killed 9', 'running restarts=0'],
    ['ActiveState=failed Result=watchdog', 'dumped 6', 'failed signal=6 ended=1700000000123'],
  ])('says how the last process ended unless its successor was requested: %s, %s', async (unit, ending, expected) => {
    await systemctl(`printf '%s\\n' Id=a ${unit} ActiveState=active`);
    await journal([exited(ending), FAILED]);
    expect(await host.run()).toMatchObject({ exitCode: 0, lastLine: expected, stderr: '' });
  });

  const KILLED = [exited('killed 9'), FAILED];

  it.each([
    ['a successful exit', [[SUCCEEDED]], ' success ended=1700000000123'],
    ['a successful exit after a kill', [KILLED, [SUCCEEDED]], ' success ended=1700000001123'],
    ['a kill after a successful exit', [[SUCCEEDED], KILLED], ' signal=9 ended=1700000001123'],
    ['a successful exit at the debug level', [[exited('exited 143'), SUCCEEDED]], ' status=143 ended=1700000000123'],
    ['a kill, and then a refused start', [[...KILLED, FAILED]], ' signal=9 ended=1700000000123'],
    ['a failure without an exit, after a kill', [KILLED, [FAILED]], ''],
    ['a failure of another command, after a kill', [KILLED, [exited('exited 1', 'ExecStartPre'), FAILED]], ''],
  ])('reports only the end of the latest run: %s', async (_, runs, ending) => {
    await systemctl(`printf '%s\\n' Id=a NRestarts=2 ActiveState=active`);
    await journal(...runs);
    const expected = `running${ending} restarts=2`;
    expect(await host.run()).toMatchObject({ exitCode: 0, lastLine: expected, stderr: '' });
  });

  it.each([
    ['is complete', 'exit 0', 'inactive unstarted'],
    ['fails', 'exit 1', 'inactive'],
    ['does not respond', 'exec sleep 60', 'inactive'],
  ])('trusts the lack of entries only if the journal can be read: it %s', async (_, aboutUnit, expected) => {
    await systemctl('if [ $1 = show ]; then echo ActiveState=inactive; else echo running; fi');
    const reached = String.raw`printf '_PID=1\nMESSAGE_ID=39f53479d3a045ac8e11786248231fbf\n\n'`;
    const journalctl = `#!/bin/bash\ncase $* in *sysinit.target*) ${reached} ;; *) ${aboutUnit} ;; esac\n`;
    await writeFile(join(host.root, 'bin/journalctl'), journalctl);
    expect(await host.run()).toMatchObject({ exitCode: 0, lastLine: expected, stderr: '' });
  });

  it('reports "unknown" without systemd', async () => {
    await systemctl('echo "System has not been booted with systemd" >&2; exit 1');
    expect(await host.run()).toMatchObject({ exitCode: 0, lastLine: 'unknown', stderr: '' });
  });

  it('changes nothing', async () => {
    await systemctl('echo ActiveState=failed');
    await host.run();
    expect(await host.systemctlCalls()).toEqual([expect.stringMatching(/^show member.service /), 'is-system-running']);
    expect(await readdir(host.root)).toEqual(['bin', 'script.sh', 'systemctl.log']);
  });

  describe.skipIf(!hasTool('java'))('about a JVM (needs a JDK)', () => {
    /**
     * A Java program that either leaks nothing, or leaks classes or objects and keeps trying after memory is exhausted.
     */
    const SOURCE = `import java.net.*; import java.util.*;
      class Member { public static void main(String[] what) throws Exception {
        var kept = new ArrayList<Object>();
        while (true) try {
          switch (what[0]) {
            case "classes" -> kept.add(java.lang.reflect.Proxy.newProxyInstance(
                new URLClassLoader(new URL[0]), new Class<?>[] {Runnable.class}, (proxy, method, values) -> null));
            case "objects" -> kept.add(new byte[10_000]);
            default -> { Object garbage = new byte[100_000]; Thread.sleep(1); }
          }
        } catch (OutOfMemoryError error) { }
      } }`;

    it.each([
      ['whose classes find no room', 'classes', 'exhausted'],
      ['whose heap is full', 'objects', 'exhausted'],
      [
        'that has room',
        'nothing',
        expect.stringMatching(/^running classes=\d{4} heap=\d+ collections=\d+ since=\d+ age=\d+$/),
      ],
    ])('%s reports its memory state from its counters', async (_, what, expected) => {
      await writeFile(join(host.root, 'Member.java'), SOURCE);
      const flags = ['-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Xmx64m', '-XX:MaxMetaspaceSize=36m'];
      const jvm = spawn('java', [...flags, 'Member.java', what], { cwd: host.root });
      const ended = once(jvm, 'exit');
      try {
        await systemctl(`echo ActiveState=active; echo MainPID=${jvm.pid}`);
        let said = await host.run();
        // Retry while the JVM has not started yet or still has free memory.
        const isEarly = (line: string): boolean =>
          /^running( age=\d+)?$|classes=0 /.test(line) || (expected === 'exhausted' && line !== expected);
        for (let tries = 0; isEarly(said.lastLine) && tries < 20; tries += 1) said = await host.run();
        expect(said).toMatchObject({ exitCode: 0, lastLine: expected, stderr: '' });
      } finally {
        jvm.kill('SIGKILL');
        await ended;
      }
    });
  });

  it.for(['java', ...globSync('/usr/lib/jvm/*25*/bin/java').slice(0, 1)])(
    'reports the time since the last collection, and that the collector is G1, on %s',
    async (java, { skip }) => {
      skip(!hasTool('javac'), 'needs a JDK');
      const flags = ['-XX:+UseG1GC', '-XX:TieredStopAtLevel=1', '-Xmx64m'];
      const jvm = await victimOf(spawn(java, [...flags, '-cp', listeningClass(), 'Member']));
      try {
        await systemctl(`echo ActiveState=active; echo MainPID=${jvm.pid}`);
        expect(await host.run()).toMatchObject({
          lastLine: expect.stringMatching(/ heap=\d+ g1=1 collections=0 since=\d{1,3} age=\d+$/),
          stderr: '',
        });
      } finally {
        jvm.process.kill('SIGKILL');
        await jvm.ended;
      }
    },
  );

  it('counts from the start of a JVM that does not publish its clock, like Java 25', async () => {
    const startedAtMs = Date.now() - 3_600_000;
    const end = countAs(() => ({
      'sun.gc.collector.1.invocations': 7,
      'sun.gc.collector.1.time': 900,
      'sun.gc.collector.1.lastExitTime': 1_600e9,
      'sun.os.hrt.frequency': 1e9,
      'sun.rt.createVmBeginTime': startedAtMs,
    }));
    try {
      await systemctl(`echo ActiveState=active; echo MainPID=${process.pid}`);
      expect((await host.run()).lastLine).toMatch(/ collections=7 since=2\d{3} /);
    } finally {
      end();
    }
  });

  const MB = 1024 ** 2;
  const metaspace = (takenMb: number, flags: string) => ({
    'sun.gc.metaspace.used': (takenMb - 2) * MB,
    'sun.gc.metaspace.capacity': takenMb * MB,
    'java.rt.vmArgs': flags,
  });
  const permGen = (takenMb: number) => ({
    'sun.gc.generation.2.space.0.used': (takenMb - 2) * MB,
    'sun.gc.generation.2.space.0.capacity': takenMb * MB,
    'sun.gc.generation.2.space.0.maxCapacity': 64 * MB,
  });

  it.each([
    ['all of its Metaspace', metaspace(64, '-Xmx1g -XX:MaxMetaspaceSize=64m'), 'exhausted'],
    ['half of its Metaspace', metaspace(35, '-XX:MaxMetaspaceSize=64m'), 'running'],
    ['some Metaspace, without a limit', metaspace(35, '-Xmx1g'), 'running'],
    ['all of its PermGen', permGen(64), 'exhausted'],
    ['half of its PermGen', permGen(35), 'running'],
  ])('classifies a JVM that collects garbage constantly and uses %s', async (_, classes, expected) => {
    const end = countAs((ms) => ({
      'sun.gc.collector.1.invocations': ms / 150,
      'sun.gc.collector.1.time': 0.9 * ms,
      'sun.os.hrt.frequency': 1_000,
      'sun.gc.cause': 'No GC',
      'sun.gc.lastCause': 'java.rt.vmArgs' in classes ? 'Metadata GC Threshold' : 'Permanent Generation Full',
      'sun.gc.generation.1.space.0.used': 100 * MB,
      'sun.gc.generation.1.space.0.maxCapacity': 1_000 * MB,
      ...classes,
    }));
    try {
      await systemctl(`echo ActiveState=active; echo MainPID=${process.pid}`);
      expect((await host.run()).lastLine.split(' ')[0]).toBe(expected);
    } finally {
      end();
    }
  });

  it.each([
    [150, 'running classes=9687 heap=5000 collections=7 since=3'],
    [4_000, 'running heap=5000 collections=7 since=3'],
  ])('omits class memory when many classes are unloaded: %i of 15,000', async (unloaded, expectedLine) => {
    const end = countAs(() => ({
      'sun.gc.collector.1.invocations': 7,
      'sun.gc.collector.1.time': 900,
      'sun.gc.collector.1.lastExitTime': 6_000,
      'sun.os.hrt.frequency': 1_000,
      'sun.os.hrt.ticks': 9_500,
      'sun.gc.generation.1.space.0.used': 500 * MB,
      'sun.gc.generation.1.space.0.maxCapacity': 1_000 * MB,
      'java.cls.loadedClasses': 15_000,
      'java.cls.unloadedClasses': unloaded,
      ...metaspace(64, '-XX:MaxMetaspaceSize=64m'),
    }));
    try {
      await systemctl(`echo ActiveState=active; echo MainPID=${process.pid}`);
      expect((await host.run()).lastLine.replace(/ age=\d+$/, '')).toBe(expectedLine);
    } finally {
      end();
    }
  });

  it.each([
    ['what is for another instance', { InstanceId: 'i-0aaaaaaaa' }, 12],
    ['Service=--now', { Service: '--now' }, 10],
  ])('refuses %s', async (_, overrides, exitCode) => {
    expect(await host.run(overrides)).toMatchObject({ exitCode });
    expect(await host.systemctlCalls()).toEqual([]);
  });
});
