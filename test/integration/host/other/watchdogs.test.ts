/** How the documents of doctor and the audit find a local watchdog. */
import { spawnSync } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { hasTool } from '../../../support/host/has-tool.ts';
import { createHost, createVictim } from '../../../support/host/victim.ts';

/** A process namespace hides any other monit of this machine, and ends the test's own. */
const NAMESPACE = ['-Urpf', '--mount-proc', '--kill-child'];
const canRunMonit = hasTool('monit') && spawnSync('unshare', [...NAMESPACE, 'true']).status === 0;

const START_MONIT = `cd "$QUORATE_ROOT"
  printf 'set %s\\n' 'daemon 60' "pidfile $PWD/monit.pid" "idfile $PWD/id" "statefile $PWD/state" >monitrc
  echo "check directory own with path $PWD" >>monitrc
  chmod 600 monitrc
  monit -I -c monitrc >/dev/null &
  for _ in {1..100}; do [ -s monit.pid ] && break; sleep 0.05; done`;

describe.each(['check-host', 'read-member'] as const)('%s', (document) => {
  it.skipIf(!canRunMonit).each([
    ['yes', 'runs', START_MONIT],
    ['no', 'is only installed', ':'],
  ])('prints monit=%s if monit %s (needs monit)', async (expected, _, setUp) => {
    const script = `sleep 60 & echo $! >"$QUORATE_ROOT/main.pid"\n${setUp}\n"$@"`;
    const host = await createHost(1, document, ['unshare', ...NAMESPACE, 'bash', '-c', script, '-']);
    onTestFinished(host.remove);

    expect((await host.run({ Hosts: 'i-1', Cluster: 'dev' })).stdout).toContain(`\nmonit=${expected}\n`);
  });
});

const createMemberHost = async () => {
  const member = await createVictim();
  const host = await createHost(member.port, 'check-host');
  onTestFinished(async () => {
    member.process.kill('SIGKILL');
    await host.remove();
  });
  await host.setMainPid(member.pid);
  return { host, member };
};

it.each([
  ['WatchdogUSec=0', 'no'],
  ['WatchdogUSec=infinity', 'no'],
  ['WatchdogUSec=1min 30s', 'yes'],
  ['', 'unknown'],
])('reads %j of a running unit as %s', async (property, expected) => {
  const { host } = await createMemberHost();
  await writeFile(join(host.root, 'properties'), `${property}\n`);

  expect((await host.run({ Hosts: 'i-1' })).lastLine).toBe(`WatchdogSec=${expected}`);
});

it('reads the unit that runs the member, although member.service does not name it', async () => {
  const { host, member } = await createMemberHost();
  const systemctl = `#!/bin/bash
    case $1:$2 in
      status:*) echo '* shop.service - Shop' ;;
      show:shop.service) echo MainPID=${member.pid}; echo WatchdogUSec=30s ;;
    esac`;
  await writeFile(join(host.root, 'bin/systemctl'), systemctl);

  expect((await host.run({ Hosts: 'i-1', Service: 'none' })).lastLine).toBe('WatchdogSec=yes');
});
