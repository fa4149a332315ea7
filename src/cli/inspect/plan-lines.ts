/** Formats `plan`: the planned actions, what blocks them, and the unhealthy members. */

import { span } from '../../text/span.ts';
import type { PlannedStep, PlanReport } from '../../views/plan.ts';
import { labelled, listed } from '../shared/layout.ts';
import type { Terminal } from '../shared/terminal.ts';
import { problemLines } from './briefing-lines.ts';
import { paintMember } from './colours.ts';
import { manualLines } from './manual-lines.ts';
import { quarantineLines } from './quarantine-lines.ts';
import { caveatLines, headLines, safetyBlockLines } from './report-lines.ts';

export const planLines = (report: PlanReport, terminal: Terminal, flags = ''): readonly string[] => {
  const { atMs, mode, next, unheld, troubles, vault, nextCheckAtMs, caveats } = report;
  return [
    ...headLines(report, terminal),
    ...problemLines(report.briefing, flags, 'plan'),
    ...stepLines(next, atMs),
    ...(unheld === null ? [] : hypotheticalPlanLines(unheld, mode, atMs)),
    ...labelled('next probe', `in ${span(nextCheckAtMs - atMs)}`),
    ...(vault === null ? [] : labelled('snapshot', vault)),
    ...troubles.flatMap((trouble) => ['', ...unhealthyMemberLines(trouble, report, terminal)]),
    ...quarantineLines(report.quarantines, atMs, flags, terminal),
    ...caveatLines(caveats, terminal),
    ...manualLines(report.manual, atMs),
  ];
};

/**
 * Formats one unhealthy member with the safety rules that block its eviction. Rules that were already printed under the
 * plan's next step are not repeated.
 */
const unhealthyMemberLines = (
  { instanceId, address, condition, because, suspected, holds }: PlanReport['troubles'][number],
  { next, atMs }: PlanReport,
  terminal: Terminal,
): readonly string[] => {
  const printedReasons = next.holds.map(({ reason }) => reason);
  const more = holds.filter(({ reason }) => !printedReasons.includes(reason));
  return [
    `${instanceId}  ${address}  ${paintMember(terminal, condition, suspected)}`,
    ...labelled('because', because),
    ...(more.length === 0 ? [] : safetyBlockLines('blocked by', more, atMs)),
  ];
};

const stepLines = ({ acts, reason, lastLook, holds }: PlannedStep, nowMs: number): readonly string[] => {
  if (acts.length === 0) {
    const blockLines = holds.length === 0 ? [] : safetyBlockLines('blocked by', holds, nowMs);
    return [...labelled('would do', holds.length === 0 ? `nothing: ${reason}` : 'nothing'), ...blockLines];
  }
  return [
    ...listed('would do', acts.map(describeAction)),
    ...labelled('because', reason),
    ...(lastLook ? labelled('before', 'a final check: if the member is healthy again, no action is taken') : []),
  ];
};

const describeAction = (action: PlannedStep['acts'][number]): string => {
  const { kind, instanceId, address, side, ifSilentAtMs, isRenewal } = action;
  const what = instanceId === null ? (side ?? '') : `${instanceId} (${address ?? ''})`;
  return `${isRenewal === true ? 'renew the quarantine of' : kind} ${what}${ifSilentAtMs === undefined ? '' : ' if it stays silent'}`.trim();
};

/**
 * Shows what Quorate would do if the fleet were not in shadow mode, or not paused by an operator. New fleets start in
 * shadow mode, so that operators can compare Quorate's decisions with their own.
 */
const hypotheticalPlanLines = (
  { acts, holds }: PlannedStep,
  mode: PlanReport['mode'],
  nowMs: number,
): readonly string[] => {
  const label = mode === 'shadow' ? 'act mode' : 'unpaused';
  if (acts.length === 0) {
    return holds.length === 0 ? labelled(label, 'nothing either') : safetyBlockLines(label, holds, nowMs);
  }
  return listed(label, acts.map(describeAction));
};
