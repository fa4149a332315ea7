/**
 * The documented tolerances: how long a member may be unhealthy before Quorate acts on it. They are repeated here
 * because the lab must check the controller independently of its code.
 */
import type { ScenarioResult } from './result.ts';

/** The tolerances for silence, an error response and a partial stall, by profile, in ms. */
const TOLERANCES_MS: Readonly<
  Record<ScenarioResult['profile'], Readonly<Record<'silence' | 'fault' | 'partialStall', number>>>
> = {
  careful: { silence: 30_000, fault: 15_000, partialStall: 60_000 },
  balanced: { silence: 10_000, fault: 5_000, partialStall: 30_000 },
  eager: { silence: 4_000, fault: 3_000, partialStall: 15_000 },
  // In this profile, the tolerance for silence applies only when a second source confirms that the member is
  // unresponsive.
  fast: { silence: 3_000, fault: 5_000, partialStall: 30_000 },
};

/** Whether a host may end a member after the tolerance of the profile `fast`: by choice, or because of two backups. */
export const hasShortWaits = (profile: ScenarioResult['profile'], backups: number): boolean =>
  profile === 'fast' || (profile !== 'careful' && backups >= 2);

/**
 * Returns two tolerances for a scenario's symptom. Remediation time is measured against `goalMs`, and no member may be
 * removed before `patienceMs`.
 * - `stall`: with the short waits the kill is sent ahead, but not before the tolerance for silence.
 * - `either`: the symptom can be silence or an error response, so `patienceMs` is the shorter of the two tolerances.
 * - `exhaustion`: a JVM that is out of memory may be evicted as soon as its host reports that.
 * - `notice`: a report from AWS has the goal of an error response, and may be acted on at once.
 */
export const tolerancesOf = (
  profile: ScenarioResult['profile'],
  evidence: 'silence' | 'fault' | 'stall' | 'partialStall' | 'either' | 'exhaustion' | 'notice',
  backups = 1,
): { readonly goalMs: number; readonly patienceMs: number } => {
  const { silence, fault, partialStall } = TOLERANCES_MS[profile];
  const isShort = hasShortWaits(profile, backups);
  const leastSilence = isShort ? TOLERANCES_MS.fast.silence : silence;
  switch (evidence) {
    case 'silence':
      return { goalMs: silence, patienceMs: leastSilence };
    case 'fault':
      return { goalMs: fault, patienceMs: fault };
    case 'stall':
      return { goalMs: fault, patienceMs: isShort ? leastSilence : fault };
    case 'partialStall':
      return { goalMs: partialStall, patienceMs: partialStall };
    case 'either':
      return { goalMs: silence, patienceMs: Math.min(leastSilence, fault) };
    case 'exhaustion':
      return { goalMs: silence, patienceMs: 0 };
    case 'notice':
      return { goalMs: fault, patienceMs: 0 };
  }
};
