/** Formats doctor's results: one line for each capability, or its problems with their fixes. The last line is the verdict. */

import type { ApiRefusal } from '../../api/reply.ts';
import { quorateCommand } from '../../core/shell.ts';
import { count } from '../../doctor/context.ts';
import {
  CAPABILITY_LABELS,
  type CapabilityName,
  type Check,
  type CheckKind,
  type CheckStatus,
  type DoctorReport,
  notChecked,
  passed,
  verdictOfCheck,
} from '../../doctor/report.ts';
import { span } from '../../text/span.ts';
import { labelled, wrapped } from '../shared/layout.ts';
import { type Colour, paint, type Terminal } from '../shared/terminal.ts';

/** A report, or the reason why there is none. `file` compares the deployment with the caller's fleets file. */
export type DoctorResult =
  | (DoctorReport & { readonly file?: Check })
  | {
      readonly fleet: string;
      readonly verdict: 'unknown';
      readonly why: ApiRefusal['why'];
      readonly because: string;
    };

type Outcome = Exclude<CheckStatus, 'not-checked'> | CheckKind;

const outcomeOf = ({ status, kind = 'could-not-check' }: Check): Outcome => (status === 'not-checked' ? kind : status);

const WORST_FIRST: readonly Outcome[] = ['failed', 'could-not-check', 'warning', 'shadow', 'not-configured', 'ok'];

const OUTCOMES: Readonly<Record<Outcome, readonly [word: string, colour: Colour]>> = {
  failed: ['FAILED', 'red'],
  'could-not-check': ['NOT CHECKED', 'yellow'],
  warning: ['WARNING', 'yellow'],
  shadow: ['SHADOW MODE', 'dim'],
  'not-configured': ['NOT CONFIGURED', 'dim'],
  ok: ['OK', 'green'],
};

const wordOf = (outcome: Outcome, terminal: Terminal): string =>
  paint(terminal, OUTCOMES[outcome][1], OUTCOMES[outcome][0]);

/** What the line of a capability says if all its checks have passed. */
const SUBJECTS: Readonly<Record<CapabilityName, string>> = {
  detect: 'controller, probers, members and targets',
  evict: 'hosts, safety rules and permissions',
  replace: 'termination and the next instance',
  failover: 'routing and the standby group',
  sessions: 'session maps and their replication',
  notify: 'channels and alarms',
};

interface Section {
  readonly label: string;
  readonly subject: string;
  readonly checks: readonly Check[];
}

const sectionsOf = (result: DoctorResult): readonly Section[] => {
  if ('because' in result) return [{ label: 'doctor', subject: '', checks: [notChecked('doctor', result.because)] }];
  const { capabilities, file } = result;
  return [
    ...capabilities.map(({ name, checks }) => ({ label: CAPABILITY_LABELS[name], subject: SUBJECTS[name], checks })),
    ...(file === undefined ? [] : [{ label: 'fleets file', subject: file.detail, checks: [file] }]),
  ];
};

const LABEL_WIDTH = 15;
const STATUS_WIDTH = 16;
const INDENT = LABEL_WIDTH + STATUS_WIDTH;

export const doctorLines = (
  results: readonly DoctorResult[],
  terminal: Terminal,
  isVerbose = false,
): readonly string[] => [
  ...results.flatMap((result) => [
    `${paint(terminal, 'bold', result.fleet)}  doctor${'because' in result ? '' : `, mode ${result.mode}`}`,
    ...resultLines(result, terminal, isVerbose),
    '',
  ]),
  ...(results.some((each) => 'mode' in each && each.mode === 'shadow') ? wrapped(SHADOW_NOTE) : []),
  verdictLine(
    results.flatMap(sectionsOf).flatMap(({ checks }) => checks),
    terminal,
  ),
];

const SHADOW_NOTE = 'Shadow mode only notifies. After you deploy mode: act, run doctor again.';

const verdictLine = (checks: readonly Check[], terminal: Terminal): string => {
  const numberOf = (wanted: Outcome): number => checks.filter((each) => outcomeOf(each) === wanted).length;
  const decisive = checks.filter((each) => verdictOfCheck(each) !== 'fine').map(outcomeOf);
  const verdict = WORST_FIRST.find((each) => decisive.includes(each)) ?? 'ok';
  const parts = [
    verdict === 'ok' && 'no check failed',
    numberOf('failed') > 0 && `${count(numberOf('failed'), 'check')} failed`,
    numberOf('could-not-check') > 0 && `${count(numberOf('could-not-check'), 'check')} could not be completed`,
    numberOf('warning') > 0 && count(numberOf('warning'), 'warning'),
  ];
  return `${wordOf(verdict, terminal)}: ${parts.filter(Boolean).join(', ')}`;
};

export const resultLines = (result: DoctorResult, terminal: Terminal, isVerbose = false): readonly string[] =>
  sectionsOf(result)
    .flatMap((section) => sectionLines(section, terminal, isVerbose))
    .map(withoutRepeats);

const COMMAND = /^ {2}\S/;

/**
 * Replaces a fix command that was already printed with a comment. Two capabilities may need the same command, and
 * running it twice can fail: AWS refuses to add a security group rule that already exists.
 */
const withoutRepeats = (line: string, index: number, lines: readonly string[]): string =>
  COMMAND.test(line) && lines.indexOf(line) < index ? '  # the same command as above' : line;

const sectionLines = (
  { label, subject, checks }: Section,
  terminal: Terminal,
  isVerbose: boolean,
): readonly string[] => {
  const shown = WORST_FIRST.filter((outcome) => isVerbose || outcome !== 'ok').flatMap((outcome) =>
    checks.filter((check) => outcomeOf(check) === outcome),
  );
  return (shown.length > 0 ? shown : [passed(label, subject)]).flatMap((check, index) => [
    ...checkLines(index === 0 ? label : '', check, terminal),
    ...fixLines(check),
  ]);
};

/** A detail separates its facts with semicolons. They are printed as a list. */
const checkLines = (label: string, check: Check, terminal: Terminal): readonly string[] => {
  const outcome = outcomeOf(check);
  const padding = ' '.repeat(STATUS_WIDTH - OUTCOMES[outcome][0].length);
  const start = `${label.padEnd(LABEL_WIDTH)}${wordOf(outcome, terminal)}${padding}`;
  const facts = check.detail.split('; ');
  const margin = `${' '.repeat(INDENT)}${facts.length > 1 ? '- ' : ''}`;
  return facts
    .flatMap((fact) => labelled(margin, fact, margin.length))
    .map((line, index) => (index === 0 ? `${start}${line.slice(INDENT)}` : line));
};

/** Commands are not wrapped, so that they can be pasted. */
const fixLines = ({ fix, commands = [] }: Check): readonly string[] => [
  ...(fix === undefined ? [] : labelled(`${' '.repeat(LABEL_WIDTH)}fix`, fix, INDENT)),
  ...commands.map((command) => `  ${command}`),
];

/** Summarises the most recent doctor run by its worst result, for `quorate status`. */
export const lastDoctorLines = (last: DoctorReport, nowMs: number, flags: string): readonly string[] => {
  const [worst] = (['failed', 'could-not-check', 'warning'] as const).flatMap((outcome) => {
    const sections = sectionsOf(last).filter(({ checks }) => checks.some((each) => outcomeOf(each) === outcome));
    return sections.length === 0 ? [] : [`${OUTCOMES[outcome][0]}: ${sections.map(({ label }) => label).join(', ')}`];
  });
  const more = last.verdict === 'fine' ? '' : `. Details: ${quorateCommand('doctor', flags)}`;
  return labelled('doctor', `${span(nowMs - last.atMs)} ago. ${worst ?? 'No check failed'}${more}`);
};
