/**
 * The state table item that holds the status of the fleet's session snapshots. Its key begins with `courier#`, like the
 * key of the session replication item, so that one IAM condition in the replication function's role covers both.
 */

import { SnapshotReport } from '../../core/model/observed/failover.ts';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import type { SnapshotRow } from '../../sessions/replication/ports.ts';
import { readingOf, within } from '../sdk/call.ts';
import { changeItem } from './items.ts';
import { type ReplicationTable, ROW_DEADLINE_MS } from './replication-row.ts';
import { readReport, reportIn } from './report-item.ts';

const SNAPSHOT_REPORT = { schema: SnapshotReport, whose: 'vault' };

const keyOf = (fleet: string): string => `courier#${fleet}#vault`;

/** Never rejects. The value is `null` if there is no report yet. */
export const readSnapshotReport = async (
  parts: ReplicationTable,
  signal: AbortSignal,
): Promise<Fallible<SnapshotReport | null>> => await readReport(parts, keyOf(parts.fleet), SNAPSHOT_REPORT, signal);

export const createSnapshotRow = ({ table, fleet, clients }: ReplicationTable): SnapshotRow => {
  // Use the client without retries. If the first write succeeded but its response was lost, a retry would fail its
  // condition as if another invocation had claimed the item.
  const write = async (change: Parameters<typeof changeItem>[2]) =>
    await readingOf(changeItem(clients.once.dynamo, { table, pk: keyOf(fleet) }, change, within(ROW_DEADLINE_MS)));
  return {
    claim: async (holder, nowMs, untilMs) => {
      const claimed = await write({
        onlyIf: 'attribute_not_exists(#untilMs) OR #untilMs < :nowMs',
        update: 'SET #holder = :holder, #untilMs = :untilMs',
        values: { holder, nowMs, untilMs },
        isTold: true,
      });
      if (!claimed.ok) return claimed;
      if (claimed.value === 'refused') return { ok: true, value: 'taken' };
      const word = reportIn(claimed.value, SNAPSHOT_REPORT);
      return { ok: true, value: { before: word.ok ? word.value : null } };
    },
    finish: async (holder, word) => {
      const written = await write({
        onlyIf: '#holder = :holder',
        update: 'SET #word = :word, #untilMs = :over',
        values: { holder, word: JSON.stringify(word), over: 0 },
      });
      return written.ok ? { ok: true, value: null } : written;
    },
  };
};
