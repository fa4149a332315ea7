/** Announces that users are about to be moved to another cluster, and that they were: for client programs and support staff. */

import type { TickReport } from '../../controller/ports.ts';
import { doubtAboutCopy } from '../../core/failover/copy-problems.ts';
import { isRestoring } from '../../core/failover/sessions.ts';
import type { ReplicationReport } from '../../core/model/observed/failover.ts';
import type { Failover } from '../../core/model/stored/failover.ts';
import type { EventDetail, QuorateEvent } from './event-schemas.ts';

/** The switch is requested one tick after it is decided, and `drain` begins when the load balancer shows the change. */
const EVENT_BY_PHASE = { switch: 'UsersMoving', drain: 'UsersMoved' } as const;

export const announcements = (report: TickReport): readonly QuorateEvent[] => {
  const { failover, failoverBefore } = report;
  if (failover === null) return [];
  const { fence, phase } = failover;
  if (phase !== 'switch' && phase !== 'drain') return [];
  if (failoverBefore?.fence === fence && failoverBefore.phase === phase) return [];
  return [{ name: EVENT_BY_PHASE[phase], detail: detailOf(report, failover) }];
};

const detailOf = ({ fleet, atMs, mode, carried }: TickReport, failover: Failover): EventDetail<'UsersMoving'> => {
  const { fence, from, to } = failover;
  const replication = sessionsOf(carried, fence);
  const loggedOut = loggedOutBy(replication, isRestoring(failover));
  // After a loss of quorum even a complete copy lacks the sessions that only the failed members held, and nothing counts those.
  const isUncertain =
    doubtAboutCopy(failover, replication) !== null || (loggedOut === 'nobody' && failover.begunBy === 'loss');
  return {
    fleet,
    atMs,
    mode,
    fence,
    from,
    to,
    ...(isUncertain ? { loggedOut: 'some', isUncertain } : { loggedOut }),
    sessions: sessionCountsOf(replication),
  };
};

/** Returns the replication report only if it belongs to this job. */
export const sessionsOf = (carried: ReplicationReport | null, fence: number): ReplicationReport | null =>
  carried?.job === fence ? carried : null;

/**
 * Considers users whose session is stored in the cluster, except for sessions that were about to expire. Users who
 * logged in after the latest snapshot are logged out, even if the whole snapshot was restored.
 */
const loggedOutBy = (
  replication: ReplicationReport | null,
  isFromSnapshot: boolean,
): EventDetail<'UsersMoving'>['loggedOut'] => {
  if (!isFromSnapshot && replication !== null && replication.passes > 0 && replication.unreachable === 0)
    return 'nobody';
  return replication !== null && replication.moved > 0 ? 'some' : 'everybody';
};

export const sessionCountsOf = (replication: ReplicationReport | null): EventDetail<'FailoverEnded'>['sessions'] => {
  if (replication === null) return null;
  const { moved, expired, unreachable, conflicts } = replication;
  return { moved, expired, unreachable, conflicts };
};
