/** The audit of a fleet of the fleets file. `--verbose` adds the steps of the set-up, and the stages of each recovery. */
import type { AuditReport } from '../../doctor/audit/audit.ts';
import { type AuditFinding, type Case, type CaseTime, includesFlagsOf } from '../../doctor/audit/evaluate.ts';
import { span } from '../../text/span.ts';
import { labelled } from '../shared/layout.ts';
import { paint, type Terminal } from '../shared/terminal.ts';
import { auditLines, type Screen } from './audit-lines.ts';
import { ACTING_HEADS, type AuditView, HEADS, tableOf } from './audit-view.ts';

export const fleetAuditLines = (report: AuditReport, screen: Screen): readonly string[] => {
  const { fleet: name, verdict, outlook, acting, findings, recommendations, warnings, differences, unread } = report;
  const view: AuditView = { name, verdict, scope: [], table: null, changes: [], warnings, differences, unread };
  // Without the group, the figures and the few findings that remain would rest on guesses.
  if (!report.isGroupRead) return auditLines(view, screen);
  // A fix that is part of another comes last.
  const placeOf = (finding: AuditFinding): number => Number(findings.some((other) => includesFlagsOf(other, finding)));
  return auditLines(
    {
      ...view,
      table: acting === undefined ? tableOf(outlook, HEADS) : tableOf(acting, ACTING_HEADS),
      changes: [
        ...findings.toSorted((a, b) => placeOf(a) - placeOf(b)).map((each) => ({ ...each, isAdvice: false })),
        ...recommendations.map((each) => ({ ...each, isAdvice: true })),
      ],
    },
    screen,
    ...(screen.isVerbose ? [setUpLines(report, screen.terminal), caseLines(report.cases, screen.terminal)] : []),
  );
};

const setUpLines = ({ setUp }: AuditReport, terminal: Terminal): readonly string[] => [
  paint(terminal, 'bold', 'Steps to the recommended set-up'),
  ...setUp.flatMap(({ goal, status, needs }) =>
    labelled(`  ${status}`, needs === undefined ? goal : `${goal}; needs ${needs}`),
  ),
];

const COLUMNS: readonly CaseTime[] = ['noticedS', 'relievedS', 'wholeS', 'aloneS'];

const caseLines = (cases: readonly Case[], terminal: Terminal): readonly string[] => [
  paint(terminal, 'bold', rowOf('Stages today, at worst', 'detected', 'mitigated', 'recovered', 'unaided')),
  ...cases.map((each) =>
    rowOf(
      `  ${each.fault}`,
      ...COLUMNS.map((time) => (each.unknown.includes(time) ? 'unknown' : formatSeconds(each[time]))),
    ),
  ),
  ...labelled('recovered', 'includes the boot time only once Quorate has observed a launch'),
  ...labelled('unaided', 'time to mitigation when Quorate cannot act'),
  ...weakestLines(cases.filter(({ unknown }) => !unknown.includes('relievedS'))),
];

const rowOf = (fault: string, ...times: readonly string[]): string =>
  `${fault.padEnd(36)}${times.map((time) => time.padStart(11)).join('')}`;

const formatSeconds = (seconds: number | null): string =>
  seconds === null ? 'never' : span(Math.ceil(seconds) * 1000);

/** Picks the fault that takes longest to mitigate, and names the stage that takes up most of that time. */
const weakestLines = (cases: readonly Case[]): readonly string[] => {
  const unmitigated = cases.find(({ relievedS }) => relievedS === null);
  if (unmitigated !== undefined) return labelled('weakest', `no recovery when ${unmitigated.fault}`);
  const [worst] = cases.toSorted((a, b) => (b.relievedS ?? 0) - (a.relievedS ?? 0));
  if (worst === undefined || worst.weakest === null) return [];
  const { what, s } = worst.weakest;
  return labelled('weakest', `${what}: ${formatSeconds(s)} of ${formatSeconds(worst.relievedS)}`);
};
