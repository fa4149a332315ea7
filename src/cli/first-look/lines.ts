/** Formats the result of `quorate audit --group` for one screen of 80 columns. The page and the JSON have the rest. */
import type { Outlook } from '../../doctor/audit/outlook.ts';
import type { Change } from '../../doctor/first-look/changes.ts';
import type { FirstLook } from '../../doctor/first-look/first-look.ts';
import { commandLines } from '../inspect/audit-lines.ts';
import { labelled, wrapped } from '../shared/layout.ts';
import type { GivenOptions } from '../shared/options.ts';
import { type Colour, paint, type Terminal } from '../shared/terminal.ts';
import { commandFor } from './options.ts';
import {
  BETWEEN_RESTARTS,
  type Cell,
  CHANGES_SHOWN,
  COLUMN_HEADS,
  changesHeading,
  costText,
  FIT_HEADINGS,
  fitSentences,
  hungMemberRow,
  lossRows,
  noClusterText,
  notesOf,
  OUTAGES_HEAD,
  outageRows,
  type Row,
  restartsMembers,
  sentence,
  subjectOf,
} from './words.ts';

export const firstLookLines = (report: FirstLook, options: GivenOptions, terminal: Terminal): readonly string[] => {
  const { group, outlook, fit } = report;
  const heading = wrapped(`${paint(terminal, 'bold', group)}  ${subjectOf(report)}`);
  if (outlook === null || fit === null) return [...heading, '', ...wrapped(noClusterText(report))];
  return [
    heading,
    tableLines(outlook, terminal),
    noteLines(report),
    changesLines(report, terminal),
    [
      ...wrapped([paint(terminal, 'bold', `${FIT_HEADINGS[fit.verdict]}.`), ...fitSentences(fit)].join(' ')),
      ...nextLines(report, options),
    ],
  ]
    .filter(({ length }) => length > 0)
    .flatMap((section, index) => (index === 0 ? section : ['', ...section]));
};

const LABEL_WIDTH = 40;
const CELL_WIDTHS = [9, 16, 15];
const COLOURS: Readonly<Record<Cell['tone'], Colour>> = { good: 'green', warn: 'yellow', bad: 'red', unknown: 'dim' };

const tableLines = (outlook: Outlook, terminal: Terminal): readonly string[] => {
  const padded = (text: string, index: number): string => text.padStart(CELL_WIDTHS[index] ?? 0);
  const rowLines = ({ label, cells }: Row, indent = ''): readonly string[] => {
    const labels = wrapped(label, LABEL_WIDTH - indent.length).map((line) => `${indent}${line}`);
    const figures = cells.map(({ text, tone }, index) => paint(terminal, COLOURS[tone], padded(text, index)));
    return [...labels.slice(0, -1), `${labels.at(-1)?.padEnd(LABEL_WIDTH)}${figures.join('')}`];
  };
  return [
    paint(terminal, 'bold', `${OUTAGES_HEAD.padEnd(LABEL_WIDTH)}${COLUMN_HEADS.map(padded).join('')}`),
    ...outageRows(outlook).flatMap((row) => rowLines(row, '  ')),
    ...rowLines(hungMemberRow(outlook)),
    'Sessions that are lost',
    ...lossRows(outlook).flatMap((row) => rowLines(row, '  ')),
  ];
};

const NOTES_SHOWN = 3;

const noteLines = (report: FirstLook): readonly string[] => {
  const { reading, differences, unread } = notesOf(report);
  const listLines = (label: string, texts: readonly string[]): readonly string[] =>
    [
      ...texts.slice(0, NOTES_SHOWN),
      ...(texts.length > NOTES_SHOWN ? [`${texts.length - NOTES_SHOWN} more: --html and --json have them`] : []),
    ].flatMap((text, index) => labelled(index === 0 ? label : '', text, 14));
  return [
    ...(reading === '' ? [] : wrapped(reading)),
    ...listLines('Hosts differ', differences),
    ...listLines('Not checked', unread),
  ];
};

const PASTE_INDENT = 5;

const changeLines = (change: Change, index: number, terminal: Terminal): readonly string[] => {
  const { action, flags, snippet, commands, remedy } = change;
  const where = flags.length > 0 ? `JVM flag${flags.length > 1 ? 's' : ''}` : snippet?.where;
  const pasted = [
    ...[...flags, ...(snippet?.lines ?? [])].map((line) => `${' '.repeat(PASTE_INDENT)}${line}`),
    ...commands.flatMap((command) => commandLines(command, PASTE_INDENT)),
  ];
  return [
    ...labelled(`${index + 1}.`, `${action}${where === undefined ? '' : ` (${where})`}`, 3),
    ...labelled('', costText(change), 3).map((line) => paint(terminal, 'dim', line)),
    ...labelled('', sentence(remedy), 3),
    ...pasted,
  ];
};

const changesLines = (report: FirstLook, terminal: Terminal): readonly string[] => {
  if (report.changes.length === 0) return [paint(terminal, 'bold', sentence(changesHeading(report)))];
  const shown = report.changes.slice(0, CHANGES_SHOWN);
  const rest = report.changes.length > shown.length ? '; --html FILE has all' : '';
  return [
    `${paint(terminal, 'bold', changesHeading(report))}${rest}`,
    ...shown.flatMap((change, index) => changeLines(change, index, terminal)),
    ...(shown.some(restartsMembers) ? wrapped(BETWEEN_RESTARTS) : []),
  ];
};

/** A command is never wrapped, so that it can be pasted. */
const nextLines = ({ group, reading, fit, fleet }: FirstLook, options: GivenOptions): readonly string[] => {
  if (reading.status === 'not asked') return [`Next: ${commandFor('audit --hosts', group, options)}`];
  return fit?.verdict === 'fits' && fleet === null ? [`Next: ${commandFor('init', group, options)}`] : [];
};
