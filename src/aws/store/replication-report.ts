/**
 * The controller's access to the session replication item in the state table. The controller reads the report and
 * writes only `endJob`: jobs up to that number must end. The replication function owns the rest of the item.
 */

import { ReplicationReport } from '../../core/model/observed/failover.ts';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import { done, mutate, type Result } from '../sdk/action-result.ts';
import { changeItem } from './items.ts';
import type { ReplicationTable } from './replication-row.ts';
import { readReport } from './report-item.ts';

/** Never rejects. The value is `null` if session replication has never reported. */
export const readReplicationReport = async (
  parts: ReplicationTable,
  signal: AbortSignal,
): Promise<Fallible<ReplicationReport | null>> => {
  const kind = { schema: ReplicationReport, whose: 'courier' };
  return await readReport(parts, `courier#${parts.fleet}`, kind, signal);
};

/**
 * Tells all session replication jobs with a number up to `job` to end. The call is idempotent, and never lowers the
 * stored `endJob`.
 */
export const endJob = async (
  { table, fleet, clients }: ReplicationTable,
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
