/** Accounts for the target health of every member. Only a healthy target passes, however new its instance is. */

import type { Instance } from '../../core/model/observed/inventory.ts';
import { restartsInProgress } from '../../core/model/restarts.ts';
import { activeGroupState, INITIAL_STATE } from '../../core/model/state.ts';
import { shell } from '../../core/shell.ts';
import { listed } from '../audit/part.ts';
import { type CheckContext, count, unread } from '../context.ts';
import { attachTargetGroup, aws, SEE_EXPLAIN } from '../fixes.ts';
import { isPastGrace } from '../launch/grace.ts';
import { type Check, failed, notChecked, notConfigured, passed, warning } from '../report.ts';

const ID = 'instance-target';

export const checkTargets = (context: CheckContext): readonly Check[] => {
  const { inventory, members } = context;
  if (inventory.hasTargetGroup !== true) return [withoutTargetGroup(context)];
  return [...Map.groupBy(members, (member) => standingOf(context, member))].map(([standing, same]) =>
    CHECKS[standing](context, same),
  );
};

const storedGroupOf = ({ row }: CheckContext) => activeGroupState(row.state ?? INITIAL_STATE);

/** A fleet may do without a target group. The controller remembers whether this one had targets. */
const withoutTargetGroup = (context: CheckContext): Check => {
  const { name } = context.group;
  return storedGroupOf(context).targets === undefined
    ? notConfigured('target-group', `group ${name} has no target group`)
    : failed('target-group', `group ${name} no longer has a target group`, `attach it: ${attachTargetGroup(name)}`);
};

type Standing = 'healthy' | 'unread' | 'takenOut' | 'memberFails' | 'starting' | 'undecided' | 'unhealthy';

/**
 * Every new instance is an unhealthy target at first. Two facts speak against a normal boot: the load balancer has had
 * the time to see the member's health, and no other target passes the same check. Either leaves the result open, because
 * an application may start long after its member, and a whole group may be starting. Both together fail the check.
 */
const standingOf = (context: CheckContext, member: Instance): Standing => {
  const { target } = member;
  if (target === 'healthy') return 'healthy';
  if (target === 'unread' || target === 'unavailable') return 'unread';
  if (isTakenOut(context, member)) return 'takenOut';
  if (target === 'unhealthy' && hasFailed(context, member)) return 'memberFails';
  const isInitial = target === 'initial';
  if (isPastGrace(context, member)) return isInitial ? 'undecided' : 'unhealthy';
  const isOverdue = !isInitial && hasHadTime(context, member);
  if (context.members.some((each) => each.target === 'healthy')) return isOverdue ? 'undecided' : 'starting';
  return isOverdue ? 'unhealthy' : 'undecided';
};

const isTakenOut = ({ row }: CheckContext, { instanceId }: Instance): boolean => {
  const state = row.state ?? INITIAL_STATE;
  return [...state.aside, ...restartsInProgress(state), ...state.evictions].some(
    (each) => each.instanceId === instanceId,
  );
};

/** The member was healthy, and now fails Quorate's probes too, so the health check's settings are not the cause. */
const hasFailed = (context: CheckContext, { instanceId }: Instance): boolean => {
  const { hasWorked = false, failingSinceMs = null } = storedGroupOf(context).nodes[instanceId] ?? {};
  return hasWorked && failingSinceMs !== null;
};

/** Whether the member has been healthy for as long as the slowest health check needs to pass. */
const hasHadTime = (context: CheckContext, { instanceId }: Instance): boolean => {
  const nowMs = context.deps.clock.nowMs();
  const neededS = context.group.targetGroups.map(({ check }) => (check.successes + 1) * check.intervalS);
  return nowMs - (storedGroupOf(context).nodes[instanceId]?.worksSinceMs ?? nowMs) > 1_000 * Math.max(0, ...neededS);
};

const idsOf = (members: readonly Instance[]): string => listed(members.map(({ instanceId }) => instanceId));

/** For example `i-1, i-2: in service, but the target is unhealthy`. `unknown` is a target that is not registered. */
const describe = (members: readonly Instance[]): string => {
  const states = new Set(members.map(({ target }) => (target === 'unknown' ? 'not registered' : target)));
  return `${idsOf(members)}: in service, but the target is ${[...states].join(' or ')}`;
};

const CHECKS: Readonly<Record<Standing, (context: CheckContext, members: readonly Instance[]) => Check>> = {
  healthy: (_, members) => passed('targets', count(members.length, 'healthy target')),
  unread: (_, members) => unread(ID, `${idsOf(members)}: the target health could not be read`),
  takenOut: (_, members) => warning(ID, `${idsOf(members)}: taken out of service by Quorate. See quorate status`),
  memberFails: (_, members) => failed(ID, `${describe(members)}, and the member fails its probes`, SEE_EXPLAIN),
  starting: (_, members) => warning(ID, `${describe(members)}. That is normal while an instance starts`),
  undecided: (_, members) => notChecked(ID, `${describe(members)}. It may still be starting: run doctor again`),
  unhealthy: (context, members) =>
    failed(ID, describe(members), {
      fix: 'register it, or remove the reason that the load balancer gives, such as a wrong path of the health check',
      commands: context.group.targetGroups.map(({ arn }) =>
        aws(context, shell`elbv2 describe-target-health --target-group-arn ${arn}`),
      ),
    }),
};
