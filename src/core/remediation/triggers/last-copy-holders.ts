/** The failed members that have had their time to return, and that may not be evicted for the sake of data or quorum. */

import { lostPartitionsOf } from '../../data/lost-partitions.ts';
import { killStateOf } from '../../facts/operation.ts';
import type { Member, PlanContext } from '../../model/actions.ts';
import { isEvictable } from '../../model/diagnosis.ts';
import { isSame } from '../../model/observed/identity.ts';
import { quarantineOf } from '../../model/quarantines.ts';
import { activeGroupState, hostOf } from '../../model/state.ts';
import { causeOf } from '../../model/stored/eviction.ts';
import { PHASES_BEFORE_SWITCH } from '../../model/stored/failover.ts';
import { purposeIn } from '../../safety/destruction.ts';
import { ruleOf } from '../../safety/names.ts';
import { blocksFor } from '../../safety/permit.ts';
import { lastCopyWaitEndOf } from '../../safety/silent-member.ts';
import { mayStallSurvivors } from '../../safety/stale-member.ts';

export const lastCopyHolders = (tick: PlanContext): readonly Member[] => {
  const { state, cluster, observation } = tick;
  const isRebuilding = state.failover?.path === 'rebuild' && ['replace', 'form'].includes(state.failover.phase);
  // Without a healthy member, the fault may be one that all share.
  if (cluster.core.length === 0 && !isRebuilding) return [];
  return tick.nodes.filter(
    (node) =>
      isEvictable(node, observation.nowMs) &&
      hasFailedWithData(tick, node) &&
      !isBeingEnded(tick, node) &&
      hasWaited(tick, node) &&
      mustBeKept(tick, node),
  );
};

/** One that its eviction has quarantined cannot return, so once sessions are lost there is nothing to wait for. */
const hasWaited = (tick: PlanContext, node: Member): boolean => {
  const { state, observation } = tick;
  const isHeld = killStateOf(state.evictions.find(isSame(node)), observation) === 'quarantined';
  return (
    observation.nowMs >= lastCopyWaitEndOf(tick, node.facts) ||
    mayStallSurvivors(tick, node.facts) ||
    (isHeld && lostPartitionsOf(state.summary?.measurement).lost > 0)
  );
};

/** The member hangs, responds wrongly or is stalled. One that is slow, or that serves apart from the others, does not. */
const hasFailedWithData = (tick: PlanContext, node: Member): boolean => {
  const { mayBeRunning, isResponsive, isStopping, isListed } = node.facts;
  if (!mayBeRunning || isStopping || node.condition === 'Island') return false;
  const isSlow = node.isLate === true || activeGroupState(tick.state).nodes[node.instanceId]?.late !== undefined;
  return isResponsive ? node.suspicion?.evidence === 'stuck' && isListed && !isSlow : !isBehindCut(tick, node);
};

/** Whether no prober has reached the host in this failure. */
export const isHostUnreached = ({ state }: PlanContext, { instanceId }: Pick<Member, 'instanceId'>): boolean => {
  const streaks = Object.values(activeGroupState(state).nodes[instanceId]?.streaks ?? {});
  return streaks.length > 0 && streaks.every(({ reached }) => !reached);
};

/** A host that answers SSM but no prober is on the other side of a network cut, where its member may be healthy. */
const isBehindCut = (tick: PlanContext, node: Member): boolean => {
  const { report } = hostOf(tick.state, node.instanceId) ?? {};
  return isHostUnreached(tick, node) && report !== undefined && report.askedAtMs >= (node.suspicion?.sinceMs ?? 0);
};

const isBeingEnded = ({ state, observation }: PlanContext, node: Member): boolean => {
  const eviction = state.evictions.find(isSame(node));
  const kill = killStateOf(eviction, observation);
  return (
    quarantineOf(state, node.instanceId) !== undefined ||
    (eviction !== undefined && (causeOf(eviction) === 'command' || kill === 'pending' || kill === 'done'))
  );
};

const mustBeKept = (tick: PlanContext, { instanceId, facts }: Member): boolean => {
  const { failover, evictions } = tick.state;
  const isInFailover =
    failover !== null && (failover.path === 'rebuild' || PHASES_BEFORE_SWITCH.includes(failover.phase));
  const isUnderWay = evictions.some((each) => each.instanceId === instanceId && each.confirmedAtMs !== null);
  const purpose = isInFailover ? purposeIn(failover) : isUnderWay ? 'nextStep' : 'eviction';
  // A failover waits out a startup grace, during which the member would go on stalling the survivors.
  const isUrgent = isInFailover && mayStallSurvivors(tick, facts);
  return blocksFor(tick, { kind: 'kill', purpose, instanceId })
    .map(ruleOf)
    .some(({ lacks, isGrace }) => lacks !== undefined || (isUrgent && isGrace === true));
};
