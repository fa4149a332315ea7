/** The session replication journal: write-once items in the state table that expire by TTL. */
import { PutItemCommand } from '@aws-sdk/client-dynamodb';
import type { ReplicationJournal } from '../../sessions/replication/ports.ts';
import { call, readingOf, within } from '../sdk/call.ts';
import { readItem } from './items.ts';
import type { ReplicationTable } from './replication-row.ts';

/** Deadline for reading or writing one journal item. An item of 380 KB takes 50 ms. */
const ITEM_DEADLINE_MS = 3_000;
/** Journal items expire one day after they are written, which is longer than any failover takes. */
const RETENTION_S = 86_400;

/**
 * Journal keys begin with `courier#`, like the key of the session replication item, so that one IAM condition in the
 * replication function's role covers both.
 */
export const createReplicationJournal = (
  { table, fleet, clients }: ReplicationTable,
  job: number,
  nowMs: () => number,
): ReplicationJournal => {
  const { dynamo } = clients.retried;
  const keyOf = (segment: string, item: number): string => `courier#${fleet}#${job}#${segment}#${item}`;
  return {
    append: async (segment, item, bytes) => {
      const ttl = { N: `${Math.floor(nowMs() / 1_000) + RETENTION_S}` };
      const command = new PutItemCommand({
        TableName: table,
        Item: { pk: { S: keyOf(segment, item) }, lines: { B: bytes }, ttl },
      });
      const sent = dynamo.send(command, { abortSignal: within(ITEM_DEADLINE_MS) });
      const written = await readingOf(call('dynamodb:PutItem', sent));
      return written.ok ? { ok: true, value: null } : written;
    },
    read: async (segment, item) => {
      const itemKey = { table, pk: keyOf(segment, item) };
      const read = await readingOf(readItem(dynamo, itemKey, within(ITEM_DEADLINE_MS)));
      if (!read.ok) return read;
      const lines = read.value?.['lines']?.B;
      return { ok: true, value: lines === undefined ? null : Buffer.from(lines) };
    },
  };
};
