/** Cases for 4.x and 5.x that need the Hazelcast client. */
import { expect, it } from 'vitest';
import { canaryOf, createClusterProber, healthOf } from '../prober.ts';
import type { ClusterFixture } from '../stage.ts';

export const clientCases = ({ release, all }: ClusterFixture): void => {
  it('has no canary result if the prober uses another cluster name, and every other probe still works', async () => {
    const other = createClusterProber(release, 'another');
    const seen = await other.see(all());
    other.close();

    expect(all().map((member) => canaryOf(seen, member))).toEqual(all().map(() => 'none/notConnected'));
    expect(all().map((member) => healthOf(seen, member))).toEqual(['ok', 'ok', 'ok']);
  });
};
