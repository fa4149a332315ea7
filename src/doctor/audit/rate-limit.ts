/** Proposes a rate limit (I9) that suits the fleet's size. The default stays, so no fleet gets more kills unasked. */
import { DEFAULT_POLICY, type Policy } from '../../core/policy.ts';
import type { AuditFinding } from './evaluate.ts';
import type { AuditFacts } from './facts.ts';
import { FREE } from './trade-offs.ts';

/** The recommendation's row in docs/findings.md. */
export const LOW_RATE_LIMIT = 'low rate limit';

/**
 * Unrelated faults grow with the members. A tenth is a judgement: it leaves most of the fleet when a bad release makes
 * one member after another fail.
 */
const MEMBERS_PER_INCIDENT = 10;

/** @returns `null` if the limit is high enough, or if the fleets file has a stricter limit or a period of its own */
export const proposedRateLimit = (
  members: number,
  { fleetKillsMax, fleetBudgetWindowMs }: Pick<Policy, 'fleetKillsMax' | 'fleetBudgetWindowMs'>,
): number | null => {
  const isOwnRate =
    fleetKillsMax < DEFAULT_POLICY.fleetKillsMax || fleetBudgetWindowMs !== DEFAULT_POLICY.fleetBudgetWindowMs;
  const proposed = Math.floor(members / MEMBERS_PER_INCIDENT);
  return !isOwnRate && proposed > fleetKillsMax ? proposed : null;
};

export const rateLimitAdvice = ({ fleet: { policy }, group }: AuditFacts): readonly AuditFinding[] => {
  const members = group.ok ? group.value.desired : 0;
  const proposed = proposedRateLimit(members, policy);
  if (proposed === null) return [];
  return [
    {
      name: LOW_RATE_LIMIT,
      action: 'Raise the rate limit',
      severity: 'low',
      read: `the rate limit allows ${policy.fleetKillsMax} incidents with a kill in an hour, for ${members} members`,
      costs: [
        {
          effect: 'Quorate pages instead of evicting',
          gain: 'Quorate still evicts',
          when: 'one more member fails in that hour',
        },
      ],
      remedy: `set policy.fleetKillsMax: ${proposed} and deploy`,
      commands: [],
      flags: [],
      price: {
        ...FREE,
        risk: `if a bad release makes one member after another fail, Quorate kills ${proposed} in an hour before it stops`,
      },
      source: 'docs/rules.md, "Safety rules"',
    },
  ];
};
