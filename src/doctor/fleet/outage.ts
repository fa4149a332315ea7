/**
 * Repeats what the controller knows: that it runs, and whether the fleet has an outage. Doctor's own checks cover known
 * causes only, so without this it could pass a fleet whose requests all fail.
 */

import type { Clock, StateStore } from '../../controller/ports.ts';
import { confirmedImpacts } from '../../core/alerting/impact.ts';
import { describeUsers } from '../../text/claims.ts';
import { statusBriefingOf } from '../../views/briefing/briefing.ts';
import { type FleetStatus, isStale, statusOf } from '../../views/status.ts';
import { hasImpact } from '../../views/status-report.ts';
import type { Doctor } from '../context.ts';
import { quorate } from '../fixes.ts';
import { incidentIn } from '../incident.ts';
import { type Check, failed, notChecked, OUTAGE_CHECK, passed } from '../report.ts';

/** A deploy starts the controller and runs doctor at once, so doctor waits up to 15 s for the first tick. */
const READS_MAX = 16;
const BETWEEN_READS_MS = 1_000;

/** @throws StoreUnavailable, StateUnreadable */
export const checkOutage = async (doctor: Doctor, signal: AbortSignal): Promise<readonly Check[]> => {
  const { fleet, deps } = doctor;
  for (let reads = 1; ; reads += 1) {
    const status = statusOf(fleet.name, await deps.store.load(fleet.name, signal), deps.clock.nowMs());
    if (!isStale(status) || reads === READS_MAX) return [checkOfStatus(doctor, status)];
    await deps.clock.sleep(BETWEEN_READS_MS, signal);
  }
};

/**
 * Why a daily run must report nothing now; `null`: it may. Its checks would blame the configuration for the failure, and
 * its message would come between the pages.
 *
 * @throws StoreUnavailable, StateUnreadable
 */
export const reasonToSkipDaily = async (
  store: StateStore,
  fleet: string,
  clock: Pick<Clock, 'nowMs'>,
): Promise<string | null> => {
  const status = statusOf(fleet, await store.load(fleet), clock.nowMs());
  const isFailing = !isStale(status) && ['failing', 'bypassed'].includes(statusBriefingOf(status).users.state);
  return incidentIn(status.state, status.nowMs) ?? (isFailing ? 'requests are failing' : null);
};

const checkOfStatus = (doctor: Doctor, status: FleetStatus): Check => {
  const { state, nowMs } = status;
  if (state === null) return notChecked('controller', 'the controller has not probed this fleet yet');
  if (isStale(status)) {
    const fix = `read the log of quorate-${doctor.own.stage}-schedule, unless its schedule or its function is reported too`;
    return failed('controller', 'the controller has not probed this fleet for minutes', fix);
  }
  const { problem, users } = statusBriefingOf(status);
  if (hasImpact(state, nowMs) || users.state === 'failing' || users.state === 'bypassed') {
    const facts = [problem?.title, describeUsers(users)].flatMap((text) => text ?? []);
    return failed(OUTAGE_CHECK, facts.join('; ') || 'the controller reports an outage', {
      fix: 'follow the advice of status',
      commands: [quorate(doctor, 'status')],
    });
  }
  if (confirmedImpacts(state.summary?.impacts ?? [], nowMs).some(({ kind }) => kind === 'blind'))
    return notChecked(OUTAGE_CHECK, 'the controller cannot see the cluster');
  return users.state === 'unconfirmed'
    ? notChecked(OUTAGE_CHECK, describeUsers(users) ?? 'requests may fail')
    : passed(OUTAGE_CHECK, 'the controller runs, and reports no outage');
};
