/** Stores finished segments one after the other in the background, and keeps a bounded backlog while storage fails. */
import type { SegmentWriter } from './segments.ts';

export interface RecordingSegment {
  readonly name: string;
  /**
   * The segment's contents as gzip chunks, which are concatenated for storage. They are promises because compression
   * may still be running.
   */
  readonly parts: readonly Promise<Uint8Array>[];
}

export interface Uploader {
  /** Queues a segment behind the backlog. Returns at once. */
  add(segment: RecordingSegment): void;
  /** Resolves when every queued segment was stored or an attempt has failed. Never rejects. */
  idle(): Promise<void>;
}

/**
 * The most segments that may wait for upload, which is about three minutes of an incident. Beyond that the oldest are
 * dropped, and reports show a gap in their place.
 */
const BACKLOG_MAX = 24;

export const createUploader = (writer: SegmentWriter, onError: (error: unknown) => void): Uploader => {
  let backlog: readonly RecordingSegment[] = [];
  let running: Promise<void> | null = null;
  const drain = async (): Promise<void> => {
    try {
      for (let [next] = backlog; next !== undefined; [next] = backlog) {
        const stored = next;
        await writer.put(stored.name, Buffer.concat(await Promise.all(stored.parts)));
        backlog = backlog.filter((segment) => segment !== stored);
      }
    } catch (error) {
      onError(error);
    }
    running = null;
  };
  return {
    add: (segment) => {
      backlog = [...backlog, segment].slice(-BACKLOG_MAX);
      running ??= drain();
    },
    idle: async () => await (running ?? undefined),
  };
};
