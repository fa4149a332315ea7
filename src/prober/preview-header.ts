/**
 * While a failover verifies the new group, the load balancer routes a request to that group if this header is set to
 * the fleet's name.
 */
export const PREVIEW_HEADER = 'x-quorate-preview';

/**
 * This header carries a random token that the load balancer's verification rule requires. The fleet's name alone would
 * not protect the new group, because anybody can guess it.
 */
export const TOKEN_HEADER = 'x-quorate-token';
