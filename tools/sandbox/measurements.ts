/** What a run measures, beside what Quorate's benchmark and audit assume. */
import { LAB_TIMES } from '../../src/cli/operate/rehearsal-times.ts';
import { DEFAULT_MEMORY } from '../../src/config/deploy-field.ts';
import { seconds } from '../../src/core/seconds.ts';
import type { HangRecord, Rehearsal } from './hang.ts';
import type { Sent, SessionCount } from './users.ts';

/** More than the default, which has never been measured in Lambda, so that a controller that needs more still runs. */
export const CONTROLLER_MB = 256;

/** The steps fill this in. A run that has ended early lacks the later values. */
export interface Measurements {
  worstCaseMs?: number | null;
  deregisteredTrafficMs?: number;
  bootMs?: number | null;
  readonly hangs: HangRecord[];
  sent: readonly Sent[];
  sessions?: SessionCount | undefined;
  /** The controller's peak memory. */
  peakMb?: number | null;
}

export interface Row {
  readonly id: string;
  readonly what: string;
  readonly assumed: string;
  /** `null` if the run did not get that far. */
  readonly measured: string | null;
}

const times = (all: readonly (number | null | undefined)[]): string | null =>
  all.flatMap((ms) => (ms == null ? [] : [seconds(ms)])).join(', ') || null;

const failures = (sent: readonly Sent[]): string | null =>
  sent.length === 0 ? null : `${sent.filter(({ isOk }) => !isOk).length} of ${sent.length}`;

/** Adds the time from the first failed request to the last. */
const outage = (sent: readonly Sent[]): string | null => {
  const failedAt = sent.filter(({ isOk }) => !isOk).map(({ atMs }) => atMs);
  if (failedAt.length === 0) return failures(sent);
  return `for ${seconds(Math.max(...failedAt) - Math.min(...failedAt))}: ${failures(sent)}`;
};

const isDuring = ({ fromMs, toMs }: HangRecord, { atMs }: Sent): boolean => atMs >= fromMs && atMs <= toMs;

export const rowsOf = (measurements: Measurements): readonly Row[] => {
  const { worstCaseMs, deregisteredTrafficMs, bootMs, hangs, sent, sessions, peakMb } = measurements;
  const timesOf = (name: keyof Rehearsal['measured']): string | null =>
    times(hangs.map(({ rehearsal }) => rehearsal?.measured[name]));
  const during = (record: HangRecord | undefined): string | null =>
    outage(sent.filter((each) => record !== undefined && isDuring(record, each)));
  const worstCase = worstCaseMs == null ? 'unknown' : `for up to ${seconds(worstCaseMs)}`;
  const rows: readonly (readonly [id: string, what: string, assumed: string, measured: string | null])[] = [
    ['ssm', 'SSM command, until its result', seconds(LAB_TIMES.ssmMs), timesOf('ssmMs')],
    [
      'deregistration',
      'Requests to a deregistered target',
      seconds(LAB_TIMES.deregisteredTrafficMs),
      times([deregisteredTrafficMs]),
    ],
    ['restart', 'Restart on the same instance', seconds(LAB_TIMES.restartMs), timesOf('restartMs')],
    ['boot', 'New instance, until it has joined', seconds(LAB_TIMES.bootMs), times([bootMs])],
    ['first-hang', 'Failed requests, first hang', worstCase, during(hangs[0])],
    ['second-hang', 'Failed requests, second hang', worstCase, during(hangs[1])],
    [
      'other-requests',
      'Failed requests, other times',
      'none',
      failures(sent.filter((each) => !hangs.some((record) => isDuring(record, each)))),
    ],
    ['sessions', 'Sessions kept', 'all', sessions === undefined ? null : `${sessions.kept} of ${sessions.total}`],
    [
      'memory',
      'Peak memory of the controller',
      `under ${DEFAULT_MEMORY.watcherMemory} MB`,
      peakMb == null ? null : `${peakMb} of ${CONTROLLER_MB} MB`,
    ],
  ];
  return rows.map(([id, what, assumed, measured]) => ({ id, what, assumed, measured }));
};
