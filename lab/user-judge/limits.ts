/**
 * The conditions under which Quorate cannot observe a failure. They are the only exceptions that the judge allows, and
 * docs/rules.md states the same ones.
 */
export const LIMITS = {
  'not-watching': 'Quorate does not run, cannot see the cluster, or has not yet seen it serve.',
  'rare-ticks': 'A failure lasts for less than two ticks of the low-cost mode.',
  'reported-late':
    'Only AWS or the load balancer shows the failure, and has not reported it yet, or its metrics are off.',
  'unprobed-link':
    'A link between members is cut, and its turn to be checked has not come, or the members are too slow for the check.',
  'unread-backups': 'The members do not report on their backups.',
} as const;

export type Limit = keyof typeof LIMITS;
