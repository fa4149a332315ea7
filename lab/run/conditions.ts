/**
 * The delays of a production fleet, which the lab simulates only on request. Each value is an assumption
 * (differences.md).
 */

export interface Conditions {
  /** The time from the launch of a new instance until its service is started. */
  readonly instanceBootMs: number;
  /** The time that is added to every start of the service, before the application opens a port. */
  readonly appStartMs: number;
  /** How long a deregistered target still gets new requests. */
  readonly deregistrationLagMs: number;
  /**
   * The time from registering a target again until its first health check, which the target must pass to get requests.
   */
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

/**
 * Returns the time that the simulated delays add to the boot of a new instance. Every wait for a new instance is
 * extended by this time.
 */
export const extraBootMsOf = ({ instanceBootMs, appStartMs }: Conditions = QUICK): number =>
  instanceBootMs + appStartMs;

/** A scenario replaces or restarts at most this many members one after another. */
const REPLACEMENTS_IN_SEQUENCE = 3;

/** Returns the time that the simulated delays may add to a whole remediation. */
export const extraCapMsOf = (conditions: Conditions = QUICK): number =>
  REPLACEMENTS_IN_SEQUENCE *
  (extraBootMsOf(conditions) + conditions.deregistrationLagMs + conditions.registrationLagMs);
