/** The changes that help a group without Quorate, the most helpful first. */
import { type AuditFinding, findingsOf } from '../audit/evaluate.ts';
import type { AuditFacts } from '../audit/facts.ts';
import { FREE_RULES } from '../audit/outlook.ts';
import { setUpOf } from '../audit/set-up.ts';
import type { AuditedSettings } from '../audit/settings.ts';

export interface Change extends AuditFinding {
  /** The change as a headline. */
  readonly action: string;
}

/** The steps to the recommended set-up that need no deployment, by name. */
const FREE_STEPS: Readonly<Record<string, string>> = {
  'second backup': 'Keep two backups, with 50 % more memory',
  'quick check': 'Use the quickest health check',
};

const includesFlagsOf = (larger: AuditFinding, { flags }: AuditFinding): boolean =>
  flags.length > 0 && larger.flags.length > flags.length && flags.every((flag) => larger.flags.includes(flag));

export const changesOf = (facts: AuditFacts, settings: AuditedSettings): readonly Change[] => {
  const findings = findingsOf(settings, FREE_RULES);
  const steps = setUpOf(facts, settings).recommendations.filter(({ name }) => name in FREE_STEPS);
  const quickCheck = steps.find(({ name }) => name === 'quick check');
  // A change that includes another takes its rank, and the other is left out.
  const ranked = findings.map((finding) =>
    finding.name === 'slow check' && quickCheck !== undefined
      ? quickCheck
      : (findings.find((other) => includesFlagsOf(other, finding)) ?? finding),
  );
  return [...new Set([...ranked, ...steps])].map((finding) => ({
    action: FREE_RULES.find(({ name }) => name === finding.name)?.action ?? FREE_STEPS[finding.name] ?? finding.name,
    ...finding,
  }));
};
