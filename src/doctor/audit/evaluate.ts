/**
 * Derives findings from settings, without side effects. A finding's cost is how much the worst cases improve once its
 * setting is fixed.
 */

import { shell } from '../../core/shell.ts';
import { type AuditRule, RULES, withRemedy } from './findings.ts';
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
}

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
const SIGNIFICANT_COST_S = 30;
const WITHOUT_QUORATE_SUFFIX = ' while Quorate cannot act';

export const evaluateSettings = ({ recovery, descriptions, names }: AuditInput): AuditEvaluation => {
  let best = recovery;
  for (const rule of RULES) best = withRemedy(rule, best);
  return {
    cases: FAULT_NAMES.map((fault) => ({
      ...worstCase(recovery, fault),
      fault: FAULTS[fault],
      aloneS: worstCase(withoutQuorate(recovery), fault).relievedS,
    })),
    findings: RULES.flatMap((rule) => findingOf(rule, { recovery, best, descriptions, names })).toSorted(
      (a, b) => weightOf(b) - weightOf(a),
    ),
  };
};

interface AuditInput {
  readonly recovery: RecoverySettings;
  readonly descriptions: SettingDescriptions;
  readonly names: RemedyNames;
}

interface FindingContext extends AuditInput {
  /** The settings with every fix applied. */
  readonly best: RecoverySettings;
}

const findingOf = (
  rule: AuditRule,
  { recovery, best, descriptions, names }: FindingContext,
): readonly AuditFinding[] => {
  const { name, source, of, remedy, commands = () => [], flags = () => [] } = rule;
  const read = descriptions[of];
  const remedied = withRemedy(rule, recovery);
  if (read === undefined || isSame(remedied[of], recovery[of])) return [];
  // If two settings each delay recovery, fixing only one does not help. Each is therefore also evaluated with all other
  // settings fixed.
  const onlyThisWrong = { ...best, [of]: recovery[of] };
  const now = rule.effect ? [rule.effect] : worstOf([...costsOf(recovery, remedied), ...costsOf(onlyThisWrong, best)]);
  const alone = worstOf([
    ...costsOf(withoutQuorate(recovery), withoutQuorate(remedied)),
    ...costsOf(withoutQuorate(onlyThisWrong), withoutQuorate(best)),
  ]);
  const costs = now.length > 0 ? now : alone.map((cost) => ({ ...cost, when: cost.when + WITHOUT_QUORATE_SUFFIX }));
  if (costs.length === 0) return [];
  const isSignificant = costs.some(({ seconds }: Cost) => seconds === undefined || isOver(seconds, SIGNIFICANT_COST_S));
  return [
    {
      name,
      severity: !isSignificant ? 'low' : now.length > 0 ? 'high' : 'medium',
      read,
      costs,
      remedy: typeof remedy === 'string' ? remedy : remedy(remedied, names),
      commands: commands(remedied, names).map((command) => [command, shell`--region ${names.region}`].join(' ')),
      flags: flags(names),
      source,
    },
  ];
};

const isSame = (one: unknown, other: unknown): boolean => JSON.stringify(one) === JSON.stringify(other);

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
