/** Collects entries of one map into parts and stores them. Memory is bounded: one part is filled while one or two are being sent. */
import type { Fallible } from '../../core/model/observed/fallible.ts';
import type { Bytes, Entry, Vault } from '../replication/ports.ts';
import { type Part, partName, sha256Of } from './manifest.ts';
import { recordBytes, writeRecord } from './record.ts';

export interface Parts {
  /** The parts, ordered by number. */
  readonly all: Part[];
}

export interface Writer {
  /** Resolves when there is room for more. Returns an error if a part could not be stored, which fails the snapshot. */
  readonly add: (key: Bytes, entry: Entry, readAtMs: number) => Promise<Fallible<null>>;
  /** Stores the last part. Resolves when everything is stored. */
  readonly end: () => Promise<Fallible<null>>;
}

/** Each 4 MiB part takes one request. A million sessions of 400 bytes make about a hundred parts. */
export const PART_BYTES = 4 * 1024 * 1024;
const WAITING_MAX = 2;

const DONE: Fallible<null> = { ok: true, value: null };

export const createWriter = (
  vault: Pick<Vault, 'put'>,
  generation: string,
  { map, parts }: { readonly map: string; readonly parts: Parts },
): Writer => {
  let filling: Buffer | null = null;
  let end = 0;
  let entries = 0;
  let waiting = 0;
  let put: Promise<Fallible<null>> = Promise.resolve(DONE);
  const cut = (): void => {
    if (filling === null || entries === 0) return;
    const bytes = filling.subarray(0, end);
    const name = partName(generation, parts.all.length);
    parts.all.push({ map, entries, bytes: bytes.length, sha256: sha256Of(bytes) });
    const before = put;
    waiting += 1;
    put = (async () => {
      const earlier = await before;
      const done = earlier.ok ? await vault.put(name, bytes) : earlier;
      waiting -= 1;
      return done;
    })();
    filling = null;
    end = 0;
    entries = 0;
  };
  const isFull = (): boolean => waiting >= WAITING_MAX;
  return {
    add: async (key, entry, readAtMs) => {
      while (isFull()) {
        const done = await put;
        if (!done.ok) return done;
      }
      const bytes = recordBytes(key, entry);
      if (filling !== null && end + bytes > filling.length) cut();
      // An entry that is larger than a part gets a part of its own.
      filling ??= Buffer.allocUnsafe(Math.max(PART_BYTES, bytes));
      end = writeRecord(filling, end, { key, entry, readAtMs });
      entries += 1;
      return DONE;
    },
    end: async () => {
      cut();
      return await put;
    },
  };
};
