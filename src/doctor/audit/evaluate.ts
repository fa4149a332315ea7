/**
 * Derives findings from settings, without side effects. A finding's cost is how much the worst cases improve once its
 * setting is fixed.
 */

import { isDeepStrictEqual } from 'node:util';
import { shell } from '../../core/shell.ts';
import { type Bounds, figureOf, UNKNOWN } from './bounds.ts';
import { type Cost, costsOf, isOver, WITHOUT_QUORATE_SUFFIX } from './costs.ts';
import { type AuditRule, RULES, type Snippet, withRemedies, withRemedy } from './findings.ts';
import type { RemedyNames, SettingDescriptions } from './part.ts';
import type { RecoverySettings } from './recovery-settings.ts';
import { type TradeOffs, tradeOffsOf } from './trade-offs.ts';
import { FAULT_NAMES, FAULTS, type Fault, type WorstCase, withoutQuorate, worstCase } from './worst-cases.ts';

export interface AuditFinding extends TradeOffs {
  readonly name: string;
  /** The change as a headline. */
  readonly action: string;
  /** `high`: costly now; `medium`: costly whenever Quorate cannot act; `low`: costs only some seconds. */
  readonly severity: 'high' | 'medium' | 'low';
  readonly read: string;
  readonly costs: readonly Cost[];
  readonly remedy: string;
  /** Commands that apply the fix, if there are any. */
  readonly commands: readonly string[];
  /** JVM flags that apply the fix. */
  readonly flags: readonly string[];
  /** Other lines that apply the fix on the hosts. */
  readonly snippet?: Snippet;
  readonly source: string;
}

export interface Case extends WorstCase {
  readonly fault: string;
  /**
   * Seconds from the start of the fault until requests succeed again if Quorate cannot act, or `null` if they never do.
   */
  readonly aloneS: number | null;
  /** The times that depend on a setting that was not read. Each of them is `null`, which then does not mean never. */
  readonly unknown: readonly CaseTime[];
}

const CASE_TIMES = ['noticedS', 'relievedS', 'wholeS', 'aloneS'] as const;
export type CaseTime = (typeof CASE_TIMES)[number];

export interface AuditEvaluation {
  readonly cases: readonly Case[];
  /** Sorted worst first, so that the first fix helps most. */
  readonly findings: readonly AuditFinding[];
}

export const SIGNIFICANT_COST_S = 30;

export interface AuditInput {
  readonly recovery: RecoverySettings;
  readonly worst: RecoverySettings;
  readonly descriptions: SettingDescriptions;
  readonly names: RemedyNames;
}

export const evaluateSettings = (input: AuditInput): AuditEvaluation => ({
  cases: FAULT_NAMES.map((fault) => caseOf({ good: input.recovery, worst: input.worst }, fault)),
  findings: findingsOf(input, RULES),
});

const caseOf = (bounds: Bounds, fault: Fault): Case => {
  const timesOf = (recovery: RecoverySettings): Omit<Case, 'fault' | 'unknown'> => ({
    ...worstCase(recovery, fault),
    aloneS: worstCase(withoutQuorate(recovery), fault).relievedS,
  });
  const unknown = CASE_TIMES.filter((time) => figureOf(bounds, (recovery) => timesOf(recovery)[time]) === UNKNOWN);
  return {
    ...timesOf(bounds.good),
    ...Object.fromEntries(unknown.map((time) => [time, null])),
    ...(unknown.includes('relievedS') && { weakest: null }),
    fault: FAULTS[fault],
    unknown,
  };
};

/** The findings of these rules, worst first. */
export const findingsOf = (input: AuditInput, rules: readonly AuditRule[]): readonly AuditFinding[] =>
  rules
    .flatMap((rule) => findingOf(rule, input, rules))
    .toSorted((a, b) => weightOf(b.finding) - weightOf(a.finding))
    .map(({ finding, certainCosts }) => ({ ...finding, costs: certainCosts }));

export const includesFlagsOf = (larger: AuditFinding, { flags }: AuditFinding): boolean =>
  flags.length > 0 && larger.flags.length > flags.length && flags.every((flag) => larger.flags.includes(flag));

/** What one wrong setting costs, and whether it does so only while Quorate cannot act. */
const costsOfRule = (
  rule: AuditRule,
  recovery: RecoverySettings,
  rules: readonly AuditRule[],
): { readonly costs: readonly Cost[]; readonly isNow: boolean } => {
  if (rule.effect) return { costs: [rule.effect], isNow: true };
  const remedied = withRemedy(rule, recovery);
  const best = withRemedies(rules, recovery);
  // If two settings each delay recovery, fixing only one does not help. Each is therefore also evaluated with all other
  // settings fixed.
  const onlyThisWrong = { ...best, [rule.of]: recovery[rule.of] };
  const now = [...costsOf(recovery, remedied), ...withOthers(costsOf(onlyThisWrong, best))];
  if (now.length > 0) return { costs: now, isNow: true };
  const alone = [
    ...costsOf(withoutQuorate(recovery), withoutQuorate(remedied)),
    ...withOthers(costsOf(withoutQuorate(onlyThisWrong), withoutQuorate(best))),
  ];
  return { costs: alone.map((cost) => ({ ...cost, when: cost.when + WITHOUT_QUORATE_SUFFIX })), isNow: false };
};

const withOthers = (costs: readonly Cost[]): readonly Cost[] =>
  costs.map((cost) => ({ ...cost, needsOtherChanges: true }));

const UNMEASURED = {
  effect: 'it has a cost that depends on settings that were not read',
  gain: 'it helps, by an unknown amount,',
};

/** Good values of the unread settings decide the severity and the rank. A cost is stated only if they do not affect it. */
const findingOf = (
  rule: AuditRule,
  { recovery, worst, descriptions, names }: AuditInput,
  rules: readonly AuditRule[],
): readonly { readonly finding: AuditFinding; readonly certainCosts: readonly Cost[] }[] => {
  const { name, action, source, of, remedy, price, commands = () => [], flags = () => [] } = rule;
  const read = descriptions[of];
  const remedied = withRemedy(rule, recovery);
  if (read === undefined || isDeepStrictEqual(remedied[of], recovery[of])) return [];
  const { costs: all, isNow } = costsOfRule(rule, recovery, rules);
  const costs = rule.effect ? all : worstOf(all);
  const [first] = costs;
  if (first === undefined) return [];
  const atWorst = costsOfRule(rule, worst, rules).costs;
  const isCertain = ({ when, until }: Cost): boolean => {
    const isAlike = (cost: Cost): boolean => cost.when === when && cost.until === until;
    return isDeepStrictEqual(all.filter(isAlike), atWorst.filter(isAlike));
  };
  const certain = rule.effect ? all : worstOf(all.filter(isCertain));
  const isSignificant = costs.some(({ seconds }: Cost) => seconds === undefined || isOver(seconds, SIGNIFICANT_COST_S));
  const snippet = rule.snippet?.(remedied, names);
  const finding: AuditFinding = {
    name,
    action,
    severity: !isSignificant ? 'low' : isNow ? 'high' : 'medium',
    read,
    costs,
    remedy: typeof remedy === 'string' ? remedy : remedy(remedied, names),
    commands: commands(remedied, names).map((command) => [command, shell`--region ${names.region}`].join(' ')),
    flags: flags(names),
    ...(snippet && { snippet }),
    source,
    ...tradeOffsOf({ good: recovery, worst }, { apply: (each) => withRemedy(rule, each), price, snippet }),
  };
  return [{ finding, certainCosts: certain.length > 0 ? certain : [{ ...UNMEASURED, when: first.when }] }];
};

/**
 * Selects up to three costs to report: the first delay that never ends, the longest finite delay and the largest
 * session loss.
 */
const worstOf = (costs: readonly Cost[]): readonly Cost[] => {
  const largest = (of: (cost: Cost) => number | null | undefined): readonly Cost[] =>
    costs
      .filter((cost) => typeof of(cost) === 'number')
      .toSorted((a, b) => (of(b) ?? 0) - (of(a) ?? 0))
      .slice(0, 1);
  return [
    ...costs.filter(({ seconds }) => seconds === null).slice(0, 1),
    ...largest(({ seconds }) => seconds),
    ...largest(({ sessions }) => sessions),
  ];
};

const SEVERITIES = { high: 2, medium: 1, low: 0 } as const;

/**
 * Returns a finding's sort weight. Severity counts most, then delays that never end, then lost sessions and seconds of
 * delay. Losing a tenth of the sessions weighs as much as a delay of 100 s.
 */
const weightOf = ({ severity, costs }: AuditFinding): number =>
  costs.reduce(
    (sum, { seconds, sessions = 0 }) => sum + (seconds === null ? 10_000 : (seconds ?? 0)) + 1_000 * sessions,
    SEVERITIES[severity] * 1_000_000,
  );
