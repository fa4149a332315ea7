/** Connects the replication function to its source and target clusters. */
import type { Fallible } from '../../core/model/observed/fallible.ts';
import type { ReplicationCheck } from '../../core/model/replication-check.ts';
import type {
  SchemaDefinition,
  SessionSource,
  SessionTarget,
  SnapshotSource,
  SourceEvent,
} from '../replication/ports.ts';
import { estimateBytes } from './map-bytes.ts';
import { readMapSizes } from './map-sizes.ts';
import { type ClusterAddresses, openMembers } from './members.ts';
import { createSchemaCollector, createSchemaReplicator, sendSchemas } from './schemas.ts';
import { openSource, sourceOf } from './source.ts';
import { openTarget, targetOf } from './target.ts';

export interface ReplicationEndpoints {
  readonly from: ClusterAddresses;
  readonly to: ClusterAddresses;
  readonly maps: readonly string[];
}

/** Never rejects. Takes a few seconds at most, because each member's connection attempt has its own timeout. */
export const connectClusters = async (
  { from, to, maps }: ReplicationEndpoints,
  onChange: (change: SourceEvent) => void,
): Promise<Fallible<{ readonly source: SessionSource; readonly target: SessionTarget }>> => {
  const [opened, members] = await Promise.all([openSource(from, maps, onChange), openTarget(to, maps)]);
  if (!opened.ok || !members.ok) {
    if (opened.ok) opened.value.source.close();
    if (members.ok) members.value.close();
    const errors = [opened, members].flatMap((end) => (end.ok ? [] : [end.error]));
    return { ok: false, error: errors.join('; ') };
  }
  const schemas = createSchemaReplicator(opened.value.members, members.value);
  const { source } = opened.value;
  return { ok: true, value: { source, target: await targetOf(members.value, maps, schemas) } };
};

/** Connects to the cluster that a snapshot is taken from. Never rejects. */
export const connectSnapshotSource = async (
  side: ClusterAddresses,
  maps: readonly string[],
): Promise<Fallible<SnapshotSource>> => {
  const opened = await openSource(side, maps, null);
  if (!opened.ok) return opened;
  const { source, members } = opened.value;
  const collector = createSchemaCollector(members);
  return { ok: true, value: { ...source, learn: collector.bring, schemas: collector.all } };
};

/** Connects to the cluster that a snapshot is restored to, and sends it the entries' schemas first. Never rejects. */
export const connectRestoreTarget = async (
  side: ClusterAddresses,
  maps: readonly string[],
  schemas: readonly SchemaDefinition[],
): Promise<Fallible<SessionTarget>> => {
  const members = await openTarget(side, maps);
  if (!members.ok) return members;
  const sent = await sendSchemas(members.value, schemas);
  if (sent.ok) return { ok: true, value: await targetOf(members.value, maps, { bring: async () => sent }) };
  members.value.close();
  return sent;
};

/** Connects to a cluster, lists and measures its maps, and disconnects. Never rejects. */
export const checkClusterMaps = async (
  side: ClusterAddresses,
  maps: readonly string[],
): Promise<Pick<ReplicationCheck, 'member' | 'maps' | 'bytes'>> => {
  const members = await openMembers(side, async () => true);
  try {
    const [member] = members.all();
    if (member !== undefined) {
      const sizes = await readMapSizes(member, maps);
      const source = sourceOf(members, maps, member.client.getPartitionService().getPartitionCount());
      const bytes = sizes.ok ? await estimateBytes(source, sizes.value.slice(0, maps.length)) : null;
      return { member: { ok: true }, maps: sizes, ...(bytes !== null && { bytes }) };
    }
    const tried = `tried ${side.addresses.join(', ')} on port ${side.port}`;
    const failed = { ok: false, error: `no member of ${side.cluster} answers: ${tried}` } as const;
    return { member: failed, maps: failed };
  } finally {
    members.close();
  }
};
