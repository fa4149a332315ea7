/**
 * Stores notes: data that is safe to lose, such as the last doctor result, in one item per fleet and topic. The keys
 * have the same prefix as the incident history, so that one IAM read permission covers both. DynamoDB deletes an item
 * by its `ttl` 90 days after the last write.
 */
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import type { Notes, Topic } from '../../controller/ports.ts';
import { within } from '../sdk/call.ts';
import { changeItem, readItem } from './items.ts';
import { packed, unpacked } from './packed-text.ts';
import { ofTable } from './table-call.ts';

const RETENTION_MS = 90 * 86_400_000;
const DEADLINE_MS = 1_000;

export const createNotes = (table: string, dynamo: DynamoDBClient): Notes => {
  const itemKeyOf = (fleet: string, topic: Topic) => ({ table, pk: `history#${fleet}#${topic}` });
  return {
    read: async (fleet, topic, signal) => {
      const read = readItem(dynamo, itemKeyOf(fleet, topic), within(DEADLINE_MS, signal));
      const item = await ofTable(table, read);
      const text = item?.['text'] === undefined ? null : unpacked(item['text']);
      return typeof text === 'string' ? text : null;
    },
    write: async (fleet, topic, text, signal) => {
      const ttl = Math.ceil((Date.now() + RETENTION_MS) / 1_000);
      const change = {
        update: 'SET #text = :text, #ttl = :ttl',
        values: { text: packed(text), ttl },
      };
      const deadline = within(DEADLINE_MS, signal);
      await ofTable(table, changeItem(dynamo, itemKeyOf(fleet, topic), change, deadline));
    },
  };
};
