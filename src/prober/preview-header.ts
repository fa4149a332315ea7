/** A request with this header set to the fleet's name is routed to the group under verification, while there is one. */
export const PREVIEW_HEADER = 'x-quorate-preview';

/** This header carries the random value of one verification rule, because anybody can guess the fleet's name. */
export const TOKEN_HEADER = 'x-quorate-token';
