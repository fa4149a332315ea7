/** The records of users' requests and sessions. Data only; times are milliseconds since the epoch. */

export type CallKind =
  | 'login'
  | 'read'
  | 'write'
  | 'logout'
  /** A read with the cookie of a session that its user has ended: 401 is the right answer. */
  | 'readAfterLogout';

/** The result of a sign-on whose service ticket CAS called invalid. */
export const TICKET_REFUSED = 'ticket refused';

export interface Call {
  readonly startMs: number;
  readonly durationMs: number;
  readonly user: number;
  readonly kind: CallKind;
  /** HTTP status, or why there is none: `timeout`, or the socket's error code. */
  readonly result: number | string;
  readonly failed: boolean;
  /** Header `x-served-by`; `null` when the load balancer answered, or nothing did. */
  readonly servedBy: string | null;
  /** The server that issued a refused ticket. */
  readonly issuedBy?: string | null;
}

/** A session as its user knows it, from login to logout. */
export interface Session {
  readonly id: string;
  readonly user: number;
  readonly openedMs: number;
  /** The time of the session's last 2xx response. */
  readonly lastOkMs: number;
  readonly end: SessionEnd | null;
  /** The acknowledged writes that a later read did not show; absent: none. */
  readonly lostWrites?: number;
}

export interface SessionEnd {
  readonly atMs: number;
  /**
   * How the session ended:
   * - `own`: the user logged out and got a confirmation.
   * - `forced`: the user got a 401 without having logged out.
   * - `unsure`: the user logged out, but the response was lost.
   */
  readonly how: 'own' | 'forced' | 'unsure';
  /** The session returned 200 after its user had logged out. */
  readonly resurrected: boolean;
}

/** The result of the final check of a run, in which every user reads its session, with retries. */
export interface Census {
  readonly atMs: number;
  /** All sessions of the run. Sessions lost since their last request are detected here and marked `forced`. */
  readonly sessions: readonly Session[];
  /** Sessions that did not answer 200 or 401 in time, by id. */
  readonly unreachable: readonly string[];
  /** The server that answered for each surviving session, by session id. */
  readonly servedBy: Readonly<Record<string, string | null>>;
}
