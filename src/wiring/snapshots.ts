/** Wires up taking a session snapshot and restoring one into a cluster. */
import type { CourierTable } from '../aws/store/replication-row.ts';
import { createVault, createVaultClient } from '../aws/store/snapshot-bucket.ts';
import { createKeeperRow } from '../aws/store/snapshot-row.ts';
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

interface Keeping {
  readonly own: CourierTable;
  readonly slice: Pick<CourierJob, 'holder' | 'untilMs'>;
}

export interface ComposedVault {
  /** Never rejects. */
  readonly keep: (
    fleet: Fleet,
    from: End,
    keeping: Keeping,
  ) => Promise<SnapshotReport | { readonly stoodBack: string }>;
  /** Connects the source and target of a job that restores the latest snapshot. */
  readonly restored: (fleet: Fleet, to: End) => CourierParts['connect'];
  /** Lists the fleet's snapshots; `null`: the fleet takes none. Never rejects. */
  readonly list: (fleet: Fleet) => Promise<Fallible<unknown> | null>;
}

export const composeVault = (): ComposedVault => {
  const client = createVaultClient();
  return {
    list: async ({ name, sessions }) => {
      const place = sessions?.vault ?? null;
      return place === null ? null : await createVault(client, name, place).list();
    },
    keep: async (fleet, from, { own, slice }) => {
      const way = vaultEndpointOf(fleet, from);
      if (!way.ok) return { stoodBack: way.error };
      const { side, sessions, vault } = way.value;
      return await keep(
        {
          clock: systemClock,
          row: createKeeperRow(own),
          vault: createVault(client, fleet.name, vault),
          connect: async () => await connectKept(side, sessions.maps),
        },
        { ...slice, ...sessions },
      );
    },
    restored: (fleet, to) => async () => {
      const way = vaultEndpointOf(fleet, to);
      if (!way.ok) return way;
      const { side, sessions, vault: place } = way.value;
      const vault = createVault(client, fleet.name, place);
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
