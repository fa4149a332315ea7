/** The ways in which a member that answers can fail its users, and the remedies for them. */

/** Each symptom can cause those after it, on any member. */
export const SYMPTOMS = ['silence', 'slowness', 'link', 'application'] as const;
export type Symptom = (typeof SYMPTOMS)[number];

/** A member has spent its budget of failing time, and has not been steady since. */
export interface Degradation {
  readonly symptom: Symptom;
  /** When the symptom began, and when the budget ran out. */
  readonly sinceMs: number;
  readonly exhaustedAtMs: number;
  /** The last round that showed the symptom. */
  readonly seenAtMs: number;
  /** A new process on the same host would fail too. */
  readonly isNetworkFault: boolean;
}

/**
 * - `restart`, `replacement`: the first remedies of a degraded member.
 * - `trial`: the restart of one of several members whose applications fail.
 * - `followUp`: the restart or replacement of a further one, after a step has helped another.
 * - `retry`: a further step on a member whose application the last one has not cured.
 */
export type RemedyKind = 'restart' | 'replacement' | 'trial' | 'followUp' | 'retry';

/** The step belongs to an outage that an earlier one has begun, and so is no new incident for the rate limit (I9). */
export const continuesOutage = (kind: string | undefined): boolean => kind === 'followUp' || kind === 'retry';

export const isTrial = (kind: string | undefined): boolean => kind === 'trial' || continuesOutage(kind);

/** Whether requests fail on the other members too, for as long as the member is in the cluster. */
export const stallsPeers = (symptom: string): boolean => symptom !== 'application';

export const APPLICATION_FAILS = 'keeps failing its application check';

const CLAUSES: Readonly<Record<Symptom, string>> = {
  silence: 'keeps pausing',
  slowness: 'is too slow for requests',
  link: 'is the younger end of a cut link',
  application: APPLICATION_FAILS,
};

/** What is wrong, as a clause that follows the member's name. */
export const describeDegradation = ({
  symptom,
  isNetworkFault,
}: Pick<Degradation, 'symptom' | 'isNetworkFault'>): string =>
  symptom === 'silence' && isNetworkFault ? 'keeps losing packets' : CLAUSES[symptom];
