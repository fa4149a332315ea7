/**
 * The kill script on a host whose unit is `docker run -p`. No container engine runs here: its processes are stand-ins with
 * the names and arguments of the real ones, in front of real network and process namespaces.
 */
import { spawnSync } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { createHost, type Host, LISTENER } from '../../../support/host/victim.ts';

const UNSHARE = ['unshare', '-Urnpf', '--mount-proc', '--kill-child'] as const;
const PORT = 5701;

/**
 * Simulates a host with:
 * - two containers that listen on the same port, each in its own namespaces;
 * - HOLDER, which holds the host's port and exits with the first container, like docker-proxy;
 * - the unit's main process, a Docker client.
 * The script then runs the given command, and writes one line for each surviving process.
 */
const CONTAINER_HOST_SCRIPT = `
  set -u
  ip link set lo up
  as() { ln "$NODE" "$QUORATE_ROOT/$1" 2>/dev/null || cp "$NODE" "$QUORATE_ROOT/$1"; }
  container() { # name, address
    unshare --net --pid --fork --kill-child bash -c \\
      'ip link set lo up; ip addr add "$0/32" dev lo; exec "$NODE" -e "$LISTENER" ${PORT}' "$2" >"$QUORATE_ROOT/$1.up" &
  }
  container member 172.17.0.2; member=$!
  container other 172.17.0.3; other=$!
  as docker
  "$QUORATE_ROOT/docker" -e 'setInterval(() => {}, 1000)' run -p ${PORT}:${PORT} member & client=$!
  echo "$client" >"$QUORATE_ROOT/main.pid"
  as "$HOLDER"
  "$QUORATE_ROOT/$HOLDER" -e "$LISTENER" ${PORT} -proto tcp -host-ip 0.0.0.0 -host-port ${PORT} \\
    -container-ip "$ADDRESS" -container-port ${PORT} >"$QUORATE_ROOT/holder.up" & holder=$!
  { while kill -0 "$member" 2>/dev/null; do sleep 0.02; done; kill -KILL "$holder"; } &
  for each in member other holder; do until [ -s "$QUORATE_ROOT/$each.up" ]; do sleep 0.02; done; done
  "$@"
  code=$?
  for each in member other client holder; do
    if kill -0 "\${!each}" 2>/dev/null; then echo "$each"; fi
  done >"$QUORATE_ROOT/alive"
  exit "$code"
`;

const canRun =
  process.platform === 'linux' &&
  spawnSync(UNSHARE[0], [...UNSHARE.slice(1), 'sh', '-c', 'ip link set lo up && command -v ss nsenter flock'])
    .status === 0;

describe.skipIf(!canRun)('the kill script with the member in a container (needs namespaces)', () => {
  let host: Host;

  beforeEach(async () => {
    host = await createHost(PORT, 'kill-member', [...UNSHARE, 'bash', '-c', CONTAINER_HOST_SCRIPT, 'world']);
  });

  afterEach(async () => {
    await host.remove();
  });

  const run = async (holder: string, address: string): ReturnType<Host['run']> =>
    await host.run(
      // The host's processes start together with the script, so `StartedBefore` must be in the future.
      { StartedBefore: `${Date.now() + 60_000}` },
      { NODE: process.execPath, LISTENER, HOLDER: holder, ADDRESS: address },
    );

  const alive = async (): Promise<readonly string[]> =>
    (await readFile(join(host.root, 'alive'), 'utf8')).trim().split('\n');

  it('kills the process that docker-proxy forwards to, and no other container', async () => {
    const ran = await run('docker-proxy', '172.17.0.2');
    expect(ran.lastLine).toMatch(/^killed pid \d+ \(started [^,]*\), fence 7$/);
    expect(ran.exitCode).toBe(0);
    expect(await alive()).toEqual(['other', 'client']);
  });

  it("kills the member itself when it shares the host's network", async () => {
    expect(await run('java', '172.17.0.2')).toMatchObject({ exitCode: 0 });
    expect(await alive()).toEqual(['member', 'other', 'client']);
  });

  it.each([
    ['a docker-proxy whose container cannot be found', 'docker-proxy', '172.17.0.9'],
    ['an engine that only keeps the port', 'dockerd', '172.17.0.2'],
  ])('kills no process behind %s, and reports why', async (_, holder, address) => {
    expect(await run(holder, address)).toMatchObject({
      exitCode: 22,
      lastLine: `failed: the member runs in a container behind ${holder}, and its process cannot be told`,
    });
    expect(await alive()).toEqual(['member', 'other', 'client', 'holder']);
  });
});
