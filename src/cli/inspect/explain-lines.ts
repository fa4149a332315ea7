/** Formats `explain`: all the evidence behind a member's condition, in the order in which an operator needs it. */
import type { Evidence } from '../../views/evidence.ts';
import type { ExplainReport, NodeReport } from '../../views/explain.ts';
import { labelled, span } from '../shared/layout.ts';
import { paint, type Terminal } from '../shared/terminal.ts';
import { paintCondition } from './colours.ts';
import { caveatLines, headLines, heldLines, NEVER_EVICTED } from './report-lines.ts';

/** Without quorum, no action on a single member helps. */
const LOST: readonly string[] = ['QuorumLost', 'Down'];

/** @param flags the flags that make a printed command target this fleet */
export const explainLines = (report: ExplainReport, terminal: Terminal, flags: string): readonly string[] => [
  ...headLines(report, terminal),
  ...(LOST.includes(report.cluster.condition)
    ? labelled('you', `npx --no-install quorate failover --dry-run ${flags}: evicting a member does not help`)
    : []),
  ...report.nodes.flatMap((node, index) => [...(index === 0 ? [] : ['']), ...nodeLines(node, report.atMs, terminal)]),
  ...caveatLines(report.caveats, terminal),
];

const nodeLines = (node: NodeReport, nowMs: number, terminal: Terminal): readonly string[] => {
  const { instanceId, address, condition, meaning, because, sinceMs, streaks, lists } = node;
  const lasting = sinceMs === null ? '' : ` for ${span(nowMs - sinceMs)}`;
  const how = node.suspected === undefined ? lasting : `, ${node.suspected}`;
  const isQuiet = NEVER_EVICTED.includes(condition) || (node.holds.length === 0 && streaks.length === 0);
  return [
    `${paint(terminal, 'bold', instanceId)}  ${address}  ${paintCondition(terminal, condition)}${how}`,
    ...labelled('next', node.next),
    ...labelled('because', because),
    ...labelled('means', meaning),
    ...node.evidence.flatMap(evidenceLines),
    ...streaks.flatMap((streak) => labelled('tolerance', streakWords(streak, nowMs))),
    ...labelled('lists', lists === null ? 'no usable member list' : lists.join(', ')),
    ...labelled('listed by', node.listedBy.length === 0 ? 'no other member' : node.listedBy.join(', ')),
    ...labelled('AWS', node.aws.join(', ')),
    ...(isQuiet ? [] : heldLines('blocked by', node.holds, nowMs)),
  ];
};

/** Formats one prober's results for a round. */
export const evidenceLines = ({ observer, says, answers }: Evidence): readonly string[] => {
  const words = answers.map(({ probe, answer }) => `${probe} ${answer}`).join('; ');
  return labelled('seen by', `${observer}: ${says}${words === '' ? '' : `; ${words}`}`);
};

const streakWords = (
  { observer, evidence, sinceMs, leftMs, reached, quietSinceMs }: NodeReport['streaks'][number],
  nowMs: number,
): string => {
  const left = leftMs > 0 ? `${span(leftMs)} left` : 'over';
  const quiet = quietSinceMs === null ? '' : `, healthy again for ${span(nowMs - quietSinceMs)}`;
  const way = reached ? '' : ', host never reached';
  return `${observer}: ${evidence} for ${span(nowMs - sinceMs)}, ${left}${quiet}${way}`;
};
