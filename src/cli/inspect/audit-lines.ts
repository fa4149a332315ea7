/**
 * Formats the audit report: each finding with its cost and remediation, starting with the most valuable fix, and then a
 * table of worst-case recovery times for each kind of fault.
 */
import { type AuditReport, describeCost } from '../../doctor/audit/audit.ts';
import type { AuditFinding, Case } from '../../doctor/audit/evaluate.ts';
import { labelled, span } from '../shared/layout.ts';
import { type Colour, paint, type Terminal } from '../shared/terminal.ts';

export const auditLines = (report: AuditReport, terminal: Terminal): readonly string[] => {
  const { fleet, verdict, cases, unread, isGroupRead: isKnown } = report;
  // If the Auto Scaling group could not be read from AWS, the few findings that remain have an unknown cost, so none is
  // shown.
  const findings = isKnown ? report.findings : [];
  const [first] = findings;
  const count = findings.length === 1 ? '1 finding' : `${findings.length} findings`;
  const summary = verdict === 'unknown' ? `${count}, ${unread.length} not checked` : count;
  const colour = verdict === 'unknown' ? 'yellow' : first === undefined ? 'green' : 'red';
  return [
    `${paint(terminal, 'bold', fleet)}  ${paint(terminal, colour, isKnown ? summary : 'cannot tell')}`,
    ...findings.flatMap((finding) => ['', ...findingLines(finding, terminal)]),
    ...restartLines(findings),
    ...(isKnown ? setUpLines(report, terminal) : []),
    ...(isKnown ? report.recommendations : []).flatMap((each) => ['', ...findingLines(each, terminal, 'advice')]),
    ...(isKnown ? ['', ...caseLines(cases, terminal)] : []),
    ...(findings.length > 1 ? labelled('begin with', titleOf(first?.name ?? '')) : []),
    ...(unread.length === 0 ? [] : ['', isKnown ? 'not checked, and left out of the worst cases:' : 'not checked:']),
    ...unread.flatMap(({ what, why }) => labelled('', `${what}: ${why}`, 2)),
  ];
};

const setUpLines = ({ setUp }: AuditReport, terminal: Terminal): readonly string[] => {
  const { length: done } = setUp.filter(({ status }) => status === 'done');
  const heading = `${paint(terminal, 'bold', 'recommended set-up')}  ${done} of ${setUp.length} steps done`;
  const steps = setUp.flatMap(({ goal, status, needs }) =>
    labelled(status, needs === undefined ? goal : `${goal}; needs ${needs}`),
  );
  return ['', heading, ...(done === setUp.length ? [] : steps)];
};

const caseLines = (cases: readonly Case[], terminal: Terminal): readonly string[] => [
  paint(terminal, 'dim', rowOf('in the worst case', 'detected', 'mitigated', 'recovered', 'unaided')),
  ...cases.map((each) =>
    rowOf(each.fault, ...[each.noticedS, each.relievedS, each.wholeS, each.aloneS].map(formatSeconds)),
  ),
  ...labelled('unaided', 'time to mitigation when Quorate cannot act'),
  ...weakestLines(cases),
];

const rowOf = (fault: string, ...times: readonly string[]): string =>
  `${fault.padEnd(34)}${times.map((time) => time.padStart(10)).join('')}`;

const formatSeconds = (seconds: number | null): string => (seconds === null ? 'never' : span(seconds * 1000));

/**
 * Formats the `weakest` line. It picks the fault that takes longest to mitigate, and names the step that takes up most
 * of that time.
 */
const weakestLines = (cases: readonly Case[]): readonly string[] => {
  const unmitigated = cases.find(({ relievedS }) => relievedS === null);
  if (unmitigated !== undefined) {
    return labelled('weakest', `no recovery when ${unmitigated.fault}`);
  }
  const [worst] = cases.toSorted((a, b) => (b.relievedS ?? 0) - (a.relievedS ?? 0));
  if (worst === undefined || worst.weakest === null) return [];
  const { what, s } = worst.weakest;
  return labelled('weakest', `${what}: ${formatSeconds(s)} of ${formatSeconds(worst.relievedS)}`);
};

/**
 * Display titles for findings whose names are unclear to a reader. The names themselves cannot change, because they are
 * stable ids in the JSON output.
 */
const TITLES: Readonly<Record<string, string>> = {
  'heart-beat time-out': 'long heartbeat timeout',
  'copies in one zone': 'backups in the same availability zone',
  'no limit of Metaspace': 'no Metaspace limit',
  'lives on without memory': 'JVM does not exit on OutOfMemoryError',
  'no way to refuse a peer': 'no packet filter for fencing',
  'check that asks the cluster': 'health check depends on other members',
  'split-brain protection': 'split-brain protection that one eviction would trip',
  'wrong unit': 'member.service is not the unit of the member',
  'slow check': 'slow load balancer health check',
  'second backup': 'a second backup',
  'quick check': 'the quickest health check',
  'restart majority': 'restart a hung majority in place',
};

const titleOf = (name: string): string => TITLES[name] ?? name;

const COLOURS: Readonly<Record<AuditFinding['severity'], Colour>> = {
  high: 'red',
  medium: 'yellow',
  low: 'dim',
};

const findingLines = (
  { name, severity, read, costs, remedy, commands, flags, source, price }: AuditFinding,
  terminal: Terminal,
  label: string = severity,
): readonly string[] => [
  `${paint(terminal, COLOURS[severity], label.padEnd(9))}  ${paint(terminal, 'bold', titleOf(name))}`,
  ...labelled('read', read),
  ...costs.flatMap((cost, index) => labelled(index === 0 ? 'costs' : '', describeCost(cost, span))),
  ...labelled('remedy', remedy),
  ...commands.flatMap(commandLines),
  ...flags.map(indented),
  ...(price
    ? [...labelled('memory', price.memory), ...labelled('money', price.money), ...labelled('risk', price.risk)]
    : []),
  // A URL is never wrapped, because that would break it.
  ...(source.includes(' ') ? labelled('source', source) : [`source     ${source}`]),
];

/** Combines the JVM flags of all findings, so that each member restarts only once. */
const restartLines = (findings: readonly AuditFinding[]): readonly string[] => {
  const findingsWithFlags = findings.filter(({ flags }) => flags.length > 0);
  if (findingsWithFlags.length < 2) return [];
  const flags = [...new Set(findingsWithFlags.flatMap((finding) => finding.flags))];
  return ['', 'all JVM flags together, so that each member restarts once:', ...flags.map(indented)];
};

const indented = (text: string): string => `${' '.repeat(11)}${text}`;

/** Prints one option per line, so that the command can be pasted: no word is split, however long an ARN is. */
const commandLines = (command: string): readonly string[] => {
  const parts = command.split(/ (?=--)/);
  return parts.map((part, index) => {
    const end = index === parts.length - 1 ? '' : ' \\';
    return `${' '.repeat(index === 0 ? 11 : 13)}${part}${end}`;
  });
};
