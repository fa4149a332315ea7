/** Wires up taking a session snapshot and restoring one into a cluster. */
import type { ReplicationTable } from '../aws/store/replication-row.ts';
import { createSnapshotBucket, createSnapshotClient } from '../aws/store/snapshot-bucket.ts';
import { createSnapshotRow } from '../aws/store/snapshot-row.ts';
import type { Fleet } from '../config/fleet.ts';
import type { SnapshotReport } from '../core/model/observed/failover.ts';
import type { Fallible } from '../core/model/observed/fallible.ts';
import { connectKept, connectRestored } from '../sessions/hazelcast/connect.ts';
import { vaultEndpointOf } from '../sessions/hazelcast/endpoints.ts';
import type { End } from '../sessions/replication/event.ts';
import type { CourierJob } from '../sessions/replication/job.ts';
import type { CourierParts } from '../sessions/replication/replicate.ts';
import { findGeneration } from '../sessions/snapshots/find.ts';
import { generationSource } from '../sessions/snapshots/source.ts';
import { keep } from '../sessions/snapshots/take-snapshot.ts';
import { systemClock } from '../system/clock.ts';

interface SnapshotContext {
  readonly own: ReplicationTable;
  readonly slice: Pick<CourierJob, 'holder' | 'untilMs'>;
}

export interface ComposedSnapshots {
  /** Never rejects. */
  readonly keep: (
    fleet: Fleet,
    from: End,
    keeping: SnapshotContext,
  ) => Promise<SnapshotReport | { readonly stoodBack: string }>;
  /** Connects the source and target of a job that restores the latest snapshot. */
  readonly restored: (fleet: Fleet, to: End) => CourierParts['connect'];
  /** Lists the fleet's snapshots; `null`: the fleet takes none. Never rejects. */
  readonly list: (fleet: Fleet) => Promise<Fallible<unknown> | null>;
}

export const composeSnapshots = (): ComposedSnapshots => {
  const client = createSnapshotClient();
  return {
    list: async ({ name, sessions }) => {
      const place = sessions?.vault ?? null;
      return place === null ? null : await createSnapshotBucket(client, name, place).list();
    },
    keep: async (fleet, from, { own, slice }) => {
      const endpoint = vaultEndpointOf(fleet, from);
      if (!endpoint.ok) return { stoodBack: endpoint.error };
      const { side, sessions, vault } = endpoint.value;
      return await keep(
        {
          clock: systemClock,
          row: createSnapshotRow(own),
          vault: createSnapshotBucket(client, fleet.name, vault),
          connect: async () => await connectKept(side, sessions.maps),
        },
        { ...slice, ...sessions },
      );
    },
    restored: (fleet, to) => async () => {
      const endpoint = vaultEndpointOf(fleet, to);
      if (!endpoint.ok) return endpoint;
      const { side, sessions, vault: place } = endpoint.value;
      const vault = createSnapshotBucket(client, fleet.name, place);
      const { maxAgeMs } = place;
      const found = await findGeneration(vault, { nowMs: systemClock.nowMs(), maxAgeMs });
      if (!found.ok) return found;
      const { generation, told: origin } = found.value;
      if (generation === null) return { ok: false, error: origin, isFinal: true };
      const { maps } = sessions;
      const target = await connectRestored(side, maps, generation.manifest.schemas);
      if (!target.ok) return target;
      const source = generationSource(vault, generation, { maps, clock: systemClock });
      return { ok: true, value: { source, target: target.value, origin } };
    },
  };
};
