/** Lays out the table of `quorate history` in 80 columns. Cells are wrapped, and never cut off. */
import { COLUMNS, padded, wrapped } from '../shared/layout.ts';
import { paint, type Terminal } from '../shared/terminal.ts';

export interface HistoryRow {
  readonly atMs: number;
  /** Absent: the row is about the whole fleet, and has only notes. */
  readonly cells?: readonly [member: string, happened: string, action: string, by: string, result: string];
  /** Lines that span the columns. */
  readonly notes: readonly string[];
  /** The row belongs to the one before it, and shows no time of its own. */
  readonly isContinued?: boolean;
}

const HEAD = ['MEMBER', 'WHAT HAPPENED', 'ACTION', 'BY', 'RESULT'];
export const BY_WIDTH = 12;
/** The second column takes the room that the others leave. */
const WIDTHS_MAX = [19, 0, 10, BY_WIDTH, 9];
const GAP = '  ';
/** The width of a time and the gap after it. */
const INDENT = 10;

export const tableLines = (rows: readonly HistoryRow[], terminal: Terminal): readonly string[] => {
  const all = [HEAD, ...rows.map(({ cells }) => cells ?? [])];
  const fixed = WIDTHS_MAX.map((most, at) =>
    Math.min(
      most,
      all.reduce((widest, cells) => Math.max(widest, cells[at]?.length ?? 0), 0),
    ),
  );
  const widths = fixed.with(
    1,
    fixed.reduce((left, each) => left - each - GAP.length, COLUMNS - INDENT + GAP.length),
  );
  const cellLines = (cells: readonly string[]): readonly string[] => {
    const columns = cells.map((cell, at) => wrapped(cell, widths[at]));
    return Array.from({ length: Math.max(0, ...columns.map(({ length }) => length)) }, (_, line) =>
      columns
        .map((column, at) => padded(column[line] ?? '', widths[at] ?? 0))
        .join(GAP)
        .trimEnd(),
    );
  };
  const timed = (time: string, lines: readonly string[]): readonly string[] =>
    lines.map((line, at) => `${(at === 0 ? time : '').padEnd(INDENT)}${line}`);
  const days = Map.groupBy(
    rows.toSorted((a, b) => a.atMs - b.atMs),
    ({ atMs }) => formatLocalTime(atMs).slice(0, -9),
  );
  return [...days].flatMap(([day, own]) => [
    '',
    paint(terminal, 'bold', day),
    ...timed('TIME', cellLines(HEAD)),
    ...own.flatMap(({ atMs, cells, notes, isContinued }) =>
      timed(isContinued ? '' : formatLocalTime(atMs).slice(-8), [
        ...cellLines(cells ?? []),
        ...notes.flatMap((note) => wrapped(note, COLUMNS - INDENT)),
      ]),
    ),
  ]);
};

/** Uses this machine's time zone, because operators remember incidents in local time. */
export const formatLocalTime = (ms: number): string =>
  new Date(ms).toLocaleString('sv-SE', { dateStyle: 'short', timeStyle: 'medium' });
