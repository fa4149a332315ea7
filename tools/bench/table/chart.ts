/** Draws the table's failed requests as SVG: a line for each fault, and a bar for each column, all on one scale. Pure. */
import { thousands } from '../figures.ts';
import type { PlayedRun } from '../report.ts';
import { type Cell, cellOf } from './cells.ts';
import { COLUMNS, ROWS } from './layout.ts';

// All sizes are in px. The width is that of a README on GitHub.
const WIDTH = 830;
const MARGIN = 16;
const BARS_LEFT = 156;
const COLUMN_WIDTH = 224;
const LINES_TOP = 84;
const LINE_HEIGHT = 27;
const BAR_HEIGHT = 21;
/** From the top of a line to the baseline of its text. */
const BASELINE = 18;
const BAR_MAX = 200;
const TIP_WIDTH = 10;
/** The failed requests of a full bar. A scale that fits the longest outages would leave most bars 1 px wide. */
const SCALE_END = 600;
/** The fills are light, because the labels are written on the bars. */
const FILL = { without: '#d0d7de', with: '#9cd0ff' };

const labelOf = ({ failed, isUnmitigated, loggedOut }: Cell): string => {
  const count = thousands(Math.round(failed.mean)) + (isUnmitigated ? '+' : '');
  const users = Math.ceil(loggedOut.mean);
  return users === 0
    ? count
    : `${count}<tspan dx="6" fill="#a40e26" font-size="12" font-weight="bold">${users} logged out</tspan>`;
};

const leftOf = (column: number): number => BARS_LEFT + column * COLUMN_WIDTH;
const fillOf = (column: number): string => (COLUMNS[column]?.controller === 'on' ? FILL.with : FILL.without);

const lineOf = (fault: string, cells: readonly Cell[], top: number): readonly string[] => [
  `<path d="M${MARGIN} ${top - 0.5}H${WIDTH - MARGIN}" stroke="#d8dee4"/>`,
  `<text x="${MARGIN}" y="${top + BASELINE}">${fault}</text>`,
  ...cells.map((cell, column) => {
    const width = Math.round(BAR_MAX * Math.min(1, cell.failed.mean / SCALE_END));
    const y = top + (LINE_HEIGHT - BAR_HEIGHT) / 2;
    const tip = cell.failed.mean > SCALE_END ? TIP_WIDTH : 0;
    return (
      `<path d="M${leftOf(column)} ${y}h${width}l${tip} ${BAR_HEIGHT / 2} ${-tip} ${BAR_HEIGHT / 2}h${-width}z" fill="${fillOf(column)}"/>` +
      `<text x="${leftOf(column) + 5}" y="${top + BASELINE}">${labelOf(cell)}</text>`
    );
  }),
];

/** A fault is drawn only if all of its columns have been measured. */
export const chartOf = (runs: readonly PlayedRun[]): string => {
  const lines = ROWS.map((row) => ({
    fault: row.fault,
    cells: COLUMNS.flatMap((column) => cellOf(runs, row, column) ?? []),
  })).filter(({ cells }) => cells.length === COLUMNS.length);
  const height = LINES_TOP + lines.length * LINE_HEIGHT + MARGIN / 2;
  const title = 'Failed requests in one fault';
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${WIDTH}" height="${height}" viewBox="0 0 ${WIDTH} ${height}" font-family="Helvetica, Arial, sans-serif" font-size="13" fill="#1f2328">`,
    `<title>${title}</title>`,
    '<rect width="100%" height="100%" rx="6" fill="#fff"/>',
    `<text x="${MARGIN}" y="26" font-size="16" font-weight="bold">${title}</text>`,
    `<text x="${MARGIN}" y="45" font-size="12" fill="#59636e">60 users send 60 requests a second. Pointed bars are cut off at ${SCALE_END}. A + means that requests still failed after six minutes.</text>`,
    ...COLUMNS.map(
      ({ head }, column) => `<text x="${leftOf(column)}" y="${LINES_TOP - 9}" font-weight="bold">${head}</text>`,
    ),
    ...lines.flatMap(({ fault, cells }, index) => lineOf(fault, cells, LINES_TOP + index * LINE_HEIGHT)),
    '</svg>\n',
  ].join('\n');
};
