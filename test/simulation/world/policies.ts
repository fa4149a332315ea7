/** The policy that the controller has in a story. */
import { DEREGISTER_AFTER_MS, FAST, type Policy, PROFILES } from '../../../src/core/policy.ts';
import { EVICTIONS_ONLY, POLICY } from '../../support/core/observations.ts';
import type { Fleet } from './fleet.ts';

const POLICIES: Readonly<Record<Fleet['failover'], Policy>> = {
  never: EVICTIONS_ONLY,
  tell: POLICY,
  rebuild: { ...POLICY, failover: 'act' },
  standby: { ...POLICY, failover: 'act', standby: true, sessions: true },
};

/** The settings for one tick a minute in docs/cost.md. */
const RARE_TICKS: Partial<Policy> = {
  tickEveryMs: 60_000,
  suspectTickEveryMs: 60_000,
  blindGapMs: 180_000,
  silenceToleranceMs: 180_000,
  faultToleranceMs: 120_000,
};

export const policyOf = ({ failover, ticksRarely, profile, policy }: Fleet): Policy => ({
  ...POLICIES[failover],
  ...(ticksRarely ? RARE_TICKS : { deregisterAfterMs: DEREGISTER_AFTER_MS }),
  ...(profile && (profile === 'fast' ? FAST : PROFILES[profile])),
  ...policy,
});
