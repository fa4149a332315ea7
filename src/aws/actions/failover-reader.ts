/**
 * Reads what a failover needs from AWS besides the two groups: the current routing and the session replication report.
 */
import type { Clock, FailoverReader } from '../../controller/ports.ts';
import { createRouter } from '../routing/router.ts';
import { readingOf, within } from '../sdk/call.ts';
import type { FleetParts } from '../sdk/clients.ts';
import { readReplicationReport } from '../store/replication-report.ts';
import { readSnapshotReport } from '../store/snapshot-row.ts';

/** Same as the deadline of the inventory, which is read in parallel. */
const ROUTING_DEADLINE_MS = 4_000;
/** Reading one item takes 5-10 ms. */
const REPORT_DEADLINE_MS = 2_000;

interface FailoverReaderParts extends FleetParts {
  readonly clock: Pick<Clock, 'nowMs'>;
}

/** `null`: the fleet has no routing to change. */
export const createFailoverReader = (parts: FailoverReaderParts): FailoverReader | null => {
  const { fleet, settings, clients } = parts;
  const router = createRouter(parts);
  if (router === null) return null;
  const replicationTable = { table: settings.table, fleet: fleet.name, clients };
  return {
    routing: async (signal) => await readingOf(router.read(within(ROUTING_DEADLINE_MS, signal))),
    courier: async (signal) =>
      fleet.sessions === null
        ? { ok: true, value: null }
        : await readReplicationReport(replicationTable, within(REPORT_DEADLINE_MS, signal)),
    vault: async (signal) => await readSnapshotReport(replicationTable, within(REPORT_DEADLINE_MS, signal)),
  };
};
