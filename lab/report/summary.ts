/** A result as a table, alone or beside another. */

import type { ScenarioResult } from '../measure/result.ts';
import { WATCHES } from '../run/controllers.ts';
import { notesOf } from './notes.ts';
import type { Format, Terminal } from './terminal.ts';
import { grouped, seconds, wrap } from './text.ts';

interface Cell {
  readonly text: string;
  readonly format: Format;
}

interface Row {
  readonly label: string;
  readonly cell: (result: ScenarioResult) => Cell;
}

const NEVER = 'not in this run';

const plain = (text: string): Cell => ({ text, format: [] });

/** Builds a table cell with the time from the fault to an event. */
const afterFault =
  (moment: (result: ScenarioResult) => number | null) =>
  (result: ScenarioResult): Cell => {
    const atMs = moment(result);
    if (result.faultAtMs === null) return plain('no fault');
    if (atMs === null) return { text: NEVER, format: 'yellow' };
    // The time is clamped to 0, because an effect can occur before the fault injection completes.
    return plain(seconds(Math.max(0, atMs - result.faultAtMs)));
  };

/** Builds a table cell for a count that should be 0. */
const harm =
  (count: (result: ScenarioResult) => number) =>
  (result: ScenarioResult): Cell => ({
    text: grouped(count(result)),
    format: count(result) > 0 ? 'red' : 'green',
  });

const detected = (result: ScenarioResult): Cell =>
  result.controller === 'on'
    ? afterFault(({ detectedAtMs }) => detectedAtMs)(result)
    : plain(result.controller === 'off' ? 'no controller' : 'no alarm is sent');

const sessionsLeft = ({ sessions }: ScenarioResult): Cell => {
  const kept = sessions.kept + sessions.moved;
  const text = `${grouped(kept)} of ${grouped(sessions.before)}`;
  return { text, format: kept === sessions.before ? 'green' : 'yellow' };
};

/** Sessions without a copy on any surviving member, which no controller can restore. */
const gone = ({ sessions: { before, kept, moved, expired, unreachable, lost } }: ScenarioResult): number =>
  before - kept - moved - expired - unreachable - lost;

/**
 * Builds the cell for forced logouts. It is red only if there are more of them than sessions that expired or had no
 * copy left.
 */
const loggedOut = (result: ScenarioResult): Cell => {
  const { forcedLogouts, sessions } = result;
  const isHarm = forcedLogouts > gone(result) + sessions.expired;
  return {
    text: grouped(forcedLogouts),
    format: forcedLogouts === 0 ? 'green' : isHarm ? 'red' : 'yellow',
  };
};

const ROWS: readonly Row[] = [
  {
    label: 'failed requests',
    cell: ({ calls }) => plain(`${grouped(calls.failed)} of ${grouped(calls.total)}`),
  },
  { label: 'detected (first suspicion)', cell: detected },
  {
    label: 'evicted (left the cluster)',
    cell: afterFault((result) => result.evictedAtMs),
  },
  { label: 'mitigated (requests succeed)', cell: afterFault((result) => result.mitigatedAtMs) },
  {
    label: 'replaced (new instance)',
    cell: (result) =>
      result.restartedAtMs === undefined
        ? afterFault(({ replacedAtMs }) => replacedAtMs)(result)
        : plain('restarted instead'),
  },
  { label: 'recovered (all healthy)', cell: afterFault((result) => result.recoveredAtMs) },
  { label: 'sessions kept or moved', cell: sessionsLeft },
  { label: 'sessions with no copy left', cell: (result) => plain(grouped(gone(result))) },
  { label: 'sessions lost despite a copy', cell: harm((result) => result.sessions.lost) },
  { label: 'sessions unreachable', cell: harm((result) => result.sessions.unreachable) },
  { label: 'forced logouts', cell: loggedOut },
  { label: 'logouts undone', cell: harm((result) => result.sessions.resurrected) },
  { label: 'writes lost', cell: harm((result) => result.lostWrites ?? 0) },
  { label: 'wrongly evicted', cell: harm((result) => result.wronglyEvicted) },
  { label: 'wrongly killed', cell: harm((result) => result.wronglyKilled) },
  {
    label: 'safety rules violated',
    cell: ({ railsBroken }) =>
      railsBroken.length === 0 ? { text: 'none', format: 'green' } : { text: railsBroken.join(', '), format: 'red' },
  },
];

const LABEL_WIDTH = Math.max(...ROWS.map((row) => row.label.length));
const GAP = 3;

const setting = ({ heartbeatS, ssmDelayMs }: ScenarioResult): string =>
  `real Hazelcast, heartbeat timeout ${heartbeatS} s, SSM delay ${ssmDelayMs / 1000} s each way`;

const controllerWords = ({ controller, profile, toleranceMs }: ScenarioResult): string => {
  if (controller === 'on') return `controller on, ${profile}, tolerance ${toleranceMs / 1000} s`;
  return controller === 'off' ? 'controller off' : uncapitalised(WATCHES[controller].heading);
};

const uncapitalised = (text: string): string => text.slice(0, 1).toLowerCase() + text.slice(1);

/** One column per result under its heading, with the values right-aligned. */
const tableLines = (
  columns: readonly { readonly head: string; readonly result: ScenarioResult }[],
  terminal: Terminal,
): readonly string[] => {
  const cells = ROWS.map((row) => columns.map(({ result }) => row.cell(result)));
  const widths = columns.map(({ head }, at) => Math.max(head.length, ...cells.map((row) => row[at]?.text.length ?? 0)));
  const rule = (terminal.unicode ? '─' : '-').repeat(LABEL_WIDTH + widths.reduce((sum, width) => sum + width + GAP, 0));
  const line = (label: string, row: readonly Cell[]): string => {
    const painted = row.map(({ text, format }, at) => {
      const padding = ' '.repeat(GAP + (widths[at] ?? 0) - text.length);
      return padding + terminal.paint(format, text);
    });
    return `  ${label.padEnd(LABEL_WIDTH)}${painted.join('')}`;
  };
  return [
    line(
      'times since the fault',
      columns.map(({ head }) => ({ text: head, format: 'bold' })),
    ),
    `  ${terminal.paint('dim', rule)}`,
    ...ROWS.map((row, at) => line(row.label, cells[at] ?? [])),
    `  ${terminal.paint('dim', rule)}`,
  ];
};

const noteLines = (result: ScenarioResult, { width }: Terminal): readonly string[] =>
  notesOf(result).flatMap((note) => wrap(note, width - 2).map((line) => `  ${line}`));

export const summaryLines = (result: ScenarioResult, terminal: Terminal): readonly string[] => [
  '',
  `  ${terminal.paint('bold', `${result.scenario}, ${controllerWords(result)}`)}`,
  `  ${terminal.paint('dim', setting(result))}`,
  '',
  ...tableLines([{ head: 'result', result }], terminal),
  ...noteLines(result, terminal),
];

/** A one-line summary of the result. */
const gistOf = (result: ScenarioResult): string => {
  const { faultAtMs, mitigatedAtMs, recoveredAtMs, calls } = result;
  const failed = `${grouped(calls.failed)} failed requests`;
  if (faultAtMs === null) return `${failed}.`;
  if (mitigatedAtMs === null) return `${failed}, and requests still fail when the run ends.`;
  const relief = `${failed}; requests succeed again after ${seconds(mitigatedAtMs - faultAtMs)}`;
  return recoveredAtMs === null
    ? `${relief}, but the fleet has not recovered when the run ends.`
    : `${relief}, recovered after ${seconds(recoveredAtMs - faultAtMs)}.${movedWords(result)}`;
};

const movedWords = ({ sessions: { moved, lost, unreachable } }: ScenarioResult): string =>
  moved === 0
    ? ''
    : ` ${grouped(moved)} of ${grouped(moved + lost + unreachable)} users whose session had a surviving copy stayed logged in.`;

const VERDICT_INDENT = 19;

const verdictLines = (label: string, result: ScenarioResult, terminal: Terminal): readonly string[] => {
  const [first = '', ...rest] = wrap(gistOf(result), terminal.width - VERDICT_INDENT);
  const format: Format = result.mitigatedAtMs === null ? 'red' : 'green';
  return [
    `  ${terminal.paint('bold', label.padEnd(VERDICT_INDENT - 2))}${terminal.paint(format, first)}`,
    ...rest.map((line) => ' '.repeat(VERDICT_INDENT) + terminal.paint(format, line)),
  ];
};

export const comparisonLines = (off: ScenarioResult, on: ScenarioResult, terminal: Terminal): readonly string[] => [
  '',
  `  ${terminal.paint('bold', `${on.scenario}: the same fault, twice`)}`,
  `  ${terminal.paint('dim', setting(on))}`,
  '',
  ...tableLines(
    [
      { head: 'without Quorate', result: off },
      { head: 'with Quorate', result: on },
    ],
    terminal,
  ),
  ...noteLines(on, terminal),
  '',
  ...verdictLines('Without Quorate:', off, terminal),
  ...verdictLines('With Quorate:', on, terminal),
];
