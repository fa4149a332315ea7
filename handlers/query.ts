/** Questions of people and programs. Its role may read, invoke the probers and the check of session replication, and nothing else. */

import { answerQuery } from '../src/api/query.ts';
import { createFunctionLog } from '../src/system/log.ts';
import { composeFleets } from '../src/wiring/controller.ts';
import { asItIs, withMiddleware } from '../src/wiring/middleware.ts';

const fleets = composeFleets();

export const handler = withMiddleware(
  { read: asItIs, log: createFunctionLog() },
  async (event) => await answerQuery(event, fleets),
);
