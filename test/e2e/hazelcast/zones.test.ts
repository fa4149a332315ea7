/**
 * Tests how many backups real members keep with `ZONE_AWARE` in fewer than three zones. The audit
 * (src/doctor/audit/zones.ts) and the simulator (test/simulation/world/data.ts) rely on the result.
 */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { MapCounts } from '../../../src/core/model/observed/probes.ts';
import { entryCountsOf } from '../../../src/prober/entries/sums.ts';
import { type Cluster, type Member, startCluster } from './cluster.ts';
import { type ClusterProber, createClusterProber, memberResponsesOf } from './prober.ts';
import { type Release, withElements, withProperty } from './releases.ts';
import { isMissing, selectedClientReleases } from './selection.ts';
import { SOON_MS } from './stage.ts';

/** The second octet of the members' loopback addresses (127.x.0.0/16). */
const NET = 138;
const POLLING = { timeout: SOON_MS, interval: 500 };
/** The first zone has enough members for two backups, so only their placement can limit the count. */
const ZONES = ['a', 'a', 'a', 'b'];
const ENTRIES = 1_000;
const ONE_BACKUP: readonly MapCounts[] = [{ name: 'sessions', owned: ENTRIES, backups: ENTRIES, backupCount: 2 }];

/** The attribute is the one that a discovery plugin sets. */
const settingsIn = (zone: string | undefined): string => `
  <partition-group enabled="true" group-type="ZONE_AWARE"/>
  <member-attributes><attribute name="hazelcast.partition.group.zone">${zone}</attribute></member-attributes>
  <map name="default"><backup-count>2</backup-count></map>`;

const inZone = (release: Release, zone: string | undefined): Release =>
  withElements(withProperty(release, 'hazelcast.metrics.collection.frequency', 1), settingsIn(zone));

const inZones = (release: Release): Release => ({
  ...release,
  config: (own, all) => inZone(release, ZONES[all.indexOf(own)]).config(own, all),
});

describe.skipIf(isMissing).each(selectedClientReleases(['5.7.0']))('$version with two backups by zone', (release) => {
  let cluster: Cluster;
  let prober: ClusterProber;

  beforeAll(async () => {
    cluster = await startCluster(inZones(release), NET, { size: ZONES.length, heapMb: 160 });
    prober = createClusterProber(release);
  });
  afterAll(async () => {
    prober?.close();
    await cluster?.stop();
  });

  /** The counts of the first members, measured after they have reported that their backups are in sync. */
  const settledCounts = async (size: number): Promise<readonly MapCounts[] | undefined> => {
    const members = cluster.members.slice(0, size);
    const sinceMs = performance.now();
    const isInSync = async (): Promise<boolean> => {
      const seen = await prober.see(members, { safety: true });
      return members.every((member) => {
        const { view, safe } = memberResponsesOf(seen, member);
        const isCurrent = view.answer === 'ok' && view.value.members.length === size;
        return isCurrent && safe?.answer === 'ok' && safe.value && safe.tookMs <= performance.now() - sinceMs;
      });
    };
    await expect.poll(isInSync, POLLING).toBe(true);
    const inSyncMs = performance.now();
    let maps: readonly MapCounts[] | undefined;
    const isCounted = async (): Promise<boolean> => {
      const askedMs = performance.now();
      const counts = entryCountsOf([await prober.see(members, { entries: true })]);
      maps = counts?.maps;
      return counts?.members.length === size && askedMs - counts.ageMs > inSyncMs;
    };
    await expect.poll(isCounted, POLLING).toBe(true);
    return maps;
  };
  const member = (index: number): Member => cluster.members[index] as Member;

  // The cases share one cluster, because starting it takes most of the time.
  it('keeps exactly one backup in two zones', async () => {
    await member(0).entries(`fill ${ENTRIES} sessions`);
    expect(await settledCounts(4)).toEqual(ONE_BACKUP);
  });

  it('keeps exactly one backup in one zone', async () => {
    await member(3).kill();
    expect(await settledCounts(3)).toEqual(ONE_BACKUP);
  });

  it('loses no entry when a member of the only zone is killed', async () => {
    await member(2).kill();
    expect(await settledCounts(2)).toEqual(ONE_BACKUP);
  });

  it('gives the existing entries their second backup once there are three zones', async () => {
    const addresses = cluster.members.map(({ address }) => address);
    const startIn = async (zone: string, each: Member): Promise<void> =>
      await each.startAgain(inZone(release, zone).config(each.address, addresses));
    await Promise.all([startIn('b', member(2)), startIn('c', member(3))]);
    expect(await settledCounts(4)).toEqual([{ ...ONE_BACKUP[0], backups: 2 * ENTRIES }]);
  });
});
