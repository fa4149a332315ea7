/**
 * The courier's own item in the state table, from the controller's side. It reads the courier's report, and writes one number: jobs up to
 * this one must end. The rest of the item belongs to the courier.
 */

import { ReplicationReport } from '../../core/model/observed/failover.ts';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import { done, mutate, type Result } from '../sdk/action-result.ts';
import { changeItem } from './items.ts';
import type { CourierTable } from './replication-row.ts';
import { readReport } from './report-item.ts';

/** Never rejects. `null` inside: no courier ever said anything. */
export const readCourierReport = async (
  parts: CourierTable,
  signal: AbortSignal,
): Promise<Fallible<ReplicationReport | null>> => {
  const kind = { schema: ReplicationReport, whose: 'courier' };
  return await readReport(parts, `courier#${parts.fleet}`, kind, signal);
};

/** Tells jobs up to `job` to end. It can be repeated, and never lowers the number. */
export const endJob = async (
  { table, fleet, clients }: CourierTable,
  job: number,
  signal: AbortSignal,
): Promise<Result> =>
  await mutate('dynamodb:UpdateItem', signal, async () => {
    const change = {
      onlyIf: 'attribute_not_exists(#endJob) OR #endJob < :job',
      update: 'SET #endJob = :job',
      values: { job },
    };
    await changeItem(clients.once.dynamo, { table, pk: `courier#${fleet}` }, change, signal);
    return done(`session replication job ${job} is asked to end`);
  });
