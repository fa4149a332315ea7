/** Three healthy members, on every release line. */
import { expect, it } from 'vitest';
import { eventually } from '../cluster.ts';
import { crossingOf, healthOf, memberResponsesOf, viewOf } from '../prober.ts';
import { type ClusterFixture, expectedCanary, SOON_MS } from '../stage.ts';

export const healthyCases = (stage: ClusterFixture): void => {
  const { release, observer, all, addresses, first, second, third } = stage;

  it('is healthy, and every member lists the same members in the same order', async () => {
    const seen = await observer().see(all());

    expect(all().map((member) => healthOf(seen, member))).toEqual(['ok', 'ok', 'ok']);
    expect(memberResponsesOf(seen, first()).health).toMatchObject({
      value: { nodeState: 'ACTIVE', clusterState: 'ACTIVE', clusterSize: 3 },
    });
    expect(viewOf(seen, first()).toSorted()).toEqual(addresses());
    expect(viewOf(seen, second())).toEqual(viewOf(seen, first()));
    expect(viewOf(seen, third())).toEqual(viewOf(seen, first()));
  });

  it('identifies its members by UUID, except on 2.x, which has none', async () => {
    const { view } = memberResponsesOf(await observer().see(all()), first());
    const uuids = view.answer === 'ok' ? view.value.members.map(({ uuid }) => uuid) : [];

    expect(new Set(uuids).size).toBe(release.line === '2.x' ? 1 : 3);
    expect(uuids.every((uuid) => uuid === '')).toBe(release.line === '2.x');
  });

  it('reports that its backups are in sync, if the release supports that', async () => {
    const safe = { answer: 'ok', value: true };
    let backupResults: unknown;
    await eventually(SOON_MS, 'it is safe', async () => {
      const seen = await observer().see(all(), { safety: true });
      backupResults = all().map((member) => memberResponsesOf(seen, member).safe);
      return release.line === '2.x' || !JSON.stringify(backupResults).includes('false');
    });

    expect(backupResults).toMatchObject(release.line === '2.x' ? [null, null, null] : [safe, safe, safe]);
  });

  it('answers the canary on every member, even if the cluster is unused', async () => {
    await stage.untilCanaries(all(), expectedCanary(stage, 'ok'));
  });

  it('has members that reach each other', async () => {
    const pairs = [
      { via: first(), to: second() },
      { via: third(), to: first() },
    ];
    const { crossings } = await observer().see(all(), { crossings: pairs.map(crossingOf) });

    expect(crossings).toEqual(
      pairs.map(({ via, to }) => ({
        via: via.instanceId,
        to: to.instanceId,
        answer: stage.hasClient ? 'ok' : 'none',
      })),
    );
  });
};
