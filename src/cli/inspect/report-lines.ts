/** Lines that all reports share: the head, the rails that hold something back, and what a single look cannot know. */

import type { SafetyBlock } from '../../core/model/actions.ts';
import { ruleName } from '../../core/safety/names.ts';
import { labelled, listed, span, wrapped } from '../shared/layout.ts';
import { paint, type Terminal } from '../shared/terminal.ts';
import { paintCondition } from './colours.ts';

interface Head {
  readonly fleet: string;
  readonly cluster: { readonly condition: string; readonly because: string };
}

export const headLines = ({ fleet, cluster }: Head, terminal: Terminal): readonly string[] =>
  wrapped(`${paint(terminal, 'bold', fleet)}  ${paintCondition(terminal, cluster.condition)}: ${cluster.because}`);

/** Conditions of nodes that are left alone, whatever any rail says. */
export const NEVER_EVICTED: readonly string[] = ['Starting', 'Unreachable', 'Unknown'];

type Held = Pick<SafetyBlock, 'reason' | 'untilMs'> & { readonly rail: string };

/** One below the other; the label stands beside the first. */
export const heldLines = (label: string, holds: readonly Held[], nowMs: number): readonly string[] => {
  const words = holds.map(({ rail, reason, untilMs }) => {
    const left = untilMs !== null && untilMs > nowMs ? `, ${span(untilMs - nowMs)} more` : '';
    return `${ruleName(rail)}: ${reason}${left}`;
  });
  if (words.length === 0) return labelled(label, 'no safety rule');
  // What holds several nodes in the same way is told once.
  return listed(label, [...new Set(words)]);
};

export const caveatLines = (caveats: readonly string[], terminal: Terminal): readonly string[] =>
  caveats.length === 0
    ? []
    : ['', ...caveats.flatMap((caveat) => labelled('note', caveat)).map((line) => paint(terminal, 'yellow', line))];
