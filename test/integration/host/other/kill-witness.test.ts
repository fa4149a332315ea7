/**
 * Tests the kill script's `IfSilentAt` parameter, which spares a member that responds, against a real JVM. The lab
 * scenario `real-gc` with `--profile fast` tests the same on a Hazelcast member.
 */
import { execFileSync, spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { readdir, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, describe, expect, it } from 'vitest';
import { hasTool } from '../../../support/host/has-tool.ts';
import { createHost, type Host, type Ran, type Victim, victimOf } from '../../../support/host/victim.ts';
import { once as madeOnce } from '../../../support/package/once.ts';

/**
 * With `answer`, the program closes every connection, as Hazelcast does after unrecognized bytes. Otherwise it never
 * responds.
 */
const MEMBER = `
  class Member {
    static java.io.OutputStream dump;
    public static void main(String[] task) throws Exception {
      var server = new java.net.ServerSocket(0, 50, java.net.InetAddress.getByName("127.0.0.1"));
      if (task[0].equals("hold")) (dump = new java.io.FileOutputStream(task[1].replace(".hprof", ".bin"))).write("JAVA PROFILE 1.0.2".getBytes());
      System.out.println(server.getLocalPort());
      while (task[0].equals("answer")) server.accept().close();
      while (task[0].equals("collect")) System.gc();
      while (task[0].equals("dump")) {
        java.lang.management.ManagementFactory.getPlatformMXBean(com.sun.management.HotSpotDiagnosticMXBean.class).dumpHeap(task[1], false);
        new java.io.File(task[1]).delete();
      }
      Thread.sleep(600_000);
    }
  }`;

const compiled = (): string =>
  madeOnce('silent-class', (folder) => {
    writeFileSync(join(folder, 'Member.java'), MEMBER);
    execFileSync('javac', ['-J-XX:TieredStopAtLevel=1', 'Member.java'], { cwd: folder });
    return null;
  }).folder;

/** A `date` whose present time is wrong by whole seconds. */
const shiftedDate = (aheadMs: number): string =>
  `#!/bin/bash\nif [ $# = 1 ]; then exec /bin/date -d '${aheadMs / 1_000} seconds' "$1"; fi\nexec /bin/date "$@"\n`;

const canRun = process.platform === 'linux' && ['ss', 'flock', 'javac'].every(hasTool);

describe.skipIf(!canRun)('a kill that the host decides on (needs Linux, ss, flock and a JDK)', () => {
  let member: Victim;
  let host: Host;

  const start = async (task: string, ...flags: readonly string[]): Promise<void> => {
    host = await createHost(0);
    const jvmArguments = ['-XX:+UseSerialGC', ...flags, '-cp', compiled(), 'Member', task];
    member = await victimOf(spawn('java', [...jvmArguments, join(host.root, 'heap.hprof')]));
    await host.setMainPid(member.pid);
    await writeFile(join(host.root, 'properties'), 'ActiveState=active\n');
  };

  const kill = async (more: Readonly<Record<string, string>> = {}): Promise<Ran> =>
    await host.run({
      Port: `${member.port}`,
      IfSilentAt: `${Date.now()}`,
      CaptureMs: '1000',
      ...more,
    });

  /**
   * Expects that the script only queried the unit's state from systemd, and left no file that a later command would
   * read.
   */
  const expectSpared = async (ran: Ran, why: RegExp): Promise<void> => {
    expect(ran).toMatchObject({ exitCode: 27, lastLine: expect.stringMatching(why), stderr: '' });
    expect((await host.systemctlCalls()).filter((call) => !call.startsWith('show'))).toEqual([]);
    const files = await readdir(host.root, { recursive: true });
    expect(files.filter((file) => /fence-|down/.test(file))).toEqual([]);
  };

  afterEach(async () => {
    member.process.kill('SIGKILL');
    await member.ended;
    await host.remove();
  });

  it('kills a frozen JVM, but not before IfSilentAt', async () => {
    await start('answer');
    member.process.kill('SIGSTOP');
    const atMs = Date.now() + 1_000;
    const endedAtMs = member.ended.then(() => Date.now());
    expect(await kill({ IfSilentAt: `${atMs}` })).toMatchObject({
      exitCode: 0,
      lastLine: expect.stringMatching(`^killed pid ${member.pid} `),
      stdout: expect.stringContaining('process.state T'),
      stderr: '',
    });
    expect(await endedAtMs).toBeGreaterThanOrEqual(atMs);
  });

  it('spares a JVM that responds, and an unconditional kill still works', async () => {
    await start('answer');
    await expectSpared(await kill(), /it answers/);
    expect((await kill({ IfSilentAt: '0', Fence: '6', CaptureMs: '0' })).exitCode).toBe(0);
  });

  it.each(['SIGCONT', 'SIGKILL'] as const)('fails if a %s ends the silence', async (signal) => {
    await start('answer');
    member.process.kill('SIGSTOP');
    const ran = kill({ IfSilentAt: `${Date.now() + 9_000}` });
    await expect.poll(host.systemctlCalls, { timeout: 8_000 }).not.toEqual([]);
    member.process.kill(signal);
    await expectSpared(await ran, /has ended/);
  });

  it.each(['collect', 'dump'])('spares an unresponsive JVM that is busy: %s', async (task) => {
    await start(task);
    await expectSpared(await kill(), /heap dump|garbage collection is running|is busy|using the processor/);
  });

  it('kills a busy JVM with EvenIfBusy', async () => {
    await start('collect');
    expect(await kill({ EvenIfBusy: 'yes' })).toMatchObject({ exitCode: 0, stderr: '' });
  });

  it('spares a JVM that responds, even with EvenIfBusy', async () => {
    await start('answer');
    await expectSpared(await kill({ EvenIfBusy: 'yes' }), /it answers/);
  });

  it('spares a JVM that writes a heap dump under any name, even with EvenIfBusy', async () => {
    await start('hold');
    member.process.kill('SIGSTOP');
    await expectSpared(await kill({ EvenIfBusy: 'yes' }), /is writing a heap dump/);
  });

  const TOLERANCE_MS = 2_500;

  it.each([
    [5_000, true],
    [2_000, false],
    [-5_000, false],
  ])('waits the whole tolerance if its clock is %i ms ahead (unread request: %s)', async (aheadMs, hasRequest) => {
    await start('answer');
    // A host whose clock is ahead takes a younger process for one that started after the fault.
    await sleep(Math.max(0, aheadMs));
    const startedBeforeMs = Date.now();
    member.process.kill('SIGSTOP');
    const request = hasRequest
      ? connect(member.port, '127.0.0.1')
          .on('error', () => {})
          .end('GET')
      : null;
    await writeFile(join(host.root, 'bin', 'date'), shiftedDate(aheadMs), { mode: 0o755 });
    const endedAtMs = member.ended.then(() => Date.now());

    const times = {
      StartedBefore: `${startedBeforeMs}`,
      SentAt: `${Date.now()}`,
      IfSilentAt: `${startedBeforeMs + TOLERANCE_MS}`,
    };
    expect(await kill({ ...times, EvenIfBusy: 'yes', CaptureMs: '0' })).toMatchObject({ exitCode: 0, stderr: '' });
    expect(await endedAtMs).toBeGreaterThanOrEqual(startedBeforeMs + TOLERANCE_MS);
    request?.destroy();
  });

  it('spares a frozen JVM that publishes no counters', async () => {
    await start('answer', '-XX:-UsePerfData');
    member.process.kill('SIGSTOP');
    await expectSpared(await kill(), /no counters/);
  });
});
