/**
 * Incident history: one item per fleet and day, with an attribute for each incident that began that day. Items are read
 * by key, so that nobody needs permission to scan the table, which holds users' sessions during a failover. DynamoDB
 * deletes an item after 90 days by its `ttl`.
 */
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { incidentIn } from '../../controller/incident-text.ts';
import type { History } from '../../controller/ports.ts';
import { within } from '../sdk/call.ts';
import { changeItem, readItem } from './items.ts';
import { ofTable } from './table-call.ts';

const DAY_MS = 86_400_000;
const RETENTION_MS = 90 * DAY_MS;
/** Deadline for one write, or for reading all days. */
const DEADLINE_MS = 3_000;

export const createHistory = (table: string, dynamo: DynamoDBClient): History => ({
  note: async (fleet, incident, signal) => {
    const day = Math.floor(incident.sinceMs / DAY_MS);
    const ttl = ((day + 1) * DAY_MS + RETENTION_MS) / 1_000;
    const change = {
      update: `SET #${incident.sinceMs} = :incident, #ttl = :ttl`,
      values: { incident: JSON.stringify(incident), ttl },
    };
    const itemKey = { table, pk: keyOf(fleet, day) };
    await ofTable(table, changeItem(dynamo, itemKey, change, within(DEADLINE_MS, signal)));
  },
  recall: async (fleet, fromMs, toMs, signal) => {
    const first = Math.floor(fromMs / DAY_MS);
    const days = Array.from({ length: Math.floor(toMs / DAY_MS) - first + 1 }, (_, n) => first + n);
    const deadline = within(DEADLINE_MS, signal);
    const read = days.map(async (day) => await readItem(dynamo, { table, pk: keyOf(fleet, day) }, deadline));
    const items = await ofTable(table, Promise.all(read));
    return (
      items
        .flatMap((item) => Object.values(item ?? {}))
        // Skips the key and `ttl` attributes, which are not incidents.
        .flatMap(({ S }) => incidentIn(S ?? ''))
        .filter(({ sinceMs }) => sinceMs >= fromMs && sinceMs <= toMs)
        .toSorted((a, b) => a.sinceMs - b.sinceMs)
    );
  },
});

const keyOf = (fleet: string, day: number): string => {
  const date = new Date(day * DAY_MS).toISOString().slice(0, 10);
  return `history#${fleet}#${date}`;
};
