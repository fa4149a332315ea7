/** Reads the replication and snapshot reports. Each is stored as JSON in the `word` attribute of its own item. */
import * as v from 'valibot';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import { parseJson } from '../../text/parse-json.ts';
import { readingOf } from '../sdk/call.ts';
import { type Item, readItem } from './items.ts';
import type { ReplicationTable } from './replication-row.ts';

interface ReportKind<T> {
  readonly schema: v.GenericSchema<unknown, T>;
  /** The report's source, for error messages. */
  readonly whose: string;
}

/** Never rejects. The value is `null` if there is no report yet. */
export const readReport = async <T>(
  { table, clients }: Pick<ReplicationTable, 'table' | 'clients'>,
  pk: string,
  kind: ReportKind<T>,
  signal: AbortSignal,
): Promise<Fallible<T | null>> => {
  const item = await readingOf(readItem(clients.retried.dynamo, { table, pk }, signal));
  return item.ok ? reportIn(item.value ?? {}, kind) : item;
};

export const reportIn = <T>({ word }: Item, { schema, whose }: ReportKind<T>): Fallible<T | null> => {
  if (word?.S === undefined) return { ok: true, value: null };
  const report = v.safeParse(schema, parseJson(word.S));
  return report.success
    ? { ok: true, value: report.output }
    : { ok: false, error: `the ${whose}'s report makes no sense: ${report.issues[0].message}` };
};
