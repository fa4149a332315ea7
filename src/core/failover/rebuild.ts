/**
 * Rebuilds the cluster in place. All failed members are replaced at once, or quarantined if they may hold a last copy, and Auto Scaling's health checks are suspended
 * until the new instances have had time to boot. The new members join any healthy members that remain.
 *
 *   replace -> (no failed member is left) -> form -> (quorum) -> settle: resume health checks
 *                                             | timeout: undo, and retry after a backoff
 */

import { graceOf } from '../facts/grace.ts';
import { isLeaving } from '../facts/instance.ts';
import { hasTrafficLeft } from '../group-by-tag.ts';
import {
  type Action,
  blockedBy,
  blockedPlan,
  type Member,
  type PlanAndState,
  type PlanContext,
} from '../model/actions.ts';
import { clusterHasQuorum, type Diagnosis } from '../model/diagnosis.ts';
import { instanceIn } from '../model/observation.ts';
import { targetOf } from '../model/observed/identity.ts';
import { quarantineOf } from '../model/quarantines.ts';
import { activeGroupState } from '../model/state.ts';
import type { Failover } from '../model/stored/failover.ts';
import { withKilledMembers } from '../remediation/reversible/registrations.ts';
import { FAILOVER_PROCESSES } from '../remediation/reversible/suspensions.ts';
import { ruleOf } from '../safety/names.ts';
import { dropUnreachableUndo } from './rollback.ts';
import {
  beginUndo,
  blocksInFailover,
  isLate,
  killActionFor,
  nextPhase,
  planFailoverActions,
  planUndo,
} from './transitions.ts';

export const planRebuild = (tick: PlanContext, failover: Failover): PlanAndState => {
  const { policy, state, cluster, observation } = tick;
  const { nowMs, inventory } = observation;
  const { holds } = tick;
  if (holds.length > 0) return blockedPlan(tick, state, holds);
  // A deployment has moved the traffic to another group, so the rebuild is cancelled. Instances launched in this group
  // would run the previous release.
  if (hasTrafficLeft(inventory) && ['replace', 'form'].includes(failover.phase))
    return beginUndo(tick, failover, 'a deployment replaced the group', { isStandbyFit: true });
  const hasRecovered = clusterHasQuorum(cluster);
  if (failover.phase === 'replace') {
    if (hasRecovered) return nextPhase(tick, failover, 'settle');
    const isSuspended = inventory.ok && FAILOVER_PROCESSES.every((each) => inventory.value.suspended.includes(each));
    if (!isSuspended && !isLate(tick, failover, SUSPEND_DEADLINE_MS))
      return planFailoverActions(tick, failover, [], '');
    const [actor] = inventory.ok ? inventory.value.otherActors : [];
    if (actor !== undefined && !isLate(tick, failover, policy.launchDeadlineMs)) {
      const reason = `the group is being changed from outside Quorate (${actor.detail})`;
      return blockedPlan(tick, state, [blockedBy('I5', reason)]);
    }
    const judged = replaceableFailedMembers(tick, failover).map((node) => ({
      node,
      blocks: blocksInFailover(tick, failover, 'replace', node),
    }));
    const broken = judged.filter(({ blocks }) => blocks.length === 0).map(({ node }) => node);
    // The rebuild waits for members with a temporary block. One in its restart grace (I15) either rejoins or is
    // replaced when the grace ends, and one with insufficient evidence (I2) is checked again within seconds. Members
    // that the safety gate protects for other reasons are left alone.
    const restarting = judged.flatMap(({ blocks }) =>
      blocks.filter((block) => ruleOf(block).isGrace || ruleOf(block).isDoubt),
    );
    if (broken.length === 0)
      return restarting.length > 0 ? blockedPlan(tick, state, restarting) : nextPhase(tick, failover, 'form');
    const acts = broken.flatMap((node) => removalActions(tick, node, failover));
    const names = broken.map(({ instanceId }) => instanceId).join(', ');
    const killed = broken.filter(({ condition }) => condition !== 'Dead');
    return planFailoverActions(withKilledMembers(tick, killed), failover, acts, `replacing ${names}`);
  }
  if (failover.phase !== 'form') {
    const kept = dropUnreachableUndo(tick, failover);
    return kept === failover ? planUndo(tick, kept) : planFailoverActions(tick, kept, [], '');
  }
  if (hasRecovered) return nextPhase(tick, failover, 'settle');
  const graceMs = graceOf(policy, activeGroupState(state), 'boot');
  const deadlineMs = failover.phaseSinceMs + policy.launchDeadlineMs + graceMs;
  return nowMs >= deadlineMs
    ? beginUndo(tick, failover, 'the new members did not reach quorum in time')
    : planFailoverActions(tick, failover, [], '');
};

/**
 * How long a rebuild waits for Auto Scaling's processes to be suspended. After that it continues without the
 * suspension, because no instance is launched while it waits.
 */
const SUSPEND_DEADLINE_MS = 15_000;

/**
 * The failed members whose instances are not leaving the group. A quarantine deregisters its member, after which the
 * load balancer no longer confirms the failure of an unreachable host. An operator's rebuild needs no new confirmation.
 */
const replaceableFailedMembers = ({ nodes, state, observation }: PlanContext, failover: Failover): readonly Member[] =>
  nodes.filter(({ condition, instanceId }) => {
    const instance = instanceIn(observation, instanceId);
    const isGivenUp =
      failover.isForced === true && condition === 'Unreachable' && quarantineOf(state, instanceId) !== undefined;
    return (FAILED_CONDITIONS.includes(condition) || isGivenUp) && instance !== undefined && !isLeaving(instance);
  });

const FAILED_CONDITIONS: readonly Diagnosis['condition'][] = ['Zombie', 'Stuck', 'Dead'];

/**
 * The actions that remove a failed member. It is killed as well as replaced if it blocks its
 * peers, or if the instance's shutdown could resume it from a quarantine. The replacement does not wait for the kill.
 */
const removalActions = (tick: PlanContext, node: Diagnosis, failover: Failover): readonly Action[] => {
  const target = targetOf(node);
  const replace: Action = { kind: 'replace', target, shrink: false };
  if (node.condition === 'Dead' && quarantineOf(tick.state, node.instanceId) === undefined) return [replace];
  return [killActionFor(tick, node, failover), replace];
};
