/** Without memory metrics, Quorate asks the hosts of healthy members how full their memory is. */
import { describe, expect, it } from 'vitest';
import { activeGroupState } from '../../../src/core/model/state.ts';
import { actionsOf, play } from '../stories/play.ts';
import { hostsSay, reporting } from '../stories/reporting.ts';

/** Watches a healthy fleet, whose hosts report `words`. Slow ticks keep the long stories cheap. */
const watch = async (minutes: number, words: (s: number) => string) =>
  await play(
    minutes,
    { failover: 'tell', policy: { tickEveryMs: 5_000 }, calmMs: Infinity, ...reporting(hostsSay(words)) },
    [],
  );

describe('a healthy member without memory metrics', () => {
  it('has its host queried for its backups at once, and then every five minutes', async () => {
    const askedAtS: number[] = [];
    const { state } = await watch(16, (s) => {
      askedAtS.push(s);
      return 'running classes=5000';
    });
    expect(new Set(askedAtS.map((s) => Math.round(s / 60)))).toEqual(new Set([0, 5, 10, 15]));
    expect(activeGroupState(state!).nodes['i-3']?.filling?.classes[0]?.full).toBe(5_000);
    expect(state?.asked).toBeUndefined();
  });

  it('is replaced gracefully before it runs out of memory', async () => {
    const { reports } = await watch(166, (s) => `running classes=${3_000 + Math.round(s / 2)}`);
    const first = reports.find(({ plan }) => plan.kind === 'act');
    expect(first?.plan).toMatchObject({ reason: expect.stringMatching(/gracefully \(runs out of Metaspace in /) });
  });

  it('is never killed on that report alone', async () => {
    expect(actionsOf(await watch(30, () => 'exhausted'))).toEqual([]);
  });
});
