/** The text that a search prints. */
import { describeMeanLoss } from './mean-loss.ts';
import { type Outcome, WORLDS } from './play.ts';
import { printStory } from './print.ts';
import type { Tally, Verdicts } from './tally.ts';

const NUMBERS_SHOWN = 4;

const percent = (count: number, of: number): string => `${((100 * count) / Math.max(1, of)).toFixed(1)} %`;

export const progressLine = ({ stories, verdicts, classes, failingClasses }: Tally, seconds: number): string =>
  `  ${Math.round(seconds)} s: ${stories} stories, ${verdicts.worse} worse than without Quorate, ${classes.length} classes, ${failingClasses.length} failing`;

/** A story, ready to be pasted, below comments that say what happens in it. */
export const describeStory = (name: string, { story, line, findings }: Outcome): string => {
  const comments = [
    ...line.split(' | ').slice(1, 5),
    ...findings.map((each) => `${each.standing}, ${each.name}: ${each.detail}`),
  ];
  return `${comments.join('\n').replaceAll(/^/gm, '// ')}\n${printStory(name, story)}`;
};

/** Aligns the first column left and the others right, and adds an empty line. */
export const table = (rows: readonly (readonly string[])[]): readonly string[] => {
  const widthOf = (column: number): number => Math.max(...rows.map((row) => row[column]!.length));
  const pad = (cell: string, column: number): string =>
    column === 0 ? cell.padEnd(widthOf(0)) : cell.padStart(widthOf(column));
  return [...rows.map((row) => row.map(pad).join('  ')), ''];
};

const verdictRow = ([name, verdicts]: readonly [string, Verdicts]): readonly string[] => {
  const counts = [verdicts.worse, verdicts.equal, verdicts.better, verdicts.incomparable];
  const stories = counts.reduce((sum, count) => sum + count);
  return [name, `${stories}`, ...counts.map((count) => percent(count, stories))];
};

const WORLD_NAMES = { quorate: 'With Quorate', twin: 'Without', elbTwin: 'Without, ELB health checks' };

const twinLines = ({ elbTwin, costs }: Tally): readonly string[] => [
  ...table([
    ['Against ELB health checks', 'Stories', 'Worse', 'Equal', 'Better', 'Incomparable'],
    ...Object.entries(elbTwin.byFault)
      .toSorted(([a, one], [b, other]) => other.worse - one.worse || a.localeCompare(b))
      .map(verdictRow),
    verdictRow(['All faults', elbTwin.verdicts]),
  ]),
  ...table([
    [
      `Means of ${costs.stories} comparable stories`,
      'With a loss',
      'Destroyed',
      'Logged out',
      'Logouts undone',
      'Writes lost',
      'Failed seconds',
    ],
    ...WORLDS.map((world) => [
      WORLD_NAMES[world],
      `${costs[world].storiesWithLoss}`,
      ...(['lostShare', 'loggedOutShare', 'undoneLogouts', 'lostWrites'] as const).map((measure) =>
        percent(costs[world][measure], costs.stories),
      ),
      (costs[world].failedSeconds / Math.max(1, costs.stories)).toFixed(1),
    ]),
  ]),
];

const rateLines = ({ classes, stories, known }: Tally): readonly string[] => {
  const rows = classes.map(({ name, standing, stories: numbers }) => [
    `${standing.padEnd(9)}  ${name}`,
    `${numbers.length}`,
    percent(numbers.length, stories),
    known === undefined ? 'none' : percent(known.classes[name] ?? 0, known.stories),
    numbers.slice(0, NUMBERS_SHOWN).join(' '),
  ]);
  return rows.length === 0 ? [] : table([['Class', 'Stories', 'Rate', 'Known rate', 'First numbers'], ...rows]);
};

export const summaryLines = (tally: Tally, seconds: number): readonly string[] => {
  const { stories, ticks, ordinary, verdicts, lossPages, losses, meanLoss } = tally;
  const shares = Object.entries(verdicts).map(([verdict, count]) => `${percent(count, ordinary)} ${verdict}`);
  return [
    ...(ordinary > 0 ? twinLines(tally) : []),
    ...rateLines(tally),
    `${stories} stories and ${ticks} ticks in ${Math.round(seconds)} s: ${(stories / seconds).toFixed(1)} stories a second.`,
    ...(ordinary === 0
      ? []
      : [
          `${ordinary} ordinary stories, compared with doing nothing: ${shares.join(', ')}.`,
          `Stories that lose more sessions than their twin: ${tally.losingMore} (${percent(tally.losingMore, ordinary)}).`,
        ]),
    ...(meanLoss.stories > 0 ? [describeMeanLoss(meanLoss)] : []),
    `Losses that were not measured: ${losses.unmeasured} of ${losses.all} (${percent(losses.unmeasured, losses.all)}).`,
    `Pages for lost sessions although none was lost: ${lossPages.needless} of ${lossPages.all} (${percent(lossPages.needless, lossPages.all)}).`,
  ];
};

export const faultlessLines = (tally: Tally, seconds: number): readonly string[] => [
  ...rateLines(tally),
  `${tally.stories} stories without faults and ${(tally.simulatedMs / 3_600_000).toFixed(1)} simulated hours in ${Math.round(seconds)} s.`,
  `Stories in which Quorate did not leave a working fleet alone: ${tally.withFindings} (${percent(tally.withFindings, tally.stories)}).`,
];
