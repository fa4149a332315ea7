/** Adds up the rows of the grid, decides whether it is green, and says so. */
import { breaksGuarantee, STANDINGS, type Standing } from '../search/classes.ts';
import { describeMeanLoss, type MeanLoss, meanLossOf } from '../search/mean-loss.ts';
import { table } from '../search/report.ts';
import { ACCEPTED_FILE, type AcceptedClass, type Mismatch, type Mismatches, mismatchesOf } from './accepted.ts';
import { patternsOf } from './patterns.ts';
import type { Cost, Row } from './play.ts';

export interface Summary extends Mismatches {
  readonly cells: number;
  /** The cells that are not empty. */
  readonly stories: number;
  readonly classes: readonly { readonly name: string; readonly standing: Standing; readonly stories: number }[];
  readonly means: Readonly<Record<'quorate' | 'twin', Cost>>;
  readonly meanLoss: MeanLoss;
  readonly isGreen: boolean;
}

const meanOf = (costs: readonly Cost[]): Cost => {
  const of = (key: keyof Cost): number => costs.reduce((sum, each) => sum + each[key], 0) / Math.max(1, costs.length);
  return { failedS: of('failedS'), outageS: of('outageS'), destroyedShare: of('destroyedShare') };
};

export const summaryOf = (rows: readonly Row[], accepted: readonly AcceptedClass[]): Summary => {
  const stories = rows.flatMap(({ story }) => story ?? []);
  const byClass = Map.groupBy(
    rows.flatMap(({ findings }) => findings),
    ({ name }) => name,
  );
  const classes = [...byClass]
    .map(([name, found]) => ({ name, standing: found[0]!.standing, stories: found.length }))
    .toSorted((a, b) => STANDINGS.indexOf(a.standing) - STANDINGS.indexOf(b.standing) || b.stories - a.stories);
  const { unlisted, outdated } = mismatchesOf(rows, accepted);
  const meanLoss = meanLossOf(stories.flatMap(({ losses }) => losses ?? []));
  return {
    cells: rows.length,
    stories: stories.length,
    classes,
    means: { quorate: meanOf(stories.map(({ quorate }) => quorate)), twin: meanOf(stories.map(({ twin }) => twin)) },
    meanLoss,
    unlisted,
    outdated,
    isGreen: unlisted.length === 0 && outdated.length === 0 && !meanLoss.isWorse,
  };
};

const classLines = ({ classes, unlisted }: Summary): readonly string[] =>
  table([
    ['Finding', 'Stories', 'Not accepted'],
    ...classes.map((each) => [
      each.name,
      `${each.stories}`,
      breaksGuarantee(each) ? `${unlisted.filter(({ name }) => name === each.name).length}` : 'no gate',
    ]),
  ]);

const meanLines = ({ stories, means }: Summary): readonly string[] => {
  const row = (world: string, { failedS, outageS, destroyedShare }: Cost): readonly string[] => [
    world,
    `${failedS.toFixed(2)} s`,
    `${outageS.toFixed(1)} s`,
    `${(100 * destroyedShare).toFixed(2)} %`,
  ];
  return table([
    [`Means of ${stories} stories`, 'Failed requests', 'Outage', 'Destroyed'],
    row('With Quorate', means.quorate),
    row('Without', means.twin),
  ]);
};

const patternLines = (same: readonly Mismatch[]): readonly string[] =>
  patternsOf(same.map(({ story }) => story)).map((pattern) => `    ${pattern}`);

const failureLines = ({ unlisted, outdated, meanLoss }: Summary): readonly string[] => [
  ...[...Map.groupBy(unlisted, ({ name }) => name)].flatMap(([name, same]) => [
    `Not accepted: ${name}, in these stories:`,
    ...patternLines(same),
    `  For example: ${same[0]!.detail}`,
    `  To play that one: npm run test:grid -- --only '${same[0]!.story}'`,
  ]),
  ...(unlisted.length > 0 ? ['Fix the cause. test/simulation/README.md, "The grid", says what may be accepted.'] : []),
  ...[...Map.groupBy(outdated, ({ name }) => name)].flatMap(([name, same]) => [
    `No longer found: ${name}, in these stories:`,
    ...patternLines(same),
  ]),
  ...(outdated.length > 0 ? [`To remove them from ${ACCEPTED_FILE}, repeat the command with --prune.`] : []),
  ...(meanLoss.isWorse ? ['With ELB health checks or a deployment, the mean loss is higher with Quorate.'] : []),
];

export const summaryLines = (summary: Summary): readonly string[] => [
  ...(summary.classes.length > 0 ? classLines(summary) : []),
  ...meanLines(summary),
  ...(summary.meanLoss.stories > 0 ? [describeMeanLoss(summary.meanLoss), ''] : []),
  ...failureLines(summary),
];
