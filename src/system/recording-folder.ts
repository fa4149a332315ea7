/** Recordings in a local folder, for `quorate watch`. Only the owner can read them. */
import { mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { StoreUnavailable } from '../controller/errors.ts';
import { DAY_MS, RETENTION_DAYS, type SegmentReader, type SegmentWriter } from '../incidents/recording/segments.ts';

const DAY_FOLDER = /^\d{4}-\d\d-\d\d$/;

export const createRecordingFolder = (root: string): SegmentWriter & SegmentReader => ({
  location: root,
  put: async (name, bytes) => {
    const path = join(root, name);
    const created = await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    // The file is written under a temporary name and then renamed, so that a reader never sees half a segment.
    await writeFile(`${path}.part`, bytes, { mode: 0o600 });
    await rename(`${path}.part`, path);
    if (created !== undefined) await expireBefore(dirname(path));
  },
  list: async (folder) => {
    try {
      return (await readdir(join(root, folder))).map((name) => `${folder}/${name}`);
    } catch (error) {
      if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return [];
      throw unreadable(root, error);
    }
  },
  get: async (name) =>
    await readFile(join(root, name)).catch((error: unknown) => {
      throw unreadable(root, error);
    }),
});

const unreadable = (root: string, cause: unknown): StoreUnavailable =>
  new StoreUnavailable(
    `the recordings in ${root} cannot be read: ${cause instanceof Error ? cause.message : String(cause)}`,
    { cause },
  );

/** Deletes the fleet's day folders that have expired, whenever a new one is created. */
const expireBefore = async (today: string): Promise<void> => {
  const oldestMs = Date.parse(basename(today)) - RETENTION_DAYS * DAY_MS;
  for (const day of await readdir(dirname(today))) {
    if (DAY_FOLDER.test(day) && Date.parse(day) < oldestMs) {
      await rm(join(dirname(today), day), { recursive: true, force: true });
    }
  }
};
