/** Pausing over the real protocols: with Lambda down, by several operators at once, and with only the AWS CLI. */
import { once } from 'node:events';
import type { Server } from 'node:http';
import {
  CreateTableCommand,
  DeleteItemCommand,
  DynamoDBClient,
  GetItemCommand,
  PutItemCommand,
  waitUntilTableExists,
} from '@aws-sdk/client-dynamodb';
import dynalite from 'dynalite';
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { printedCommand, updateItemByHand } from '../../../lab/aws/cli-commands.ts';
import { pausesInForce } from '../../../src/api/pause-list.ts';
import { handlePauseRequest } from '../../../src/api/pauses.ts';
import { type AwsClients, createClients } from '../../../src/aws/sdk/clients.ts';
import { createDynamoStore } from '../../../src/aws/store/dynamo-store.ts';
import { run } from '../../../src/cli/program.ts';
import type { StateStore } from '../../../src/controller/ports.ts';
import { awsEnvironment, listen } from '../../support/aws/listen.ts';
import { startFunctions } from '../../support/cli/functions.ts';
import { stateWith } from '../../support/region/states.ts';

/** The table name that the CLI and the runbook use. */
const TABLE = 'quorate-prod-state';
const NOW_MS = Date.UTC(2026, 10, 23, 12, 0, 0);

let database: Server;
let direct: DynamoDBClient;
let clients: AwsClients;
let store: StateStore;
let endpoint: string;

beforeAll(async () => {
  database = dynalite({ createTableMs: 0 });
  endpoint = `http://127.0.0.1:${await listen(database)}`;
  for (const [name, value] of Object.entries(awsEnvironment(endpoint))) vi.stubEnv(name, value);
  direct = new DynamoDBClient({ endpoint });
  clients = createClients();
  await direct.send(
    new CreateTableCommand({
      TableName: TABLE,
      AttributeDefinitions: [{ AttributeName: 'pk', AttributeType: 'S' }],
      KeySchema: [{ AttributeName: 'pk', KeyType: 'HASH' }],
      BillingMode: 'PAY_PER_REQUEST',
    }),
  );
  // As in AWS, a new table refuses writes until it is active.
  await waitUntilTableExists({ client: direct, minDelay: 0.01, maxDelay: 0.1, maxWaitTime: 10 }, { TableName: TABLE });
  store = createDynamoStore({ table: TABLE, clients });
  for (const fleet of ['api', 'web']) {
    await store.save(fleet, { expectedVersion: 0, state: stateWith(1), lease: null });
  }
});
beforeEach(async () => {
  for (const fleet of ['api', 'web']) await store.setPause(fleet, null);
});
afterAll(async () => {
  clients.destroy();
  direct.destroy();
  vi.unstubAllEnvs();
  database.closeAllConnections();
  database.close();
  await once(database, 'close');
});

const quorate = async (...args: readonly string[]) => {
  const out: string[] = [];
  const error: string[] = [];
  const terminal = {
    out: (line: string) => void out.push(line),
    error: (line: string) => void error.push(line),
    colours: false,
    nowMs: () => NOW_MS,
    ask: null,
  };
  return { exit: await run(args, terminal, new AbortController().signal), out, error };
};

describe('quorate pause', () => {
  it.each([
    ['is down', { status: 503, code: 'ServiceException' }],
    ['is not deployed yet, as under an older version', { status: 404, code: 'ResourceNotFoundException' }],
    ['may not be invoked', { status: 403, code: 'AccessDeniedException' }],
    ['breaks', { fails: 'out of memory' }],
  ])('writes the rows itself when the function %s', async (_, answer) => {
    const invocations = await startFunctions(() => answer);
    vi.stubEnv('AWS_ENDPOINT_URL_DYNAMODB', endpoint);

    const { exit, out, error } = await quorate('pause', '--all');

    expect(exit).toBe(0);
    expect(invocations.map(({ functionName }) => functionName)).toEqual(['quorate-prod-pause']);
    expect(out.filter((line) => line.startsWith('fleet '))).toEqual(
      ['api', 'web'].map((fleet) => expect.stringContaining(`fleet ${fleet} is paused`)),
    );
    expect(error.join()).toMatch(/^written directly to the state table: /);
    expect((await store.load('web')).pause).toMatchObject({ untilMs: null });
  });
});

describe('pauses', () => {
  it('are written beside a state of a newer schema', async () => {
    const Key = { pk: { S: 'fleet#newer' } };
    const state = { S: '{"schema":2}' };
    await direct.send(new PutItemCommand({ TableName: TABLE, Item: { ...Key, version: { N: '7' }, state } }));
    const request = {
      kind: 'pause',
      fleet: 'newer',
      by: 'job',
      reason: 'why',
      requestId: '1',
      untilMs: null,
      isCi: true,
    };

    const reply = await handlePauseRequest(request, async () => await Promise.resolve(['newer']), {
      store,
      clock: { nowMs: () => NOW_MS },
    });

    expect(reply).toMatchObject({ ok: true, pause: { by: 'job (CI)', isCi: true } });
    const { Item } = await direct.send(new GetItemCommand({ TableName: TABLE, Key }));
    expect(Item).toMatchObject({ version: { N: '8' }, state, pause: { S: expect.stringContaining('why') } });
    await direct.send(new DeleteItemCommand({ TableName: TABLE, Key }));
  });

  it('that three operators request at once all take effect', async () => {
    const parts = { store, clock: { nowMs: () => NOW_MS } };
    const operators = ['ana@desk', 'bob@desk', 'eve@desk'];

    const replies = await Promise.all(
      operators.map(
        async (by, n) =>
          await handlePauseRequest(
            { kind: 'pause', fleet: 'api', by, reason: 'why', requestId: `${n}`, untilMs: null },
            async () => await Promise.resolve(['api']),
            parts,
          ),
      ),
    );

    expect(replies.map(({ ok }) => ok)).toEqual([true, true, true]);
    const pauses = pausesInForce((await store.load('api')).pause, NOW_MS);
    expect(pauses.map(({ by }) => by).toSorted()).toEqual(operators);
    // Each pause needs a distinct timestamp, so that it can be lifted separately.
    expect(new Set(pauses.map(({ atMs }) => atMs)).size).toBe(3);
  });
});

describe("the runbook's command for the AWS CLI", () => {
  const command = printedCommand('docs/runbook.md', 'SET pause');

  it('pauses the named fleet, and cancels a pending plan', async () => {
    const { version } = await store.load('api');

    await updateItemByHand(command, direct);

    const row = await store.load('api');
    expect(row.pause).toMatchObject({ by: 'me', reason: 'stopped by hand', untilMs: null });
    const plan = { expectedVersion: version, state: stateWith(2), lease: null };
    expect(await store.save('api', plan)).toBe('conflict');
    expect((await store.load('web')).pause).toBeNull();
  });

  it('keeps existing pauses, even when it is run twice', async () => {
    const others = [{ by: 'bob@desk', reason: 'a "quoted" \\ 過負荷', atMs: 2, untilMs: null }];
    const pause = { by: 'ana@desk', reason: 'the database', atMs: 1, untilMs: null, others };
    await store.setPause('api', pause);

    await updateItemByHand(command, direct);
    await updateItemByHand(command, direct);

    const pauses = pausesInForce((await store.load('api')).pause, NOW_MS);
    expect(pauses.map(({ by }) => by).toSorted()).toEqual(['ana@desk', 'bob@desk', 'me', 'me']);
    expect(pauses).toContainEqual(others[0]);
  });

  it('creates no row for a misspelled fleet name', async () => {
    const misspelt = updateItemByHand(command.replaceAll('fleet#api', 'fleet#apii'), direct);

    await expect(misspelt).rejects.toThrow('The conditional request failed');
    expect((await store.load('apii')).version).toBe(0);
  });
});
