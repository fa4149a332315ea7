/** Gives each finding its class, which decides whether it fails the search. */
import type { Finding, Judged, Rule } from './findings.ts';
import { OPEN_CLASSES } from './open-classes.ts';
import { TRADE_OFFS } from './trade-offs.ts';

/**
 * - `new`: fails the search.
 * - `open`: a failure that is known, and is yet to be fixed (open-classes.ts).
 * - `trade-off`: Quorate is worse than doing nothing, as the manual says (trade-offs.ts).
 * - `counted`: a message that is late, missing, needless or false.
 */
export type Standing = 'new' | 'open' | 'trade-off' | 'counted';

export interface ClassedFinding {
  readonly name: string;
  readonly standing: Standing;
  readonly detail: string;
}

const COUNTED: readonly Rule[] = [
  'no-message',
  'no-page',
  'loss-not-paged',
  'outage-not-stated',
  'repeated-page',
  'false-alarm',
];

const classOf = (judged: Judged, finding: Finding): Omit<ClassedFinding, 'detail'> => {
  const { rule } = finding;
  // A fault that is to be fixed comes first, so that no trade-off hides it.
  const open = OPEN_CLASSES.find((each) => each.rule === rule && each.holds(judged, finding));
  if (open !== undefined) return { name: `${rule}: ${open.story.name}`, standing: 'open' };
  const tradeOff = rule === 'worse' ? TRADE_OFFS.find(({ holds }) => holds(judged)) : undefined;
  if (tradeOff !== undefined) return { name: `${rule}: ${tradeOff.story.name}`, standing: 'trade-off' };
  return { name: rule, standing: COUNTED.includes(rule) ? 'counted' : 'new' };
};

/** The first finding of each class in the story. */
export const classify = (judged: Judged): readonly ClassedFinding[] =>
  judged.findings
    .map((finding) => ({ ...classOf(judged, finding), detail: finding.detail }))
    .filter(({ name }, index, all) => all.findIndex((each) => each.name === name) === index);
