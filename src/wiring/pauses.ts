/**
 * Wires up `quorate pause`, which needs only the state table. It is separate from `controller.ts` to avoid importing
 * all the code that acts on AWS.
 */
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { handlePauseRequest, type PauseReply } from '../api/pauses.ts';
import { createDynamoStore } from '../aws/store/dynamo-store.ts';
import { bundledFleets } from '../config/bundled-fleets.ts';
import { readTable } from '../config/settings.ts';
import { systemClock } from '../system/clock.ts';

/**
 * DynamoDB gets two attempts of one second each, because the CLI waits only 3 s for this function
 * (cli/operate/pause-client.ts).
 */
const DYNAMO = {
  maxAttempts: 2,
  requestHandler: { connectionTimeout: 500, requestTimeout: 1_000, throwOnRequestTimeout: true },
};

/** @returns the invocation handler, which never rejects. @throws ConfigInvalid when the environment is invalid. */
export const composePauses = (): ((event: unknown) => Promise<PauseReply>) => {
  const dynamo = new DynamoDBClient(DYNAMO);
  const clients = { once: { dynamo }, retried: { dynamo } };
  const store = createDynamoStore({ table: readTable(), clients });
  /**
   * Lists the fleets that can be paused: those that the controller has watched at least once, and that therefore have a
   * row in the state table.
   */
  const watched = async (): Promise<readonly string[]> => {
    const rows = await Promise.all(bundledFleets.map(async ({ name }) => ({ name, row: await store.load(name) })));
    return rows.filter(({ row }) => row.version > 0).map(({ name }) => name);
  };
  return async (event) => await handlePauseRequest(event, watched, { store, clock: systemClock });
};
