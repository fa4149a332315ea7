/** Collects entries of one map into parts and stores them. Memory is bounded: one part is filled while one or two are being sent. */
import type { Fallible } from '../../core/model/observed/fallible.ts';
import type { Bytes, SessionEntry, SnapshotBucket } from '../replication/ports.ts';
import { partName, type SnapshotPart, sha256Of } from './manifest.ts';
import { recordBytes, writeRecord } from './record.ts';

export interface SnapshotPartList {
  /** The parts, ordered by number. */
  readonly all: SnapshotPart[];
}

export interface SnapshotWriter {
  /** Resolves when there is room for more. Returns an error if a part could not be stored, which fails the snapshot. */
  readonly add: (key: Bytes, entry: SessionEntry, readAtMs: number) => Promise<Fallible<null>>;
  /** Stores the last part. Resolves when everything is stored. */
  readonly end: () => Promise<Fallible<null>>;
}

/** Each 4 MiB part takes one request. A million sessions of 400 bytes make about a hundred parts. */
export const PART_BYTES = 4 * 1024 * 1024;
const MAX_PENDING_UPLOADS = 2;

const SUCCESS: Fallible<null> = { ok: true, value: null };

export const createSnapshotWriter = (
  bucket: Pick<SnapshotBucket, 'put'>,
  snapshot: string,
  { map, parts }: { readonly map: string; readonly parts: SnapshotPartList },
): SnapshotWriter => {
  let filling: Buffer | null = null;
  let end = 0;
  let entries = 0;
  let pendingUploads = 0;
  let put: Promise<Fallible<null>> = Promise.resolve(SUCCESS);
  const flushPart = (): void => {
    if (filling === null || entries === 0) return;
    const bytes = filling.subarray(0, end);
    const name = partName(snapshot, parts.all.length);
    parts.all.push({ map, entries, bytes: bytes.length, sha256: sha256Of(bytes) });
    const before = put;
    pendingUploads += 1;
    put = (async () => {
      const earlier = await before;
      const done = earlier.ok ? await bucket.put(name, bytes) : earlier;
      pendingUploads -= 1;
      return done;
    })();
    filling = null;
    end = 0;
    entries = 0;
  };
  const isFull = (): boolean => pendingUploads >= MAX_PENDING_UPLOADS;
  return {
    add: async (key, entry, readAtMs) => {
      while (isFull()) {
        const done = await put;
        if (!done.ok) return done;
      }
      const bytes = recordBytes(key, entry);
      if (filling !== null && end + bytes > filling.length) flushPart();
      // An entry that is larger than a part gets a part of its own.
      filling ??= Buffer.allocUnsafe(Math.max(PART_BYTES, bytes));
      end = writeRecord(filling, end, { key, entry, readAtMs });
      entries += 1;
      return SUCCESS;
    },
    end: async () => {
      flushPart();
      return await put;
    },
  };
};
