import { describe, expect, it } from 'vitest';
import type { Story } from '../stories/story.ts';
import { classify } from './classes.ts';
import { judge } from './findings.ts';

import { TRADE_OFFS } from './trade-offs.ts';

const classesIn = async ({ script }: Story) =>
  classify(await judge(script)).map(({ standing, name }) => `${standing} ${name}`);

describe('a trade-off still happens in its story', () => {
  it.each(TRADE_OFFS.map(({ story }) => [story.name, story] as const))('%s', async (name, story) => {
    expect(await classesIn(story)).toContain(`trade-off worse: ${name}`);
  });
});

it('there are at most five trade-offs', () => {
  expect(TRADE_OFFS.length).toBeLessThanOrEqual(5);
});
