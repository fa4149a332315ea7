import { describe, expect, it } from 'vitest';
import type { Story } from '../stories/story.ts';
import { classify } from './classes.ts';
import { judge } from './findings.ts';
import { OPEN_CLASSES } from './open-classes.ts';
import { TRADE_OFFS } from './trade-offs.ts';

const classesIn = async ({ script }: Story) =>
  classify(await judge(script)).map(({ standing, name }) => `${standing} ${name}`);

describe('an open class still happens in its story; once it is fixed, delete it from open-classes.ts', () => {
  it.each(OPEN_CLASSES.map((each) => [`${each.rule}: ${each.story.name}`, each.story] as const))(
    '%s',
    async (name, story) => {
      expect(await classesIn(story)).toContain(`open ${name}`);
    },
  );
});

describe('a trade-off still happens in its story', () => {
  it.each(TRADE_OFFS.map(({ story }) => [story.name, story] as const))('%s', async (name, story) => {
    expect(await classesIn(story)).toContain(`trade-off worse: ${name}`);
  });
});

it('no trade-off excuses the story of an open class, so that a fault that returns is found again', async () => {
  const excused = [];
  for (const { story } of OPEN_CLASSES.filter(({ rule }) => rule === 'worse')) {
    const judged = await judge(story.script);
    excused.push(...TRADE_OFFS.filter(({ holds }) => holds(judged)).map((each) => `${each.story.name}: ${story.name}`));
  }
  expect(excused).toEqual([]);
});

it('there are at most five trade-offs', () => {
  expect(TRADE_OFFS.length).toBeLessThanOrEqual(5);
});
