/** Advice on restarts and the profile, based on the fleets file and the fleet's recorded unresponsive periods. */
import { formatDuration } from '../../config/duration.ts';
import { FAST, PROFILES } from '../../core/policy.ts';
import { seconds } from '../../core/seconds.ts';
import type { AuditFinding } from './evaluate.ts';
import type { AuditFacts } from './facts.ts';

/** The names of the findings that this module reports. Each has a row in docs/audit.md. */
export const REMEDY_FINDINGS = {
  tolerance: 'short tolerance',
  restart: 'no restart',
  fast: 'profile fast',
} as const;

const DAY_MS = 86_400_000;
const QUIET_DAYS = 14;
const NO_COMMANDS = { commands: [], flags: [] } as const;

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
      name: REMEDY_FINDINGS.tolerance,
      severity: 'high',
      read: `a member was silent for ${seconds(longestMs)} in the last 30 days, and recovered by itself; the tolerance is ${seconds(toleranceMs)}`,
      costs: [{ effect: 'Quorate may kill a member that would recover', when: 'that happens again' }],
      remedy: `remove the cause of the pause, or set ${change}, and deploy`,
      ...NO_COMMANDS,
      source: 'docs/safety.md, "The profile fast"',
    },
  ];
};

/** Recommendations are choices, not mistakes, so they do not change the verdict. */
export const recommendationsOf = (facts: AuditFacts): readonly AuditFinding[] => [
  ...(facts.fleet.policy.restart === true ? [] : [restart(facts)]),
  ...fast(facts),
];

const restart = ({ fleet: { member } }: AuditFacts): AuditFinding => ({
  name: REMEDY_FINDINGS.restart,
  severity: 'low',
  read: 'policy.restart is off',
  costs: [{ effect: 'the cluster waits for a new instance to boot', when: 'a member hangs or crashes' }],
  remedy: `set policy.restart: true and deploy${member.service === null ? ', if a container engine runs the member; doctor checks that' : ''}`,
  ...NO_COMMANDS,
  source: 'docs/how-it-works.md, "Drain, restart, replace"',
});

const fast = ({ fleet: { policy }, controller }: AuditFacts): readonly AuditFinding[] => {
  const { quietMs = 0, longestMs = 0 } = (controller.ok ? controller.value.silences : undefined) ?? {};
  const isAdvisable = quietMs >= QUIET_DAYS * DAY_MS && longestMs <= FAST.witnessedToleranceMs;
  if (!isAdvisable || policy.witnessedToleranceMs !== undefined) return [];
  const effect = `requests wait for ${seconds(policy.silenceToleranceMs)} of tolerance instead of ${seconds(FAST.witnessedToleranceMs)}`;
  return [
    {
      name: REMEDY_FINDINGS.fast,
      severity: 'low',
      read: `no member has been silent and recovered by itself for ${Math.floor(quietMs / DAY_MS)} days`,
      costs: [{ effect, when: 'a member hangs' }],
      remedy:
        'read its hazards, set profile: fast, see check --cost, and deploy. It needs a unit or container that can restart the member',
      ...NO_COMMANDS,
      source: 'docs/safety.md, "The profile fast"',
    },
  ];
};
