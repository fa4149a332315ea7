/** A run as users and on-call people see it. The judge gets nothing else: no state, no diagnosis, no ground truth. */

/** The requests that began at one moment or in one short interval. In a simulation, the counts can be fractions. */
export interface Requests {
  readonly atMs: number;
  readonly total: number;
  readonly failed: number;
}

export interface SeenMessage {
  readonly atMs: number;
  /** `reminder`: a repeated page, or advice that belongs to no incident. `closing`: the incident is over. */
  readonly kind: 'notice' | 'page' | 'reminder' | 'closing';
  readonly subject: string;
  readonly text: string;
}

/** What `quorate status` printed, without colours. */
export interface SeenStatus {
  readonly atMs: number;
  readonly text: string;
}

/** Everything that the judge sees of a run. Every list is sorted by time. */
export interface UserView {
  /** The time from which a breach's `atS` is counted. */
  readonly originMs: number;
  readonly requests: readonly Requests[];
  /** When sessions were lost because members left. */
  readonly lossesAtMs: readonly number[];
  readonly messages: readonly SeenMessage[];
  readonly statuses: readonly SeenStatus[];
  /** The tick interval, set only for a fleet that ticks rarely. Each deadline is extended by two such intervals. */
  readonly rareTickMs?: number;
}

export type Rule =
  | 'no-message'
  | 'no-page'
  | 'loss-not-paged'
  | 'loss-denied'
  | 'outage-not-stated'
  | 'repeated-page'
  /** An action that the simulator's ground truth forbids. The users' judge never reports it. */
  | 'harm';

export interface Breach {
  readonly rule: Rule;
  /** Seconds from the view's origin. */
  readonly atS: number;
  /** The offending text, or what was missing. */
  readonly detail: string;
}

/** @param moment the field of that name in the `Message` event */
export const kindOfMoment = (moment: string): SeenMessage['kind'] => {
  if (moment === 'person') return 'page';
  if (moment === 'over') return 'closing';
  return moment === 'begun' ? 'notice' : 'reminder';
};

export const describeBreach = ({ rule, atS, detail }: Breach): string => `${rule} at ${atS} s: ${detail}`;
