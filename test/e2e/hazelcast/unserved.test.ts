/**
 * Tests the detection of data that a cluster cannot serve although every member of the group is healthy. The members
 * are real, and their REST API is disabled.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { UnservedData } from '../../../src/core/model/observed/probes.ts';
import { probeResultsOf } from '../../../src/prober/evaluate/results.ts';
import { type Cluster, eventually, type Member, startCluster } from './cluster.ts';
import { startWatcher } from './controller.ts';
import { type ClusterProber, createClusterProber } from './prober.ts';
import { RELEASES, type Release, withElements, withoutRest } from './releases.ts';
import { isMissing, selectedClientReleases, selectedReleases } from './selection.ts';
import { SOON_MS, useClusterFixture } from './stage.ts';

/** The second octet of each cluster's loopback addresses (127.x.0.0/16). */
const NET = { lite: 130, protected: 140, unreadable: 150 };
const ROUND_MS = 250;
/** Twice the time for which reads must fail before the prober reports data as unserved (`CONFIRM_MS`). */
const STEADY_MS = 4_000;

type UnservedResult = UnservedData | undefined;

/** The distinct results of all rounds during `work`, and for STEADY_MS after it. */
const resultsOf = async (
  observer: ClusterProber,
  group: readonly Member[],
  work: Promise<unknown> = Promise.resolve(),
): Promise<readonly UnservedResult[]> => {
  const results = new Map<string, UnservedResult>();
  const over = new AbortController();
  const watched = work.then(async () => await sleep(STEADY_MS)).finally(() => over.abort());
  while (!over.signal.aborted) {
    const { unserved } = await observer.see(group);
    results.set(JSON.stringify(unserved), unserved);
    await sleep(ROUND_MS);
  }
  await watched;
  return [...results.values()];
};

const untilCause = async (
  observer: ClusterProber,
  group: readonly Member[],
  cause: UnservedData['cause'] | undefined,
): Promise<void> =>
  await eventually(SOON_MS, `the cause is ${cause}`, async () => (await observer.see(group)).unserved?.cause === cause);

const verdictsOf = async (observer: ClusterProber, group: readonly Member[]): Promise<string[]> =>
  Object.values(probeResultsOf((await observer.see(group)).sights, {})).map(({ judgement }) => judgement.says);

const withLiteFirst = (release: Release): Release => ({
  ...release,
  config: (own, all) =>
    (own === all[0] ? withElements(release, '<lite-member enabled="true"/>') : release).config(own, all),
});

const HALF = expect.closeTo(0.5, 1);

describe.skipIf(isMissing).each(selectedClientReleases([]))(
  'a lite member of $version whose data members are outside the group',
  (plain) => {
    const release = withLiteFirst(withoutRest(plain));
    const { observer, addresses, first, second, third } = useClusterFixture(
      release,
      NET.lite + RELEASES.indexOf(plain),
    );
    const startAgain = async (member: Member): Promise<void> =>
      await member.startAgain(release.config(member.address, addresses()));

    it('is healthy, and its data is served', async () => {
      expect(await resultsOf(observer(), [first()])).toEqual([undefined]);
      expect(await verdictsOf(observer(), [first()])).toEqual(['works']);
    });

    it("reports a hung owner's share as unserved in every round, unless that owner is in the group", async () => {
      const inGroup = createClusterProber(release);
      third().hang();
      await untilCause(observer(), [first()], 'outsideOwner');
      expect(await resultsOf(observer(), [first()])).toEqual([
        { cause: 'outsideOwner', share: HALF, names: [third().address] },
      ]);
      expect(await verdictsOf(observer(), [first()])).toEqual(['works']);
      expect((await observer().see([first()], { isLast: true })).unserved).toBeUndefined();
      expect(await resultsOf(inGroup, [first(), third()])).toEqual([undefined]);
      inGroup.close();
      third().resume();
      await untilCause(observer(), [first()], undefined);
    });

    it('keeps serving its data through a crash, a join and a graceful stop', async () => {
      const restarts = async (): Promise<void> => {
        await startAgain(third());
        await sleep(STEADY_MS);
        await second().tell('leave', 'left');
        await startAgain(second());
      };
      expect(await resultsOf(observer(), [first()], restarts())).toEqual([undefined]);
    });

    it('reports all data as unserved without data members, also to a prober that starts afterwards', async () => {
      await Promise.all([second().kill(), third().kill()]);
      const late = createClusterProber(release);
      for (const each of [observer(), late]) {
        await untilCause(each, [first()], 'noOwner');
        expect(await resultsOf(each, [first()])).toEqual([{ cause: 'noOwner', share: 1, names: [] }]);
        expect(await verdictsOf(each, [first()])).toEqual(['works']);
      }
      late.close();
      await Promise.all([startAgain(second()), startAgain(third())]);
      await untilCause(observer(), [first()], undefined);
    });

    it("reports a lost owner's share as unserved while the cluster is frozen", async () => {
      await first().tell('freeze', 'frozen');
      await third().kill();
      await untilCause(observer(), [first()], 'noOwner');
      expect(await resultsOf(observer(), [first()])).toEqual([{ cause: 'noOwner', share: HALF, names: [] }]);
    });
  },
);

const protectedMap = (name: string): string => `
  <map name="${name}">
    <map-store enabled="true"><class-name>quorate.versions.InitializedStore</class-name></map-store>
    <split-brain-protection-ref>three</split-brain-protection-ref>
  </map>`;

const PROTECTION = `
  <split-brain-protection name="three" enabled="true"><minimum-cluster-size>3</minimum-cluster-size></split-brain-protection>
  <map name="default"><split-brain-protection-ref>three</split-brain-protection-ref></map>
  ${protectedMap('sessions')}${protectedMap('unused')}${protectedMap('never-created')}`;

describe.skipIf(isMissing).each(selectedClientReleases([]))(
  'split-brain protection of $version that needs three members',
  (plain) => {
    const release = withElements(withoutRest(plain), PROTECTION);
    const { observer, all, addresses, first, third } = useClusterFixture(
      release,
      NET.protected + RELEASES.indexOf(plain),
    );
    const named = createClusterProber({ ...release, maps: ['sessions', 'never-created'] });
    afterAll(() => named.close());
    const storeCalls = (member: Member): readonly string[] => member.output().match(/store: .*/g) ?? [];

    it('refuses nothing with three members, and no MapStore is called', async () => {
      await eventually(SOON_MS, 'all have joined', async () =>
        Object.values(probeResultsOf((await observer().see(all())).sights, {})).every(
          ({ members }) => members?.length === 3,
        ),
      );
      await first().tell('open', 'opened');
      const before = all().map(storeCalls);
      expect(before.flat()).toContain('store: loadAllKeys');
      expect(await resultsOf(named, all())).toEqual([undefined]);
      expect(all().map(storeCalls)).toEqual(before);
    });

    it('refuses the session map in every round with two members, which stay healthy', async () => {
      await third().kill();
      await untilCause(named, all(), 'refused');
      expect(await resultsOf(named, all())).toEqual([{ cause: 'refused', share: 1, names: ['sessions'] }]);
      expect(await verdictsOf(named, all())).toEqual(['works', 'works', 'fails']);
    });

    it('is detected on the default map configuration if the fleets file names no map', async () => {
      await untilCause(observer(), all(), 'refused');
      expect((await observer().see(all())).unserved?.names).toEqual(['default']);
    });

    it('has no map created or loaded by the prober, even while reads are refused', async () => {
      await first().tell('maps', 'listed');
      expect(first().output()).toContain(
        'created [sessions, unused], configured [quorate-canary, sessions], stored [sessions]',
      );
      expect(storeCalls(first()).filter((call) => call.includes('init'))).toEqual(['store: init sessions']);
    });

    it('initializes the MapStore of a named map that was created but never used, and loads nothing', async () => {
      const early = createClusterProber({ ...release, maps: ['unused'] });
      const { length } = storeCalls(first());
      await untilCause(early, all(), 'refused');
      early.close();
      expect(storeCalls(first()).slice(length)).toEqual(['store: init unused']);
    });

    it('refuses nothing once the third member is back', async () => {
      await third().startAgain(release.config(third().address, addresses()));
      await untilCause(named, all(), undefined);
    });
  },
);

describe.skipIf(isMissing).each(selectedReleases([]).filter(({ line }) => line === '3.x'))(
  'members of $version that cannot be read',
  (plain) => {
    const release: Release = {
      ...plain,
      hasRest: false,
      config: (own, all) => plain.config(own, all).replace(/<rest-api.*<\/rest-api>/, ''),
    };
    let cluster: Cluster;
    beforeAll(async () => {
      cluster = await startCluster(release, NET.unreadable);
      return async () => await cluster.stop();
    });

    it('have their applications checked, whether they run or hang', async () => {
      const watcher = await startWatcher(release, cluster.members);
      cluster.members[2]?.hang();
      const { sights, unserved } = await watcher.observer.see(cluster.members);
      await watcher.close();
      const findings = Object.values(probeResultsOf(sights, {}));
      expect(findings.map(({ judgement }) => judgement.says)).toEqual(['unreadable', 'unreadable', 'fails']);
      expect(findings.map(({ application }) => application.answer)).toEqual(['ok', 'ok', 'ok']);
      expect(unserved).toBeUndefined();
    });
  },
);
