/** Draws the table's failed requests as SVG: a panel for each fault, with a bar for each column. Pure. */
import { thousands } from '../figures.ts';
import type { PlayedRun } from '../report.ts';
import { type Impact, resultOf } from './cells.ts';
import { COLUMNS, cellsOf, ROWS, type Row } from './layout.ts';

// All sizes are in px. The width is that of a README on GitHub.
const WIDTH = 830;
const MARGIN = 16;
const PANELS_LEFT = 182;
const PANELS_TOP = 60;
const PANELS_ACROSS = 3;
const PANEL_WIDTH = 213;
const PANEL_HEIGHT = 122;
const TITLE_HEIGHT = 26;
const BAR_PITCH = 18;
const BAR_HEIGHT = 13;
/** From the top of a bar to the baseline of the text beside it. */
const BASELINE = 11;
/** Leaves room for the longest label beside a bar. */
const BAR_MAX = 92;
/** The two fills differ in lightness too, for colour-blind readers. */
const FILL = { without: '#afb8c1', with: '#0969da' };

const barTop = (panelTop: number, column: number): number => panelTop + TITLE_HEIGHT + column * BAR_PITCH;

const labelOf = (impact: Impact | undefined): string => {
  if (impact === undefined) return 'not measured';
  const { failed, outageMs, loggedOut } = impact;
  const count = thousands(failed) + (outageMs === null ? '+' : '');
  return loggedOut === 0 ? count : `${count} (${loggedOut} logged out)`;
};

const panelOf = (runs: readonly PlayedRun[], row: Row, left: number, top: number): readonly string[] => {
  const cells = cellsOf(row).map((cell) => ({ cell, impact: resultOf(runs, cell)?.impact }));
  const most = Math.max(1, ...cells.map(({ impact }) => impact?.failed ?? 0));
  return [
    `<text x="${left}" y="${top + 18}" font-size="13" font-weight="bold">${row.fault}</text>`,
    ...cells.map(({ cell, impact }, column) => {
      const y = barTop(top, column);
      const width = Math.ceil((BAR_MAX * (impact?.failed ?? 0)) / most);
      const fill = cell.controller === 'on' ? FILL.with : FILL.without;
      return (
        `<rect x="${left}" y="${y}" width="${width}" height="${BAR_HEIGHT}" fill="${fill}"/>` +
        `<text x="${left + width + 5}" y="${y + BASELINE}">${labelOf(impact)}</text>`
      );
    }),
  ];
};

/** A line of panels, with the columns' names at its left. */
const lineOf = (runs: readonly PlayedRun[], rows: readonly Row[], top: number): readonly string[] => [
  `<path d="M${MARGIN} ${top - 0.5}H${WIDTH - MARGIN}" stroke="#d8dee4"/>`,
  ...COLUMNS.map(
    ({ head }, column) =>
      `<text x="${PANELS_LEFT - 10}" y="${barTop(top, column) + BASELINE}" text-anchor="end">${head}</text>`,
  ),
  ...rows.flatMap((row, index) => panelOf(runs, row, PANELS_LEFT + index * PANEL_WIDTH, top)),
];

export const chartOf = (runs: readonly PlayedRun[]): string => {
  const lines = [...Map.groupBy(ROWS, (_, index) => Math.floor(index / PANELS_ACROSS)).values()];
  const height = PANELS_TOP + lines.length * PANEL_HEIGHT + MARGIN / 2;
  const title = 'Failed requests per fault, without and with Quorate';
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${WIDTH}" height="${height}" viewBox="0 0 ${WIDTH} ${height}" font-family="Helvetica, Arial, sans-serif" font-size="11.5" fill="#1f2328">`,
    `<title>${title}</title>`,
    '<rect width="100%" height="100%" rx="6" fill="#fff"/>',
    `<text x="${MARGIN}" y="26" font-size="16" font-weight="bold">${title}</text>`,
    `<text x="${MARGIN}" y="45" fill="#59636e">Shorter is better. One lab run per bar, and each fault has its own scale. A + means that requests still failed when the run ended.</text>`,
    ...lines.flatMap((rows, index) => lineOf(runs, rows, PANELS_TOP + index * PANEL_HEIGHT)),
    '</svg>\n',
  ].join('\n');
};
