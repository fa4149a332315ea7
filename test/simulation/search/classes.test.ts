import { describe, expect, it } from 'vitest';
import { FAULTS } from '../stories/faults.ts';
import type { Story } from '../stories/story.ts';
import { at } from '../world/faults.ts';
import { classify } from './classes.ts';
import { judge } from './findings.ts';
import { ordinaryStory } from './stories.ts';
import { TRADE_OFFS } from './trade-offs.ts';

const classesIn = async ({ script }: Story) =>
  classify(await judge(script)).map(({ standing, name }) => `${standing} ${name}`);

describe('a trade-off still happens in its story', () => {
  it.each(TRADE_OFFS.map(({ story }) => [story.name, story] as const))('%s', async (name, story) => {
    expect(await classesIn(story)).toContain(`trade-off worse: ${name}`);
  });
});

it.each([
  ['have replaced nobody', FAULTS.gc(2), 'breach worse: loses more sessions'],
  ['have replaced a member', FAULTS.crash(2), 'tolerated worse: luckier twin'],
])('one twin that loses less, where ELB health checks %s', async (_, fault, expected) => {
  const judged = await judge(ordinaryStory('', { hasElbChecks: true, policy: { mode: 'shadow' } }, [fault]).script);
  const classes = classify({
    ...judged,
    comparison: { ...judged.comparison!, by: 'sessions', losesMore: true },
    findings: [{ rule: 'worse', atMs: at(), detail: '' }],
  });
  expect(classes.map(({ standing, name }) => `${standing} ${name}`)).toEqual([expected]);
});

it('there are at most five trade-offs', () => {
  expect(TRADE_OFFS.length).toBeLessThanOrEqual(5);
});
