/** The host scripts on hosts that are degraded or lack the GNU tools. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { discoveryScript } from '../../../../src/cli/setup/init/host.ts';
import { DOCUMENTS, scriptOf } from '../../../support/host/documents.ts';
import { hasTool } from '../../../support/host/has-tool.ts';
import { createHost, createVictim, type Host, type Victim } from '../../../support/host/victim.ts';

const canRun = process.platform === 'linux' && hasTool('ss') && hasTool('flock');
const canMount = canRun && spawnSync('unshare', ['--mount', 'true']).status === 0;

describe.skipIf(!canRun)('the kill script (needs Linux, ss and flock)', () => {
  let victim: Victim;
  let host: Host;

  beforeEach(async () => {
    victim = await createVictim();
  });

  afterEach(async () => {
    victim.process.kill('SIGKILL');
    await victim.ended;
    await host.remove();
  });

  const install = async (name: string, script: string): Promise<void> => {
    await writeFile(join(host.root, 'bin', name), `#!/bin/bash\n${script}\n`, { mode: 0o755 });
  };

  it.each([
    ['ignores the width of %N, like uutils 0.8', 's/%3N/%N/'],
    ['does not know %N, like BusyBox', 's/%3*N/%%N/'],
  ])('gets the correct time from a date command that %s', async (_, edit) => {
    host = await createHost(victim.port);
    const date = execFileSync('sh', ['-c', 'command -v date'], { encoding: 'utf8' }).trim();
    await install('date', `[ $# = 1 ] && set -- "$(echo "$1" | sed '${edit}')"; exec ${date} "$@"`);
    const late = await host.run({ NotAfter: `${Date.now() - 3_600_000}` });
    expect(late.lastLine).toMatch(/^refused: late by 3\d{3} s$/);
    expect(await host.run()).toMatchObject({ exitCode: 0, stderr: '' });
    expect(await victim.ended).toBe('SIGKILL');
  });

  it('kills the listener when systemd does not respond', async () => {
    host = await createHost(victim.port);
    await install('systemctl', '[ "$1" != show ] || exec sleep 600');
    expect(await host.run()).toMatchObject({ exitCode: 0, stderr: '' });
    expect(await victim.ended).toBe('SIGKILL');
  });

  describe.skipIf(!canMount)('on a full disk (needs to mount)', () => {
    /** Mounts a full file system on /var, visible only to the script. */
    const FULL_VAR = `mount -t tmpfs -o size=4k full "$QUORATE_ROOT/var" &&
      head -c 4096 /dev/zero >"$QUORATE_ROOT/var/filler" && exec "$@"`;

    beforeEach(async () => {
      const around = ['unshare', '--mount', 'sh', '-c', FULL_VAR, '-'];
      host = await createHost(victim.port, 'kill-member', around);
      await mkdir(join(host.root, 'var'));
    });

    it('kills the member, and stores the fencing token and the evidence in /run', async () => {
      expect(await host.run({ CaptureMs: '9000' })).toMatchObject({ exitCode: 0, stderr: '' });
      expect(await victim.ended).toBe('SIGKILL');
      expect(await readdir(join(host.root, 'run/quorate'))).toContain('fence-7-sockets.txt');
      expect(await host.run({ Fence: '6' })).toMatchObject({ exitCode: 13 });
    });
  });
});

it.each([
  ...DOCUMENTS.map((name) => [name, scriptOf(name)]),
  ["init's script", discoveryScript([], { endpoints: [], path: '' })],
])('%s has no here-document, which old bash writes to /tmp', (_, script) => {
  expect(script).not.toMatch(/<<[<-]?['"]?[A-Za-z$]|<<< /);
});
