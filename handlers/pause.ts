/**
 * Only pauses and resumes fleets, so permission to invoke this function does not allow any other command. Its role can
 * write nothing but pauses.
 */
import { createFunctionLog } from '../src/system/log.ts';
import { unparsed, withMiddleware } from '../src/wiring/middleware.ts';
import { composePauses } from '../src/wiring/pauses.ts';

export const handler = withMiddleware(
  { read: unparsed, log: createFunctionLog(), told: 'a pause is answered' },
  composePauses(),
);
