/** Operations on the whole state table: listing its fleets, and deleting it. */
import { describe, expect, it } from 'vitest';
import { deleteTable, readFleetNames } from '../../../../src/aws/store/state-table.ts';
import { useWire } from '../../../support/aws/use-wire.ts';
import { json, jsonError } from '../../../support/aws/wire-server.ts';

const { clients, inputsOf, answer } = useWire(() => ({}));
const page = (names: readonly string[], next?: string) =>
  json({
    Items: names.map((name) => ({ pk: { S: name } })),
    ...(next === undefined ? {} : { LastEvaluatedKey: { pk: { S: next } } }),
  });
const read = async () => await readFleetNames('quorate', clients().retried.dynamo);
const remove = async () => await deleteTable('quorate', clients().once.dynamo);

describe('the fleets of a table', () => {
  it("are collected from all pages, without the table's other items", async () => {
    answer({ Scan: [page(['fleet#web', 'courier#web'], 'courier#web'), page(['fleet#api'])] });
    expect(await read()).toEqual(['api', 'web']);
    expect(inputsOf('Scan')).toHaveLength(2);
  });

  it('are not known when a page is missing', async () => {
    answer({ Scan: [page(['fleet#web'], 'fleet#web'), jsonError('AccessDeniedException', 'no')] });
    await expect(read()).rejects.toThrow('dynamodb:Scan');
  });
});

describe('deleting the table', () => {
  it('is idempotent', async () => {
    answer({ DeleteTable: jsonError('ResourceNotFoundException', 'Table: quorate not found') });
    await expect(remove()).resolves.toBeUndefined();
    expect(inputsOf('DeleteTable')).toEqual([{ TableName: 'quorate' }]);
  });

  it('is refused with the reason', async () => {
    answer({ DeleteTable: jsonError('ValidationException', 'deletion protection is on') });
    await expect(remove()).rejects.toThrow('deletion protection is on');
  });
});
