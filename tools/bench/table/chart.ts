/** Draws the table's failed requests as SVG: a panel for each set of settings, and a pair of bars for each fault. Pure. */
import { thousands } from '../figures.ts';
import type { PlayedRun } from '../report.ts';
import { type Impact, resultOf } from './cells.ts';
import { type Cell, COLUMNS, cellsOf, ROWS, type Row } from './layout.ts';

// All sizes are in px. The width is that of a README on GitHub.
const WIDTH = 830;
const MARGIN = 16;
const LEGEND_TOP = 62;
const ROWS_TOP = 106;
const ROW_HEIGHT = 42;
const BAR_HEIGHT = 13;
/** Leaves room for the longest label beside a bar. */
const BAR_MAX = 195;
const PANEL_LEFT = { defaults: 140, tuned: 480 };
/** The two fills differ in lightness too, for colour-blind readers. */
const BARS = { 'aws-only': { top: 0, fill: '#afb8c1' }, on: { top: 16, fill: '#0969da' } };

const bar = (column: Omit<Cell, 'scenario'>, top: number, width: number, label: string): string => {
  const { top: offset, fill } = BARS[column.controller];
  const [x, y] = [PANEL_LEFT[column.settings], top + offset];
  return (
    `<rect x="${x}" y="${y}" width="${width}" height="${BAR_HEIGHT}" fill="${fill}"/>` +
    `<text x="${x + width + 5}" y="${y + 11}">${label}</text>`
  );
};

const labelOf = (impact: Impact | undefined): string => {
  if (impact === undefined) return 'not measured';
  const { failed, outageMs, loggedOut } = impact;
  const count = thousands(failed) + (outageMs === null ? '+' : '');
  return loggedOut === 0 ? count : `${count} (${loggedOut} logged out)`;
};

const rowOf = (runs: readonly PlayedRun[], row: Row, top: number): readonly string[] => {
  const cells = cellsOf(row).map((cell) => ({ cell, impact: resultOf(runs, cell)?.impact }));
  const most = Math.max(1, ...cells.map(({ impact }) => impact?.failed ?? 0));
  return [
    `<path d="M${MARGIN} ${top - 6.5}H${WIDTH - MARGIN}" stroke="#d8dee4"/>`,
    `<text x="${MARGIN}" y="${top + 19}" font-weight="bold">${row.fault}</text>`,
    ...cells.map(({ cell, impact }) =>
      bar(cell, top, Math.ceil((BAR_MAX * (impact?.failed ?? 0)) / most), labelOf(impact)),
    ),
  ];
};

export const chartOf = (runs: readonly PlayedRun[]): string => {
  const height = ROWS_TOP + ROWS.length * ROW_HEIGHT;
  const title = 'Failed requests per fault, without and with Quorate';
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${WIDTH}" height="${height}" viewBox="0 0 ${WIDTH} ${height}" font-family="Helvetica, Arial, sans-serif" font-size="12" fill="#1f2328">`,
    `<title>${title}</title>`,
    '<rect width="100%" height="100%" rx="6" fill="#fff"/>',
    `<text x="${MARGIN}" y="26" font-size="16" font-weight="bold">${title}</text>`,
    `<text x="${MARGIN}" y="45" fill="#59636e">Shorter is better. One lab run per bar, and each row has its own scale. A + means that requests still failed when the run ended.</text>`,
    ...COLUMNS.map((column) => bar(column, LEGEND_TOP, BAR_HEIGHT, column.head)),
    ...ROWS.flatMap((row, index) => rowOf(runs, row, ROWS_TOP + index * ROW_HEIGHT)),
    '</svg>\n',
  ].join('\n');
};
