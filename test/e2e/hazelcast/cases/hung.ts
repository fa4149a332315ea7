/** One of three members hangs, and then resumes. */
import { expect, it } from 'vitest';
import { eventually } from '../cluster.ts';
import { canaryOf, crossingOf, healthOf, memberResponsesOf, viewOf } from '../observer.ts';
import { canaryIs, SOON_MS, type Stage } from '../stage.ts';

export const hungCases = (stage: Stage): void => {
  const { hasClient, observer, all, addresses, first, second, third } = stage;

  it('with one hung member shows that member silent after the handshake, and the others healthy', async () => {
    second().hang();
    const crossings = [crossingOf({ via: first(), to: second() })];
    const seen = await observer().see(all(), { crossings });

    expect(all().map((member) => healthOf(seen, member))).toEqual(['ok', 'silent/answerTimeout', 'ok']);
    expect(memberResponsesOf(seen, second()).tcp.answer).toBe('ok');
    expect(viewOf(seen, first()).toSorted()).toEqual(addresses());
    // Over REST the others may have been asked for the hung member's key, in which case their canaries pause.
    const spared = [first(), third()].map((member) => canaryOf(seen, member));
    const allowed = hasClient ? ['ok', 'ok'] : spared.filter((answer) => answer !== 'silent');
    expect(spared).toEqual(allowed);
    // By REST, an answer that missed the previous round's deadline is reported in this one.
    const later = hasClient ? seen : await observer().see(all());
    expect(canaryOf(later, second())).not.toBe('ok');
    expect(seen.crossings[0]?.answer).toBe(hasClient ? 'silent' : 'none');
  });

  it('works as before when that member resumes', async () => {
    second().resume();
    await eventually(SOON_MS, 'every member answers', async () => {
      const seen = await observer().see(all());
      return all().every((member) => healthOf(seen, member) === 'ok');
    });
    await stage.untilCanaries(all(), canaryIs(stage, 'ok'));
  });
};
