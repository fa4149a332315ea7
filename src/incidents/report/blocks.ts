/** The safety rules that blocked Quorate in an incident, and which of them prolonged an outage. */
import { ruleName } from '../../core/safety/names.ts';
import { span } from '../../text/span.ts';
import { isRuleBlock } from './events.ts';
import { periodOf } from './failures.ts';
import type { Failure, Moment, ProlongingRule, Timeline, TimelineEvent } from './model.ts';
import { lengthOf, overlaps } from './periods.ts';

/** A shorter block is the wait for the next tick or two, which most remediations have. */
const PROLONGED_MIN_MS = 5_000;
/** Rules that prolonged no outage are named only up to this total. The list of events has them all. */
const NAMED_RULES_MAX = 2;

/** The rules that blocked the remediation of a failure in this tick, if requests failed in it. */
const costlyRulesIn = (moment: Moment, failures: readonly Failure[]): readonly string[] => {
  const open = failures.filter(
    (each) =>
      overlaps(moment, { ...periodOf(each), ...(each.remedy && { toMs: each.remedy.atMs }) }) &&
      each.outages?.some((outage) => overlaps(outage, moment)),
  );
  const blocks = moment.blocks.filter(({ instanceId }) =>
    open.some(({ instanceIds }) => instanceId === null || instanceIds.includes(instanceId)),
  );
  return [...new Set(blocks.map(({ rail }) => rail))];
};

export const prolongingRulesOf = ({ moments }: Timeline, failures: readonly Failure[]): readonly ProlongingRule[] => {
  const blocked = moments.flatMap((moment) => costlyRulesIn(moment, failures).map((rule) => ({ ...moment, rule })));
  return [...Map.groupBy(blocked, ({ rule }) => rule)]
    .map(([rule, periods]) => ({ rule, forMs: lengthOf(periods) }))
    .filter(({ forMs }) => forMs >= PROLONGED_MIN_MS)
    .toSorted((a, b) => b.forMs - a.forMs);
};

export const prolongedSentences = (rules: readonly ProlongingRule[]): readonly string[] => {
  const each = rules.map(({ rule, forMs }) => `by ${ruleName(rule)} for ${span(forMs)}`);
  return rules.length === 0
    ? []
    : [`The outage was prolonged: remediation was blocked ${new Intl.ListFormat('en').format(each)}.`];
};

/** Gives the reason of each rule that prolonged an outage, and then of the first others. */
export const blockSentences = (
  events: readonly TimelineEvent[],
  prolongedBy: readonly ProlongingRule[],
): readonly string[] => {
  const blocks = events.filter(isRuleBlock);
  const rules = new Set([...prolongedBy.map(({ rule }) => rule), ...blocks.map(({ name }) => name)]);
  return [...rules]
    .slice(0, Math.max(NAMED_RULES_MAX, prolongedBy.length))
    .flatMap((rule) => blocks.find(({ name }) => name === rule)?.text ?? []);
};
