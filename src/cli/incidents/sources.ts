/** Resolves a command's arguments to a recording: a file, an incident from the history, or a time range. */

import { existsSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { gzipSync } from 'node:zlib';
import { StoreUnavailable } from '../../controller/errors.ts';
import type { StateStore } from '../../controller/ports.ts';
import { COUNTS_LAG_MS, MINUTE_MS } from '../../core/alerting/balancer-counts.ts';
import type { ActionEntry } from '../../core/model/stored/action-log.ts';
import type { Incident } from '../../core/model/stored/history.ts';
import { type Counts, type Scope, textOf } from '../../incidents/recording/format.ts';
import {
  RecordingRefused,
  type RecordingSource,
  readRecording,
  UNPACKED_MAX_BYTES,
} from '../../incidents/recording/read.ts';
import { headerOf } from '../../incidents/recording/recorder.ts';
import { DAY_MS, RETENTION_DAYS, type SegmentReader, segmentsIn } from '../../incidents/recording/segments.ts';
import { countsIn } from '../../incidents/report/balancer-counts.ts';
import { createRecordingFolder } from '../../system/recording-folder.ts';
import { timesOf } from '../../text/incident-times.ts';
import { chooseFleetName, type GlobalOptions, openStore, recordingsFolder, WrongUsage } from '../shared/options.ts';
import { isFileArgument, TIME } from './subject.ts';

export interface SourceOptions extends GlobalOptions {
  /** A file, or a time during an incident. Defaults to the latest incident. */
  readonly subject?: string | undefined;
  readonly from?: string;
  readonly to?: string;
  /** A folder, or `s3://BUCKET`. */
  readonly recordings?: string;
}

/** By default, a report begins this long before the incident starts, and ends this long after the fleet recovers. */
const MARGIN_MS = 60_000;
/**
 * An incident stays open for this long after the fleet has recovered. A time given on the command line still selects
 * the incident if it falls within that period.
 */
const INCIDENT_QUIET_PERIOD_MS = 300_000;

/** @throws WrongUsage, StoreUnavailable, RecordingRefused; reading the source throws the same. */
export const openRecording = async (options: SourceOptions, nowMs: number): Promise<RecordingSource> => {
  const { subject } = options;
  if (subject === undefined || !isFileArgument(subject)) {
    const fleet = chooseFleetName(options);
    return storedSegments(options, fleet, await scopeOf(options, fleet, nowMs));
  }
  if (options.from !== undefined || options.to !== undefined) {
    throw new WrongUsage('--from and --to select from stored recordings, not from a file');
  }
  return [await fileBytes(subject)];
};

/** @throws WrongUsage, RecordingRefused */
export const fileBytes = async (path: string): Promise<Uint8Array> => {
  const found = await stat(path).catch(() => null);
  if (found === null || !found.isFile()) {
    throw new WrongUsage(
      `${path} is neither a file nor the time of an incident, such as 2026-11-23T20:00:05Z. To list incidents: npx --no-install quorate history`,
    );
  }
  if (found.size > UNPACKED_MAX_BYTES) {
    throw new RecordingRefused(`${path} is larger than ${UNPACKED_MAX_BYTES / 1024 ** 2} MiB`);
  }
  return await readFile(path).catch((error: Error) => {
    throw new WrongUsage(`${path} cannot be read: ${error.message}`);
  });
};

const parseTime = (name: string, text: string): number => {
  const atMs = TIME.test(text) ? Date.parse(text) : Number.NaN;
  if (atMs > 0) return atMs;
  throw new WrongUsage(`${name} is a time such as 2026-11-23T20:00:05Z, not ${text}`);
};

const scopeOf = async (options: SourceOptions, fleet: string, nowMs: number): Promise<Scope> => {
  const { subject, from, to } = options;
  const [fromMs, toMs] = [from && parseTime('--from', from), to && parseTime('--to', to)];
  const isPeriod = subject === undefined && Boolean(fromMs);
  const incident = isPeriod ? undefined : await findIncident(options, fleet, nowMs);
  const endMs = (incident && timesOf(incident).endMs) ?? nowMs;
  const scope = {
    fromMs: fromMs || (incident?.sinceMs ?? nowMs) - MARGIN_MS,
    toMs: Math.min(nowMs, toMs || endMs + MARGIN_MS),
  };
  if (scope.fromMs >= scope.toMs) throw new WrongUsage('--from must be before --to, and in the past');
  if (scope.toMs - scope.fromMs > RETENTION_DAYS * DAY_MS) {
    throw new WrongUsage(`recordings expire after ${RETENTION_DAYS} days: choose a later --from`);
  }
  const { account, region } = options.target ?? {};
  return {
    type: 'scope',
    ...scope,
    incident,
    actions: incident && (await storedActions(options, fleet, scope)),
    account: account ?? undefined,
    region: region ?? undefined,
  };
};

const storedActions = async (
  options: SourceOptions,
  fleet: string,
  { fromMs, toMs }: Pick<Scope, 'fromMs' | 'toMs'>,
): Promise<ActionEntry[]> => {
  const { store, close } = await openStore(options.store, false);
  try {
    return [...((await store.history?.recallActions?.(fleet, fromMs, toMs)) ?? [])];
  } finally {
    close();
  }
};

const findIncident = async (options: SourceOptions, fleet: string, nowMs: number): Promise<Incident> => {
  const { subject = 'latest' } = options;
  const atMs = subject === 'latest' ? nowMs : parseTime('INCIDENT', subject);
  const { store, close } = await openStore(options.store, false);
  try {
    // The search begins a minute after the given time, because a time typed without seconds may fall just before the
    // start of the intended incident.
    const found = await lastStartedBefore(store, fleet, Math.min(nowMs, atMs + MARGIN_MS));
    const isMatch =
      found !== undefined &&
      (subject === 'latest' || atMs <= (timesOf(found).endMs ?? nowMs) + INCIDENT_QUIET_PERIOD_MS);
    if (isMatch) return found;
    throw new StoreUnavailable(
      subject === 'latest'
        ? `fleet ${fleet} had no incident in the last ${RETENTION_DAYS} days: --from TIME reports on any recorded period`
        : `fleet ${fleet} had no incident at ${subject}: --from TIME reports on any recorded period. To list incidents: npx --no-install quorate history`,
    );
  } finally {
    close();
  }
};

/**
 * How much of the incident history one store request covers while searching backwards. The history has one item per day
 * and each request times out after a few seconds, so the whole history is not requested at once.
 */
const SEARCH_STEP_MS = 3 * DAY_MS;

const lastStartedBefore = async (store: StateStore, fleet: string, atMs: number): Promise<Incident | undefined> => {
  // The fleet's state is checked first, because it holds a newer version of the ongoing incident than the history does.
  const current = (await store.load(fleet)).state?.incident;
  if (current !== undefined && current.sinceMs <= atMs) return current;
  for (let toMs = atMs; toMs > atMs - RETENTION_DAYS * DAY_MS; toMs -= SEARCH_STEP_MS) {
    const last = (await store.history?.recall(fleet, toMs - SEARCH_STEP_MS, toMs))?.at(-1);
    if (last !== undefined) return last;
  }
  return undefined;
};

/**
 * Yields the stored recording segments of a period, and then a final segment with the `scope` line, which names the
 * period and its incident. An incident without stored segments still produces a report, from the incident history
 * alone.
 */
async function* storedSegments(options: SourceOptions, fleet: string, scope: Scope): AsyncGenerator<Uint8Array> {
  const { readers, close } = await openReaders(options);
  try {
    let isEmpty = true;
    for await (const segment of segmentsIn(readers, fleet, scope)) {
      isEmpty = false;
      yield segment;
    }
    if (isEmpty && scope.incident === undefined) {
      const where = readers.map(({ location }) => ` in ${location}`).join(' or');
      throw new StoreUnavailable(`nothing is recorded${where} for fleet ${fleet} in that period`);
    }
    const counts = await lateCounts(readers, fleet, scope);
    yield gzipSync([headerOf(fleet), ...counts, scope].map(textOf).join(''));
  } finally {
    close();
  }
}

/**
 * Collects the load balancer's request counts from the ticks that follow a period. CloudWatch delivers the counts
 * minutes late, so those for the period's last minutes are recorded only after the period has ended.
 */
const lateCounts = async (
  readers: readonly SegmentReader[],
  fleet: string,
  { toMs }: Scope,
): Promise<readonly Counts[]> => {
  // The three extra minutes allow for the period's last minute to end, and for a failed CloudWatch request, which is
  // retried a minute later.
  const later = { fromMs: toMs, toMs: toMs + COUNTS_LAG_MS + 3 * MINUTE_MS };
  const source: Uint8Array[] = [Buffer.from(textOf(headerOf(fleet)))];
  for await (const segment of segmentsIn(readers, fleet, later)) source.push(segment);
  const minutes: Counts['minutes'] = [];
  for await (const entry of readRecording(source)) {
    minutes.push(...countsIn(entry));
  }
  return minutes.length === 0 ? [] : [{ type: 'counts', minutes }];
};

/** By default both the deployment's bucket and the folder of `quorate watch` are read, whichever exist. */
const openReaders = async (
  options: SourceOptions,
): Promise<{ readers: readonly SegmentReader[]; close: () => void }> => {
  const { recordings, store } = options;
  const [, named] = /^s3:\/\/([^/]+)\/?$/.exec(recordings ?? '') ?? [];
  const [, table] = (recordings === undefined && /^dynamodb:(.+)$/.exec(store)) || [];
  const folder = recordings ?? recordingsFolder(options);
  const local = existsSync(folder) ? [createRecordingFolder(folder)] : [];
  if (named === undefined && table === undefined) {
    if (recordings !== undefined && local.length === 0) {
      throw new WrongUsage(`--recordings is a folder or s3://BUCKET, and there is no ${folder}`);
    }
    return { readers: local, close: () => undefined };
  }
  // Imported lazily: loading the AWS SDK takes longer than writing a whole report from a local file.
  const { openBuckets } = await import('../../aws/recording/bucket.ts');
  const buckets = openBuckets();
  try {
    const bucket = named ?? (await buckets.find(table ?? ''));
    const remote = bucket === null ? [] : [buckets.reader(bucket)];
    return { readers: [...remote, ...local], close: () => buckets.close() };
  } catch (error) {
    buckets.close();
    throw error;
  }
};
