/** The set of partitions that have lost their sessions. It is stored as one character for each partition. */
import type { BackupCount } from '../model/backup-count.ts';
import type { Promotions } from '../model/observed/probes.ts';
import type { Measurement } from '../model/stored/measurement.ts';

type Batch = Promotions['batches'][number];

const KEPT = '0';
/** The backup count is unconfirmed, and a second backup would have kept the partition. */
const DOUBTFUL = '1';
const LOST = '2';

const markOf = ({ lostBackups }: Batch, { count, isAssumed }: BackupCount): string => {
  if (lostBackups < count) return KEPT;
  return isAssumed && lostBackups === count ? DOUBTFUL : LOST;
};

export const losesSessions = (batch: Batch, backups: BackupCount): boolean => markOf(batch, backups) !== KEPT;

/** Adds the partitions that the reports show as lost. A report can be added again without effect. */
export const withLostPartitions = (
  known: Measurement['partitions'],
  reports: readonly Promotions[],
  backups: BackupCount,
): Measurement['partitions'] => {
  const losses = reports.flatMap(({ batches }) => batches).filter((each) => losesSessions(each, backups));
  if (losses.length === 0) return known;
  const marks = (known ?? '').padEnd(Math.max(...reports.map((each) => each.partitionCount)), KEPT).split('');
  for (const batch of losses) {
    const mark = markOf(batch, backups);
    for (const partition of batch.partitions) if (mark > (marks[partition] ?? LOST)) marks[partition] = mark;
  }
  return marks.join('');
};

export interface LostPartitions {
  readonly lost: number;
  readonly of: number;
  /** How many of the lost partitions a second backup would have kept, if the maps may have one. */
  readonly doubtful: number;
  /** The lost share, which is at least 1 if any is lost. */
  readonly percent: number;
}

export const lostPartitionsOf = ({ partitions = '' }: Pick<Measurement, 'partitions'> = {}): LostPartitions => {
  const count = (mark: string): number => partitions.split(mark).length - 1;
  const [lost, of] = [partitions.length - count(KEPT), partitions.length];
  return { lost, of, doubtful: count(DOUBTFUL), percent: lost && Math.max(1, Math.round((100 * lost) / of)) };
};
