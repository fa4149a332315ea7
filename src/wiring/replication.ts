/** Wires up session replication. Separate from `controller.ts`, which imports everything that acts on AWS. */
import { createClients } from '../aws/sdk/clients.ts';
import { createCourierJournal } from '../aws/store/replication-journal.ts';
import { createCourierRow } from '../aws/store/replication-row.ts';
import type { Fleet } from '../config/fleet.ts';
import { readTable } from '../config/settings.ts';
import type { SnapshotReport } from '../core/model/observed/failover.ts';
import type { ReplicationCheck } from '../core/model/replication-check.ts';
import { connectSides } from '../sessions/hazelcast/connect.ts';
import { endpointsOf } from '../sessions/hazelcast/endpoints.ts';
import type { CourierRequest, End } from '../sessions/replication/event.ts';
import type { CourierJob } from '../sessions/replication/job.ts';
import { type Carried, type CourierParts, carry } from '../sessions/replication/replicate.ts';
import { systemClock } from '../system/clock.ts';
import { checkReplication } from './replication-check.ts';
import { composeVault } from './snapshots.ts';

type Slice = Pick<CourierJob, 'holder' | 'untilMs'>;

/** The result of one invocation. */
export type Worked = Carried | SnapshotReport | ReplicationCheck;

/** @returns the invocation handler, which never rejects. @throws ConfigInvalid when the environment is invalid. */
export const composeCourier = (): ((fleet: Fleet, asked: CourierRequest, slice: Slice) => Promise<Worked>) => {
  const clients = createClients();
  const table = readTable();
  const vault = composeVault();
  return async (fleet, asked, slice) => {
    const own = { table, fleet: fleet.name, clients };
    if ('check' in asked) return await checkReplication(fleet, asked.check, { own, vault });
    if ('keep' in asked) return await vault.keep(fleet, asked.keep, { own, slice });
    const carried = async (
      connect: CourierParts['connect'],
      ends: Pick<CourierJob, 'undoes' | 'from' | 'to' | 'isRestoring'>,
    ): Promise<Carried> =>
      await carry(
        {
          clock: systemClock,
          row: createCourierRow(own),
          journalOf: (of) => createCourierJournal(own, of, () => systemClock.nowMs()),
          connect,
          random: Math.random,
        },
        { ...slice, job: asked.job, ...ends, ...limitsOf(fleet.sessions) },
      );
    if ('restore' in asked) {
      const ends = { undoes: null, isRestoring: true, from: [], to: idsOf(asked.restore) } as const;
      return await carried(vault.restored(fleet, asked.restore), ends);
    }
    const way = endpointsOf(fleet, asked);
    const { undoes, from, to } = asked;
    return await carried(async (hear) => (way.ok ? await connectSides(way.value, hear) : way), {
      undoes,
      from: idsOf(from),
      to: idsOf(to),
    });
  };
};

const idsOf = ({ nodes }: End): readonly string[] => nodes.map(({ instanceId }) => instanceId);

const limitsOf = (sessions: Fleet['sessions']): Pick<CourierJob, 'maps' | 'entriesPerS' | 'leastTtlMs'> =>
  sessions ?? { maps: [], entriesPerS: Infinity, leastTtlMs: 0 };
