/**
 * A snapshot consists of parts, which hold the entries, and a manifest with each part's size and digest. The manifest
 * is written last, and a snapshot without one is ignored, so the function may safely crash at any point.
 */
import { hash } from 'node:crypto';
import * as v from 'valibot';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import { Count, type DataOf } from '../../core/model/stored/fields.ts';
import { parseJson } from '../../text/parse-json.ts';
import { type Bytes, SchemaDefinition } from '../replication/ports.ts';

const SnapshotPart = v.looseObject({
  map: v.string(),
  entries: Count,
  bytes: Count,
  sha256: v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/)),
});
export type SnapshotPart = DataOf<typeof SnapshotPart>;

const SnapshotManifest = v.looseObject({
  /** A release that does not know this schema version does not use the snapshot. */
  schema: v.literal(1),
  /** The time just before the first entry was read. Later writes may be missing. */
  beganAtMs: v.number(),
  /** Ordered by number: element `n` describes the object `part-n`. */
  parts: v.array(SnapshotPart),
  schemas: v.array(SchemaDefinition),
});
export type SnapshotManifest = DataOf<typeof SnapshotManifest>;

export const readManifest = (bytes: Bytes): Fallible<SnapshotManifest> => {
  const parsed = v.safeParse(SnapshotManifest, parseJson(bytes.toString()));
  return parsed.success
    ? { ok: true, value: parsed.output }
    : { ok: false, error: `its manifest makes no sense: ${parsed.issues[0].message}` };
};

export const manifestName = (snapshot: string): string => `${snapshot}/manifest.json`;
export const partName = (snapshot: string, part: number): string => `${snapshot}/part-${part}`;

export const sha256Of = (bytes: Bytes): string => hash('sha256', bytes, 'hex');
