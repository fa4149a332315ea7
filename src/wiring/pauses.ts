/**
 * Wires up pausing, which needs only the state table. Separate from `controller.ts`, which imports everything that acts
 * on AWS.
 */
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { handlePauseRequest, type PauseReply } from '../api/pauses.ts';
import { createDynamoStore } from '../aws/store/dynamo-store.ts';
import { bundledFleets } from '../config/bundled-fleets.ts';
import { readTable } from '../config/settings.ts';
import { systemClock } from '../system/clock.ts';

/** The CLI waits for this function for 3 s (cli/operate/pause-client.ts): two tries of a second each. */
const DYNAMO = {
  maxAttempts: 2,
  requestHandler: { connectionTimeout: 500, requestTimeout: 1_000, throwOnRequestTimeout: true },
};

/** @returns the invocation handler, which never rejects. @throws ConfigInvalid when the environment is invalid. */
export const composePauses = (): ((event: unknown) => Promise<PauseReply>) => {
  const dynamo = new DynamoDBClient(DYNAMO);
  const clients = { once: { dynamo }, retried: { dynamo } };
  const store = createDynamoStore({ table: readTable(), clients });
  /** A deployed fleet that the controller has never watched cannot be paused. */
  const watched = async (): Promise<readonly string[]> => {
    const rows = await Promise.all(bundledFleets.map(async ({ name }) => ({ name, row: await store.load(name) })));
    return rows.filter(({ row }) => row.version > 0).map(({ name }) => name);
  };
  return async (event) => await handlePauseRequest(event, watched, { store, clock: systemClock });
};
