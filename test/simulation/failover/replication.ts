/** A simulated replication worker and its reports. */
import type { ReplicationReport } from '../../../src/core/model/observed/failover.ts';
import type { Story } from './story.ts';

export interface ReplicationWorker {
  readonly job: number;
  readonly isRestoring: boolean;
  readonly startedAtMs: number;
  endAtMs: number;
  diedAtMs: number;
}

const COPY_MS = 6_000;

export const workerReportOf = (
  { job, isRestoring, startedAtMs, endAtMs, diedAtMs }: ReplicationWorker,
  { vault = 'whole', unreachable = 0, counts, courierFails = false }: Story,
  nowMs: number,
): ReplicationReport => {
  const untilMs = Math.min(nowMs, diedAtMs);
  if (courierFails || (isRestoring && vault !== 'whole')) {
    const phase = vault === 'absent' ? ('ended' as const) : ('failed' as const);
    const none = { passes: 0, lagMs: null, moved: 0, expired: 0, unreachable: 0, conflicts: 0 };
    // A worker that fails, or that finds no usable snapshot to restore, reports once and exits.
    return { job, beat: startedAtMs, phase, ...none, detail: `it is ${vault}` };
  }
  const isOver = nowMs >= endAtMs && diedAtMs > endAtMs;
  const passes = Math.floor((untilMs - startedAtMs) / COPY_MS);
  return {
    job,
    beat: Math.floor((untilMs - startedAtMs) / 1_000),
    phase: isOver ? 'ended' : passes > 0 ? 'level' : 'copying',
    passes,
    lagMs: passes > 0 ? 200 : null,
    moved: 100 * passes,
    expired: 0,
    unreachable,
    conflicts: 0,
    detail: '',
    ...(passes > 0 && counts),
  };
};
