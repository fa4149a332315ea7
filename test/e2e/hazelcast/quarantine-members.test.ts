/** A quarantine among real members. One is the host's unit, and its two peers are in another network namespace. */
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeAll, describe, expect, it } from 'vitest';
import { eventually } from './cluster.ts';
import { attempt, canRun, JAVA, POLL, quarantine, send, sh, startUnit, useHost } from './quarantine/host.ts';

/** Hazelcast's own heartbeat timeout is 60 s. */
const DROPPED_WITHIN_MS = 15_000;

const ask = async (question: 'members' | 'entries' | 'fill', peer = 2): Promise<number> =>
  Number(
    await attempt(
      `ip netns exec peers bash -c 'exec 3<>/dev/tcp/10.9.0.${peer}/9000 && echo ${question} >&3 && timeout 60 cat <&3'`,
    ),
  );

const untilMembers = async (count: number, withinMs = POLL.timeout): Promise<void> => {
  const isListed = async () => (await ask('members', 2)) === count && (await ask('members', 3)) === count;
  await eventually(withinMs, `both peers list ${count} members`, isListed);
};

const expectDrop = async (): Promise<void> => {
  const sentAtMs = Date.now();
  expect(await quarantine('begin')).toMatch(/^0 quarantined pid \d+, fence 7$/);
  const tookMs = Date.now() - sentAtMs;
  await untilMembers(2, DROPPED_WITHIN_MS);
  console.log(`The command took ${tookMs} ms, and the peers had dropped the member after ${Date.now() - sentAtMs} ms.`);
};

describe.skipIf(!canRun)('a quarantined member of a real cluster', { timeout: 400_000 }, () => {
  useHost();

  beforeAll(async () => {
    await sh(`set -e; ip netns add peers; ip link add own type veth peer name eth0 netns peers
      ip addr add 10.9.0.1/24 dev own; ip link set own up
      for n in 2 3; do ip -n peers addr add 10.9.0.$n/24 dev eth0; done; ip -n peers link set eth0 up; ip -n peers link set lo up`);
    await startUnit('api', `Restart=always\nExecStart=${JAVA} Peer 10.9.0.1`);
    await eventually(POLL.timeout, 'the first member runs', async () => (await ask('members', 1)) === 1);
    for (const n of [2, 3]) {
      await startUnit(`peer${n}`, `NetworkNamespacePath=/run/netns/peers\nExecStart=${JAVA} Peer 10.9.0.${n}`);
    }
    await untilMembers(3);
    await ask('fill');
  }, 400_000);

  it('is dropped within seconds although it was the master, and its release brings its entries back', async () => {
    expect(await ask('entries')).toBe(1_000);
    await expectDrop();
    await expect.poll(async () => await ask('entries'), POLL).toBeGreaterThan(0);
    const left = await ask('entries');
    expect(left).toBeLessThan(800);
    await sleep(10_000);
    expect(await quarantine('renew')).toMatch(/^0 still quarantined/);

    const releasedAtMs = Date.now();
    expect(await quarantine('release')).toMatch(/^0 released pid/);
    await untilMembers(3);
    await expect.poll(async () => await ask('entries'), POLL).toBe(1_000);
    console.log(`${1_000 - left} stranded entries were back ${Date.now() - releasedAtMs} ms after the release.`);
  });

  it('is dropped if it had hung, is cut off again by a renewal, and after a kill its successor joins', async () => {
    await sh('systemctl kill -s STOP api; sleep 3');
    await expectDrop();
    // Without the rules, a peer connects to the suspended process again, and waits in a busy loop (docs/adr/0019).
    const connections = async () => await sh('ip netns exec peers ss -Htn state established dst 10.9.0.1');
    await sh(
      'nft flush ruleset; ip netns exec peers setsid bash -c "exec 3<>/dev/tcp/10.9.0.1/5701; cat <&3" >/dev/null 2>&1 &',
    );
    await expect.poll(connections, POLL).not.toBe('');
    expect(await quarantine('renew')).toMatch(/^0 still quarantined/);
    expect(await connections()).toBe('');

    expect(await send('kill-member')).toMatch(/^0 killed pid/);
    await expect.poll(async () => await send('start-member'), POLL).toMatch(/^0 started/);
    await untilMembers(3);
  });
});
