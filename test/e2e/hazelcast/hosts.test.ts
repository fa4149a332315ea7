/** Real members beside another cluster's member, and in a shutdown that does not end. */
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it, onTestFinished } from 'vitest';
import { activeGroupState } from '../../../src/core/model/state.ts';
import { type Member, startCluster } from './cluster.ts';
import { actionsIn, lastDiagnoses, startWatcher } from './controller.ts';
import { CLUSTER, PORT, RELEASES, type Release, withoutRest } from './releases.ts';
import { isMissing } from './selection.ts';

const newest = RELEASES.at(-1) as Release;
/** The second octet of the members' loopback addresses (127.x.0.0/16). */
const NET = 150;

const start = async (release: Release, net: number) => {
  const cluster = await startCluster(release, net);
  const watcher = await startWatcher(release, cluster.members);
  onTestFinished(async () => {
    await watcher.close();
    await cluster.stop();
  });
  const members = cluster.members as [Member, Member, Member];
  await members[0].tell('use', 'used');
  expect(actionsIn(await watcher.watch(40))).toEqual([]);
  return { watcher, members };
};

describe.skipIf(isMissing)('a host that also runs a member of another cluster', { timeout: 300_000 }, () => {
  it('has only our member probed, before and after that has crashed', async () => {
    const { watcher, members } = await start(newest, NET);
    const [first] = members;
    const other = (own: string): string =>
      newest
        .config(own, [own])
        .replace(CLUSTER, 'other')
        .replace(`>${PORT}<`, `>${PORT + 1}<`);
    const neighbour = await startCluster({ ...newest, hasRest: false, config: other }, NET, { size: 1, heapMb: 160 });
    onTestFinished(async () => await neighbour.stop());

    await first.kill();
    const down = await watcher.watch(4);
    const addresses = members.map(({ address }) => address);
    await first.startAgain(newest.config(first.address, addresses));
    const back = await watcher.watch(40);

    const ports = [...down, ...back].map(({ state }) => activeGroupState(state).nodes['i-1']?.answered.port ?? 0);
    expect([new Set(ports), actionsIn(back).includes('kill')]).toEqual([new Set([0]), false]);
    expect(lastDiagnoses(back).map(({ condition }) => condition)).toEqual(['Healthy', 'Healthy', 'Healthy']);
  });
});

describe.skipIf(isMissing).each([
  ['5.x with REST', newest, NET + 1],
  ['5.x without REST', withoutRest(newest), NET + 2],
  ['4.x without REST', withoutRest(RELEASES.find(({ line }) => line === '4.x') as Release), NET + 3],
])('a member of %s whose shutdown waits for migrations', { timeout: 300_000 }, (_name, release, net) => {
  it('is drained, and is killed only once a whole stop has passed without progress', async () => {
    const { watcher, members } = await start(release, net);
    for (const member of members) await member.tell('pause', 'paused');
    members[2].tell('leave', 'left').catch(() => {});
    // Without REST, the state is read every 5 s of real time.
    await sleep(5_500);

    const waiting = await watcher.watch(110);
    expect(lastDiagnoses(waiting).map(({ condition }) => condition)).toEqual(['Healthy', 'Healthy', 'Retiring']);
    expect(actionsIn(waiting.slice(0, 20))).toContain('deregister');
    expect(actionsIn(waiting)).not.toContain('kill');

    const later = await watcher.watch(30);
    expect(later.map(({ nodes }) => nodes[2]?.condition)).toContain('Zombie');
    expect(actionsIn(later)).toContain('kill');
  });
});
