/** The title of a report: what went wrong, and what was done about it. */

import { isRehearsal, RESTARTING } from '../../core/alerting/incident.ts';
import { isAcceptedRequest } from '../../core/model/stored/action-log.ts';
import type { Incident } from '../../core/model/stored/history.ts';
import { failoverOutcomeOf } from '../../text/failover-outcome.ts';
import { describeImpact } from '../../text/impact.ts';
import { AFFECTED_MIN_MS } from '../../text/incident-times.ts';
import { isRuleBlock } from './events.ts';
import { CLUSTER_FAILURES, clusterFailureOf, membersOf } from './failures.ts';
import { ISOLATIONS, mayHaveHappened, TERMINATIONS } from './member-actions.ts';
import type { Cause, Failure, Timeline } from './model.ts';
import { plural, sentence } from './units.ts';

const FAILURES: Readonly<Record<Cause['kind'], string>> = {
  metaspace: 'ran out of Metaspace',
  heap: 'ran out of heap',
  gc: 'kept pausing for garbage collection',
  'stuck-threads': 'had stuck partition threads',
  'process-stopped': 'hung',
  instance: 'had an instance problem',
  operator: 'was removed at the request of an operator',
  unknown: 'became unhealthy',
};

export const titleOf = (
  timeline: Timeline,
  incident: Incident,
  failures: readonly Failure[],
  causes: readonly Cause[],
): string => {
  if (
    membersOf(failures).length > 0 &&
    failures.every((each) => each.isUnconfirmed ?? each.instanceIds.length === 0) &&
    incident.feltMs < AFFECTED_MIN_MS &&
    incident.failover === undefined
  )
    return `${subjectOf(membersOf(failures))} failed the probes, but nothing else confirmed a failure`;
  const failure =
    CLUSTER_FAILURES.get(clusterFailureOf(timeline, incident) ?? '') ??
    ofFailedMembers(incident, failures, causes) ??
    sentence(withoutFailedMembers(timeline, incident)).slice(0, -1);
  const response = ofFailover(timeline, incident) ?? responseOf(timeline, incident, failures);
  return response === null ? failure : `${failure}; ${response}`;
};

const subjectOf = ({ length }: readonly string[]): string => (length === 1 ? 'A member' : `${length} members`);

/** A member that an operator removed has not failed, so it counts only if no other did. */
const ofFailedMembers = (
  incident: Incident,
  failures: readonly Failure[],
  causes: readonly Cause[],
): string | undefined => {
  if (isRehearsal(incident)) return `${subjectOf(incident.members.map((each) => each.instanceId))} hung in a rehearsal`;
  const failed = membersOf(failures.filter(({ condition }) => condition !== 'Healthy'));
  const removed = membersOf(failures);
  if (failed.length === 0 && removed.length > 0)
    return `${subjectOf(removed)} ${removed.length === 1 ? FAILURES.operator : FAILURES.operator.replace('was', 'were')}`;
  if (failed.length === 0) return undefined;
  if (failures.every(({ condition, instanceIds }) => condition === RESTARTING || instanceIds.length === 0))
    return 'A planned restart was interrupted';
  const [cause, ...others] = causes.filter(({ instanceIds }) => instanceIds.some((id) => failed.includes(id)));
  const isOnly = cause !== undefined && others.length === 0 && cause.kind !== 'operator';
  return `${subjectOf(failed)} ${isOnly && cause.isUnconfirmed ? 'probably ' : ''}${FAILURES[isOnly ? cause.kind : 'unknown']}`;
};

/** `null`: neither an impact nor a failing request was seen. */
export const impactsOf = ({ impacts = [], feltMs }: Incident): string | null => {
  if (impacts.length > 0) return impacts.map(describeImpact).join(', and ');
  return feltMs < AFFECTED_MIN_MS ? null : 'requests were failing';
};

const withoutFailedMembers = ({ actions }: Timeline, incident: Incident): string => {
  const { sinceMs, failover, loss } = incident;
  const request = actions.find((each) => isAcceptedRequest(each) && each.atMs >= sinceMs && each.isPlanned !== true);
  if (request !== undefined && request.atMs === sinceMs)
    return `${/^[aeiou]/.test(request.because) ? 'an' : 'a'} ${request.because.replace(/ \w+$/, ' was requested')}`;
  // Earlier versions logged no requests, and failed over a cluster with quorum only on one.
  if (failover !== undefined && incident.isLogged !== true) return 'a switchover was requested';
  const [reported, ...others] = incident.reported ?? [];
  if (reported?.instanceIds.length === 1 && others.length === 0)
    return `Quorate reported that ${reported.instanceIds.join()} ${reported.because}`;
  return (
    impactsOf(incident) ??
    (loss === undefined ? null : 'sessions may have been lost') ??
    (reported === undefined ? 'the fleet was not fully healthy' : 'Quorate reported problems with several members')
  );
};

const ofFailover = ({ actions }: Timeline, incident: Incident): string | null => {
  const { failover } = incident;
  if (failover === undefined) return null;
  const { traffic, end, isIdle } = failoverOutcomeOf(incident, failover, actions);
  const name = failover.path === 'rebuild' ? 'rebuild' : 'failover';
  if (end === 'under way') return `a ${name} is under way`;
  if (traffic === 'moved') return 'Quorate failed over to the standby group';
  if (traffic === 'returned') return 'traffic moved to the standby group and back';
  if (end === 'rolled back') return `the ${name} was rolled back`;
  if (isIdle) return null;
  return name === 'rebuild' ? 'Quorate rebuilt it in place' : 'the failover completed';
};

const responseOf = (
  { events, mode, actions }: Timeline,
  { cluster, sinceMs }: Incident,
  failures: readonly Failure[],
): string | null => {
  const ofMembers = failures.filter(({ instanceIds }) => instanceIds.length > 0);
  const failed = membersOf(ofMembers);
  const { length } = failed;
  // After a failure of the cluster, a pronoun would refer to that.
  const them = CLUSTER_FAILURES.has(cluster) ? plural(length, 'member') : length === 1 ? 'it' : 'them';
  const areAll = (test: (failure: Failure) => boolean): boolean => length > 0 && ofMembers.every(test);
  const remedies = actions.filter(
    (each) =>
      each.atMs >= sinceMs &&
      each.isPlanned !== true &&
      each.result === 'done' &&
      mayHaveHappened(each) &&
      (length === 0 || failed.includes(each.target)),
  );
  const countOf = (kinds: readonly string[]): number =>
    new Set(remedies.filter(({ action }) => kinds.includes(action)).map(({ target }) => target)).size;
  const [restarted, replaced, isolated] = [countOf(['start']), countOf(TERMINATIONS), countOf(ISOLATIONS)];
  if (restarted > 0 && replaced > 0)
    return length === 1
      ? `Quorate restarted and then replaced ${them}`
      : `Quorate restarted ${restarted} and replaced ${replaced}`;
  if (areAll(({ restart, remedy }) => restart === 'rejoined' || remedy?.kind === 'restart'))
    return `Quorate restarted ${them}`;
  if (areAll(({ fate }) => fate === 'evicted'))
    return `Quorate ${isolated === 0 && replaced > 0 ? 'replaced' : 'evicted'} ${them}`;
  const quarantined = membersOf(ofMembers.filter(({ fate }) => fate === 'quarantined')).length;
  if (quarantined > 0) return `Quorate quarantined ${quarantined === length ? them : plural(quarantined, 'member')}`;
  if (restarted + replaced > 0)
    return `Quorate ${restarted > 0 ? 'restarted' : 'replaced'} ${plural(restarted + replaced, 'member')}`;
  if (isolated > 0) return `Quorate evicted ${plural(isolated, 'member')}`;
  if (areAll(({ fate, recoveredAtMs }) => fate === 'recovered' && recoveredAtMs !== null))
    return `${length === 1 || CLUSTER_FAILURES.has(cluster) ? 'it' : 'they'} recovered`;
  if (mode === 'shadow') return 'no action in shadow mode';
  return events.some(isRuleBlock) ? 'remediation was blocked' : null;
};
