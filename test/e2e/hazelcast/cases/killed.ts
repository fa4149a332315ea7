/** The third member is killed. */
import { expect, it } from 'vitest';
import { eventually } from '../cluster.ts';
import { canaryOf, healthOf, viewOf } from '../prober.ts';
import { type ClusterFixture, expectedCanary, SOON_MS } from '../stage.ts';

export const killedCases = (stage: ClusterFixture): void => {
  const { observer, all, first, second, third } = stage;

  it("drops a killed member from the member list, and that member's host refuses connections", async () => {
    await third().kill();
    await eventually(SOON_MS, 'the others list two', async () => {
      const seen = await observer().see(all());
      return [first(), second()].every((member) => viewOf(seen, member).length === 2);
    });
    await stage.untilCanaries([first(), second()], expectedCanary(stage, 'ok'));
    const seen = await observer().see(all());

    expect(healthOf(seen, third())).toBe('wrong/refused');
    expect(canaryOf(seen, third())).toBe(expectedCanary(stage, 'none/notConnected'));
  });
};
