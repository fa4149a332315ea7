/** Tests the entry counts in the metrics of real members. */
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { entryCountsOf } from '../../../src/prober/entries/sums.ts';
import { withElements, withoutRest, withProperty } from './releases.ts';
import { isMissing, selectedClientReleases } from './selection.ts';
import { type ClusterFixture, SOON_MS, useClusterFixture } from './stage.ts';

/** The second octet of the members' loopback addresses (127.x.0.0/16). */
const NET = 134;
const POLLING = { timeout: SOON_MS, interval: 500 };

const backups = (count: number): string => `<map name="default"><backup-count>${count}</backup-count></map>`;

const count = async ({ observer, all }: ClusterFixture) => {
  const entries = entryCountsOf([await observer().see(all(), { entries: true, safety: true })]);
  return entries?.members.length === 3 ? entries.maps : [];
};

describe.skipIf(isMissing).each(selectedClientReleases(['5.7.0']))('the entry counts of $version', (release) => {
  describe('with REST off', () => {
    const stage = useClusterFixture(withElements(withoutRest(release), backups(1)), NET);

    it('show the backup count in effect, if code has changed it after the first use', async () => {
      await stage.untilCanaries(stage.all(), 'ok');
      await stage.first().entries('fill 3000 sessions');
      for (const member of stage.all()) await member.entries('backups 2');
      await stage.first().entries('fill 100 later');
      const maps = [
        { name: 'sessions', owned: 3_000, backups: 3_000, backupCount: 1 },
        { name: 'later', owned: 100, backups: 200, backupCount: 2 },
      ];
      await expect.poll(async () => await count(stage), POLLING).toEqual(maps);
      // The members have no newer measurement yet.
      expect(await count(stage)).toEqual(maps);
      expect(entryCountsOf([await stage.observer().see(stage.all(), { entries: false })])).toBeUndefined();
    });
  });

  describe('with the metrics of data structures off', () => {
    const stage = useClusterFixture(withProperty(release, 'hazelcast.metrics.datastructures.enabled', false), NET + 2);

    it('are unknown, although the members report other metrics', async () => {
      await stage.untilCanaries(stage.all(), 'ok');
      await stage.first().entries('fill 3000 sessions');
      // Members measure every 5 s.
      for (let round = 0; round < 12; round += 1) {
        expect(entryCountsOf([await stage.observer().see(stage.all(), { entries: true })])).toBeUndefined();
        await sleep(1_000);
      }
    });
  });

  describe('with REST on', () => {
    const stage = useClusterFixture(withElements(release, backups(1)), NET + 1);

    it('show the missing copies after the backup count was raised', async () => {
      await stage.first().entries('fill 3000 sessions');
      for (const member of stage.all()) await member.entries('raise 2 sessions');
      // Only the entries that are written again get a second backup.
      await stage.first().entries('fill 1000 sessions');
      await expect
        .poll(async () => await count(stage), POLLING)
        .toEqual([{ name: 'sessions', owned: 3_000, backups: 4_000, backupCount: 2 }]);
    });
  });
});
