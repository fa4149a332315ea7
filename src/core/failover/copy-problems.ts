/**
 * Judges the copy of the sessions in the new group by the counts that session replication reports. Before the traffic
 * switch no user is on the new group, so any difference from the old group is a defect of the copy. A planned
 * switchover is then rolled back, and so is an automatic failover that would give up the sessions of healthy members.
 * Any other failover continues, pages an operator, and keeps the old group running.
 */
import { possiblyServes } from '../facts/serving.ts';
import type { PlanContext } from '../model/actions.ts';
import { describeTooManyEntries, TOO_MANY_ENTRIES_REMEDY } from '../model/copy-limits.ts';
import { BLOCKING_CONDITIONS } from '../model/diagnosis.ts';
import { describeWrongMapNames } from '../model/map-sizes.ts';
import type { ReplicationReport } from '../model/observed/failover.ts';
import { activeGroupState } from '../model/state.ts';
import { type Failover, type FailoverPhase, isAutomatic, PREPARING_PHASES } from '../model/stored/failover.ts';
import { seconds } from '../seconds.ts';
import { hasStartedInFailover } from './holdings.ts';
import { isReplicationRequested, isRestoring, reportOf } from './sessions.ts';

const JUDGED_PHASES: readonly FailoverPhase[] = PREPARING_PHASES;
const COPYING_PHASES: readonly FailoverPhase[] = ['copy', 'isolate', 'level'];

/**
 * How long a failover waits for a replication worker that reports no progress. Users are waiting too, so it is short,
 * but it covers a Lambda cold start in a VPC, which takes a few seconds.
 */
const SILENCE_LIMIT_MS = 30_000;
/**
 * How long a replication worker has to report after it is requested for the second time. It gets time of its own,
 * because the first request may never have been sent.
 */
const RETRY_PATIENCE_MS = 10_000;
/**
 * The longest problem text that is stored. It limits the size of the fleet's DynamoDB row, because map names can be
 * long.
 */
const PROBLEM_LENGTH_MAX = 500;

const SILENT = `session replication made no progress for at least ${seconds(SILENCE_LIMIT_MS)}`;
const NO_REPORT = `${SILENT}: it does not report. Check that its subnets have a gateway endpoint for DynamoDB`;

/**
 * Whether the old group still serves requests. After a loss of quorum, the remaining members may serve again once they
 * have dropped the failed ones, and waiting for the session copy then costs users nothing. Every wait that relies on
 * this result has a deadline, because a shallow health check can pass while real requests fail.
 */
export const isOldGroupServing = ({ facts, nodes }: PlanContext): boolean =>
  !nodes.some(({ condition }) => BLOCKING_CONDITIONS.includes(condition)) &&
  [...facts.members.values()].some(possiblyServes);

/**
 * Whether a failover after a loss of quorum gives up on session replication, because the worker has reported no
 * progress although it was started again.
 */
export const isReplicationAbandoned = (tick: PlanContext, { begunBy, courier, phase }: Failover): boolean => {
  const { policy } = tick;
  const { nowMs } = tick.observation;
  if (begunBy !== 'loss' || courier?.silence === undefined) return false;
  const { sinceMs, retries } = courier.silence;
  // A request that AWS refused leaves `heardAtMs` at 0, and has started no worker.
  const isOverdue = courier.heardAtMs > 0 && nowMs - courier.heardAtMs >= RETRY_PATIENCE_MS;
  const wasRetried = retries > 1 || (retries === 1 && isOverdue);
  const canWait = COPYING_PHASES.includes(phase) && isOldGroupServing(tick);
  const limitMs = Math.max(SILENCE_LIMIT_MS, canWait ? policy.levelDeadlineMs : 0);
  return wasRetried && nowMs - sinceMs >= limitMs;
};

/**
 * Records what is wrong with the session copy. The record is not updated after the traffic switch, because users then
 * write to the new group, and differences are expected.
 */
export const withCopyProblem = (tick: PlanContext, failover: Failover): Failover => {
  if (!JUDGED_PHASES.includes(failover.phase)) return failover;
  const problem = copyProblemOf(tick, failover);
  const { copyProblem: _before, ...rest } = failover;
  return problem === null ? rest : { ...rest, copyProblem: problem.slice(0, PROBLEM_LENGTH_MAX) };
};

const copyProblemOf = (tick: PlanContext, failover: Failover): string | null => {
  const report = reportOf(tick.observation, failover);
  if (isReplicationAbandoned(tick, failover)) {
    return report?.phase === 'failed' ? `${SILENT}: ${report.detail}` : NO_REPORT;
  }
  if (report === null) return failover.copyProblem ?? null;
  // A restored snapshot never counts as a verified copy, and is reported in its own way.
  if (isRestoring(failover)) return null;
  const isEmptyExpected = failover.allowsEmptyMaps === true || failover.undoes !== null;
  return describeExcess(report) ?? describeDifferences(report) ?? (isEmptyExpected ? null : describeEmptyCopy(report));
};

const describeExcess = ({ progress }: ReplicationReport): string | null => describeTooManyEntries(progress?.total ?? 0);

const describeDifferences = ({ conflicts, readBack }: ReplicationReport): string | null => {
  const { equal = 0, different = 0, missing = 0, unanswered = 0 } = readBack ?? {};
  const wrong = different + missing;
  if (equal + wrong + conflicts === 0 && unanswered > 0)
    return `none of ${unanswered} sessions could be read back from the new group`;
  const counts = [
    ...(wrong > 0 ? [`${wrong} of ${equal + wrong} read back are different or missing`] : []),
    ...(conflicts > 0 ? [`${conflicts} could not be updated (conflicts)`] : []),
  ];
  return counts.length === 0 ? null : `sessions in the new group differ from the old group's: ${counts.join(', ')}`;
};

/**
 * Describes the problem that a complete replication pass found no session to copy. Returns `null` if it found some, or
 * if the cluster is known to hold no entries at all.
 */
const describeEmptyCopy = (report: ReplicationReport): string | null => {
  const { passes, moved, expired, conflicts, unreachable, maps } = report;
  if (passes === 0 || moved + expired + conflicts + unreachable > 0) return null;
  const why = maps === undefined ? "the cluster's maps could not be listed" : describeWrongMapNames(maps);
  return why === null ? null : `no session was copied: ${why}`;
};

export const EMPTY_MAPS_REMEDY = 'Correct sessions.maps and deploy, or repeat the command with --allow-empty-maps';

/** Why a planned switchover must be rolled back; `null` if its copy has no known problem. */
export const reasonToStopSwitchover = (tick: PlanContext, failover: Failover): string | null => {
  const { isPlanned, phase, copyProblem } = failover;
  if (!isPlanned || copyProblem === undefined || !JUDGED_PHASES.includes(phase)) return null;
  const report = reportOf(tick.observation, failover);
  if (report !== null && describeExcess(report) !== null) return `${copyProblem}: ${TOO_MANY_ENTRIES_REMEDY}`;
  const isEmpty = report !== null && describeEmptyCopy(report) !== null;
  return `${copyProblem}. ${isEmpty ? EMPTY_MAPS_REMEDY : DIFFERENCES_REMEDY}`;
};

/**
 * Whether the cluster can be repaired around its healthy members. A stalled one cannot: it is never rebuilt, and their
 * requests wait for the stalled members.
 */
export const hasMembersToStayWith = ({ core, isStalled }: PlanContext['cluster']): boolean =>
  core.length > 0 && isStalled !== true;

/**
 * Why an automatic failover must leave the traffic with the old group's healthy members; `null` if it may switch. Any
 * copy is better than a cluster that fails requests, but one that serves is given up only for a complete copy.
 */
export const reasonToStay = (tick: PlanContext, failover: Failover): string | null => {
  if (!isAutomatic(failover) || !hasMembersToStayWith(tick.cluster)) return null;
  if (tick.cluster.core.every((id) => hasStartedInFailover(tick, failover, activeGroupState(tick.state), id)))
    return null;
  const { moved = 0, passes = 0, unreachable = 0, readBack } = reportOf(tick.observation, failover) ?? {};
  const { equal = 0, different = 0, missing = 0 } = readBack ?? {};
  const { copyProblem } = failover;
  const isComplete = passes > 0 && !isRestoring(failover) && !isReplicationAbandoned(tick, failover);
  const hasNothingToCopy = isComplete && unreachable === 0 && copyProblem === undefined;
  const hasArrived = moved > 0 && (equal > 0 || different + missing === 0);
  const isEnough = hasArrived ? isComplete || !isOldGroupServing(tick) : hasNothingToCopy;
  return isEnough
    ? null
    : `healthy members still hold sessions that were not copied${copyProblem ? `: ${copyProblem}` : ''}`;
};

const DIFFERENCES_REMEDY = 'Check whether the standby evicts, expires or changes sessions by itself, then try again';

/** Why replication's counts cannot be trusted to say how many users keep their session; `null` if they can. */
export const doubtAboutCopy = (failover: Failover, report: ReplicationReport | null): string | null => {
  if (failover.copyProblem !== undefined) return failover.copyProblem;
  if (report === null) return isReplicationRequested(failover) ? 'session replication has not reported' : null;
  return failover.undoes === null && !isRestoring(failover) ? describeEmptyCopy(report) : null;
};
