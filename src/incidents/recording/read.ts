/**
 * Reads a recording line by line in bounded memory. Corruption loses only the affected lines, never the whole
 * recording.
 */
import { pipeline, Readable } from 'node:stream';
import { StringDecoder } from 'node:string_decoder';
import { constants, createGunzip } from 'node:zlib';
import * as v from 'valibot';
import { QuorateError } from '../../controller/errors.ts';
import type { Rewrite } from '../../controller/rewrite.ts';
import { parseJson } from '../../text/parse-json.ts';
import { FORMAT_NAME, FORMAT_VERSION, RecordingLine } from './format.ts';
import { withListsRestored } from './lists.ts';
import { createLineMigration } from './migrate.ts';

/** The input is not a recording, has a newer format, or exceeds a limit. The message is one line and includes the fix. */
export class RecordingRefused extends QuorateError {
  override readonly name = 'RecordingRefused';
}

/**
 * The size limit of an uncompressed recording. It is enough for about two hours of an incident with 20 members, or
 * half an hour with 200.
 */
export const UNPACKED_MAX_BYTES = 1024 ** 3;
/** The size limit of one line of a recording. For comparison, version 0.4 wrote 7 MB for a tick of 200 members. */
const LINE_MAX_BYTES = 16 * 1024 ** 2;
/** The limit of a line's nesting. Unknown fields are kept, and the code that prints or compares them is recursive. */
const DEPTH_MAX = 100;

/** Marks the place of lines that were cut off or corrupt. */
export interface Damage {
  readonly type: 'damage';
}
export type RecordingEntry = RecordingLine | Damage;

/** Files or segments, each gzipped or plain. */
export type RecordingSource = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

const KNOWN_TYPES: readonly unknown[] = RecordingLine.options.map(({ entries }) => entries.type.literal);
const Envelope = v.object({
  type: v.string(),
  format: v.optional(v.unknown()),
  version: v.optional(v.unknown()),
});

interface ReadRecordingOptions {
  readonly maxBytes?: number;
}

/** @throws RecordingRefused, and what the source throws. */
export async function* readRecording(
  source: RecordingSource,
  { maxBytes = UNPACKED_MAX_BYTES }: ReadRecordingOptions = {},
): AsyncGenerator<RecordingEntry> {
  let unpackedBytes = 0;
  const count = (bytes: number): void => {
    unpackedBytes += bytes;
    if (unpackedBytes <= maxBytes) return;
    throw new RecordingRefused(
      `the recording is larger than ${Math.round(maxBytes / 1024 ** 2)} MiB unpacked: choose a shorter period with --from and --to`,
    );
  };
  const migrate = createLineMigration();
  let hasHeader = false;
  for await (const bytes of source) {
    for await (const text of linesOf(bytes, count)) {
      const entry = text === null ? DAMAGE : entryOf(text, migrate);
      hasHeader ||= entry?.type === 'header';
      // The rest of a file or segment cannot be interpreted without a header.
      if (!hasHeader) break;
      if (entry !== null) yield entry;
    }
  }
  if (!hasHeader) {
    throw new RecordingRefused(
      'this is not a Quorate recording. To write one: npx --no-install quorate report --format recording',
    );
  }
}

const DAMAGE: Damage = { type: 'damage' };

const isDeeperThan = (levels: number, value: unknown): boolean =>
  typeof value === 'object' &&
  value !== null &&
  (levels === 0 || Object.values(value).some((each) => isDeeperThan(levels - 1, each)));

/** @returns `null` for a line of a type that a later version added. */
const entryOf = (text: string, migrate: Rewrite): RecordingEntry | null => {
  const json = parseJson(text);
  if (!v.is(Envelope, json)) return DAMAGE;
  if (isDeeperThan(DEPTH_MAX, json)) {
    throw new RecordingRefused(
      `the recording has a line that is nested more than ${DEPTH_MAX} levels deep: Quorate did not write it`,
    );
  }
  if (json.format === FORMAT_NAME && Number(json.version) > FORMAT_VERSION) {
    throw new RecordingRefused(
      `the recording has format ${Number(json.version)}, and this version reads format ${FORMAT_VERSION}: upgrade Quorate`,
    );
  }
  if (!KNOWN_TYPES.includes(json.type)) return null;
  const parsed = v.safeParse(RecordingLine, migrate(withListsRestored(json)));
  return parsed.success ? parsed.output : DAMAGE;
};

/**
 * Yields the lines of a file or segment. If the compressed data is corrupt, it yields `null` at that point and stops.
 */
async function* linesOf(bytes: Uint8Array, count: (bytes: number) => void): AsyncGenerator<string | null> {
  const decoder = new StringDecoder('utf8');
  let rest = '';
  try {
    for await (const chunk of unpacked(bytes)) {
      count(chunk.length);
      const [first = '', ...others] = decoder.write(chunk).split('\n');
      const lines = [rest + first, ...others];
      rest = lines.pop() ?? '';
      for (const line of lines) if (line !== '') yield line;
      if (rest.length > LINE_MAX_BYTES) {
        throw new RecordingRefused(
          `the recording has a line of more than ${LINE_MAX_BYTES / 1024 ** 2} MiB unpacked: Quorate did not write it`,
        );
      }
    }
    if (rest !== '') yield rest;
  } catch (error) {
    if (error instanceof RecordingRefused) throw error;
    yield null;
  }
}

const unpacked = (bytes: Uint8Array): AsyncIterable<Uint8Array> => {
  const input = Readable.from([bytes]);
  if (bytes[0] !== 0x1f || bytes[1] !== 0x8b) return input;
  // With `Z_SYNC_FLUSH` a truncated file yields what it holds; its last line then fails to parse.
  const gunzip = createGunzip({ finishFlush: constants.Z_SYNC_FLUSH, chunkSize: 256 * 1024 });
  // The callback ignores errors, because the code that reads from `gunzip` receives them too.
  return pipeline(input, gunzip, () => undefined);
};
