/**
 * Draws the comparison with tuning alone as SVG. Each fault that Quorate wins or loses gets a pair of bars, and the
 * title counts the ties. Pure.
 */
import { thousands } from '../figures.ts';
import type { PlayedRun } from '../report.ts';
import { type Cell, cellOf } from './cells.ts';
import { type Verdict, verdictOf } from './goal.ts';
import { ROWS, SET_UP, TUNED } from './layout.ts';

// All sizes are in px. The width is that of a README on GitHub.
const WIDTH = 830;
const MARGIN = 16;
const BARS_LEFT = 176;
const BAR_MAX = 620;
const BAR_HEIGHT = 20;
/** From the top of a bar to the baseline of its label. */
const BASELINE = 15;
const TIP_WIDTH = 10;
const LEGEND_TOP = 46;
const LEGEND_STEP = 130;
const PAIRS_TOP = 82;
const PAIR_HEIGHT = 54;
/** The failed requests of a full bar. A scale that fits the longest outages would leave most bars 10 px wide. */
const SCALE_END = 600;
/** The fills are light, because the labels are written on the bars. */
const FILL = { tuned: '#d0d7de', own: '#80c4ff' };
const WARNING = 'fill="#a40e26" font-weight="bold"';

interface Pair {
  readonly fault: string;
  readonly tuned: Cell;
  readonly own: Cell;
  readonly verdict: Verdict;
}

const labelOf = ({ failed, isUnmitigated, loggedOut }: Cell): string => {
  const count = thousands(Math.round(failed.mean));
  const remarks = [isUnmitigated ? ', still failing at the end' : '', failed.mean > SCALE_END ? ' (bar cut off)' : ''];
  const users = Math.ceil(loggedOut.mean);
  return count + remarks.join('') + (users === 0 ? '' : `<tspan dx="10" ${WARNING}>${users} logged out</tspan>`);
};

const barOf = (cell: Cell, fill: string, top: number): string => {
  const width = Math.round(BAR_MAX * Math.min(1, cell.failed.mean / SCALE_END));
  const tip = cell.failed.mean > SCALE_END ? TIP_WIDTH : 0;
  return (
    `<path d="M${BARS_LEFT} ${top}h${width}l${tip} ${BAR_HEIGHT / 2} ${-tip} ${BAR_HEIGHT / 2}h${-width}z" fill="${fill}"/>` +
    `<text x="${BARS_LEFT + 6}" y="${top + BASELINE}">${labelOf(cell)}</text>`
  );
};

const barsOf = ({ fault, tuned, own, verdict }: Pair, top: number): readonly string[] => [
  `<text x="${MARGIN}" y="${top + BAR_HEIGHT / 2 + BASELINE}" font-size="15"${verdict === 'worse' ? ` ${WARNING}` : ''}>${fault}</text>`,
  barOf(tuned, FILL.tuned, top),
  barOf(own, FILL.own, top + BAR_HEIGHT + 1),
];

const keyOf = (name: string, fill: string, left: number): string =>
  `<rect x="${left}" y="${LEGEND_TOP}" width="${BAR_HEIGHT}" height="${BAR_HEIGHT}" fill="${fill}"/>` +
  `<text x="${left + BAR_HEIGHT + 6}" y="${LEGEND_TOP + BASELINE}">${name}</text>`;

const pairsOf = (runs: readonly PlayedRun[]): readonly Pair[] =>
  ROWS.flatMap((row) => {
    const [tuned, own] = [TUNED, SET_UP].map((column) => cellOf(runs, row, column));
    return tuned && own ? { fault: row.fault, tuned, own, verdict: verdictOf(row, own, tuned) } : [];
  });

const savedBy = ({ tuned, own }: Pair): number => tuned.failed.mean - own.failed.mean;

/** A fault counts only if it has been measured both ways. */
export const chartOf = (runs: readonly PlayedRun[]): string => {
  const pairs = pairsOf(runs);
  const count = (wanted: Verdict): number => pairs.filter(({ verdict }) => verdict === wanted).length;
  const title = `Logouts and failed requests: Quorate wins in ${count('better')} of ${pairs.length} faults, ties in ${count('tie')} and loses in ${count('worse')}`;
  const drawn = pairs.filter(({ verdict }) => verdict !== 'tie').toSorted((a, b) => savedBy(b) - savedBy(a));
  const height = PAIRS_TOP + drawn.length * PAIR_HEIGHT;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${WIDTH}" height="${height}" viewBox="0 0 ${WIDTH} ${height}" font-family="Helvetica, Arial, sans-serif" font-size="13" fill="#1f2328">`,
    `<title>${title}</title>`,
    '<rect width="100%" height="100%" rx="6" fill="#fff"/>',
    `<text x="${MARGIN}" y="30" font-size="17" font-weight="bold">${title}</text>`,
    `<text x="${MARGIN}" y="${LEGEND_TOP + BASELINE}" font-weight="bold">Failed requests</text>`,
    keyOf(TUNED.head, FILL.tuned, BARS_LEFT),
    keyOf(SET_UP.head, FILL.own, BARS_LEFT + LEGEND_STEP),
    `<text x="${WIDTH - MARGIN}" y="${LEGEND_TOP + BASELINE}" text-anchor="end" fill="#59636e">Ties are not drawn.</text>`,
    ...drawn.flatMap((pair, index) => barsOf(pair, PAIRS_TOP + index * PAIR_HEIGHT)),
    '</svg>\n',
  ].join('\n');
};
