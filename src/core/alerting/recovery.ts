/** The one test of whether a fleet is in trouble or has recovered. The incident and its closing message both use it. */

import { isAwaited } from '../data/account.ts';
import { awaitedIdleMembers } from '../diagnosis/no-traffic.ts';
import { awaitsTermination, remediationsOf } from '../operations.ts';
import { isOutage } from './impact.ts';
import type { Health } from './incident.ts';
import { awaitedReads } from './member-problems.ts';
import { type Problem, rankOf, type Situation } from './problem.ts';

export const healthOf = (situation: Situation, problems: readonly Problem[]): Health => {
  const { state, group, summary, told, nowMs } = situation;
  // Lost sessions stay lost, a quarantine waits for a person, and an outage's problem outlasts its last failure.
  const isOutageOver = summary.outage?.seenAtMs !== nowMs;
  const isPast = ({ section, topic }: Problem): boolean =>
    section === 'sessions-lost' ||
    section === 'quarantine' ||
    (isOutageOver && topic === 'users' && summary.impacts?.some(isOutage) === true);
  if (problems.some((each) => rankOf(each.level) >= rankOf('notice') && !isPast(each))) return 'troubled';
  if (!isOutageOver || summary.impacts?.some((each) => !isOutage(each)) === true) return 'unsettled';
  if (summary.isScaledToZero === true) return 'recovered';
  const { usersFail, symptomsSinceMs } = group;
  const isRecovered =
    summary.isIncomplete !== true &&
    summary.signs === undefined &&
    summary.holders?.some(isAwaited) !== true &&
    (usersFail === undefined || (usersFail ?? symptomsSinceMs) === null) &&
    awaitedIdleMembers(state).length + awaitedReads(situation).length === 0 &&
    // An evicted instance that only drains does not count.
    remediationsOf(state).every(awaitsTermination) &&
    // After a failed launch, an instance that is merely booting may fail as well.
    !(summary.isShort === true && told.topics.includes('launch'));
  return isRecovered ? 'recovered' : 'unsettled';
};
