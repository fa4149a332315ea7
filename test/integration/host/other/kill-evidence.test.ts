/** The evidence summary of the kill script, from a real JVM whose thread names and arguments hold secrets. */
import { execFileSync, spawn } from 'node:child_process';
import { createWriteStream, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeAll, describe, expect, inject, it } from 'vitest';
import { findJdk } from '../../../../lab/setup/tools.ts';
import { EVIDENCE_MARK, parseEvidence } from '../../../../src/incidents/recording/evidence.ts';
import { createHost, type Host } from '../../../support/host/victim.ts';

const SOURCE = `
import java.net.*;
import java.nio.file.*;
import java.util.concurrent.CountDownLatch;

public class Stuck {
  static void process() {
    try { new CountDownLatch(1).await(); } catch (InterruptedException ignored) {}
  }

  public static void main(String[] args) throws Exception {
    for (String name : new String[] {
      "hz.SECRET-1.partition-operation.thread-0",
      "hz.SECRET-2.partition-operation.thread-1",
      "http-exec-1 session=SECRET-3\\n\\tat SECRET.four(Key.java:1)",
    }) {
      Thread thread = new Thread(Stuck::process, name);
      thread.start();
      while (thread.getState() != Thread.State.WAITING) Thread.yield();
    }
    System.gc();
    ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    Files.writeString(Path.of("port"), "" + server.getLocalPort());
    server.accept();
  }
}`;

const jdk = process.platform === 'linux' ? findJdk() : null;

describe.skipIf(jdk === null)('the evidence of a kill (needs Linux and a JDK)', () => {
  const classes = mkdtempSync(join(inject('scratch'), 'stuck-'));
  let host: Host;
  let member: ReturnType<typeof spawn>;

  beforeAll(() => {
    writeFileSync(join(classes, 'Stuck.java'), SOURCE);
    const quick = ['-J-XX:TieredStopAtLevel=1', '-J-XX:+UseSerialGC'];
    execFileSync(join(jdk!.home, 'bin/javac'), [...quick, 'Stuck.java'], { cwd: classes });
  });

  afterEach(async () => {
    member.kill('SIGKILL');
    await host.remove();
  });

  /** @returns the file that the member's output goes to */
  const startMember = async (output: 'file' | 'pipe' = 'file'): Promise<string> => {
    const cwd = mkdtempSync(join(classes, 'run-'));
    const log = join(cwd, 'log');
    const options = ['-XX:+UseSerialGC', '-XX:MaxMetaspaceSize=64m', '-Dpassword=SECRET-5'];
    member = spawn(join(jdk!.home, 'bin/java'), [...options, '-cp', classes, 'Stuck', 'SECRET-6'], {
      cwd,
      stdio: ['ignore', output === 'file' ? openSync(log, 'a') : 'pipe', 'inherit'],
    });
    member.stdout?.pipe(createWriteStream(log));
    const port = (): number => Number(readFileSync(join(cwd, 'port'), 'utf8'));
    await expect.poll(port, { timeout: 60_000 }).toBeGreaterThan(0);
    host = await createHost(port());
    await host.setMainPid(member.pid ?? 0);
    return log;
  };

  const kill = async () => {
    const { exitCode, stdout, stderr, lastLine } = await host.run({ CaptureMs: '9000' });
    expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: '' });
    expect(stdout.startsWith(`${lastLine}\n${EVIDENCE_MARK}\n`)).toBe(true);
    expect(stdout).not.toContain('SECRET');
    return parseEvidence(stdout);
  };

  const STACK = {
    threads: 2,
    state: 'WAITING',
    frames: expect.arrayContaining(['Stuck.process(Stuck.java:8)']) as string[],
  };

  it('has memory pools, GC counters and the frames of the partition threads', async () => {
    await startMember();
    expect(await kill()).toMatchObject({
      metaspace: { maxBytes: 64 * 1024 ** 2 },
      fullCollections: 1,
      lastCollectionCause: 'System.gc()',
      deadlocks: 0,
      stacks: [STACK],
    });
  });

  it("has the frames from the JVM's own output when jcmd gives none", async () => {
    // Delete the log file, to simulate a path that does not resolve outside the member's mount namespace.
    rmSync(await startMember());
    // Slow down `stat` to simulate a busy host, where reading the log's size takes longer than the JVM's thread dump.
    const sized = join(host.root, 'sized');
    const stat = `#!/bin/sh\nPATH=/usr/bin:/bin\ncase "$*" in *%s*/fd/1) sleep 0.5; stat "$@"; touch '${sized}' ;; *) stat "$@" ;; esac\n`;
    writeFileSync(join(host.root, 'bin/stat'), stat, { mode: 0o755 });
    const jcmd = `#!/bin/sh\nuntil [ -e '${sized}' ] && grep -q '^JNI global' /proc/$1/fd/1; do sleep 0.05; done\n`;
    writeFileSync(join(host.root, 'bin/jcmd'), jcmd, { mode: 0o755 });
    expect(await kill()).toMatchObject({ stacks: [STACK] });
  });

  it('has the frames from the journal when the output is not a file', async () => {
    const log = await startMember('pipe');
    const jcmd = `#!/bin/sh\nuntil grep -q '^JNI global' '${log}'; do sleep 0.05; done\n`;
    writeFileSync(join(host.root, 'bin/jcmd'), jcmd, { mode: 0o755 });
    writeFileSync(join(host.root, 'bin/journalctl'), `#!/bin/sh\ncat '${log}'\n`, { mode: 0o755 });
    expect(await kill()).toMatchObject({ stacks: [STACK] });
  });

  it('has the counters of an unresponsive JVM', async () => {
    await startMember();
    member.kill('SIGSTOP');
    expect(await kill()).toMatchObject({ processState: 'T', fullCollections: 1, stacks: [] });
  });
});
