/** The vault's real parts: a generation that is taken, and one that is put into a cluster. */
import type { CourierTable } from '../adapters/aws/store/courier-row.ts';
import { createKeeperRow } from '../adapters/aws/store/vault-row.ts';
import { createVault, createVaultClient } from '../adapters/aws/store/vault-store.ts';
import { connectKept, connectRestored } from '../adapters/hazelcast/courier/connect.ts';
import { vaultEndpointOf } from '../adapters/hazelcast/courier/endpoints.ts';
import { systemClock } from '../adapters/system/clock.ts';
import type { Fleet } from '../config/fleet.ts';
import type { SnapshotReport } from '../core/observed/failover.ts';
import type { Reading } from '../core/observed/reading.ts';
import type { CourierParts } from '../courier/courier.ts';
import type { End } from '../courier/event.ts';
import type { CourierJob } from '../courier/job.ts';
import { findGeneration } from '../courier/vault/find.ts';
import { keep } from '../courier/vault/keep.ts';
import { generationSource } from '../courier/vault/source.ts';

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
  /** The ends of a courier that carries the last generation. */
  readonly restored: (fleet: Fleet, to: End) => CourierParts['connect'];
  /** Lists the fleet's snapshots; `null`: the fleet takes none. Never rejects. */
  readonly list: (fleet: Fleet) => Promise<Reading<unknown> | null>;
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
