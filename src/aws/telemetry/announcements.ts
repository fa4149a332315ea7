/**
 * Builds the events that announce a failover's traffic switch, one before it and one after it. They are meant for
 * client programs and support staff.
 */

import type { TickReport } from '../../controller/ports.ts';
import { doubtAboutCopy } from '../../core/failover/copy-problems.ts';
import { isRestoring } from '../../core/failover/sessions.ts';
import type { ReplicationReport } from '../../core/model/observed/failover.ts';
import type { Failover } from '../../core/model/stored/failover.ts';
import type { EventDetail, QuorateEvent } from './event-schemas.ts';

/**
 * The event that is sent when each failover phase begins. `UsersMoving` precedes the traffic switch, because the switch
 * is requested one tick after the `switch` phase begins. The `drain` phase begins once the load balancer shows the new
 * routing.
 */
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
  // After a loss of quorum, even a completed session replication lacks the sessions that only the failed members held.
  // Their number is unknown, so the event must not claim that nobody is logged out.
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

/** Returns the session replication report only if it belongs to the failover with the number `fence`. */
export const sessionsOf = (carried: ReplicationReport | null, fence: number): ReplicationReport | null =>
  carried?.job === fence ? carried : null;

/**
 * Determines who is logged out by the failover: nobody, some users or everybody. Only sessions that are stored in the
 * cluster and not about to expire are considered. A restore from a snapshot never gives `nobody`, because users who
 * logged in after the snapshot lose their sessions.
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
