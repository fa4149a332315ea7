/** Evaluates the facts read about one fleet and builds the audit report. */

import type { ReportVerdict } from '../../views/verdict.ts';
import { differencesOf, type HostDifference } from './differences.ts';
import { type AuditEvaluation, evaluateSettings } from './evaluate.ts';
import type { AuditFacts } from './facts.ts';
import { RULES, withRemedies } from './findings.ts';
import { missingCopyFindings } from './missing-copies.ts';
import { type ActingColumn, actingOutlookOf, type Outlook, outlookOf } from './outlook.ts';
import type { Unread } from './part.ts';
import { rateLimitAdvice } from './rate-limit.ts';
import { type SetUp, setUpOf } from './set-up.ts';
import { settingsOf } from './settings.ts';
import { toleranceFindings } from './tolerance.ts';
import { type AuditWarning, warningsOf } from './warnings.ts';
import { canQuorateAct } from './worst-cases.ts';

export interface AuditReport extends AuditEvaluation, SetUp {
  readonly fleet: string;
  readonly verdict: ReportVerdict;
  /** The faults as they are without Quorate, with the free settings, and with Quorate too. */
  readonly outlook: Outlook;
  /** The same faults without Quorate, as they are, and after the changes. Only while Quorate can act. */
  readonly acting?: Outlook<ActingColumn>;
  readonly warnings: readonly AuditWarning[];
  readonly differences: readonly HostDifference[];
  readonly unread: readonly Unread[];
  /**
   * Whether the Auto Scaling group could be read. If not, the findings and worst cases rest on assumed settings, and
   * are meaningless.
   */
  readonly isGroupRead: boolean;
}

export const auditOf = (facts: AuditFacts): AuditReport => {
  const { unread, ...settings } = settingsOf(facts);
  const { cases, findings: others } = evaluateSettings(settings);
  const findings = [
    ...missingCopyFindings(facts),
    ...toleranceFindings(facts, { good: settings.recovery, worst: settings.worst }),
    ...others,
  ];
  const { setUp, recommendations, withSteps } = setUpOf(facts, settings);
  const found = RULES.filter((rule) => findings.some(({ name }) => name === rule.name));
  const isGroupRead = facts.group.ok;
  const withoutFindings = !isGroupRead || hasGaps(unread) ? 'unknown' : 'fine';
  const verdict = isGroupRead && findings.length > 0 ? 'unhealthy' : withoutFindings;
  return {
    fleet: facts.fleet.name,
    verdict,
    cases,
    findings,
    setUp,
    recommendations: [...recommendations, ...rateLimitAdvice(facts)],
    outlook: outlookOf(settings),
    ...(canQuorateAct(settings.recovery) && {
      acting: actingOutlookOf(settings, (each) => withSteps(withRemedies(found, each))),
    }),
    warnings: facts.hosts.ok ? warningsOf(facts.hosts.value) : [],
    differences: facts.hosts.ok ? differencesOf(facts.hosts.value) : [],
    unread,
    isGroupRead,
  };
};

/** Whether any read failed. An assumption, or something that has not happened yet, such as a first boot, does not count. */
export const hasGaps = (unread: readonly Unread[]): boolean =>
  unread.some(({ isYetToCome, isAssumed }) => !isYetToCome && !isAssumed);
