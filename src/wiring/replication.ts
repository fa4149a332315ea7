/** Wires up session replication. Separate from `controller.ts`, which imports everything that acts on AWS. */
import { createClients } from '../aws/sdk/clients.ts';
import { createReplicationJournal } from '../aws/store/replication-journal.ts';
import { createReplicationRow } from '../aws/store/replication-row.ts';
import type { Fleet } from '../config/fleet.ts';
import { readTable } from '../config/settings.ts';
import type { SnapshotReport } from '../core/model/observed/failover.ts';
import type { ReplicationCheck } from '../core/model/replication-check.ts';
import { connectClusters } from '../sessions/hazelcast/connect.ts';
import { endpointsOf } from '../sessions/hazelcast/endpoints.ts';
import type { GroupMembers, SessionsRequest } from '../sessions/replication/event.ts';
import type { SessionCopyJob } from '../sessions/replication/job.ts';
import {
  type ReplicationDependencies,
  type ReplicationOutcome,
  replicateSessions,
} from '../sessions/replication/replicate.ts';
import { systemClock } from '../system/clock.ts';
import { checkReplication } from './replication-check.ts';
import { composeSnapshots } from './snapshots.ts';

type InvocationLease = Pick<SessionCopyJob, 'holder' | 'untilMs'>;

/** The result of one invocation. */
export type ReplicationResult = ReplicationOutcome | SnapshotReport | ReplicationCheck;

/** @returns the invocation handler, which never rejects. @throws ConfigInvalid when the environment is invalid. */
export const composeReplication = (): ((
  fleet: Fleet,
  request: SessionsRequest,
  slice: InvocationLease,
) => Promise<ReplicationResult>) => {
  const clients = createClients();
  const table = readTable();
  const vault = composeSnapshots();
  return async (fleet, request, slice) => {
    const own = { table, fleet: fleet.name, clients };
    if ('check' in request) return await checkReplication(fleet, request.check, { own, vault });
    if ('keep' in request) return await vault.keep(fleet, request.keep, { own, slice });
    const runJob = async (
      connect: ReplicationDependencies['connect'],
      ends: Pick<SessionCopyJob, 'undoes' | 'from' | 'to' | 'isRestoring'>,
    ): Promise<ReplicationOutcome> =>
      await replicateSessions(
        {
          clock: systemClock,
          row: createReplicationRow(own),
          journalOf: (of) => createReplicationJournal(own, of, () => systemClock.nowMs()),
          connect,
          random: Math.random,
        },
        { ...slice, job: request.job, ...ends, ...limitsOf(fleet.sessions) },
      );
    if ('restore' in request) {
      const ends = { undoes: null, isRestoring: true, from: [], to: idsOf(request.restore) } as const;
      return await runJob(vault.restored(fleet, request.restore), ends);
    }
    const endpoints = endpointsOf(fleet, request);
    const { undoes, from, to } = request;
    return await runJob(async (hear) => (endpoints.ok ? await connectClusters(endpoints.value, hear) : endpoints), {
      undoes,
      from: idsOf(from),
      to: idsOf(to),
    });
  };
};

const idsOf = ({ nodes }: GroupMembers): readonly string[] => nodes.map(({ instanceId }) => instanceId);

const limitsOf = (
  sessions: Fleet['sessions'],
): Pick<SessionCopyJob, 'maps' | 'discard' | 'entriesPerS' | 'leastTtlMs'> =>
  sessions ?? { maps: [], entriesPerS: Infinity, leastTtlMs: 0 };
