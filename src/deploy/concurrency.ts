/** The threshold and the warning for the account's Lambda quota *Concurrent executions*. */

/**
 * One fleet without a standby reserves 26 executions, and Lambda keeps 100 for functions without reserved concurrency.
 */
export const LEAST_CONCURRENCY = 126;

export const UNRESERVED_WARNING =
  'no concurrency is reserved, so other functions can throttle Quorate during an incident: raise the Lambda quota "Concurrent executions", remove deploy.reserveConcurrency, and deploy again';
