/**
 * The example fleet's boot script, up to its last download, when the world around it has changed. It runs with the real
 * curl against a local server, and with a stand-in for apt. test/e2e/fleet/sandbox-boot.test.ts runs all of it.
 */
import { spawn } from 'node:child_process';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished } from 'vitest';
import { BOOT_FAILED } from '../../../tools/sandbox/hosts.ts';
import { listen } from '../../support/aws/listen.ts';
import { newHome } from '../../support/cli/built.ts';
import { bootScript } from '../../support/sandbox/template.ts';

const CONTENT = 'the download';

/**
 * @param failingApt the command of apt that always fails
 * @param isThrottled decides by the URL, whose path begins with the host that the script has named
 */
const boot = async (failingApt: string, isThrottled: (url: string) => boolean = () => false) => {
  const server = createServer(({ url = '' }, response) => {
    if (isThrottled(url)) response.writeHead(429, { 'retry-after': '1' });
    response.end(CONTENT);
  });
  onTestFinished(() => server.close().closeAllConnections());
  const home = newHome();
  writeFileSync(join(home, 'apt-get'), `#!/bin/bash\n[[ " $* " != *' ${failingApt} '* ]] || exit 100`, { mode: 0o755 });
  writeFileSync(join(home, 'sleep'), '#!/bin/bash', { mode: 0o755 });
  const whole = bootScript();
  const script = whole
    .slice(0, whole.indexOf('\ncat >'))
    .replaceAll('/opt/api', home)
    .replaceAll('https://', `http://127.0.0.1:${await listen(server)}/`)
    .replace(/\w{64}(?= +hazelcast\.jar)/, hash('sha256', CONTENT));
  const env = { PATH: `${home}:${process.env['PATH']}` };
  const child = spawn('bash', ['-c', `exec 2>&1\n${script}`], { env, stdio: ['ignore', 'pipe', 'ignore'] });
  const [out] = await Promise.all([text(child.stdout), once(child, 'close')]);
  return [child.exitCode, out];
};

describe.runIf(process.platform === 'linux')('the boot script', () => {
  const PASSED = [0, expect.stringMatching(/hazelcast.jar: OK\n$/)];

  it('goes on if apt cannot update a source that has been archived', async () => {
    expect(await boot('update')).toEqual(PASSED);
  });

  it('gives up if the packages cannot be installed', async () => {
    expect(await boot('install')).toEqual([100, expect.stringContaining(BOOT_FAILED)]);
  });

  it('repeats a download that is throttled once', async () => {
    const asked = new Set<string>();

    expect(await boot('none', (url) => asked.size < asked.add(url).size)).toEqual(PASSED);
    expect(asked.size).toBe(2);
  });

  it('takes Hazelcast from the mirror if Maven Central keeps throttling', async () => {
    expect(await boot('none', (url) => url.startsWith('/repo.maven.apache.org/'))).toEqual(PASSED);
  });

  it('gives up if the mirror throttles too', async () => {
    expect(await boot('none', (url) => url.endsWith('.jar'))).toEqual([22, expect.stringContaining(BOOT_FAILED)]);
  });
});
