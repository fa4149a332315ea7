/** Incidents of a fleet: those that were written down, and the one that is under way as the last tick knew it. */

import type { Row, StateStore } from '../../controller/ports.ts';
import type { Incident } from '../../core/model/stored/history.ts';
import type { DoctorReport } from '../../doctor/report.ts';
import type { Status } from '../../views/status.ts';

const DAY_MS = 86_400_000;

/** @returns those that ended at or after `sinceMs`, or have not, oldest first. @throws StoreUnavailable */
export const readIncidents = async (
  { history }: Pick<StateStore, 'history'>,
  { fleet, state }: { readonly fleet: string } & Pick<Row, 'state'>,
  sinceMs: number,
  nowMs: number,
): Promise<readonly Incident[]> => {
  const known = (await history?.recall(fleet, sinceMs - DAY_MS, nowMs)) ?? [];
  const last = state?.incident;
  const others = known.filter((each) => each.sinceMs !== last?.sinceMs);
  return [...others, ...(last === undefined ? [] : [last])].filter(({ endedMs }) => (endedMs ?? nowMs) >= sinceMs);
};

/** What became of members that would have been evicted, had the fleet not been in shadow mode. */
export interface Score {
  readonly recovered: number;
  readonly stayedSick: number;
  readonly replaced: number;
  /** It may still recover. */
  readonly sickNow: number;
}

/** A status with that score. */
export interface Told extends Status {
  /** Of 30 days, or why there is none. Absent: the fleet is not in shadow mode. */
  readonly shadow?: Score | string;
  /** The last result of doctor. Absent: there is none, or it cannot be read. */
  readonly doctor?: DoctorReport;
}

/** Who comes back later than this was sick for its users all the while. */
const SOON_MS = 600_000;

export const scoreOf = (incidents: readonly Incident[], nowMs: number): Score => {
  const fates = incidents
    .flatMap(({ members }) => members)
    .flatMap(({ dueAtMs, fate, fateAtMs }): readonly (keyof Score)[] => {
      if (dueAtMs === undefined) return [];
      if (fate === 'taken') return ['replaced'];
      if (fate === 'sick' && nowMs - dueAtMs < SOON_MS) return ['sickNow'];
      return fate === 'recovered' && fateAtMs - dueAtMs < SOON_MS ? ['recovered'] : ['stayedSick'];
    });
  const countOf = (fate: keyof Score): number => fates.filter((each) => each === fate).length;
  return {
    recovered: countOf('recovered'),
    stayedSick: countOf('stayedSick'),
    replaced: countOf('replaced'),
    sickNow: countOf('sickNow'),
  };
};
