/**
 * Reads what a failover needs from AWS besides the blue and green Auto Scaling groups: which group receives traffic,
 * and the progress that the session replication function has reported.
 */
import type { Clock, FailoverReader } from '../../controller/ports.ts';
import { createRouter } from '../routing/router.ts';
import { readingOf, within } from '../sdk/call.ts';
import type { FleetParts } from '../sdk/clients.ts';
import { readReplicationReport } from '../store/replication-report.ts';
import { readSnapshotReport } from '../store/snapshot-row.ts';

/**
 * Deadline for reading the routing. It equals the deadline for reading the inventory, because the two reads run in
 * parallel.
 */
const ROUTING_DEADLINE_MS = 4_000;
/** Deadline for reading the session replication or snapshot report. Each is one DynamoDB item, which takes 5-10 ms. */
const REPORT_DEADLINE_MS = 2_000;

interface FailoverReaderParts extends FleetParts {
  readonly clock: Pick<Clock, 'nowMs'>;
}

/** Returns `null` if the fleets file configures no `routing` for the fleet. */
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
