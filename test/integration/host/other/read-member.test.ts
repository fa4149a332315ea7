/** Parses the real script's output as the audit does, for a real JVM whose Hazelcast configuration is a file. */
import { spawn } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { readHostText } from '../../../../src/doctor/audit/host-text.ts';
import { hasTool } from '../../../support/host/has-tool.ts';
import { createHost, listeningClass, victimOf } from '../../../support/host/victim.ts';

interface Member {
  readonly flags?: readonly string[];
  readonly programArguments?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  readonly xml?: string;
}

describe.skipIf(!hasTool('javac') || !hasTool('ss'))('the read-member script (needs a JDK)', () => {
  let cleanUp: () => Promise<void>;
  afterEach(async () => await cleanUp());

  const read = async ({ flags = [], programArguments = [], env = {}, xml = '' }: Member) => {
    // Nothing listens on port 1, so the script falls back to the configuration file at once.
    const host = await createHost(1, 'read-member');
    await writeFile(join(host.root, 'hazelcast.xml'), `<hazelcast>${xml}</hazelcast>`);
    const program = ['-XX:TieredStopAtLevel=1', '-cp', listeningClass(), ...flags, 'Member'];
    const options = { cwd: host.root, env: { ...process.env, ...env } };
    const jvm = await victimOf(spawn('java', [...program, ...programArguments], options));
    cleanUp = async () => {
      jvm.process.kill('SIGKILL');
      await jvm.ended;
      await host.remove();
    };
    await host.setMainPid(jvm.pid);
    const { stdout, stderr } = await host.run({ Cluster: 'dev' });
    expect(stderr).toBe('');
    return readHostText('i-1', stdout);
  };

  it.each([
    ['from its counters', []],
    ['that has no counters', ['-XX:-UsePerfData']],
    ['whose list of options is cut', [`-Dlong=${'x'.repeat(1_100)}`]],
  ])('reads only the flags that a JVM applied, %s', async (_, more) => {
    const { settings } = await read({
      flags: [...more, '-Xmx64m', '-XX:+ExitOnOutOfMemoryError', '-XX:OnOutOfMemoryError=kill -9 %p'],
      programArguments: ['-XX:MaxMetaspaceSize=256m'],
      env: { _JAVA_OPTIONS: '-XX:-ExitOnOutOfMemoryError' },
    });
    expect(settings).toMatchObject({
      MaxHeapSize: '64m',
      ExitOnOutOfMemoryError: 'no',
      OnOutOfMemoryError: 'yes',
    });
    expect(settings).not.toHaveProperty('MaxMetaspaceSize');
  });

  it('reads maps of any name, and the split-brain protection in use', async () => {
    const names = ['_web_My Shop', '/shop', 'Müller &amp; Söhne 100%'];
    const rule = (name: string, isEnabled: boolean, size: number): string =>
      `<split-brain-protection name="${name}" enabled="${isEnabled}">
         <minimum-cluster-size>${size}</minimum-cluster-size></split-brain-protection>`;
    const { maps, protections, hasUnreadMaps } = await read({
      xml: `${names.map((name) => `<map name="${name}"><backup-count>0</backup-count></map>`).join('')}
        <map
          name='a'><split-brain-protection-ref>all three</split-brain-protection-ref></map>
        <map name="b"><split-brain-protection-ref>off</split-brain-protection-ref></map>
        ${rule('all three', true, 3)}${rule('off', false, 4)}${rule('unused', true, 5)}`,
    });
    expect(maps.map(({ name, backups }) => [name, backups])).toEqual([
      ['_web_My Shop', 0],
      ['/shop', 0],
      ['Müller & Söhne 100%', 0],
      ['a', 1],
      ['b', 1],
    ]);
    expect(protections).toEqual([{ name: 'all three', members: 3 }]);
    expect(hasUnreadMaps).toBe(false);
  });
});
