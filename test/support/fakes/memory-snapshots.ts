/** An in-memory snapshot bucket. */
import type { SnapshotBucket, SnapshotObject, SnapshotRow } from '../../../src/sessions/replication/ports.ts';

interface StoredObject {
  bytes: Buffer;
  modifiedAtMs: number;
}

export interface MemoryBucket {
  readonly vault: { -readonly [Name in keyof SnapshotBucket]: SnapshotBucket[Name] };
  readonly row: SnapshotRow;
  readonly objects: Map<string, StoredObject>;
}

/** @param nowMs supplies the time at which an object is written */
export const createMemoryBucket = (nowMs: () => number): MemoryBucket => {
  const objects = new Map<string, StoredObject>();
  let holder: string | null = null;
  let before: Awaited<ReturnType<typeof word>> = null;
  const word = async (): Promise<Parameters<SnapshotRow['finish']>[1] | null> => before;
  return {
    objects,
    vault: {
      list: async () => ({
        ok: true,
        value: [...objects].map(
          ([name, { bytes, modifiedAtMs }]): SnapshotObject => ({
            name,
            bytes: bytes.length,
            modifiedAtMs,
          }),
        ),
      }),
      get: async (name) => {
        const kept = objects.get(name);
        return kept === undefined
          ? { ok: false, error: 's3:GetObject failed (NoSuchKey)' }
          : { ok: true, value: kept.bytes };
      },
      put: async (name, bytes) => {
        objects.set(name, { bytes: Buffer.from(bytes), modifiedAtMs: nowMs() });
        return { ok: true, value: null };
      },
      remove: async (names) => {
        for (const name of names) objects.delete(name);
        return { ok: true, value: null };
      },
    },
    row: {
      claim: async (own) => {
        if (holder !== null) return { ok: true, value: 'taken' };
        holder = own;
        return { ok: true, value: { before } };
      },
      finish: async (_own, told) => {
        holder = null;
        before = told;
        return { ok: true, value: null };
      },
    },
  };
};
