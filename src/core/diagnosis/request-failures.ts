/**
 * Detects that requests fail although all members are healthy. That leads to messages; failure-budget.ts leads to actions.
 *
 * Failures count only after requests have been seen to succeed, so a wrong path in the fleets file is not an outage.
 */

import { certainlyFailsUsers, possiblyFailsUsers, possiblyServes } from '../facts/serving.ts';
import { getsTraffic, isCheckedTarget, isUnhealthyTarget } from '../facts/targets.ts';
import type { ClusterDiagnosis, Diagnosis } from '../model/diagnosis.ts';
import type { BasicFacts, GroupFacts } from '../model/facts.ts';
import type { Observation } from '../model/observation.ts';
import type { Address, InstanceId } from '../model/observed/identity.ts';
import type { Instance, Inventory } from '../model/observed/inventory.ts';
import type { State } from '../model/state.ts';
import type { GroupState, MemberState } from '../model/stored/group.ts';

/**
 * How long the application must fail on all members before that is reported. Single requests fail occasionally, so one
 * failed round is not enough.
 */
const ALL_FAILING_TOLERANCE_MS = 30_000;
/**
 * How long the application may fail on some members before that is reported. The load balancer needs this time to route
 * around them or to find new members healthy: five health checks 30 s apart, plus one slow check.
 */
const SOME_FAILING_TOLERANCE_MS = 180_000;
/**
 * How long the application must fail on some members, with traffic routed around them, before the fleet counts as
 * partly served. If only one member were failing, it would have been replaced by then.
 */
const PARTIAL_FAILURE_TOLERANCE_MS = 600_000;

interface ClusterFindings {
  readonly facts: GroupFacts;
  readonly nodes: readonly Diagnosis[];
  readonly cluster: ClusterDiagnosis;
  /** The addresses that healthy members list. */
  readonly listed: ReadonlySet<Address>;
}

type RequestFailureFields = Pick<GroupState, 'usersFail' | 'symptomsSinceMs'>;

/**
 * Tracks since when requests have failed although all members are healthy. The result has no `usersFail` field until
 * requests have been seen to succeed once.
 */
export const requestFailuresAfter = (
  { usersFail: before, symptomsSinceMs }: RequestFailureFields,
  { inventory, nowMs }: Pick<Observation, 'inventory' | 'nowMs'>,
  { facts, nodes, cluster, listed }: ClusterFindings,
): RequestFailureFields => {
  // A member that no peer lists does not affect the cluster, so it cannot explain the failures.
  const isExplained = nodes.some(
    ({ suspicion, condition, address }) => listed.has(address) && (suspicion !== null || condition === 'Starting'),
  );
  const hasQuorum = cluster.condition === 'Quorate' || cluster.condition === 'Degraded';
  if (isExplained || !hasQuorum || !inventory.ok)
    return { symptomsSinceMs: null, ...(before !== undefined && { usersFail: null }) };
  // A member that is leaving, or that an operator has removed, is not expected to serve requests.
  const healthy = nodes.flatMap(({ instanceId, suspicion, condition }) =>
    suspicion === null && condition !== 'Starting' && condition !== 'Unknown' ? instanceId : [],
  );
  const failing = healthy.filter((id) => certainlyFailsUsers(facts.members.get(id)));
  const toleranceMs =
    failing.length > 0 && failing.length === healthy.length
      ? ALL_FAILING_TOLERANCE_MS
      : isFailureUserVisible(failing, inventory.value)
        ? SOME_FAILING_TOLERANCE_MS
        : null;
  const symptoms = { symptomsSinceMs: failing.length > 0 ? (symptomsSinceMs ?? nowMs) : null };
  const hasNeverPassed =
    before === undefined && healthy.length > 0 && healthy.every((id) => possiblyFailsUsers(facts.members.get(id)));
  if (toleranceMs === null && !hasNeverPassed) return { ...symptoms, usersFail: null };
  if (toleranceMs === null || before === undefined) return symptoms;
  // The load balancer's time to follow begins when the application has recovered, and when it fails again.
  const hasJustChanged = (symptomsSinceMs === null) !== (failing.length === 0);
  const sinceMs = hasJustChanged ? nowMs : (before?.sinceMs ?? nowMs);
  return { ...symptoms, usersFail: { sinceMs, ripeAtMs: sinceMs + toleranceMs } };
};

/**
 * The application fails persistently on some members, and the load balancer routes traffic to the others. A single
 * failing member is replaced before this applies.
 */
export const isPartlyServed = ({
  usersFail,
  symptomsSinceMs,
  lastTickMs,
}: RequestFailureFields & Pick<GroupState, 'lastTickMs'>): boolean =>
  usersFail === null && symptomsSinceMs !== null && lastTickMs - symptomsSinceMs >= PARTIAL_FAILURE_TOLERANCE_MS;

/** Traffic is still routed to a member whose application fails, or the load balancer has no healthy target. */
export const isFailureUserVisible = (failing: readonly string[], { instances }: Inventory): boolean => {
  const judged = instances.filter(isCheckedTarget);
  return (
    (judged.length > 0 && judged.every(isUnhealthyTarget)) ||
    instances.some((each) => failing.includes(each.instanceId) && getsTraffic(each, instances) !== 'no')
  );
};

/** The time since which requests have failed, once the tolerance is over; otherwise `null`. */
export const requestsFailingSince = ({
  usersFail,
  lastTickMs,
}: Pick<GroupState, 'usersFail' | 'lastTickMs'>): number | null =>
  usersFail != null && lastTickMs >= usersFail.ripeAtMs ? usersFail.sinceMs : null;

/** The only member of the majority partition whose application fails; `null`: there is none, or there are several. */
export const onlyMemberFailingRequests = (core: readonly InstanceId[], { members }: GroupFacts): InstanceId | null => {
  const [first = null, ...more] = core.filter((id) => possiblyFailsUsers(members.get(id)));
  return more.length === 0 && core.length > 1 ? first : null;
};

/**
 * Tracks since when the application has failed on this member alone (`unservedSinceMs`). The field stays absent until
 * the application has worked once on the member, or has worked in its group and the member's startup grace is over.
 * Before that, the check may only have a wrong path.
 */
export const applicationFailureAfter = (
  { instance: { instanceId }, memory: { unservedSinceMs: before }, facts }: TrackedMember,
  { usersFail, retirement }: Pick<GroupState, 'usersFail'> & Pick<State, 'retirement'>,
  alone: InstanceId | null,
  nowMs: number,
): Pick<MemberState, 'unservedSinceMs'> => {
  // A spare whose check never passes is terminated by the replacement that launched it.
  const isSpare = retirement?.veterans.includes(instanceId) === false;
  const isExpected = usersFail !== undefined && facts.grace === 'none' && facts.membership === 'member' && !isSpare;
  if (before === undefined && !possiblyServes(facts) && !isExpected) return {};
  return { unservedSinceMs: alone === instanceId ? (before ?? nowMs) : null };
};

interface TrackedMember {
  readonly facts: Pick<BasicFacts, 'serving' | 'grace' | 'membership'>;
  readonly instance: Pick<Instance, 'instanceId'>;
  readonly memory: Pick<MemberState, 'unservedSinceMs'>;
}
