/**
 * Output shared by all reports: the heading, the safety rules that block an action, and caveats about what a single
 * probe round cannot establish.
 */

import { overrideCommand } from '../../core/model/actions.ts';
import type { StoredBlock } from '../../core/model/stored/history.ts';
import { ruleName, ruleOf, willPass } from '../../core/safety/names.ts';
import { quorateCommand } from '../../core/shell.ts';
import { span } from '../../text/span.ts';
import type { DryRunResult } from '../../views/dry-run.ts';
import { labelled, listed, wrapped } from '../shared/layout.ts';
import { paint, type Terminal } from '../shared/terminal.ts';
import { paintCondition } from './colours.ts';

interface ReportHeading {
  readonly fleet: string;
  readonly cluster: { readonly label: string; readonly because: string };
}

export const headLines = ({ fleet, cluster }: ReportHeading, terminal: Terminal): readonly string[] =>
  wrapped(`${paint(terminal, 'bold', fleet)}  ${paintCondition(terminal, cluster.label)}: ${cluster.because}`);

/** @param command what to run if it would be accepted */
export const dryRunLines = (
  { status, detail }: DryRunResult,
  command: string,
  terminal: Terminal,
): readonly string[] =>
  status === 'accepted'
    ? [...labelled('command', paint(terminal, 'green', 'would be accepted')), ...labelled('to run it', command)]
    : labelled('command', status === 'refused' ? `would be refused: ${detail}` : detail);

export const memberHeading = (
  { instanceId, address, zone = '' }: Readonly<{ instanceId: string; address: string; zone?: string }>,
  terminal: Terminal,
): string => [paint(terminal, 'bold', instanceId), address, zone].filter((part) => part !== '').join('  ');

type DisplayedBlock = Pick<StoredBlock, 'rail' | 'reason' | 'untilMs' | 'instanceId' | 'override' | 'code'>;

/**
 * Lists the safety rules that block an action, one below the other, with the label beside the first. An operator's own
 * decision needs no rule's name, and a command that overrides a lasting block is on a separate line.
 */
export const safetyBlockLines = (label: string, holds: readonly DisplayedBlock[], nowMs: number): readonly string[] => {
  const descriptions = holds.map((block): readonly string[] => {
    const { rail, reason, untilMs, override, instanceId } = block;
    const left = untilMs !== null && untilMs > nowMs ? `, ${span(untilMs - nowMs)} more` : '';
    const text = `${ruleOf(block).isForbidden === 'choice' ? '' : `${ruleName(rail)}: `}${override?.cause ?? reason}${left}`;
    return override === undefined || willPass(block, nowMs)
      ? [text]
      : [`${text}. To overrule that:`, quorateCommand(overrideCommand(override.name, instanceId))];
  });
  if (descriptions.length === 0) return labelled(label, 'no safety rule');
  // Identical descriptions are printed once: a rule may block several members for the same reason.
  return listed(label, [...new Map(descriptions.map((lines) => [lines.join(), lines])).values()].flat());
};

export const caveatLines = (caveats: readonly string[], terminal: Terminal): readonly string[] =>
  caveats.length === 0
    ? []
    : ['', ...caveats.flatMap((caveat) => labelled('note', caveat)).map((line) => paint(terminal, 'yellow', line))];
