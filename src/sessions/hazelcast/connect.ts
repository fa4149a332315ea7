/** Connects the replication function to its source and target clusters. */
import type { Fallible } from '../../core/model/observed/fallible.ts';
import type { ReplicationCheck } from '../../core/model/replication-check.ts';
import type { Change, KeptSource, SchemaText, Source, Target } from '../replication/ports.ts';
import { readMapSizes } from './map-sizes.ts';
import { openMembers, type Side } from './members.ts';
import { createSchemaBook, createSchemas, sendSchemas } from './schemas.ts';
import { openSource } from './source.ts';
import { openTarget, targetOf } from './target.ts';

export interface Endpoints {
  readonly from: Side;
  readonly to: Side;
  readonly maps: readonly string[];
}

/** Never rejects. Takes a few seconds at most, because each member's connection attempt has its own timeout. */
export const connectSides = async (
  { from, to, maps }: Endpoints,
  hear: (change: Change) => void,
): Promise<Fallible<{ readonly source: Source; readonly target: Target }>> => {
  const [opened, members] = await Promise.all([openSource(from, maps, hear), openTarget(to, maps)]);
  if (!opened.ok || !members.ok) {
    if (opened.ok) opened.value.source.close();
    if (members.ok) members.value.close();
    const errors = [opened, members].flatMap((end) => (end.ok ? [] : [end.error]));
    return { ok: false, error: errors.join('; ') };
  }
  const schemas = createSchemas(opened.value.members, members.value);
  const { source } = opened.value;
  return { ok: true, value: { source, target: await targetOf(members.value, maps, schemas) } };
};

/** Connects to the cluster that a snapshot is taken from. Never rejects. */
export const connectKept = async (side: Side, maps: readonly string[]): Promise<Fallible<KeptSource>> => {
  const opened = await openSource(side, maps, null);
  if (!opened.ok) return opened;
  const { source, members } = opened.value;
  const book = createSchemaBook(members);
  return { ok: true, value: { ...source, learn: book.bring, schemas: book.all } };
};

/** Connects to the cluster that a snapshot is restored to, and sends it the entries' schemas first. Never rejects. */
export const connectRestored = async (
  side: Side,
  maps: readonly string[],
  schemas: readonly SchemaText[],
): Promise<Fallible<Target>> => {
  const members = await openTarget(side, maps);
  if (!members.ok) return members;
  const sent = await sendSchemas(members.value, schemas);
  if (sent.ok) return { ok: true, value: await targetOf(members.value, maps, { bring: async () => sent }) };
  members.value.close();
  return sent;
};

/** Connects to a cluster, lists its maps and disconnects. Never rejects. */
export const checkSide = async (
  side: Side,
  maps: readonly string[],
): Promise<Pick<ReplicationCheck, 'member' | 'maps'>> => {
  const members = await openMembers(side, async () => true);
  try {
    const [member] = members.all();
    if (member !== undefined) {
      const sizes = await readMapSizes(member, maps);
      return { member: { ok: true }, maps: sizes };
    }
    const tried = `tried ${side.addresses.join(', ')} on port ${side.port}`;
    const failed = { ok: false, error: `no member of ${side.cluster} answers: ${tried}` } as const;
    return { member: failed, maps: failed };
  } finally {
    members.close();
  }
};
