/** Tests the state table item of the function that takes session snapshots, on a real table. */
import { once } from 'node:events';
import type { Server } from 'node:http';
import { CreateTableCommand } from '@aws-sdk/client-dynamodb';
import dynalite from 'dynalite';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { type AwsClients, createClients } from '../../../src/aws/sdk/clients.ts';
import { createSnapshotRow, readSnapshotReport } from '../../../src/aws/store/snapshot-row.ts';
import { awsEnvironment, listen } from '../../support/aws/listen.ts';

const TABLE = 'quorate-vault';
const REPORT = { takenAtMs: 5, entries: 3, bytes: 900, tookMs: 40, error: null };

let database: Server;
let clients: AwsClients;

beforeAll(async () => {
  database = dynalite({ createTableMs: 0 });
  const environment = awsEnvironment(`http://127.0.0.1:${await listen(database)}`);
  for (const [name, value] of Object.entries(environment)) vi.stubEnv(name, value);
  clients = createClients();
  await clients.once.dynamo.send(
    new CreateTableCommand({
      TableName: TABLE,
      AttributeDefinitions: [{ AttributeName: 'pk', AttributeType: 'S' }],
      KeySchema: [{ AttributeName: 'pk', KeyType: 'HASH' }],
      BillingMode: 'PAY_PER_REQUEST',
    }),
  );
});

afterAll(async () => {
  clients.destroy();
  vi.unstubAllEnvs();
  database.closeAllConnections();
  database.close();
  await once(database, 'close');
});

const benchOf = (fleet: string) => {
  const table = { table: TABLE, fleet, clients };
  const read = async () => await readSnapshotReport(table, AbortSignal.timeout(5_000));
  return { row: createSnapshotRow(table), read };
};

describe('the snapshot row', () => {
  it('has one holder, until that holder reports or its lease expires', async () => {
    const { row } = benchOf('one');
    const held = { ok: true, value: { before: null } };
    expect(await row.claim('first', 100, 200)).toEqual(held);
    expect(await row.claim('second', 150, 250)).toEqual({ ok: true, value: 'taken' });
    expect(await row.claim('second', 201, 300)).toEqual(held);
    expect(await row.finish('first', REPORT)).toMatchObject({ ok: true });
    expect(await row.claim('third', 250, 350)).toEqual({ ok: true, value: 'taken' });
    await row.finish('second', REPORT);
    expect(await row.claim('third', 250, 350)).toEqual({ ok: true, value: { before: REPORT } });
  });

  it('returns the latest report, even while the next snapshot is being taken', async () => {
    const { row, read } = benchOf('two');
    expect(await read()).toEqual({ ok: true, value: null });
    await row.claim('first', 100, 200);
    expect(await read()).toEqual({ ok: true, value: null });
    await row.finish('first', REPORT);
    await row.claim('second', 300, 400);
    expect(await read()).toEqual({ ok: true, value: REPORT });
  });

  it('returns an error when the table does not exist', async () => {
    const table = { table: 'nowhere', fleet: 'one', clients };
    const { signal } = new AbortController();
    expect(await readSnapshotReport(table, signal)).toMatchObject({ ok: false });
    expect(await createSnapshotRow(table).claim('first', 1, 2)).toMatchObject({ ok: false });
  });
});
