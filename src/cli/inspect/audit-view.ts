/** What an audit shows, with or without a deployment, on the terminal and on the page. */
import { UNKNOWN } from '../../doctor/audit/bounds.ts';
import { describeGain } from '../../doctor/audit/costs.ts';
import { describeDifference, type HostDifference } from '../../doctor/audit/differences.ts';
import type { AuditFinding } from '../../doctor/audit/evaluate.ts';
import {
  type ActingColumn,
  type Column,
  type Columns,
  NEVER,
  type Outlook,
  TWO_FAIL,
} from '../../doctor/audit/outlook.ts';
import type { Unread } from '../../doctor/audit/part.ts';
import { describeTradeOffs, ROLLING_RESTART, TWO_ROLLING_RESTARTS } from '../../doctor/audit/trade-offs.ts';
import { type AuditWarning, describeWarning } from '../../doctor/audit/warnings.ts';
import { FAULTS, type MemberOutcome } from '../../doctor/audit/worst-cases.ts';
import { span } from '../../text/span.ts';
import type { ReportVerdict } from '../../views/verdict.ts';

export interface AuditView {
  readonly name: string;
  readonly verdict: ReportVerdict;
  /** What was read, and what the figures rest on. */
  readonly scope: readonly string[];
  /** `null`: there is no cluster to assess. */
  readonly table: Table | null;
  /** The most helpful first. */
  readonly changes: readonly Change[];
  readonly warnings: readonly AuditWarning[];
  readonly differences: readonly HostDifference[];
  readonly unread: readonly Unread[];
}

export type Change = AuditFinding & { readonly isAdvice: boolean };

export const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;

export const sentence = (text: string): string =>
  `${text.charAt(0).toUpperCase()}${text.slice(1)}`.replace(/\.?$/, '.');

export const verdictOf = (view: AuditView): string =>
  view.warnings.length === 0
    ? findingsText(view)
    : `${findingsText(view)}; ${counted(view.warnings.length, 'warning')}`;

const findingsText = ({ verdict, changes, unread }: AuditView): string => {
  const findings = changes.filter(({ isAdvice }) => !isAdvice);
  const high = findings.filter(({ severity }) => severity === 'high').length;
  if (verdict === 'unhealthy') return `${counted(findings.length, 'finding')}${high === 0 ? '' : ` (${high} high)`}`;
  if (verdict === 'unknown') return 'cannot tell: not everything could be read';
  const assumed = unread.filter(({ isAssumed }) => isAssumed).length;
  return assumed === 0 ? 'no findings' : `no findings, on ${counted(assumed, 'assumption')}`;
};

// The table.

export interface Cell {
  readonly text: string;
  readonly tone: 'good' | 'warn' | 'bad' | 'unknown';
  readonly isAssumed?: boolean;
}

export interface Row {
  readonly label: string;
  readonly cells: readonly Cell[];
}

export interface Table {
  readonly heads: readonly string[];
  /** No section is empty. */
  readonly sections: readonly { readonly title: string; readonly rows: readonly Row[] }[];
  /** Sentences that explain the cells, and name the rows that were left out. */
  readonly legend: readonly string[];
}

export const HEADS: Readonly<Record<Column, string>> = {
  today: 'today',
  free: 'with changes',
  withQuorate: 'with Quorate',
};

export const ACTING_HEADS: Readonly<Record<ActingColumn, string>> = {
  unaided: 'without Quorate',
  today: 'today',
  changed: 'with changes',
};

export const ASSUMED_MARK = '*';

/** These limits only choose a colour. */
const SHORT_S = 30;
const LONG_S = 180;

const outageCell = (s: number | typeof NEVER): Cell =>
  s === NEVER
    ? { text: NEVER, tone: 'bad' }
    : { text: span(Math.ceil(s) * 1000), tone: s <= SHORT_S ? 'good' : s <= LONG_S ? 'warn' : 'bad' };

const shareCell = (share: number): Cell => {
  if (share === 0) return { text: 'none', tone: 'good' };
  return { text: share < 0.01 ? 'under 1 %' : `${Math.round(share * 100)} %`, tone: 'bad' };
};

const OUTCOMES: Readonly<Record<MemberOutcome, Cell>> = {
  restarted: { text: 'restarted', tone: 'good' },
  replaced: { text: 'replaced', tone: 'good' },
  left: { text: 'left hung', tone: 'bad' },
};

const FAULT_NOUNS: Readonly<Record<string, string>> = {
  [FAULTS.hangs]: 'hangs',
  [FAULTS.metaspace]: 'Metaspace leaks',
  [FAULTS.stuck]: 'stuck threads',
  [FAULTS.vanishes]: 'lost hosts',
  [FAULTS.dies]: 'crashes',
};

const AND = new Intl.ListFormat('en-GB');

export const nounsOf = (faults: readonly string[]): string =>
  AND.format(faults.map((fault) => FAULT_NOUNS[fault] ?? fault));

/** Leaves out the rows whose figure for today is unknown, because the other columns then have nothing to compare with. */
export const tableOf = <C extends string>(
  { outages, losses, hungMember }: Outlook<C | 'today'>,
  heads: Readonly<Record<C | 'today', string>>,
): Table => {
  const columns = Object.keys(heads).filter((name): name is C | 'today' => name in heads);
  const rowsOf = <T>(label: string, row: Columns<T, C | 'today'>, cellOf: (value: T) => Cell): readonly Row[] => {
    const cells = columns.map((column): Cell => {
      const value: T | typeof UNKNOWN = row[column];
      if (value === UNKNOWN) return { text: UNKNOWN, tone: UNKNOWN };
      return { ...cellOf(value), isAssumed: row.assumed?.includes(column) === true };
    });
    return row.today === UNKNOWN ? [] : [{ label, cells }];
  };
  const isHangKnown = outages.some(({ fault, today }) => fault === FAULTS.hangs && today !== UNKNOWN);
  const sections = Object.entries({
    'Time until requests succeed, at worst': outages.flatMap((row) =>
      rowsOf<number | typeof NEVER>(row.fault, row, outageCell),
    ),
    Afterwards: isHangKnown ? rowsOf<MemberOutcome>('the hung member is', hungMember, (each) => OUTCOMES[each]) : [],
    'Sessions lost': losses
      .filter(({ when, today }) => when === TWO_FAIL || today !== 0)
      .flatMap((row) => rowsOf<number>(row.when, row, shareCell)),
  }).flatMap(([title, rows]) => (rows.length === 0 ? [] : [{ title, rows }]));
  const cells = sections.flatMap(({ rows }) => rows).flatMap((row) => row.cells);
  const unknown = [
    ...outages.flatMap(({ fault, today }) => (today === UNKNOWN ? [fault] : [])),
    ...(isHangKnown && hungMember.today === UNKNOWN ? ['what becomes of a hung member'] : []),
    ...(losses.some(({ today }) => today === UNKNOWN) ? ['lost sessions'] : []),
  ];
  const legend = [
    cells.some(({ text }) => text === NEVER) && `"${NEVER}": requests fail until somebody intervenes.`,
    cells.some(({ isAssumed }) => isAssumed) && `${ASSUMED_MARK} Rests on a setting that is assumed or was not read.`,
    unknown.length > 0 && `Unknown: ${nounsOf(unknown)}.`,
  ];
  return { heads: Object.values(heads), sections, legend: legend.filter((line) => line !== false) };
};

// The changes.

export type Labelled = readonly [label: string, text: string];

export const rankOf = ({ isAdvice, severity }: Change): string => (isAdvice ? 'advice' : severity);

export const tradeOffTexts = (change: Change): readonly Labelled[] =>
  describeTradeOffs(change).map(([label, texts]) => [label, texts.map(sentence).join(' ')]);

/** Everything that must be read before a change is pasted. */
export const changeTexts = (change: Change): readonly Labelled[] => [
  ['Found', change.read],
  ['Effect', change.costs.map((cost) => sentence(describeGain(cost))).join(' ')],
  ...tradeOffTexts(change),
  ['Fix', sentence(change.remedy)],
  ...(change.snippet === undefined ? [] : [['Where', change.snippet.where] as const]),
];

/** Each fix says how to roll it out, but not how long to wait. */
export const restartNote = (changes: readonly Change[]): readonly string[] =>
  changes.some(({ requires = [] }) => requires.includes(ROLLING_RESTART) || requires.includes(TWO_ROLLING_RESTARTS))
    ? ['After you restart a member, wait until Hazelcast reports the cluster as safe.']
    : [];

export const notesOf = ({
  warnings,
  differences,
  unread,
}: AuditView): readonly (readonly [string, readonly string[]])[] => {
  const textsOf = (some: readonly Unread[]): readonly string[] => some.map(({ what, why }) => `${what}: ${why}`);
  return Object.entries({
    Warning: warnings.map(describeWarning),
    'Hosts differ': differences.map(describeDifference),
    Assumed: textsOf(unread.filter(({ isAssumed }) => isAssumed)),
    'Not checked': textsOf(unread.filter(({ isAssumed }) => !isAssumed)),
  }).filter(([, texts]) => texts.length > 0);
};
