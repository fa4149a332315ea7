/**
 * Handles queries from operators and programs. Its role can only read, and invoke the probers and the session
 * replication check.
 */

import { answerQuery } from '../src/api/query.ts';
import { createFunctionLog } from '../src/system/log.ts';
import { composeFleets } from '../src/wiring/controller.ts';
import { unparsed, withMiddleware } from '../src/wiring/middleware.ts';

const fleets = composeFleets();

export const handler = withMiddleware(
  { read: unparsed, log: createFunctionLog() },
  async (event) => await answerQuery(event, fleets),
);
