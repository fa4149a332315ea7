/** The text that a search prints. */
import type { Outcome } from './play.ts';
import { printStory } from './print.ts';
import { type FoundClass, PAGE_BUDGET, type Tally } from './tally.ts';
import { TRADE_OFF_BUDGET } from './trade-offs.ts';

const NUMBERS_SHOWN = 4;

const percent = (count: number, of: number): string => `${((100 * count) / Math.max(1, of)).toFixed(1)} %`;

export const progressLine = ({ stories, verdicts, classes, newClasses }: Tally, seconds: number): string =>
  `  ${Math.round(seconds)} s: ${stories} stories, ${verdicts.worse} worse than without Quorate, ${classes.length} classes, ${newClasses.length} new`;

/** A story, ready to be pasted, below comments that say what happens in it. */
export const describeStory = (name: string, { story, line, findings }: Outcome): string => {
  const comments = [
    ...line.split(' | ').slice(1, 5),
    ...findings.map((each) => `${each.standing}, ${each.name}: ${each.detail}`),
  ];
  return `${comments.join('\n').replaceAll(/^/gm, '// ')}\n${printStory(name, story)}`;
};

export const summaryLines = (tally: Tally, seconds: number): readonly string[] => {
  const { stories, ticks, ordinary, verdicts, excused, classes } = tally;
  const width = Math.max('Class'.length, ...classes.map(({ name }) => name.length));
  const row = (standing: string, name: string, ...figures: readonly string[]): string =>
    [standing.padEnd(9), name.padEnd(width), ...figures.map((each) => each.padStart(11))].join('  ');
  const rowOf = (found: FoundClass): string => {
    const { length } = found.stories;
    const figures = [`${length}`, percent(length, stories), percent(found.ordinary, ordinary)];
    return `${row(found.standing, found.name, ...figures)}  ${found.stories.slice(0, NUMBERS_SHOWN).join(' ')}`;
  };
  const shares = Object.entries(verdicts).map(([verdict, count]) => `${percent(count, ordinary)} ${verdict}`);
  return [
    ...(classes.length > 0
      ? [`${row('', 'Class', 'Stories', 'Of all', 'Of ordinary')}  First numbers`, ...classes.map(rowOf), '']
      : []),
    `${stories} stories and ${ticks} ticks in ${Math.round(seconds)} s: ${(stories / seconds).toFixed(1)} stories a second.`,
    `${ordinary} ordinary stories, compared with doing nothing: ${shares.join(', ')}.`,
    `Stories that lose more sessions than their twin: ${tally.losingMore} (${percent(tally.losingMore, ordinary)}).`,
    `Trade-offs excuse ${percent(excused, ordinary)} of the ordinary stories; the budget is ${100 * TRADE_OFF_BUDGET} %.`,
    `${percent(tally.overpaged, ordinary)} have a needless or repeated page; the budget is ${100 * PAGE_BUDGET} %.`,
  ];
};
