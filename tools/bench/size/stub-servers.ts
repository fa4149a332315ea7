/** Serves a `StubFleet` and the state table on the loopback interface, and measures what the controller stores. */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import { CreateTableCommand, DynamoDBClient, GetItemCommand } from '@aws-sdk/client-dynamodb';
import dynalite from 'dynalite';
import { awsEnvironment, listen } from '../../../test/support/aws/listen.ts';
import { FLEET, SETTINGS } from '../../../test/support/aws/wire-fleet.ts';
import { callOf } from '../../../test/support/aws/wire-server.ts';
import type { StubFleet } from './stub-fleet.ts';
import { LATENCY_HEADER, NOW_HEADER } from './virtual-time.ts';

/** Typical latencies of AWS. */
const DESCRIBE_MS = 150;
const OTHER_MS = 60;

export interface StubServers {
  readonly environment: Readonly<Record<string, string>>;
  /** The size of the compressed state, and of the longest line of the recording. */
  sizes(): Promise<{ readonly stateBytes: number; readonly tickBytes: number }>;
  close(): void;
}

/** @param onFirstCall gets the virtual time of the controller's first call */
export const serve = async (fleet: StubFleet, onFirstCall: (nowMs: number) => void): Promise<StubServers> => {
  let tickBytes = 0;
  let isFirst = true;
  const respond = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const nowMs = Number(request.headers[NOW_HEADER]);
    if (isFirst) onFirstCall(nowMs);
    isFirst = false;
    if (request.method === 'PUT') {
      const lines = gunzipSync(await buffer(request))
        .toString()
        .split('\n');
      tickBytes = Math.max(tickBytes, ...lines.map((line) => Buffer.byteLength(line)));
      response.writeHead(200, { [LATENCY_HEADER]: OTHER_MS }).end();
    } else if (request.url?.includes('/invocations')) {
      const { reply, tookMs } = fleet.probe(JSON.parse((await buffer(request)).toString()), nowMs);
      response.writeHead(200, { [LATENCY_HEADER]: tookMs }).end(JSON.stringify(reply));
    } else {
      const call = await callOf(request);
      const answer = fleet.answer(call, nowMs);
      if (typeof answer === 'string') throw new Error(`${call.action} has no answer`);
      const latencyMs = call.action.startsWith('Describe') ? DESCRIBE_MS : OTHER_MS;
      response.writeHead(answer.status, { 'content-type': answer.type, [LATENCY_HEADER]: latencyMs }).end(answer.body);
    }
  };
  const aws = createServer((request, response) => void respond(request, response).catch(() => response.destroy()));
  const table = dynalite({ createTableMs: 0 });
  // The real time between two calls depends on the machine's load, and must not close a connection.
  for (const server of [aws, table]) server.keepAliveTimeout = 0;
  const endpoint = `http://127.0.0.1:${await listen(table)}`;
  const credentials = { accessKeyId: 'test', secretAccessKey: 'test' };
  const dynamo = new DynamoDBClient({ endpoint, region: 'eu-central-1', credentials });
  const TableName = SETTINGS.table;
  await dynamo.send(
    new CreateTableCommand({
      TableName,
      BillingMode: 'PAY_PER_REQUEST',
      AttributeDefinitions: [{ AttributeName: 'pk', AttributeType: 'S' }],
      KeySchema: [{ AttributeName: 'pk', KeyType: 'HASH' }],
    }),
  );
  return {
    environment: { ...awsEnvironment(`http://127.0.0.1:${await listen(aws)}`), AWS_ENDPOINT_URL_DYNAMODB: endpoint },
    sizes: async () => {
      const { Item } = await dynamo.send(new GetItemCommand({ TableName, Key: { pk: { S: `fleet#${FLEET.name}` } } }));
      return { stateBytes: Item?.['state']?.B?.length ?? 0, tickBytes };
    },
    close: () => {
      dynamo.destroy();
      for (const server of [aws, table]) server.close();
    },
  };
};
