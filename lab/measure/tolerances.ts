/** How long a member may misbehave before it is touched, as users are told it: the lab must not read the controller's own. */
import type { ScenarioResult } from './result.ts';

/** By profile, for silence, a wrong answer and a stall of some partitions, in ms. */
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
 * `goalMs`: what a cure is measured against; `patienceMs`: no member may be touched earlier. Where chance decides on the
 * evidence, the goal is that of silence and the patience that of a wrong answer; what AWS itself says counts like a wrong
 * answer, and needs no patience. Nor does a JVM without memory: it is evicted as soon as its host says so.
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
