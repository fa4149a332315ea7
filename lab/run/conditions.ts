/** The delays of a production fleet, which the lab leaves out unless it is asked for them. Each is an assumption (differences.md). */

export interface Conditions {
  /** From the launch of a new instance until its service is started. */
  readonly instanceBootMs: number;
  /** Added to every start of the service, before the application opens a port. */
  readonly appStartMs: number;
  /** How long a deregistered target still gets new requests. */
  readonly deregistrationLagMs: number;
  /** From the renewed registration of a target until its first health check, which it must pass to get requests. */
  readonly registrationLagMs: number;
}

export const QUICK: Conditions = {
  instanceBootMs: 0,
  appStartMs: 0,
  deregistrationLagMs: 0,
  registrationLagMs: 0,
};

export const PRODUCTION: Conditions = {
  instanceBootMs: 90_000,
  appStartMs: 15_000,
  deregistrationLagMs: 5_000,
  // One health check interval of the lab's target groups.
  registrationLagMs: 5_000,
};

/** How much later a new instance serves requests than in the quick lab. Every wait for a new instance grows by this. */
export const extraBootMsOf = ({ instanceBootMs, appStartMs }: Conditions = QUICK): number =>
  instanceBootMs + appStartMs;

/** A scenario replaces or restarts at most this many members one after another. */
const REPLACEMENTS_IN_SEQUENCE = 3;

/** How much longer a whole remediation may take than in the quick lab. */
export const extraCapMsOf = (conditions: Conditions = QUICK): number =>
  REPLACEMENTS_IN_SEQUENCE *
  (extraBootMsOf(conditions) + conditions.deregistrationLagMs + conditions.registrationLagMs);
