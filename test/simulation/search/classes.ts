/** Gives each finding its class, which decides whether it fails the search. */
import { isRoutine } from '../world/unobservable.ts';
import { type BudgetName, hasLoad } from './budgets.ts';
import type { Finding, Judged, Rule } from './findings.ts';
import { TRADE_OFFS } from './trade-offs.ts';

/**
 * - `new`: must be zero, so it fails the search.
 * - `trade-off`: Quorate is worse than doing nothing, as the manual says (trade-offs.ts). That has a budget too.
 * - `budget`: a few are allowed (budgets.ts).
 */
export type Standing = 'new' | 'trade-off' | 'budget';

export interface ClassedFinding {
  readonly name: string;
  readonly standing: Standing;
  readonly budget?: BudgetName;
  readonly detail: string;
}

const PAGES: readonly Rule[] = ['repeated-page', 'needless-page'];

/** A rule that is not listed must be zero. */
const BUDGET_OF: Partial<Record<Rule, BudgetName>> = {
  'false-alarm': 'statements',
  'outage-not-stated': 'statements',
  'closed-in-outage': 'statements',
  'status-disagrees': 'statements',
  'no-message': 'statements',
  'repeated-page': 'statements',
  'needless-page': 'statements',
  'false-loss-page': 'lossPages',
  'more-rejected': 'overload',
  'longer-overload': 'overload',
};

const worseClassOf = (judged: Judged): Omit<ClassedFinding, 'detail'> => {
  const budget = hasLoad(judged.script) ? 'worseUnderLoad' : 'worse';
  const tradeOff = TRADE_OFFS.find(({ holds }) => holds(judged));
  if (tradeOff !== undefined) return { name: `worse: ${tradeOff.story.name}`, standing: 'trade-off', budget };
  return judged.comparison?.losesMore === true
    ? { name: 'worse: loses more sessions', standing: 'new' }
    : { name: 'worse', standing: 'budget', budget };
};

const classOf = (judged: Judged, { rule }: Finding): Omit<ClassedFinding, 'detail'> => {
  if (rule === 'worse') return worseClassOf(judged);
  if (PAGES.includes(rule) && isRoutine(judged.script))
    return { name: `${rule} in a routine deployment`, standing: 'new' };
  const budget = BUDGET_OF[rule];
  return budget === undefined ? { name: rule, standing: 'new' } : { name: rule, standing: 'budget', budget };
};

/** The first finding of each class in the story. */
export const classify = (judged: Judged): readonly ClassedFinding[] =>
  judged.findings
    .map((finding) => ({ ...classOf(judged, finding), detail: finding.detail }))
    .filter(({ name }, index, all) => all.findIndex((each) => each.name === name) === index);
