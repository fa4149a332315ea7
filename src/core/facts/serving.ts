/** Decides whether a member serves users, from its application check and its target. */

import type { BasicFacts, GroupFacts, Serving } from '../model/facts.ts';
import { instanceIn, type Observation } from '../model/observation.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import { type ProbeResult, passedApplicationCheck } from '../model/observed/probes.ts';
import type { GroupState, MemberState } from '../model/stored/group.ts';
import { findingsOf, isSilent } from './findings.ts';
import { getsTraffic, isHealthyTarget } from './targets.ts';

export const servingOf = (instanceId: InstanceId, memory: MemberState, observation: Observation): Serving => {
  const { rounds, inventory } = observation;
  const findings = findingsOf(instanceId, rounds);
  const instance = instanceIn(observation, instanceId);
  const repeat = memory.slowCheck?.result;
  const answers = findings.map(({ application }) => application);
  const isOnlySlow = repeat === 'passed' && answers.every(({ answer }) => answer === 'silent');
  const failed = isOnlySlow ? [] : answers.filter(({ answer }) => answer !== 'ok');
  const reached = findings.filter((each) => !isSilent(each));
  const isOnlyBlocked = getsNoConnection(instanceId, observation) && areProbersBlocked(observation);
  const applicationOf = (): Serving['application'] => {
    if (findings.length === 0) return 'unknown';
    if (failed.length === findings.length)
      return affectsUsers(reached, memory, isOnlyBlocked) ? 'failsUsers' : 'failsProbers';
    if (failed.some(({ answer }) => answer === 'wrong')) return 'mixed';
    return isOnlySlow || findings.some(passedApplicationCheck) ? 'passes' : 'unchecked';
  };
  return {
    application: applicationOf(),
    delay: repeat === 'passed' ? 'slow' : repeat === 'late' ? 'late' : 'none',
    errors: failed.map((each) => (each.answer === 'wrong' ? each.cause : repeat === 'error' ? 'status' : 'timeout')),
    statuses: failed.flatMap(statusesIn),
    unconnected: findings.some(hasNoConnection)
      ? rounds.filter((round) => findingsOf(instanceId, [round]).some(hasNoConnection)).map(({ observer }) => observer)
      : [],
    isOnlyBlocked,
    traffic: instance !== undefined && inventory.ok ? getsTraffic(instance, inventory.value.instances) : 'unread',
  };
};

/** The probers that reach the member get no connection to its application. */
const getsNoConnection = (instanceId: InstanceId, { rounds }: Observation): boolean => {
  const reached = findingsOf(instanceId, rounds).filter((each) => !isSilent(each));
  return reached.length > 0 && reached.every(hasNoConnection);
};

/** Any healthy target can show that. A new member's own target stays unhealthy for minutes after its application has started. */
const areProbersBlocked = (observation: Observation): boolean =>
  observation.inventory.ok &&
  observation.inventory.value.instances.some(
    (each) => isHealthyTarget(each) && getsNoConnection(each.instanceId, observation),
  );

/**
 * Whether failed application checks show that users' requests fail. Three kinds of failed check do not:
 * - The member's own probes got no answer either, so the cause is the member or the path to it.
 * - The check has missed the probe deadline, and its repeat with a longer one has not ended yet.
 * - The check gets no connection, and the probers are blocked, as by a security group. An application whose
 *   accept queue is full gives no connection either, but the load balancer then finds its target unhealthy.
 */
const affectsUsers = (reached: readonly ProbeResult[], memory: MemberState, isOnlyBlocked: boolean): boolean =>
  reached.length > 0 && !awaitsRepeat(memory) && !isOnlyBlocked;

/** Probers of all versions report the status only in the detail. It is shown to people, and decides nothing. */
const statusesIn = (check: ProbeResult['application']): readonly number[] =>
  check.answer === 'wrong' && check.cause === 'status' ? (/\b\d{3}\b/.exec(check.detail) ?? []).map(Number) : [];

const hasNoConnection = ({ application }: ProbeResult): boolean =>
  application.answer === 'silent' && application.cause === 'connectTimeout';

type Served = Pick<BasicFacts, 'serving'> | undefined;

/** The application check passes for at least one prober, or the fleet has none. */
export const possiblyServes = (facts: Served): boolean =>
  certainlyServes(facts) || facts?.serving.application === 'mixed';

/** It passes, and no prober gets a wrong response either. */
export const certainlyServes = (facts: Served): boolean =>
  facts?.serving.application === 'passes' || facts?.serving.application === 'unchecked';

/** The application check fails for every prober that ran it. */
export const possiblyFailsUsers = (facts: Served): boolean =>
  certainlyFailsUsers(facts) || facts?.serving.application === 'failsProbers';

export const certainlyFailsUsers = (facts: Served): boolean => facts?.serving.application === 'failsUsers';

/** The check is refused or gets an error. Somebody may have closed the page or its port on purpose. */
export const answersWithError = ({ serving }: Pick<BasicFacts, 'serving'>): boolean =>
  serving.errors.some((each) => each !== 'timeout');

/** The check succeeds, but only after the load balancer's timeout, as it does in a queue. */
export const answersLate = (facts: Pick<BasicFacts, 'serving'>): boolean =>
  facts.serving.delay === 'late' && !answersWithError(facts);

/** The check fails, and has passed in this group before. One that has never passed may only have a wrong path. */
export const hasStoppedServing = (facts: Served, { usersFail }: Pick<GroupState, 'usersFail'>): boolean =>
  usersFail !== undefined && possiblyFailsUsers(facts);

export const membersWhere = ({ members }: GroupFacts, holds: (facts: BasicFacts) => boolean): readonly InstanceId[] =>
  [...members].filter(([, facts]) => holds(facts)).map(([instanceId]) => instanceId);

/** How long a healthy member may need to get traffic: by default five health checks 30 s apart, plus one slow check. */
export const TRAFFIC_DUE_MS = 180_000;

/** The check has missed the probe deadline, and its repeat has not ended yet. */
export const awaitsRepeat = ({ slowCheck }: Pick<MemberState, 'slowCheck'>): boolean =>
  slowCheck !== undefined && slowCheck.result === undefined;
