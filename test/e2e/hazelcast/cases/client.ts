/** What only the client of Hazelcast can tell, of 4.x and 5.x. */
import { expect, it } from 'vitest';
import { canaryOf, createObserver, healthOf } from '../observer.ts';
import type { Stage } from '../stage.ts';

export const clientCases = ({ release, all }: Stage): void => {
  it('with another cluster name takes no canary, and every other probe goes on', async () => {
    const other = createObserver(release, 'another');
    const seen = await other.see(all());
    other.close();

    expect(all().map((member) => canaryOf(seen, member))).toEqual(all().map(() => 'none/notConnected'));
    expect(all().map((member) => healthOf(seen, member))).toEqual(['ok', 'ok', 'ok']);
  });
};
