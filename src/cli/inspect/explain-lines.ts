/** Formats `explain`: all the evidence behind a member's condition, in the order in which an operator needs it. */

import { span } from '../../text/span.ts';
import type { ProberEvidence } from '../../views/evidence.ts';
import type { ExplainReport, MemberReport } from '../../views/explain.ts';
import { labelled, listed, wrapped } from '../shared/layout.ts';
import type { Terminal } from '../shared/terminal.ts';
import { problemLines } from './briefing-lines.ts';
import { paintMember } from './colours.ts';
import { quarantineLines } from './quarantine-lines.ts';
import { caveatLines, headLines, memberHeading, safetyBlockLines } from './report-lines.ts';

/**
 * A healthy member takes one line, unless it is the only one that was asked for.
 * @param flags the flags that make a printed command target this fleet
 */
export const explainLines = (
  report: ExplainReport,
  terminal: Terminal,
  flags: string,
  isVerbose = false,
): readonly string[] => {
  const { nodes, atMs } = report;
  const brief = isVerbose || nodes.length === 1 ? [] : nodes.filter(isWell);
  const detailed = nodes.filter((member) => !brief.includes(member));
  const paragraphs = [
    ...detailed
      .toSorted((a, b) => Number(isWell(a)) - Number(isWell(b)))
      .map((member) => memberLines(member, atMs, terminal)),
    ...(brief.length === 0 ? [] : [brief.flatMap((member) => headingLines(member, atMs, terminal))]),
  ];
  return [
    ...headLines(report, terminal),
    ...problemLines(report.briefing, flags, 'explain'),
    ...paragraphs.flatMap((lines, index) => (index === 0 ? lines : ['', ...lines])),
    ...quarantineLines(report.quarantines, atMs, flags, terminal).slice(nodes.length === 0 ? 1 : 0),
    ...caveatLines(report.caveats, terminal),
  ];
};

const passesNow = ({ condition, suspected }: MemberReport): boolean =>
  condition === 'Healthy' && suspected === undefined;

const isWell = (member: MemberReport): boolean => passesNow(member) && member.degraded === undefined;

const headingLines = (member: MemberReport, nowMs: number, terminal: Terminal): readonly string[] => {
  const { condition, sinceMs, suspected } = member;
  if (passesNow(member) && !isWell(member))
    return wrapped(`${memberHeading(member, terminal)}  ${paintMember(terminal, 'Degraded')}`);
  const lasting = sinceMs === null || suspected !== undefined ? '' : ` for ${span(nowMs - sinceMs)}`;
  return wrapped(`${memberHeading(member, terminal)}  ${paintMember(terminal, condition, suspected)}${lasting}`);
};

const memberLines = (member: MemberReport, nowMs: number, terminal: Terminal): readonly string[] => {
  const { meaning, because, evidence, streaks, lists } = member;
  const isQuiet = !member.isRemovalWanted || (member.holds.length === 0 && streaks.length === 0);
  return [
    ...headingLines(member, nowMs, terminal),
    ...labelled('next', member.next),
    ...(member.degraded === undefined ? [] : labelled('degraded', member.degraded)),
    ...(passesNow(member) && !isWell(member) ? [] : labelled('finding', because)),
    ...(passesNow(member) ? [] : labelled('meaning', meaning)),
    ...proberLines('seen by', evidence, describeEvidence),
    ...proberLines('tolerance', streaks, (streak) => describeStreak(streak, nowMs)),
    ...labelled('lists', lists === null ? 'no usable member list' : lists.join(', ')),
    ...labelled('listed by', member.listedBy.length === 0 ? 'no other member' : member.listedBy.join(', ')),
    ...labelled('AWS', member.aws.join(', ')),
    ...(isQuiet ? [] : safetyBlockLines('blocked by', member.holds, nowMs)),
  ];
};

/** Probers that saw the same share a line. */
const proberLines = <T extends { readonly observer: string }>(
  label: string,
  all: readonly T[],
  describe: (each: T) => string,
): readonly string[] =>
  listed(
    label,
    [...Map.groupBy(all, describe)].map(
      ([text, same]) => `${same.map(({ observer }) => observer).join(', ')}: ${text}`,
    ),
  );

/** Probes with the same answer share a clause. */
const describeEvidence = ({ says, answers }: ProberEvidence): string =>
  [
    says,
    ...[...Map.groupBy(answers, ({ answer }) => answer)].map(
      ([answer, same]) => `${same.map(({ probe }) => probe).join(', ')} ${answer}`,
    ),
  ].join('; ');

const describeStreak = (
  { evidence, sinceMs, leftMs, reached, quietSinceMs }: MemberReport['streaks'][number],
  nowMs: number,
): string => {
  const left = leftMs > 0 ? `${span(leftMs)} left` : 'over';
  const quiet = quietSinceMs === null ? '' : `, healthy again for ${span(nowMs - quietSinceMs)}`;
  const reachability = reached ? '' : ', host never reached';
  return `${evidence} for ${span(nowMs - sinceMs)}, ${left}${quiet}${reachability}`;
};
