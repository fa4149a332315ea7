/** Compares the tolerance with the fleet's recorded unresponsive periods. */
import { formatDuration } from '../../config/duration.ts';
import { PROFILES } from '../../core/policy.ts';
import { seconds } from '../../core/seconds.ts';
import type { Bounds } from './bounds.ts';
import type { AuditFinding } from './evaluate.ts';
import type { AuditFacts } from './facts.ts';
import type { RecoverySettings } from './recovery-settings.ts';
import { tradeOffsOf } from './trade-offs.ts';

/** The finding's row in docs/findings.md. */
export const SHORT_TOLERANCE = 'short tolerance';

/**
 * Reports a finding if a member was unresponsive for longer than the policy tolerates and then recovered by itself.
 * Quorate may kill such a member needlessly.
 */
export const toleranceFindings = (
  { fleet: { policy }, controller }: AuditFacts,
  bounds: Bounds,
): readonly AuditFinding[] => {
  const longestMs = (controller.ok ? controller.value.silences?.longestMs : undefined) ?? 0;
  const { silenceToleranceMs, witnessedToleranceMs = Infinity } = policy;
  const toleranceMs = Math.min(silenceToleranceMs, witnessedToleranceMs);
  if (longestMs <= toleranceMs) return [];
  const profile = (['balanced', 'careful'] as const).find((name) => PROFILES[name].silenceToleranceMs > longestMs);
  const longerMs = profile === undefined ? Math.ceil(longestMs / 500) * 1_000 : PROFILES[profile].silenceToleranceMs;
  const apply = (recovery: RecoverySettings): RecoverySettings => ({
    ...recovery,
    policy: { ...recovery.policy, silenceToleranceMs: longerMs, witnessedToleranceMs: longerMs },
  });
  const change =
    profile === undefined
      ? `policy.silenceTolerance to ${formatDuration(longerMs)}`
      : `profile: ${profile}, without policy.silenceTolerance`;
  return [
    {
      name: SHORT_TOLERANCE,
      action: 'Lengthen the silence tolerance',
      severity: 'high',
      read: `a member was silent for ${seconds(longestMs)} in the last 30 days, and recovered by itself; the tolerance is ${seconds(toleranceMs)}`,
      costs: [
        {
          effect: 'Quorate may kill a member that would recover',
          gain: 'the member is left to recover',
          when: 'that happens again',
        },
      ],
      remedy: `remove the cause of the pause, or set ${change}, and deploy`,
      commands: [],
      flags: [],
      source: 'docs/rules.md, "Fast kill"',
      ...tradeOffsOf(bounds, { apply }),
    },
  ];
};
