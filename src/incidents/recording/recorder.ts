/**
 * The flight recorder: buffers the ticks of one fleet and stores them in segments.
 *
 * A Lambda invocation lives for a minute and cannot know whether an incident follows, so it stores every tick: one
 * segment per invocation while the fleet is healthy. A long-lived process keeps healthy ticks in memory and stores them
 * only as an incident's lead-up.
 */
import { randomUUID } from 'node:crypto';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import manifest from '../../../package.json' with { type: 'json' };
import type { Clock, Recorder } from '../../controller/ports.ts';
import type { State } from '../../core/model/state.ts';
import type { Policy } from '../../core/policy.ts';
import { createEvidenceCollector, type ReadOutput } from './evidence-collector.ts';
import { FORMAT_NAME, FORMAT_VERSION, type Header, type RecordedTick, textOf } from './format.ts';
import { type SegmentWriter, segmentName } from './segments.ts';
import { tickLine } from './tick-line.ts';
import { createUploader, type RecordingSegment } from './uploader.ts';

export interface RecorderParts {
  readonly fleet: string;
  readonly clock: Clock;
  readonly writer: SegmentWriter;
  /**
   * Which ticks of a healthy fleet are stored. With `all`, every one is. With `lead-up`, only those shortly before a
   * member becomes suspect or an incident begins.
   */
  readonly calmTicks: 'all' | 'lead-up';
  /** Fetches a kill command's output, which holds the host's evidence. If absent, no evidence is collected. */
  readonly readOutput?: ReadOutput;
  readonly warn: (message: string) => void;
}

/**
 * While the fleet is healthy, a segment is closed once it covers this much time. That is longer than the minute that a
 * Lambda invocation runs, so each invocation writes only once.
 */
const HEALTHY_SEGMENT_MS = 75_000;
/**
 * While a member is suspect or an incident is ongoing, a segment is closed and stored once it covers this much time. A
 * crash of the controller therefore loses at most this much of the recording.
 */
const INCIDENT_SEGMENT_MS = 15_000;
/**
 * In `lead-up` mode, a segment of healthy ticks stays in memory for this long, in case an incident follows. That covers
 * the minute that a report shows before an incident, plus the longest time that a member may fail before an incident
 * opens.
 */
const LEAD_UP_MS = 120_000;
/**
 * Buffered text is compressed whenever it reaches this many characters, so that the ticks of a fleet of 50 (0.5 MB
 * each) fit in the controller's memory.
 */
const COMPRESS_AT_CHARS = 1_000_000;
/** The default level 6 takes about twice the CPU. */
const GZIP_LEVEL = 3;
/**
 * How long `finish` waits for the remaining segments to be uploaded. The invocation has already released the fleet's
 * lease by then.
 */
const FINISH_MS = 5_000;

const compress = promisify(gzip);

export const headerOf = (fleet: string, policy?: Policy): Header => ({
  type: 'header',
  format: FORMAT_NAME,
  version: FORMAT_VERSION,
  fleet,
  quorate: manifest.version,
  policy: policy && { ...policy },
});

interface OpenSegment {
  readonly fromMs: number;
  toMs: number;
  isTroubled: boolean;
  /**
   * The segment is stored even in `lead-up` mode, because it has a suspect member or is part of an incident. The
   * minutes for which an incident stays open after recovery count as part of it.
   */
  isWanted: boolean;
  text: string;
  readonly parts: Promise<Uint8Array>[];
}

export const createRecorder = (parts: RecorderParts): Recorder => {
  const { fleet, clock, readOutput } = parts;
  const warn = (error: unknown): void =>
    parts.warn(`recording failed: ${error instanceof Error ? error.message : String(error)}`);
  const uploader = createUploader(parts.writer, warn);
  const buffer = createBuffer(parts, (segment) => uploader.add(segment));
  const collector =
    readOutput &&
    createEvidenceCollector(clock, readOutput, (line) => {
      const period = { fromMs: line.atMs, toMs: line.atMs };
      const text = textOf(headerOf(fleet)) + textOf(line);
      uploader.add({ name: segmentName(fleet, period, uniqueId()), parts: [compress(text)] });
    });
  let previous: State | null = null;
  return {
    record: (tick) => {
      try {
        buffer.add(tickLine(tick, previous), tick.policy);
        previous = tick.decision.state;
        collector?.follow(tick);
      } catch (error) {
        warn(error);
      }
    },
    finish: async () => {
      previous = null;
      buffer.close();
      await collector?.finish();
      const done = new AbortController();
      await Promise.race([uploader.idle(), clock.sleep(FINISH_MS, done.signal)]);
      done.abort();
    },
  };
};

const uniqueId = (): string => randomUUID().slice(0, 8);

const isTroubled = ({ verdict: { incident, members } }: RecordedTick): boolean =>
  incident?.quietSinceMs === null || members.some(({ isSuspect }) => isSuspect);

/**
 * Whether the tick sent a notification or saw the fleet recover. Such a tick closes and stores the segment, so that a
 * report written right afterwards is complete.
 */
const isMilestone = ({ atMs, verdict: { incident, notification } }: RecordedTick): boolean =>
  notification !== undefined || incident?.quietSinceMs === atMs;

const createBuffer = (
  { fleet, calmTicks }: RecorderParts,
  store: (segment: RecordingSegment) => void,
): { add(line: RecordedTick, policy: Policy): void; close(): void } => {
  let open: OpenSegment | null = null;
  let buffered: readonly (RecordingSegment & { readonly toMs: number })[] = [];
  const compressText = (segment: OpenSegment): void => {
    if (segment.text !== '') segment.parts.push(compress(segment.text, { level: GZIP_LEVEL }));
    segment.text = '';
  };
  const close = (): void => {
    if (open === null) return;
    compressText(open);
    const { fromMs, toMs, parts, isWanted } = open;
    const segment = { name: segmentName(fleet, open, uniqueId()), parts, toMs };
    buffered = [...buffered.filter((each) => each.toMs >= fromMs - LEAD_UP_MS), segment];
    open = null;
    if (calmTicks === 'lead-up' && !isWanted) return;
    for (const each of buffered) store(each);
    buffered = [];
  };
  return {
    close,
    add: (line, policy) => {
      const { atMs } = line;
      const text = open === null ? textOf(headerOf(fleet, policy)) : '';
      open ??= { fromMs: atMs, toMs: atMs, isTroubled: false, isWanted: false, text, parts: [] };
      open.toMs = atMs;
      open.isTroubled ||= isTroubled(line);
      open.isWanted ||= open.isTroubled || line.verdict.incident !== undefined;
      open.text += textOf(line);
      const lengthMs = open.isTroubled ? INCIDENT_SEGMENT_MS : HEALTHY_SEGMENT_MS;
      if (isMilestone(line) || atMs - open.fromMs >= lengthMs) close();
      else if (open.text.length >= COMPRESS_AT_CHARS) compressText(open);
    },
  };
};
