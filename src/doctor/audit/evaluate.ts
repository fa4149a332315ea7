/**
 * Derives findings from settings, without side effects. A finding's cost is how much the worst cases improve once its
 * setting is fixed.
 */

import { shell } from '../../core/shell.ts';
import { type Bounds, figureOf, isSame, UNKNOWN } from './bounds.ts';
import { type AuditRule, RULES, type Snippet, withRemedies, withRemedy } from './findings.ts';
import type { RemedyNames, SettingDescriptions } from './part.ts';
import type { RecoverySettings } from './recovery-settings.ts';
import { lossesOf } from './sessions.ts';
import { FAULTS, type Fault, type WorstCase, withoutQuorate, worstCase } from './worst-cases.ts';

export interface Cost {
  /**
   * How many seconds the setting adds to the outage or recovery; `null` means that it never ends. Absent if the cost is
   * not a delay.
   */
  readonly seconds?: number | null;
  /**
   * The event that `seconds` delays: `relief` is when requests succeed again, and `whole` is when a replacement member
   * is healthy.
   */
  readonly until?: 'relief' | 'whole';
  /** Share of the sessions that is lost, from 0 to 1. */
  readonly sessions?: number;
  /** What goes wrong, where that is not measured in seconds or sessions. */
  readonly effect?: string;
  readonly when: string;
}

export interface AuditFinding {
  readonly name: string;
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
  /** What the fix costs. Only a recommendation has this. */
  readonly price?: { readonly memory: string; readonly money: string; readonly risk: string };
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

const FAULT_NAMES = Object.keys(FAULTS).filter((name): name is Fault => name in FAULTS);
/**
 * A setting is reported for its delay only if fixing it saves at least this many seconds. A smaller gain does not
 * justify a change.
 */
const MIN_COST_S = 5;
export const SIGNIFICANT_COST_S = 30;
const WITHOUT_QUORATE_SUFFIX = ' while Quorate cannot act';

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
  const now = [...costsOf(recovery, remedied), ...costsOf(onlyThisWrong, best)];
  if (now.length > 0) return { costs: now, isNow: true };
  const alone = [
    ...costsOf(withoutQuorate(recovery), withoutQuorate(remedied)),
    ...costsOf(withoutQuorate(onlyThisWrong), withoutQuorate(best)),
  ];
  return { costs: alone.map((cost) => ({ ...cost, when: cost.when + WITHOUT_QUORATE_SUFFIX })), isNow: false };
};

const UNMEASURED = 'it has a cost that depends on settings that were not read';

/** Good values of the unread settings decide the severity and the rank. A cost is stated only if they do not affect it. */
const findingOf = (
  rule: AuditRule,
  { recovery, worst, descriptions, names }: AuditInput,
  rules: readonly AuditRule[],
): readonly { readonly finding: AuditFinding; readonly certainCosts: readonly Cost[] }[] => {
  const { name, source, of, remedy, commands = () => [], flags = () => [] } = rule;
  const read = descriptions[of];
  const remedied = withRemedy(rule, recovery);
  if (read === undefined || isSame(remedied[of], recovery[of])) return [];
  const { costs: all, isNow } = costsOfRule(rule, recovery, rules);
  const costs = rule.effect ? all : worstOf(all);
  const [first] = costs;
  if (first === undefined) return [];
  const atWorst = costsOfRule(rule, worst, rules).costs;
  const isCertain = ({ when, until }: Cost): boolean => {
    const isAlike = (cost: Cost): boolean => cost.when === when && cost.until === until;
    return isSame(all.filter(isAlike), atWorst.filter(isAlike));
  };
  const certain = rule.effect ? all : worstOf(all.filter(isCertain));
  const isSignificant = costs.some(({ seconds }: Cost) => seconds === undefined || isOver(seconds, SIGNIFICANT_COST_S));
  const snippet = rule.snippet?.(remedied, names);
  const finding: AuditFinding = {
    name,
    severity: !isSignificant ? 'low' : isNow ? 'high' : 'medium',
    read,
    costs,
    remedy: typeof remedy === 'string' ? remedy : remedy(remedied, names),
    commands: commands(remedied, names).map((command) => [command, shell`--region ${names.region}`].join(' ')),
    flags: flags(names),
    ...(snippet && { snippet }),
    source,
  };
  return [{ finding, certainCosts: certain.length > 0 ? certain : [{ effect: UNMEASURED, when: first.when }] }];
};

const isOver = (seconds: number | null, leastS: number): boolean => seconds === null || seconds >= leastS;

/** The additional costs of `recovery` compared with `better`. */
const costsOf = (recovery: RecoverySettings, better: RecoverySettings): readonly Cost[] => {
  const waits = FAULT_NAMES.flatMap((fault): readonly Cost[] => {
    const [now, then] = [worstCase(recovery, fault), worstCase(better, fault)];
    return [
      ...longer('relief', now.relievedS, then.relievedS, FAULTS[fault]),
      ...longer('whole', now.wholeS, then.wholeS, FAULTS[fault]),
    ];
  });
  const least = new Map(lossesOf(better).map(({ when, share }) => [when, share]));
  const losses = lossesOf(recovery)
    .map(({ when, share }) => ({ sessions: share - (least.get(when) ?? 0), when }))
    .filter(({ sessions }) => sessions > 0);
  return [...waits, ...losses];
};

const longer = (
  until: 'relief' | 'whole',
  nowS: number | null,
  thenS: number | null,
  when: string,
): readonly Cost[] => {
  if (thenS === null) return [];
  const seconds = nowS === null ? null : nowS - thenS;
  return isOver(seconds, MIN_COST_S) ? [{ seconds, until, when }] : [];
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
