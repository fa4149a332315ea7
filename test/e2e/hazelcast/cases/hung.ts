/** One of three members hangs, and then resumes. */
import { expect, it } from 'vitest';
import { eventually } from '../cluster.ts';
import { canaryOf, crossingOf, healthOf, memberResponsesOf, viewOf } from '../prober.ts';
import { type ClusterFixture, expectedCanary, SOON_MS } from '../stage.ts';

export const hungCases = (stage: ClusterFixture): void => {
  const { hasClient, observer, all, addresses, first, second, third } = stage;

  it('reports a hung member as silent after the TCP handshake, and the others as healthy', async () => {
    second().hang();
    const crossings = [crossingOf({ via: first(), to: second() })];
    const seen = await observer().see(all(), { crossings });

    expect(all().map((member) => healthOf(seen, member))).toEqual(['ok', 'silent/answerTimeout', 'ok']);
    expect(memberResponsesOf(seen, second()).tcp.answer).toBe('ok');
    expect(viewOf(seen, first()).toSorted()).toEqual(addresses());
    // Over REST, a healthy member's canary read may ask for a key that the hung member owns. That member's canary is
    // then paused, so any result other than `silent` is accepted.
    const peerCanaries = [first(), third()].map((member) => canaryOf(seen, member));
    const allowed = hasClient ? ['ok', 'ok'] : peerCanaries.filter((answer) => answer !== 'silent');
    expect(peerCanaries).toEqual(allowed);
    // Over REST, a response that missed one round's deadline is reported in the next round.
    const later = hasClient ? seen : await observer().see(all());
    expect(canaryOf(later, second())).not.toBe('ok');
    expect(seen.crossings[0]?.answer).toBe(hasClient ? 'silent' : 'none');
  });

  it('recovers when the hung member resumes', async () => {
    second().resume();
    await eventually(SOON_MS, 'every member answers', async () => {
      const seen = await observer().see(all());
      return all().every((member) => healthOf(seen, member) === 'ok');
    });
    await stage.untilCanaries(all(), expectedCanary(stage, 'ok'));
  });
};
