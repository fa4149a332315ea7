/** Real members beside another cluster's member, and in a shutdown that does not end. */
import { describe, expect, it, onTestFinished } from 'vitest';
import { activeGroupState } from '../../../src/core/model/state.ts';
import { type Member, startCluster } from './cluster.ts';
import { actionsIn, lastDiagnoses, startWatcher } from './controller.ts';
import { CLUSTER, PORT, RELEASES, type Release } from './releases.ts';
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
