/** Compares the size of a fleet's sessions with what a copy, a snapshot and a restore can do in time. */
import {
  describeTooManyEntries,
  formatCount,
  INVOCATION_MS,
  TOO_MANY_ENTRIES_REMEDY,
} from '../core/model/copy-limits.ts';
import type { ReplicationCheck } from '../core/model/replication-check.ts';
import type { Policy } from '../core/policy.ts';
import { seconds } from '../core/seconds.ts';
import { roughly } from '../text/copy-progress.ts';

export interface SessionVolume {
  readonly entries: number;
  /** `null`: unknown. */
  readonly bytes: number | null;
}

export interface CopySettings extends Pick<Policy, 'copyDeadlineMs' | 'vault'> {
  readonly entriesPerS: number;
}

export interface SizeProblem {
  readonly problem: string;
  /** Names the setting to change. */
  readonly remedy: string;
}

export interface CopyForecast {
  /** The size, the expected durations, and the longest that users wait. */
  readonly duration: string;
  readonly problems: readonly SizeProblem[];
}

/** The function's CPU time, fitted to the runs of `tools/bench/scripts/replication.ts` in docs/deploy.md. */
const CPU_MS = { perEntry: 0.053, perMb: 12 };
/** The assumed speed at which the function reads a snapshot from S3. It has not been measured on AWS. */
const CHECK_MB_PER_S = 75;
/** A recommended setting leaves this much room for growth, and for slower members. */
const HEADROOM = 1.5;
const MB = 1_000_000;

/** The size of the named maps; `null` if the size of any of them is unknown. */
export const volumeOf = ({ maps, bytes }: ReplicationCheck): SessionVolume | null => {
  if (!maps.ok) return null;
  const entries = maps.value.reduce((sum, { isNamed, size }) => sum + (isNamed ? (size ?? Number.NaN) : 0), 0);
  return Number.isNaN(entries) ? null : { entries, bytes: bytes ?? null };
};

export const forecastCopy = (volume: SessionVolume, settings: CopySettings): CopyForecast => {
  const { copyDeadlineMs, vault } = settings;
  const restore = vault === null ? '' : `, a snapshot restore ${roughly(restoreMsOf(volume, settings))}`;
  const duration = `copying ${describeVolume(volume)} takes ${roughly(copyMsOf(volume, settings))}${restore}`;
  const tooMany = describeTooManyEntries(volume.entries);
  return {
    duration: `${duration}; after a loss of quorum, users wait for the copy for at most ${seconds(copyDeadlineMs)}`,
    problems:
      tooMany === null
        ? [lateCopy(volume, settings), lateSnapshot(volume, settings)].filter((each) => each !== null)
        : [{ problem: tooMany, remedy: TOO_MANY_ENTRIES_REMEDY }],
  };
};

const describeVolume = ({ entries, bytes }: SessionVolume): string => {
  const size = bytes === null || bytes < MB ? '' : ` (${formatCount(Number((bytes / MB).toPrecision(2)))} MB)`;
  return `${formatCount(entries)} ${entries === 1 ? 'entry' : 'entries'}${size}`;
};

const cpuMsOf = ({ entries, bytes }: SessionVolume): number =>
  entries * CPU_MS.perEntry + ((bytes ?? 0) / MB) * CPU_MS.perMb;

const copyMsOf = (volume: SessionVolume, { entriesPerS }: CopySettings): number =>
  Math.max((volume.entries / entriesPerS) * 1_000, cpuMsOf(volume));

const restoreMsOf = (volume: SessionVolume, settings: CopySettings): number =>
  ((volume.bytes ?? 0) / MB / CHECK_MB_PER_S) * 1_000 + copyMsOf(volume, settings);

/** Advises the rate limit at which the entries are read in time; `null` if the function cannot be that fast. */
const rateRemedy = (volume: SessionVolume, withinMs: number): string | null => {
  if (cpuMsOf(volume) > withinMs) return null;
  const rate = Math.ceil(((volume.entries / withinMs) * 1_000 * HEADROOM) / 100) * 100;
  return `raise sessions.entriesPerS to ${rate}`;
};

const lateCopy = (volume: SessionVolume, settings: CopySettings): SizeProblem | null => {
  const { copyDeadlineMs, vault } = settings;
  const copyMs = copyMsOf(volume, settings);
  const neededMs = vault === null ? copyMs : restoreMsOf(volume, settings);
  const isCopyCut = copyMs > copyDeadlineMs;
  if (!isCopyCut && (vault === null || neededMs <= copyDeadlineMs)) return null;
  const what = isCopyCut ? `the copy takes ${roughly(copyMs)}` : `a restore takes ${roughly(neededMs)}`;
  const rate = rateRemedy(volume, copyDeadlineMs - (neededMs - copyMs));
  const deadline = `raise policy.copyDeadline to ${Math.ceil((neededMs * HEADROOM) / 60_000)}m`;
  return {
    problem: `${what}, but after a loss of quorum traffic is switched after ${seconds(copyDeadlineMs)}, without the remaining sessions`,
    remedy: rate === null ? deadline : `${rate}, or ${deadline}`,
  };
};

const lateSnapshot = (volume: SessionVolume, settings: CopySettings): SizeProblem | null => {
  const takeMs = copyMsOf(volume, settings);
  if (settings.vault === null || takeMs <= INVOCATION_MS) return null;
  return {
    problem: `a snapshot takes ${roughly(takeMs)}, but is abandoned after ${INVOCATION_MS / 60_000} min`,
    remedy: rateRemedy(volume, INVOCATION_MS) ?? 'list fewer maps in sessions.maps, or remove sessions.vault',
  };
};
