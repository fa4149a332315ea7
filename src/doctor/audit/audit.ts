/** Evaluates the facts read about one fleet and builds the audit report. */

import type { ReportVerdict } from '../../views/verdict.ts';
import { differencesOf, type HostDifference } from './differences.ts';
import { type AuditEvaluation, type Cost, evaluateSettings } from './evaluate.ts';
import type { AuditFacts } from './facts.ts';
import { missingCopyFindings } from './missing-copies.ts';
import { type Outlook, outlookOf } from './outlook.ts';
import type { Unread } from './part.ts';
import { rateLimitAdvice } from './rate-limit.ts';
import { type SetUp, setUpOf } from './set-up.ts';
import { settingsOf } from './settings.ts';
import { toleranceFindings } from './tolerance.ts';

export interface AuditReport extends AuditEvaluation, SetUp {
  readonly fleet: string;
  readonly verdict: ReportVerdict;
  /** The faults as they are without Quorate, with the free settings, and with Quorate too. */
  readonly outlook: Outlook;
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
  const findings = [...missingCopyFindings(facts), ...toleranceFindings(facts), ...others];
  const { setUp, recommendations } = setUpOf(facts, settings);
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
    differences: facts.hosts.ok ? differencesOf(facts.hosts.value) : [],
    unread,
    isGroupRead,
  };
};

/** Whether any read failed. An entry for something that has not happened yet, such as a first boot, does not count. */
export const hasGaps = (unread: readonly Unread[]): boolean => unread.some(({ isYetToCome }) => isYetToCome !== true);

/** @param span formats a duration in ms */
export const describeCost = (
  { seconds, until, sessions, effect, when }: Cost,
  span: (ms: number) => string,
): string => {
  if (effect !== undefined) return `when ${when}, ${effect}`;
  if (sessions !== undefined) return `${Math.round(sessions * 100)} % of the sessions are lost when ${when}`;
  const longer = seconds == null ? null : span(seconds * 1000);
  if (until === 'whole') {
    return longer === null
      ? `the cluster stays a member short when ${when}`
      : `recovery takes ${longer} longer when ${when}`;
  }
  return longer === null
    ? `requests fail indefinitely when ${when}`
    : `requests fail for ${longer} longer when ${when}`;
};
