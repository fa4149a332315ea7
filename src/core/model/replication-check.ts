/** The result of a read-only check that session replication (the courier function) reaches everything that a failover needs. */
import * as v from 'valibot';
import { MapSize } from './map-sizes.ts';
import type { DataOf } from './stored/fields.ts';

const Failed = v.looseObject({ ok: v.literal(false), error: v.string() });
const Reached = v.variant('ok', [v.looseObject({ ok: v.literal(true) }), Failed]);

export const ReplicationCheck = v.looseObject({
  /** The function can read its row in the state table. */
  row: Reached,
  /** The function can connect to at least one of the members. */
  member: Reached,
  /** The function can list the snapshot bucket; `null`: the fleet takes no snapshots. */
  bucket: v.nullable(Reached),
  /** The function can decrypt the newest snapshot. Absent: there is none. */
  restore: v.exactOptional(Reached),
  /** The named maps in the order of the fleets file, then the cluster's other maps. */
  maps: v.variant('ok', [v.looseObject({ ok: v.literal(true), value: v.array(MapSize) }), Failed]),
  /** The bytes in the named maps, estimated from a sample. Absent: unknown. */
  bytes: v.exactOptional(v.number()),
});
export type ReplicationCheck = DataOf<typeof ReplicationCheck>;
