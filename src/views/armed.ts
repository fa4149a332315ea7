/** Whether Quorate is armed: whether it would evict a member that failed now. */

import { pausesInForce } from '../api/pause-list.ts';
import { ruleName, ruleOf } from '../core/safety/names.ts';
import { type DoctorReport, OUTAGE_CHECK, PAUSE_CHECK } from '../doctor/report.ts';
import { type FleetStatus, isStale } from './status.ts';

export interface Obstacle {
  readonly cause: 'unwatched' | 'shadow' | 'pause' | 'rule' | 'doctor';
  readonly reason: string;
  /** `null`: it lasts until somebody ends it. */
  readonly untilMs: number | null;
}

const lasting = (cause: Obstacle['cause'], reason: string): Obstacle => ({ cause, reason, untilMs: null });

/** @returns what would prevent an eviction now; empty: Quorate is armed */
export const obstaclesOf = (status: FleetStatus & { readonly doctor?: DoctorReport }): readonly Obstacle[] => {
  const { state, pause, nowMs, doctor } = status;
  if (isStale(status)) return [lasting('unwatched', 'the fleet is not watched')];
  const { mode, disarmedBy = [] } = state?.summary ?? {};
  return [
    ...(mode === 'shadow' ? [lasting('shadow', 'shadow mode, until you deploy mode: act')] : []),
    ...pausesInForce(pause, nowMs).map(
      ({ by, untilMs }): Obstacle => ({ cause: 'pause', reason: `paused by ${by}`, untilMs }),
    ),
    ...disarmedBy
      .filter(({ untilMs }) => (untilMs ?? Infinity) > nowMs)
      .map((block): Obstacle => {
        const rule = ruleOf(block).isForbidden === 'choice' ? '' : `${ruleName(block.rail)}: `;
        return { cause: 'rule', reason: `${rule}${block.reason}`, untilMs: block.untilMs };
      }),
    ...failedChecksOf(doctor),
  ];
};

/** The state has fresher news of a pause, of an outage and of what the probers see than doctor's last run. */
const failedChecksOf = (doctor: DoctorReport | undefined): readonly Obstacle[] =>
  (doctor?.capabilities ?? [])
    .filter(({ name }) => name === 'evict')
    .flatMap(({ checks }) => checks)
    .filter(({ id, status }) => status === 'failed' && id !== PAUSE_CHECK && id !== OUTAGE_CHECK)
    .slice(0, 1)
    .map(({ detail }) =>
      lasting(
        'doctor',
        `doctor's last run found that an eviction may fail: ${detail}. Run it again once that is fixed`,
      ),
    );
