/**
 * What happens to a member next, and when. The text is derived from the plan, so it cannot disagree with what is done.
 */

import type { FleetEvaluation } from '../controller/evaluate-once.ts';
import { blocksOf, type Plan, type SafetyBlock } from '../core/model/actions.ts';
import { type Diagnosis, EVICTABLE } from '../core/model/diagnosis.ts';
import { type InstanceId, isSame } from '../core/model/observed/identity.ts';
import { quarantineOf } from '../core/model/quarantines.ts';
import { operationsOf } from '../core/operations.ts';
import { ruleOf } from '../core/safety/names.ts';
import { seconds } from '../core/seconds.ts';
import { describeRemedy } from '../text/degrading.ts';
import { describeOperation } from '../text/operations.ts';
import { describeQuarantinePhase } from '../text/quarantine.ts';
import { describeDeregistered, describeDistinctBlocks, describeFailover } from '../text/tick.ts';

export const whatIsNext = (evaluation: FleetEvaluation, member: Diagnosis, blocks: readonly SafetyBlock[]): string => {
  const { before, observation, decision } = evaluation;
  const { instanceId } = member;
  const quarantine = quarantineOf(before, instanceId);
  if (quarantine !== undefined) return `in quarantine: ${describeQuarantinePhase(quarantine)}`;
  // While a host is deciding whether to kill its member (`witnessedKill`), the eviction is looked up in the new state.
  // If the host has killed it, an eviction begins without any action in the plan.
  const eviction = (before.witnessedKill ? decision.state : before).evictions.find(isSame(member));
  // Follow-up actions on a member that has left the cluster, such as keeping its peers from readmitting it, are not
  // reported.
  const plannedActions = eviction?.evictedAtMs == null ? describeActionsOn(decision.plan, instanceId) : null;
  if (plannedActions !== null) return plannedActions;
  if (eviction !== undefined) {
    const then =
      decision.state.summary?.restarting?.includes(instanceId) === true ? '; then it is restarted on its host' : '';
    return `${describeOperation({ kind: 'eviction', record: eviction })}${then}${blockedSuffix(blocks, observation.nowMs)}`;
  }
  // The graceful replacement is taken from the stored state, because one that this evaluation would only begin is not
  // in progress yet.
  const operation = operationsOf({ ...decision.state, retirement: before.retirement }).find(
    (each) => each.kind !== 'eviction' && each.instanceId === instanceId,
  );
  // The blocks against removing the member are shown only for a graceful replacement, because no other operation here
  // waits for them.
  if (operation !== undefined)
    return `${describeOperation(operation)}${blockedSuffix(operation.kind === 'replacement' ? blocks : [], observation.nowMs)}`;
  if (before.failover !== null) {
    return `${describeFailover(before.failover, before.sides, { carried: null, nowMs: observation.nowMs })}${blockedSuffix(blocks, observation.nowMs)}`;
  }
  const deregistered = decision.state.aside.find((each) => each.instanceId === instanceId);
  if (deregistered?.isEarly === true && (member.suspicion !== null || remedyOf(evaluation, instanceId) !== null))
    return `${describeDeregistered(deregistered, observation.nowMs)}; ${describePendingEviction(evaluation, member, blocks)}`;
  if (deregistered !== undefined) {
    return `${describeDeregistered(deregistered, observation.nowMs)}${blockedSuffix(
      blocks.filter((block) => !ruleOf(block).isGrace),
      observation.nowMs,
    )}`;
  }
  const command = observation.orders.find(
    (each) => each.instanceId === instanceId && before.orders.every((record) => record.id !== each.id),
  );
  return command === undefined
    ? describePendingEviction(evaluation, member, blocks)
    : `the command to ${command.kind} it is decided at the next tick`;
};

const describeActionsOn = (plan: Plan, instanceId: InstanceId): string | null => {
  if (plan.kind !== 'act') return null;
  const kinds = plan.acts
    .filter((action) => 'target' in action && action.target.instanceId === instanceId)
    .map((action) => ('ifSilentAtMs' in action ? `${action.kind} if it stays silent` : action.kind));
  if (kinds.length === 0) return null;
  const unless = plan.lastLook ? ', unless the final check finds it healthy' : '';
  return `at the next tick: ${kinds.join(' and ')}${unless}`;
};

/**
 * For a member without a planned action: when its tolerance ends, and which safety rules would then block an eviction.
 */
const describePendingEviction = (
  evaluation: FleetEvaluation,
  { instanceId, suspicion, condition, degraded }: Diagnosis,
  blocks: readonly SafetyBlock[],
): string => {
  const { observation, decision } = evaluation;
  const { nowMs } = observation;
  const remedy = remedyOf(evaluation, instanceId);
  const again = `checked again in ${seconds(Math.max(0, decision.plan.nextCheckAtMs - nowMs))}`;
  const ofRemedy = degraded === undefined ? [] : blocksOf(decision.plan).filter(isSame({ instanceId }));
  if (suspicion === null) return remedy ?? `nothing, ${again}${blockedSuffix(ofRemedy, nowMs)}`;
  const leftMs = suspicion.ripeAtMs - nowMs;
  if (leftMs > 0 && condition !== 'Starting') {
    return `in ${seconds(leftMs)} its tolerance is over; if it still fails then and a second source confirms it, it is ${blocks.some(({ code }) => code === 'awaited') ? 'quarantined after a wait' : 'evicted'}${blockedSuffix(blocks, nowMs)}${remedy === null ? '' : `; otherwise, ${remedy}`}`;
  }
  return blocks.length === 0 || !EVICTABLE.includes(condition)
    ? `nothing while it is ${condition}, ${again}`
    : `nothing${blockedSuffix(blocks, nowMs)}`;
};

/** The remedy that a degraded member will get; `null`: none, or Quorate is paused or blocked. */
const remedyOf = ({ observation, decision }: FleetEvaluation, instanceId: InstanceId): string | null => {
  const { summary } = decision.state;
  const member = summary?.degrading?.find(isSame({ instanceId }));
  const isHeld = observation.pause !== null || blocksOf(decision.plan).length > 0;
  return summary === undefined || member === undefined || isHeld ? null : describeRemedy(member, summary);
};

const blockedSuffix = (blocks: readonly SafetyBlock[], nowMs: number): string =>
  blocks.length === 0 ? '' : `; blocked by ${describeDistinctBlocks(blocks, nowMs).join('; ')}`;
