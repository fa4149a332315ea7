/**
 * Doctor's checks for the `evict` capability: every host could kill its own member and fence (block the connections of)
 * another one in time, and the controller has the IAM permissions to send those commands and to deregister targets.
 */

import { pausesInForce } from '../../api/pause-list.ts';
import type { InstanceId } from '../../core/model/observed/identity.ts';
import { seconds } from '../../core/seconds.ts';
import { span } from '../../text/span.ts';
import { listed } from '../audit/part.ts';
import { checkHosts } from '../aws/host-check.ts';
import { attemptAll, type CheckContext, count } from '../context.ts';
import { checkPermissions, evictionNeeds } from '../deployment/permissions.ts';
import { quorate } from '../fixes.ts';
import { classicBalancerWarnings } from '../fleet/classic-balancer.ts';
import { groupTagProblems, instanceTagProblems, targetGroupTagProblems } from '../fleet/groups.ts';
import { AGENT_FIX, evaluateHost, type HostResult } from '../fleet/hosts.ts';
import { checkSafety } from '../fleet/safety.ts';
import { type Check, failed, notChecked, orPassed, PAUSE_CHECK } from '../report.ts';

export const checkEvict = async (context: CheckContext): Promise<readonly Check[]> => [
  ...pauseProblems(context),
  ...instanceTagProblems(context),
  ...(context.inventory.groupTagged ? [] : groupTagProblems(context, context.group)),
  ...targetGroupTagProblems(context, context.group),
  ...classicBalancerWarnings(context.group),
  ...(await attemptAll({
    safety: checkSafety(context),
    hosts: checkAllHosts(context),
    permissions: checkPermissions(context, evictionNeeds(context)),
  })),
];

const pauseProblems = (context: CheckContext): readonly Check[] => {
  const nowMs = context.deps.clock.nowMs();
  const [pause] = pausesInForce(context.row.pause, nowMs);
  if (pause === undefined) return [];
  const detail = `the fleet is paused by ${pause.by} (${pause.reason}), so no action runs ${pause.untilMs === null ? 'until it is resumed' : `for ${span(pause.untilMs - nowMs)}`}`;
  return [failed(PAUSE_CHECK, detail, { fix: 'resume', commands: [quorate(context, 'resume')] })];
};

const checkAllHosts = async (context: CheckContext): Promise<readonly Check[]> => {
  const { members, fleet } = context;
  if (members.length === 0) return [notChecked('hosts', 'the group has no instance in service')];
  // SSM refuses the whole command if one host is untagged or has no agent.
  const tagged = members.filter((each) => each.tagged);
  const offline = tagged.filter(({ agentOnline }) => agentOnline === false);
  const reachable = tagged.filter((each) => !offline.includes(each));
  const results = await checkHostsWithRetry(
    context,
    reachable.map(({ instanceId }) => instanceId),
  );
  const noAgent = failed('agent', 'no SSM agent is online', AGENT_FIX);
  const problems = [
    ...offline.map(({ instanceId }) => ({ instanceId, problem: noAgent })),
    ...[...results].flatMap(([instanceId, result]) => result.problems.map((problem) => ({ instanceId, problem }))),
  ];
  const merged = mergedByCheck(problems);
  const warnings = [...results].flatMap(([instanceId, result]) =>
    result.warnings.map((problem) => ({ instanceId, problem })),
  );
  if (results.size === 0) return merged;
  const delayMs = Math.max(0, ...[...results.values()].map((each) => each.delayMs ?? 0));
  const detail = `${count(results.size, 'host')} can kill, quarantine and fence; SSM delivered in ${seconds(delayMs)} (deadline ${seconds(fleet.policy.killDeadlineMs)})`;
  const owners = new Set([...results.values()].flatMap(({ owner }) => owner ?? []));
  const owned = [...owners].map((owner) => `; the member runs as ${owner}`).join('');
  return [...orPassed(merged, 'hosts', `${detail}${owned}`), ...mergedByCheck(warnings)];
};

/** Reports each check once, with all the hosts that it concerns. */
const mergedByCheck = (found: readonly { instanceId: InstanceId; problem: Check }[]): readonly Check[] =>
  [...Map.groupBy(found, ({ problem }) => problem.id).values()].flatMap((same) =>
    same.slice(0, 1).map(({ problem }) => ({
      ...problem,
      detail: `${listed(same.map(({ instanceId }) => instanceId))}: ${problem.detail}`,
    })),
  );

/**
 * Runs the host check, and repeats it once for the hosts to which SSM delivered it too slowly. One slow delivery does
 * not prove a configuration error, and may be due to sharing a command with other hosts.
 */
const checkHostsWithRetry = async (
  { clients, settings, fleet, deps, signal }: CheckContext,
  ids: readonly InstanceId[],
): Promise<ReadonlyMap<InstanceId, HostResult>> => {
  const ask = async (hosts: readonly InstanceId[]) => {
    const replies = await checkHosts({ clients, settings, fleet }, hosts, deps.clock, signal);
    return replies.map((reply) => [reply.instanceId, evaluateHost(fleet, reply)] as const);
  };
  const first = await ask(ids);
  const slow = first.filter(([, { problems }]) => problems.some(({ id }) => id === 'ssm-delay'));
  const second = await ask(slow.map(([id]) => id));
  return new Map([...first, ...second.filter(([, { delayMs }]) => delayMs !== null)]);
};
