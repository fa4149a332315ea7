/**
 * What a trigger wants done to a member, and why. An intent is never stored: the operation that takes it checks the
 * safety rules, and writes the record.
 */

import type { Member } from './actions.ts';
import type { Symptom } from './symptoms.ts';

/** Evict the first candidate that the safety rules allow. The eviction decides between restart and replacement. */
export interface EvictionIntent {
  readonly candidates: readonly Member[];
}

/** Have each host kill its member if that is still silent at `atMs`. The flags are those of the stored `WitnessedKill`. */
export interface KillIntent {
  readonly members: readonly Member[];
  readonly atMs: number;
  readonly isTimed: boolean;
  /** The start of the member's second long pause. */
  readonly pauseSinceMs?: number;
  readonly isOfMajority?: true;
  /** The one of `members` that is quarantined instead. */
  readonly kept?: Member;
}

/** Drain and stop a member that still answers, and then restart it or replace its instance. */
export interface RemedyIntent {
  readonly node: Member;
  readonly kind: 'restart' | 'replacement';
  readonly symptom: Symptom;
  /** What is wrong, as a clause that follows the member's name. */
  readonly because: string;
  /** The member is killed instead, because no stop would hand its data over in time. */
  readonly isNetworkFault?: boolean;
  /** This round does not show the symptom, so the remedy neither begins nor goes on to its stop. */
  readonly isUnconfirmed?: boolean;
}

/** Launch a spare, and stop the member once that serves. */
export interface ReplacementIntent {
  readonly node: Member;
  readonly because: string;
  readonly isCrashLoop?: true;
}
