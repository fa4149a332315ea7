/**
 * The documented tolerances: how long a member may be unhealthy before it is touched. The lab must not read the
 * controller's own values.
 */
import type { ScenarioResult } from './result.ts';

/** The tolerances for silence, an error response and a partial stall, by profile, in ms. */
const TOLERANCES_MS: Readonly<
  Record<ScenarioResult['profile'], Readonly<Record<'silence' | 'fault' | 'partialStall', number>>>
> = {
  careful: { silence: 30_000, fault: 15_000, partialStall: 60_000 },
  balanced: { silence: 10_000, fault: 5_000, partialStall: 30_000 },
  eager: { silence: 4_000, fault: 3_000, partialStall: 15_000 },
  // The tolerance for silence that a witness confirms.
  fast: { silence: 3_000, fault: 5_000, partialStall: 30_000 },
};

/**
 * `goalMs` is the baseline against which remediation is measured. No member may be touched before `patienceMs`. If the
 * evidence can be either kind, the goal is that of silence and the patience that of an error response. A report from
 * AWS counts as an error response, but needs no patience. Nor does a JVM that is out of memory: it is evicted as soon
 * as its host reports that.
 */
export const tolerancesOf = (
  profile: ScenarioResult['profile'],
  evidence: 'silence' | 'fault' | 'partialStall' | 'either' | 'exhaustion' | 'notice',
): { readonly goalMs: number; readonly patienceMs: number } => {
  const { silence, fault, partialStall } = TOLERANCES_MS[profile];
  switch (evidence) {
    case 'silence':
      return { goalMs: silence, patienceMs: silence };
    case 'fault':
      return { goalMs: fault, patienceMs: fault };
    case 'partialStall':
      return { goalMs: partialStall, patienceMs: partialStall };
    case 'either':
      return { goalMs: silence, patienceMs: Math.min(silence, fault) };
    case 'exhaustion':
      return { goalMs: silence, patienceMs: 0 };
    case 'notice':
      return { goalMs: fault, patienceMs: 0 };
  }
};
