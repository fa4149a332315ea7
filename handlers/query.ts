/** Questions of people and programs. Its role may read, invoke the probers and the check of session replication, and nothing else. */
import { createFunctionLog } from '../src/adapters/system/log.ts';
import { composeFleets } from '../src/compose/controller.ts';
import { asItIs, handled } from '../src/compose/handled.ts';
import { answerQuery } from '../src/requests/query.ts';

const fleets = composeFleets();

export const handler = handled(
  { read: asItIs, log: createFunctionLog() },
  async (event) => await answerQuery(event, fleets),
);
