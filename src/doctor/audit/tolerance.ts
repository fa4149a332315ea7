/** Compares the tolerance with the fleet's recorded unresponsive periods. */
import { formatDuration } from '../../config/duration.ts';
import { PROFILES } from '../../core/policy.ts';
import { seconds } from '../../core/seconds.ts';
import type { AuditFinding } from './evaluate.ts';
import type { AuditFacts } from './facts.ts';

/** The finding's row in docs/audit.md. */
export const SHORT_TOLERANCE = 'short tolerance';

/**
 * Reports a finding if a member was unresponsive for longer than the policy tolerates and then recovered by itself.
 * Quorate may kill such a member needlessly.
 */
export const toleranceFindings = ({ fleet: { policy }, controller }: AuditFacts): readonly AuditFinding[] => {
  const longestMs = (controller.ok ? controller.value.silences?.longestMs : undefined) ?? 0;
  const { silenceToleranceMs, witnessedToleranceMs = Infinity } = policy;
  const toleranceMs = Math.min(silenceToleranceMs, witnessedToleranceMs);
  if (longestMs <= toleranceMs) return [];
  const profile = (['balanced', 'careful'] as const).find((name) => PROFILES[name].silenceToleranceMs > longestMs);
  const change =
    profile === undefined
      ? `policy.silenceTolerance to ${formatDuration(Math.ceil(longestMs / 500) * 1_000)}`
      : `profile: ${profile}, without policy.silenceTolerance`;
  return [
    {
      name: SHORT_TOLERANCE,
      severity: 'high',
      read: `a member was silent for ${seconds(longestMs)} in the last 30 days, and recovered by itself; the tolerance is ${seconds(toleranceMs)}`,
      costs: [{ effect: 'Quorate may kill a member that would recover', when: 'that happens again' }],
      remedy: `remove the cause of the pause, or set ${change}, and deploy`,
      commands: [],
      flags: [],
      source: 'docs/safety.md, "The profile fast"',
    },
  ];
};
