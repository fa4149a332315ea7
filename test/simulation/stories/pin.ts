import { describe, expect, it } from 'vitest';
import { describeBreach } from '../../../lab/user-judge/view.ts';
import { classify } from '../search/classes.ts';
import { type Judged, judge, type Rule } from '../search/findings.ts';
import { failuresOf } from '../world/drive.ts';
import { lineOf } from './line.ts';
import { isSelected, pinnedLineOf, pinnedTraceOf } from './sample.ts';
import type { Story } from './story.ts';
import { traceOf } from './trace.ts';

const ABOUT_WHOLE_STORY: readonly Rule[] = ['worse', 'not-recovered', 'left-over', 'unended', 'lost-sessions'];
const HINT = 'after an intended change, run `npm run test:decisions -- -u` and give the reason in the commit';

/** What the judges find in a story, apart from the trade-offs of the manual. */
const findingsOf = (judged: Judged): readonly string[] => {
  const isExcused = classify(judged).some(({ standing }) => standing === 'trade-off');
  const whole = judged.findings.filter(
    ({ rule }) => ABOUT_WHOLE_STORY.includes(rule) && (!isExcused || rule === 'unended'),
  );
  return [...whole.map(({ rule, detail }) => `${rule}: ${detail}`), ...failuresOf(judged.played).map(describeBreach)];
};

/** Runs each story through the real controller loop, and compares the results with pinned/FILE.txt and traces/FILE.txt. */
export const pin = (file: string, stories: readonly Story[]): void => {
  const selected = stories.filter(({ name }) => isSelected(file, name));
  const lines = new Map(stories.map(({ name }) => [name, pinnedLineOf(file, name)]));
  const traces = new Map(stories.map(({ name }) => [name, pinnedTraceOf(file, name)]));

  describe(`${selected.length} of ${stories.length} stories (${HINT})`, () => {
    it.each(selected.map(({ name, script }) => [name, script] as const))('%s', async (name, script) => {
      const judged = await judge({ ...script, skipsCalmTicks: true });
      const { played, comparison } = judged;
      const line = `${lineOf(name, played)}${comparison === null ? '' : ` | ${comparison.verdict} with Quorate`}`;
      const trace = traceOf(name, played);
      lines.set(name, line);
      traces.set(name, trace);

      const isUpdating = expect.getState().snapshotState.snapshotUpdateState === 'all';
      const pinned = isUpdating ? [line, trace] : [pinnedLineOf(file, name), pinnedTraceOf(file, name)];
      expect.soft(findingsOf(judged)).toEqual([]);
      expect(`${line}\n${trace}`).toBe(pinned.join('\n'));
    });

    // With `-u`, this test writes the files. Otherwise it finds the pins of stories that were removed.
    it('are all that is pinned', async () => {
      await expect(`${[...lines.values()].join('\n')}\n`).toMatchFileSnapshot(`pinned/${file}.txt`);
      await expect(`${[...traces.values()].join('\n\n')}\n`).toMatchFileSnapshot(`traces/${file}.txt`);
    });
  });
};
