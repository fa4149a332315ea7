/**
 * Draws the comparison table as SVG. Each fault that Quorate wins or loses against tuning alone gets a bar for each
 * column, and the ties are named below. Pure.
 */
import { thousands } from '../figures.ts';
import type { PlayedRun } from '../report.ts';
import { type Cell, cellOf, type Range } from './cells.ts';
import { type Verdict, verdictOf } from './goal.ts';
import { COLUMNS, ROWS, SET_UP, TUNED } from './layout.ts';

// All sizes are in px. The width is that of a README on GitHub.
const WIDTH = 830;
const MARGIN = 16;
const BARS_LEFT = 170;
/** This leaves room for the longest label behind a full bar. */
const BAR_MAX = 420;
const BAR_HEIGHT = 14;
const BAR_STEP = 15;
/** From the top of a bar to the baseline of its label. */
const BASELINE = 12;
const LINE_HEIGHT = 22;
const GAP = 10;
const LEGEND_STEP = 120;
/** SVG does not wrap text, and this many of the longest names fit on a line. */
const TIES_PER_LINE = 5;
/** In the order of `COLUMNS`. They differ in brightness too, for readers who cannot tell the hues apart. */
const FILLS = ['#d0d7de', '#8c959f', '#0550ae'];
const WARNING = 'fill="#a40e26" font-weight="bold"';

interface Comparison {
  readonly fault: string;
  /** In the order of `COLUMNS`. */
  readonly cells: readonly (Cell | undefined)[];
  readonly verdict: Verdict;
  /** By how many failed requests Quorate and tuning alone differ. */
  readonly difference: number;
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

const bar = (column: number, [x, y]: readonly [number, number], width: number, label: string): string =>
  `<rect x="${x}" y="${y}" width="${width}" height="${BAR_HEIGHT}" fill="${FILLS[column]}"/>` +
  text(x + width + 6, y + BASELINE, label);

const lossOf = ({ mean, most }: Range, what: string): string | null =>
  most === 0 ? null : `<tspan dx="8" ${WARNING}>${Math.max(1, Math.round(mean))} ${what}</tspan>`;

/** A label has room for only the worse kind of loss. */
const labelOf = ({ failed, isUnmitigated, loggedOut, lostWrites }: Cell): string => {
  const count = thousands(Math.round(failed.mean)) + (isUnmitigated ? ', not ended' : '');
  return count + (lossOf(loggedOut, 'logged out') ?? lossOf(lostWrites, 'writes lost') ?? '');
};

/** Each fault has its own linear scale. One that fits the longest outage would hide the differences in all others. */
const barsOf = ({ fault, cells }: Comparison): Strip => {
  const most = Math.max(1, ...cells.map((cell) => cell?.failed.mean ?? 0));
  const bars = cells.map((cell, column) => {
    const width = Math.ceil((BAR_MAX * (cell?.failed.mean ?? 0)) / most);
    return bar(column, [BARS_LEFT, column * BAR_STEP], width, cell ? labelOf(cell) : 'not measured');
  });
  const name = text(MARGIN, BAR_STEP + BASELINE, fault, 'font-size="14"');
  return { height: cells.length * BAR_STEP + GAP, svg: [name, ...bars].join('\n') };
};

const namesOf = (ties: readonly Comparison[]): readonly Strip[] =>
  [...Map.groupBy(ties, (_, at) => Math.floor(at / TIES_PER_LINE)).values()].map((some) =>
    line(some.map(({ fault }) => fault).join(' · '), 'font-size="14"'),
  );

const LEGEND: Strip = {
  height: LINE_HEIGHT,
  svg: COLUMNS.map(({ head }, column) => bar(column, [MARGIN + column * LEGEND_STEP, 0], BAR_HEIGHT, head))
    .concat(text(WIDTH - MARGIN, BASELINE, 'Each fault has its own linear scale.', 'text-anchor="end" fill="#59636e"'))
    .join(''),
};

const HEADINGS: readonly (readonly [Verdict, string])[] = [
  ['better', 'Better than tuning alone'],
  ['worse', 'Worse than tuning alone'],
  ['tie', 'A tie with tuning alone'],
];

/** A fault counts only if it has been measured with Quorate and with tuning alone. */
const comparisonsOf = (runs: readonly PlayedRun[]): readonly Comparison[] =>
  ROWS.flatMap((row) => {
    const [tuned, own] = [TUNED, SET_UP].map((column) => cellOf(runs, row, column));
    if (tuned === undefined || own === undefined) return [];
    const cells = COLUMNS.map((column) => cellOf(runs, row, column));
    const difference = Math.abs(tuned.failed.mean - own.failed.mean);
    return { fault: row.fault, cells, verdict: verdictOf(row, own, tuned), difference };
  });

const TITLE = 'Failed requests, logouts and lost writes';

export const chartOf = (runs: readonly PlayedRun[]): string => {
  const all = comparisonsOf(runs);
  const sections = HEADINGS.flatMap(([verdict, heading]) => {
    const some = all.filter((each) => each.verdict === verdict);
    return [
      line(`${heading}: ${some.length} of ${all.length} faults`, 'font-size="15" font-weight="bold"', GAP),
      ...(verdict === 'tie' ? namesOf(some) : some.toSorted((a, b) => b.difference - a.difference).map(barsOf)),
    ];
  });
  const strips = [line(TITLE, 'font-size="17" font-weight="bold"'), LEGEND, ...sections];
  const topOf = (at: number): number => strips.slice(0, at).reduce((top, { height }) => top + height, MARGIN);
  const height = topOf(strips.length) + GAP;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${WIDTH}" height="${height}" viewBox="0 0 ${WIDTH} ${height}" font-family="Helvetica, Arial, sans-serif" font-size="13" fill="#1f2328">`,
    `<title>${TITLE}</title>`,
    '<rect width="100%" height="100%" rx="6" fill="#fff"/>',
    ...strips.map(({ svg }, at) => `<g transform="translate(0 ${topOf(at)})">${svg}</g>`),
    '</svg>\n',
  ].join('\n');
};
