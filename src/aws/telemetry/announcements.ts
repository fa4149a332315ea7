/** Announces that users are about to be moved to another cluster, and that they were: for client programs and support staff. */

import type { TickReport } from '../../controller/ports.ts';
import { doubtAboutCopy } from '../../core/failover/copy-problems.ts';
import { isRestoring } from '../../core/failover/sessions.ts';
import type { ReplicationReport } from '../../core/model/observed/failover.ts';
import type { Failover } from '../../core/model/stored/failover.ts';
import type { EventDetail, QuorateEvent } from './event-schemas.ts';

/** The switch is requested one tick after it is decided, and `drain` begins when the load balancer shows the change. */
const MOMENTS = { switch: 'UsersMoving', drain: 'UsersMoved' } as const;

export const announcements = (report: TickReport): readonly QuorateEvent[] => {
  const { failover, failoverBefore } = report;
  if (failover === null) return [];
  const { fence, phase } = failover;
  if (phase !== 'switch' && phase !== 'drain') return [];
  if (failoverBefore?.fence === fence && failoverBefore.phase === phase) return [];
  return [{ name: MOMENTS[phase], detail: detailOf(report, failover) }];
};

const detailOf = ({ fleet, atMs, mode, carried }: TickReport, failover: Failover): EventDetail<'UsersMoving'> => {
  const { fence, from, to } = failover;
  const word = sessionsOf(carried, fence);
  const loggedOut = loggedOutBy(word, isRestoring(failover));
  // After a loss of quorum even a complete copy lacks the sessions that only the failed members held, and nothing counts those.
  const isUncertain =
    doubtAboutCopy(failover, word) !== null || (loggedOut === 'nobody' && failover.begunBy === 'loss');
  return {
    fleet,
    atMs,
    mode,
    fence,
    from,
    to,
    ...(isUncertain ? { loggedOut: 'some', isUncertain } : { loggedOut }),
    sessions: counted(word),
  };
};

/** Returns the replication report only if it belongs to this job. */
export const sessionsOf = (carried: ReplicationReport | null, fence: number): ReplicationReport | null =>
  carried?.job === fence ? carried : null;

/**
 * Considers users whose session is stored in the cluster, except for sessions that were about to expire. Users who
 * logged in after the latest snapshot are logged out, even if the whole snapshot was restored.
 */
const loggedOutBy = (word: ReplicationReport | null, isVault: boolean): EventDetail<'UsersMoving'>['loggedOut'] => {
  if (!isVault && word !== null && word.passes > 0 && word.unreachable === 0) return 'nobody';
  return word !== null && word.moved > 0 ? 'some' : 'everybody';
};

export const counted = (word: ReplicationReport | null): EventDetail<'FailoverEnded'>['sessions'] => {
  if (word === null) return null;
  const { moved, expired, unreachable, conflicts } = word;
  return { moved, expired, unreachable, conflicts };
};
