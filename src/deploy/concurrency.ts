/** The threshold and the warning for the account's Lambda quota *Concurrent executions*. */

/**
 * The lowest Lambda concurrency quota with which Quorate can reserve concurrency. A deployment for one fleet without a
 * standby group reserves 26 executions, and Lambda requires 100 to stay unreserved.
 */
export const LEAST_CONCURRENCY = 126;

export const UNRESERVED_WARNING =
  'no concurrency is reserved, so other functions can throttle Quorate during an incident: raise the Lambda quota "Concurrent executions", remove deploy.reserveConcurrency, and deploy again';
