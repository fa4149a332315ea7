/**
 * Draws the comparison tables as SVG. The faults are grouped by verdict, and each has a bar for each column, both for the
 * failed requests and for the time until all members serve again. Pure.
 */
import { TUNING } from '../../../lab/hosts/tuning.ts';
import { DEFAULT_PER_SECOND, DEFAULT_USERS } from '../../../lab/traffic/clients/clients.ts';
import { thousands } from '../figures.ts';
import type { PlayedRun } from '../report.ts';
import { type Cell, cellOf } from './cells.ts';
import { failuresLabelOf, type Label, recoveryLabelOf } from './chart-labels.ts';
import { type Comparison, comparisonOf, type Verdict } from './comparison.ts';
import { COLUMNS, ROWS, type Row, WATCH_S } from './layout.ts';

// All sizes are in px. GitHub scales the chart down slightly, to the width of its page.
const WIDTH = 900;
const MARGIN = 16;
/** Where the bars of each figure begin, and how long they can be. The rest is room for the longest label. */
const FAILURES = { left: 208, most: 120 } as const;
const RECOVERY = { left: 670, most: 60 } as const;
const BAR_HEIGHT = 12;
const BAR_STEP = 13;
/** From the top of a bar to the baseline of its label. */
const BASELINE = 10;
const LINE_HEIGHT = 18;
const GAP = 8;
const HEADING = 'font-size="15" font-weight="bold"';
const MUTED = 'fill="#59636e"';
const WARNING = 'fill="#a40e26"';

/** In the order of `COLUMNS`. The fills differ in brightness too, for readers who cannot tell the hues apart. */
const SERIES = [
  { fill: '#d0d7de', name: "Hazelcast's defaults", left: MARGIN },
  { fill: '#8c959f', name: `Tuned alone: good settings, and a heartbeat timeout of ${TUNING.heartbeatS} s`, left: 160 },
  { fill: '#0550ae', name: 'Good settings with Quorate', left: 530 },
] as const;

interface Fault extends Comparison {
  readonly row: Row;
  /** In the order of `COLUMNS`. */
  readonly cells: readonly (Cell | undefined)[];
}

/** A strip across the chart, whose coordinates begin at its own top. */
interface Strip {
  readonly height: number;
  readonly svg: string;
}

const text = (x: number, y: number, content: string, style?: string): string =>
  `<text x="${x}" y="${y}"${style ? ` ${style}` : ''}>${content}</text>`;

const line = (content: string, style?: string, gap = 0): Strip => ({
  height: gap + LINE_HEIGHT,
  svg: text(MARGIN, gap + BASELINE, content, style),
});

const bar = (column: number, [x, y]: readonly [number, number], width: number, { figure, warnings }: Label): string => {
  const warning = warnings.length === 0 ? '' : `<tspan dx="8" ${WARNING}>${warnings.join(', ')}</tspan>`;
  const box = `<rect x="${x}" y="${y}" width="${width}" height="${BAR_HEIGHT}" fill="${SERIES[column]?.fill}"/>`;
  return box + text(x + width + 6, y + BASELINE, figure + warning);
};

/** @param shareOf returns the length of a cell's bar, from 0 to 1 */
const barsOf = (
  { cells }: Fault,
  { left, most }: typeof FAILURES | typeof RECOVERY,
  shareOf: (cell: Cell) => number,
  labelOf: (cell: Cell) => Label,
): readonly string[] =>
  cells.map((cell, column) =>
    cell === undefined
      ? bar(column, [left, column * BAR_STEP], 0, { figure: 'not measured', warnings: [] })
      : bar(column, [left, column * BAR_STEP], Math.ceil(most * shareOf(cell)), labelOf(cell)),
  );

/** Each fault has its own scale of requests. One that fits the longest outage would hide the differences in all others. */
const stripOf = (fault: Fault): Strip => {
  const mostFailed = Math.max(1, ...fault.cells.map((cell) => cell?.failed.mean ?? 0));
  const barsHeight = fault.cells.length * BAR_STEP;
  const notes = fault.prices.map((price, at) =>
    text(FAILURES.left, barsHeight + at * BAR_STEP + BASELINE, `Quorate's price: ${price}`, WARNING),
  );
  return {
    height: barsHeight + notes.length * BAR_STEP + GAP,
    svg: [
      text(MARGIN, BAR_STEP + 2, fault.row.fault, 'font-size="14"'),
      text(MARGIN, 2 * BAR_STEP + 4, fault.row.gist, MUTED),
      ...barsOf(fault, FAILURES, ({ failed }) => failed.mean / mostFailed, failuresLabelOf),
      ...barsOf(fault, RECOVERY, ({ recoveryS }) => Math.min(1, (recoveryS?.mean ?? 0) / WATCH_S), recoveryLabelOf),
      ...notes,
    ].join('\n'),
  };
};

const TITLE = 'What a fault costs a Hazelcast cluster of three members';

const HEADER: readonly Strip[] = [
  line(TITLE, 'font-size="17" font-weight="bold"', 4),
  line(
    `Measured in a lab, where ${DEFAULT_USERS} users send ${DEFAULT_PER_SECOND} requests a second between them. Shorter bars are better.`,
    'font-size="13"',
    2,
  ),
  {
    height: LINE_HEIGHT + GAP,
    svg: SERIES.map(({ name, left }, at) => bar(at, [left, 4], BAR_HEIGHT, { figure: name, warnings: [] })).join(''),
  },
];

const AXES: Strip = {
  height: LINE_HEIGHT,
  svg:
    text(
      FAILURES.left,
      BASELINE,
      `Failed requests in total (users send ${thousands(60 * DEFAULT_PER_SECOND)} a minute)`,
      MUTED,
    ) + text(RECOVERY.left, BASELINE, 'Time until all members serve again', MUTED),
};

const FOOTNOTES: readonly Strip[] = [
  'Lost sessions and writes decide the comparison first, then failed requests; the time does not count. Each fault has its own scale of requests.',
  'Repeated runs are shown as their mean. Still failing: requests still failed in the last minute of the run, so the count is a lower limit.',
  `Over ${WATCH_S} s: the run ended first. Does not apply: the fault is announced or builds up slowly, so no moment starts the clock.`,
  'Needless kill: Quorate or Auto Scaling ended a member that was healthy, or would have recovered.',
  'A free local watchdog also ends a hang, stuck threads, repeated pauses and full request pools. The benchmark page compares Quorate with it.',
].map((note) => line(note, MUTED));

const HEADINGS: readonly (readonly [Verdict, string])[] = [
  ['better', 'Quorate does better than tuning alone'],
  ['worse', 'Quorate does worse than tuning alone'],
  ['undecided', 'Undecided, because requests were still failing'],
  ['tie', 'A tie with tuning alone'],
];

const faultsOf = (runs: readonly PlayedRun[]): readonly Fault[] =>
  ROWS.flatMap((row) => {
    const compared = comparisonOf(runs, row);
    return compared ? { ...compared, row, cells: COLUMNS.map((column) => cellOf(runs, row, column)) } : [];
  });

export const chartOf = (runs: readonly PlayedRun[]): string => {
  const all = faultsOf(runs);
  const sections = HEADINGS.flatMap(([verdict, heading]) => {
    const some = all.filter((each) => each.verdict === verdict);
    if (some.length === 0) return [];
    return [line(`${heading}: ${some.length} of ${all.length} faults`, HEADING, GAP), AXES, ...some.map(stripOf)];
  });
  const strips = [...HEADER, ...sections, ...FOOTNOTES];
  const topOf = (at: number): number => strips.slice(0, at).reduce((top, { height }) => top + height, MARGIN);
  const height = topOf(strips.length) + GAP;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${WIDTH}" height="${height}" viewBox="0 0 ${WIDTH} ${height}" font-family="Helvetica, Arial, sans-serif" font-size="12" fill="#1f2328">`,
    `<title>${TITLE}</title>`,
    '<rect width="100%" height="100%" rx="6" fill="#fff"/>',
    ...strips.map(({ svg }, at) => `<g transform="translate(0 ${topOf(at)})">${svg}</g>`),
    '</svg>\n',
  ].join('\n');
};
