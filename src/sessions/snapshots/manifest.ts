/**
 * A generation consists of parts with entries and a manifest, which is written last and holds each part's size and digest. A
 * generation without a manifest does not count, so the function that takes one may crash at any point.
 */
import { hash } from 'node:crypto';
import * as v from 'valibot';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import { Count, type DataOf } from '../../core/model/stored/fields.ts';
import { parseJson } from '../../text/parse-json.ts';
import { type Bytes, SchemaText } from '../replication/ports.ts';

const Part = v.looseObject({
  map: v.string(),
  entries: Count,
  bytes: Count,
  sha256: v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/)),
});
export type Part = DataOf<typeof Part>;

const Manifest = v.looseObject({
  /** A version that does not know this number does not use the generation. */
  schema: v.literal(1),
  /** Just before the first entry was read: later writes may be missing. */
  beganAtMs: v.number(),
  /** In order: part `n` is the object of that number. */
  parts: v.array(Part),
  schemas: v.array(SchemaText),
});
export type Manifest = DataOf<typeof Manifest>;

export const readManifest = (bytes: Bytes): Fallible<Manifest> => {
  const parsed = v.safeParse(Manifest, parseJson(bytes.toString()));
  return parsed.success
    ? { ok: true, value: parsed.output }
    : { ok: false, error: `its manifest makes no sense: ${parsed.issues[0].message}` };
};

export const manifestName = (generation: string): string => `${generation}/manifest.json`;
export const partName = (generation: string, part: number): string => `${generation}/part-${part}`;

export const sha256Of = (bytes: Bytes): string => hash('sha256', bytes, 'hex');
