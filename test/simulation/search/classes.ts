/** Gives each finding its class, which decides whether it fails the search. */
import { isRoutine } from '../world/unobservable.ts';
import type { Finding, Judged, Rule } from './findings.ts';
import { TRADE_OFFS } from './trade-offs.ts';

/**
 * - `new`: fails the search.
 * - `trade-off`: Quorate is worse than doing nothing, as the manual says (trade-offs.ts).
 * - `budget`: a page that is needless or repeated. A few are allowed (tally.ts), but none in a routine deployment.
 * - `counted`: a statement that was not true when it was made.
 */
export type Standing = 'new' | 'trade-off' | 'budget' | 'counted';

export interface ClassedFinding {
  readonly name: string;
  readonly standing: Standing;
  readonly detail: string;
}

const BUDGETED: readonly Rule[] = ['repeated-page', 'needless-page'];

const classOf = (judged: Judged, { rule }: Finding): Omit<ClassedFinding, 'detail'> => {
  const tradeOff = rule === 'worse' ? TRADE_OFFS.find(({ holds }) => holds(judged)) : undefined;
  if (tradeOff !== undefined) return { name: `${rule}: ${tradeOff.story.name}`, standing: 'trade-off' };
  if (!BUDGETED.includes(rule)) return { name: rule, standing: rule === 'false-alarm' ? 'counted' : 'new' };
  return isRoutine(judged.script)
    ? { name: `${rule} in a routine deployment`, standing: 'new' }
    : { name: rule, standing: 'budget' };
};

/** The first finding of each class in the story. */
export const classify = (judged: Judged): readonly ClassedFinding[] =>
  judged.findings
    .map((finding) => ({ ...classOf(judged, finding), detail: finding.detail }))
    .filter(({ name }, index, all) => all.findIndex((each) => each.name === name) === index);
