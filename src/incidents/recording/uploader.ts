/** Stores finished segments one after the other in the background, and keeps a bounded backlog while storage fails. */
import type { SegmentWriter } from './segments.ts';

export interface RecordingSegment {
  readonly name: string;
  /** Gzip members, which may still be compressing. */
  readonly parts: readonly Promise<Uint8Array>[];
}

export interface Uploader {
  /** Queues a segment behind the backlog. Returns at once. */
  add(segment: RecordingSegment): void;
  /** Resolves when every queued segment was stored or an attempt has failed. Never rejects. */
  idle(): Promise<void>;
}

/** About three minutes of an incident. Older segments are dropped, and reports show them as a gap. */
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
