/** Formats `evict --dry-run`. Whether the command would be accepted is derived from the member's `explain` report. */

import * as v from 'valibot';
import { quorateCommand, shell } from '../../core/shell.ts';
import { describeGivenUp } from '../../text/quarantine.ts';
import { VERDICTS } from '../../views/dry-run.ts';
import { ExplainReport } from '../../views/explain.ts';
import type { ReportVerdict } from '../../views/verdict.ts';
import { labelled } from '../shared/layout.ts';
import { paint, type Terminal } from '../shared/terminal.ts';
import { paintMember } from './colours.ts';
import { dryRunLines, headLines, safetyBlockLines } from './report-lines.ts';

/**
 * An `explain` report with only the safety blocks that would refuse an operator's `evict`. If there is any,
 * the verdict is `unhealthy`, so the exit code is 1, as with `failover --dry-run`.
 */
export const EvictionReport = v.pipe(
  ExplainReport,
  v.transform((report) => {
    const [quarantine] = report.quarantines;
    if (quarantine !== undefined) return { ...report, nodes: [], verdict: VERDICTS[quarantine.eviction.status] };
    const nodes = report.nodes.map(({ refusals, ...node }) => ({ ...node, holds: refusals ?? node.holds }));
    const isBlocked = nodes.some(({ holds }) => holds.length > 0);
    const verdict: ReportVerdict = isBlocked ? 'unhealthy' : 'fine';
    return { ...report, nodes, verdict };
  }),
);

/** @param flags the flags that make a printed command target this fleet */
export const evictionLines = (
  { nodes, quarantines, atMs, ...head }: v.InferOutput<typeof EvictionReport>,
  terminal: Terminal,
  flags: string,
): readonly string[] => [
  ...headLines(head, terminal),
  ...quarantines.flatMap(({ instanceId, eviction, words, lostPercent }) => [
    ...dryRunLines(eviction, quorateCommand(shell`evict ${instanceId}`, flags, '--reason "..."'), terminal),
    ...labelled('would do', `kill the member of ${instanceId} without resuming it, and terminate its instance`),
    ...labelled('would lose', describeGivenUp(lostPercent)),
    ...labelled('member', `in quarantine: ${words}`),
  ]),
  ...nodes.flatMap(({ instanceId, condition, because, suspected, holds, next, expectedLoss }) => [
    ...labelled(
      'command',
      holds.length === 0
        ? paint(terminal, 'green', 'would be accepted')
        : paint(terminal, 'yellow', 'would be refused'),
    ),
    ...(holds.length === 0
      ? labelled('to run it', quorateCommand(shell`evict ${instanceId}`, flags, '--reason "..."'))
      : safetyBlockLines('blocked by', holds, atMs)),
    ...labelled('by itself', next),
    ...labelled('would do', `kill the member of ${instanceId}, and replace its instance`),
    ...labelled('would lose', expectedLoss),
    ...labelled('member', `${paintMember(terminal, condition, suspected)}: ${because}`),
  ]),
];
