import { describe, expect, it } from 'vitest';
import { describeBreach } from '../../../lab/user-judge/view.ts';
import { classify } from '../search/classes.ts';
import { judge, type Rule } from '../search/findings.ts';
import { failuresOf } from '../world/drive.ts';
import { lineOf } from './line.ts';
import { isSelected, pinnedLineOf } from './sample.ts';
import type { Story } from './story.ts';

const ABOUT_WHOLE_STORY: readonly Rule[] = ['worse', 'not-recovered', 'left-over'];

/** Runs the stories through the real controller loop, and compares the results with pinned/FILE.txt. */
export const pin = (file: string, stories: readonly Story[]): void => {
  const played = stories.filter(({ name }) => isSelected(file, name));

  describe(`${played.length} of ${stories.length} stories`, () => {
    const unknown: string[] = [];

    it('match their pins; if the change is intended, run `npm run test:decisions -- -u` and give the reason in the commit', async () => {
      const lines = new Map(stories.map(({ name }) => [name, pinnedLineOf(file, name)]));
      for (const { name, script } of played) {
        const judged = await judge({ ...script, skipsCalmTicks: true });
        const { played: result, comparison } = judged;
        lines.set(name, `${lineOf(name, result)}${comparison === null ? '' : ` | ${comparison.verdict} with Quorate`}`);
        const isExcused = classify(judged).some(({ standing }) => standing === 'trade-off');
        const whole = judged.findings.filter(({ rule }) => ABOUT_WHOLE_STORY.includes(rule) && !isExcused);
        unknown.push(...whole.map(({ rule, detail }) => `${name}: ${rule}: ${detail}`));
        const failures = failuresOf(result);
        unknown.push(...failures.map((each) => `${name}: ${describeBreach(each)}`));
      }
      await expect(`${[...lines.values()].join('\n')}\n`).toMatchFileSnapshot(`pinned/${file}.txt`);
    });

    it('have no failure but the trade-offs of the manual', () => {
      expect(unknown).toEqual([]);
    });
  });
};
