/**
 * The replication function's access to its item in the state table. Only the invocation that holds the item writes it.
 * The controller reads `word` and writes `endJob`, which only increases.
 */
import * as v from 'valibot';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import {
  type ReplicationInstruction,
  ReplicationRecord,
  type ReplicationRow,
} from '../../sessions/replication/ports.ts';
import { parseJson } from '../../text/parse-json.ts';
import { readingOf, within } from '../sdk/call.ts';
import { changeItem, type Item, readItem, type TableClients } from './items.ts';
import { packed, unpacked } from './packed-text.ts';

/**
 * Deadline for one read or write of the session replication item. A write normally takes 5-10 ms. An invocation that
 * cannot write the item for `WRITE_LEASE_MS` (sessions/replication/claim.ts) stops copying sessions to the new group.
 */
export const ROW_DEADLINE_MS = 2_000;

export interface ReplicationTable {
  readonly table: string;
  readonly fleet: string;
  readonly clients: TableClients;
}

export const createReplicationRow = ({ table, fleet, clients }: ReplicationTable): ReplicationRow => {
  const itemKey = { table, pk: `courier#${fleet}` };
  const write = async (
    { dynamo }: TableClients['once'],
    own: ReplicationRecord,
    onlyIf: string,
    before: ReplicationRecord | null = null,
  ): Promise<Fallible<Item | 'refused'>> => {
    const values = { ...valuesOf(own), before: before?.holder, beatBefore: before?.word.beat };
    const change = { onlyIf, update: WRITE, values, isTold: true } as const;
    return await readingOf(changeItem(dynamo, itemKey, change, within(ROW_DEADLINE_MS)));
  };
  return {
    read: async () => {
      const read = readItem(clients.retried.dynamo, itemKey, within(ROW_DEADLINE_MS));
      const item = await readingOf(read);
      return item.ok ? rowIn(item.value ?? {}) : item;
    },
    // One attempt only: a retry would mistake its own first write for a competing invocation's claim.
    claim: async (own, before) => {
      const isFree = before === null ? 'attribute_not_exists(#holder)' : '#holder = :before AND #beat = :beatBefore';
      const written = await write(clients.once, own, isFree, before);
      return written.ok ? { ok: true, value: written.value !== 'refused' } : written;
    },
    report: async (own) => {
      const written = await write(clients.retried, own, '#holder = :holder AND #job = :job');
      if (!written.ok) return written;
      return {
        ok: true,
        value: written.value === 'refused' ? 'lost' : instructionIn(written.value),
      };
    },
  };
};

const WRITE = 'SET #job = :job, #holder = :holder, #beat = :beat, #word = :word, #standing = :standing';

const valuesOf = (own: ReplicationRecord) => ({
  job: own.job,
  holder: own.holder,
  beat: own.word.beat,
  // Uncompressed, because the controller reads it.
  word: JSON.stringify(own.word),
  standing: packed(JSON.stringify(own)),
});

const instructionIn = (item: Item): ReplicationInstruction => ({
  endJob: Number(item['endJob']?.N ?? 0),
});

const rowIn = (
  item: Item,
): Fallible<{ readonly standing: ReplicationRecord | null; readonly instruction: ReplicationInstruction }> => {
  const instruction = instructionIn(item);
  const text = item['standing'];
  if (text === undefined) return { ok: true, value: { standing: null, instruction } };
  const standing = v.safeParse(ReplicationRecord, parseJson(String(unpacked(text))));
  return standing.success
    ? { ok: true, value: { standing: standing.output, instruction } }
    : { ok: false, error: `its row makes no sense: ${standing.issues[0].message}` };
};
