/** Pauses and resumes fleets, and nothing else: the right to invoke it gives no right to order anything. Its role may write pauses alone. */
import { createFunctionLog } from '../src/system/log.ts';
import { asItIs, withMiddleware } from '../src/wiring/middleware.ts';
import { composePauses } from '../src/wiring/pauses.ts';

export const handler = withMiddleware(
  { read: asItIs, log: createFunctionLog(), told: 'a pause is answered' },
  composePauses(),
);
