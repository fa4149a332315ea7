/**
 * Graceful replacement of a member that is still healthy. The phases:
 *
 *   spare -> (spare has joined) -> safe -> (backups in sync) -> drain -> (drained) -> stop -> (unlisted) -> eviction step 4
 *     | no spare in time, or the instance is gone
 *     '--> undo: back in service, with the group at its previous size
 *
 * The instance is put in Standby, so Auto Scaling deregisters it and launches a spare in the same zone, and the desired
 * capacity does not change. Raising the desired capacity would launch a spare in any zone, and Auto Scaling would later
 * terminate a healthy member elsewhere to rebalance the zones (docs/adr/0007). None of this is urgent: unhealthy
 * members are evicted first.
 */

import { isBackupWaitOver } from '../../diagnosis/backups.ts';
import { graceOf } from '../../facts/grace.ts';
import { isInstanceGone, isLeaving, isRunning } from '../../facts/instance.ts';
import { certainlyServes } from '../../facts/serving.ts';
import {
  type Action,
  type ActionOutcome,
  type Assessment,
  actionPlan,
  blockedPlan,
  idlePlan,
  type PlanAndState,
  type PlanContext,
  type SafetyBlock,
} from '../../model/actions.ts';
import { applicationRemediesOf, areRestartsPending } from '../../model/application-remedies.ts';
import type { Diagnosis } from '../../model/diagnosis.ts';
import type { ReplacementIntent } from '../../model/intent.ts';
import { instanceIn } from '../../model/observation.ts';
import { type InstanceId, isSame, targetOf } from '../../model/observed/identity.ts';
import { type Instance, type Inventory, isDrained, isInOwnStandby } from '../../model/observed/inventory.ts';
import { activeGroupState, type State, withCommandResult, withNode, withResync } from '../../model/state.ts';
import type { GracefulReplacement } from '../../model/stored/eviction.ts';
import { DEFAULT_POLICY } from '../../policy.ts';
import { blocksLastTarget } from '../../safety/last-target.ts';
import { waitsFor } from '../../safety/one-at-a-time.ts';
import { blocksReplacement, blocksSharedInstance } from '../../safety/operator-intent.ts';
import { blocksFor, blocksRemoval } from '../../safety/permit.ts';
import { blocksQuorumLoss } from '../../safety/quorum.ts';
import { commandResult } from '../host-commands.ts';
import { beginEviction, beginEvictionAfterStop } from './eviction.ts';
import { isFinishing } from './finishing.ts';
import { stopAction, stopFailureOf, stopStatusOf } from './stop.ts';

export const beginReplacement = (
  tick: PlanContext,
  { node, because, isCrashLoop }: ReplacementIntent,
): PlanAndState => {
  const { state, observation } = tick;
  const { instanceId } = node;
  if (observation.nowMs < state.retireAfterMs || waitsFor(state, 'replacement') !== undefined)
    return idlePlan(tick, state);
  const holds = blocksGracefulReplacement(tick, instanceId);
  if (holds.length > 0) return blockedPlan(tick, state, holds);
  const noted = isCrashLoop && { crashLoopReplacement: { instanceId, atMs: observation.nowMs } };
  return beginGracefulReplacement({ ...tick, state: { ...state, ...noted } }, node, { because, orderId: null });
};

/** The safety rules that currently block the graceful replacement of a member. */
export const blocksGracefulReplacement = (
  tick: Assessment,
  instanceId: InstanceId,
  isOrdered = false,
): readonly SafetyBlock[] => [
  ...blocksRemoval(tick, instanceId, { isOrdered, hasSpare: true }),
  ...blocksReplacement(tick, instanceId),
  ...blocksSharedInstance(tick.state, instanceId),
  ...blocksLastTarget(tick, instanceId),
];

export const beginGracefulReplacement = (
  tick: PlanContext,
  node: Diagnosis,
  about: Pick<GracefulReplacement, 'because' | 'orderId'>,
): PlanAndState => {
  const retirement = newReplacement(tick, node, about);
  if (retirement === null) return idlePlan(tick, tick.state);
  const next = { ...tick.state, fence: retirement.fence };
  return planAction(tick, next, retirement, { kind: 'enterStandby', target: targetOf(retirement) });
};

/** @returns `null` while the group cannot be read */
export const newReplacement = (
  { state, observation: { inventory, nowMs } }: PlanContext,
  { instanceId, address }: Diagnosis,
  { because, orderId }: Pick<GracefulReplacement, 'because' | 'orderId'>,
): GracefulReplacement | null =>
  inventory.ok
    ? {
        fence: state.fence + 1,
        instanceId,
        address,
        because,
        orderId,
        startedAtMs: nowMs,
        desired: inventory.value.desired,
        veterans: inventory.value.instances.map((each) => each.instanceId),
        phase: 'spare',
        phaseSinceMs: nowMs,
        isAsked: false,
        commandId: null,
      }
    : null;

export const continueReplacement = (tick: PlanContext): PlanAndState | null => {
  const { state, nodes, observation } = tick;
  const { retirement } = state;
  if (retirement === null) return null;
  // In a handover the spare would arrive too late, and two members must not be stopped at once.
  const isCommitted = retirement.phase === 'stop' || retirement.phase === 'undo';
  if (!isCommitted && waitsFor(state, 'replacementStep') !== undefined) return idlePlan(tick, state);
  // The member has left the cluster. Its eviction waits for the instance to terminate, and then ends this replacement
  // too.
  if (isFinishing(tick, retirement) || !observation.inventory.ok) return idlePlan(tick, state);
  const { holds } = tick;
  if (holds.length > 0) return blockedPlan(tick, state, holds);
  const instance = instanceIn(observation, retirement.instanceId);
  // One inventory may omit the instance by mistake. The record is kept, because nothing else would put it back in
  // service.
  const known = tick.facts.members.get(retirement.instanceId);
  if (instance === undefined && known !== undefined && !isInstanceGone(known.instance)) return idlePlan(tick, state);
  if (retirement.phase === 'undo') return rollBack(tick, retirement, observation.inventory.value);
  if (instance === undefined || !isRunning(instance)) return enterPhase(tick, retirement, 'undo');
  // An operator has put the instance back in service, so it receives requests again.
  const isTakenBack = ['safe', 'drain'].includes(retirement.phase) && !isInOwnStandby(instance);
  const isStopping = retirement.phase === 'stop' && retirement.isAsked;
  const isKept = instance.kept !== undefined && !isStopping;
  if (isTakenBack || isKept) return enterPhase(tick, retirement, 'undo');
  const node = nodes.find(isSame(retirement));
  // The replacement waits while the member is suspect: it either recovers or is evicted. One whose process is gone is
  // evicted once its spare has joined, so the wait for the spare goes on.
  const isAbsent = retirement.phase === 'spare' && node?.facts.absence != null;
  const isSuspect = node !== undefined && node.suspicion !== null && retirement.phase !== 'stop' && !isAbsent;
  if (isSuspect) return idlePlan(tick, state);
  switch (retirement.phase) {
    case 'spare':
      return waitForSpare(tick, retirement, instance);
    case 'safe':
      return waitForBackups(tick, retirement);
    case 'drain':
      return drain(tick, retirement, instance);
    case 'stop':
      return stop(tick, retirement);
  }
};

/** The spare's application has passed its check, so the replacement goes on. */
export const withSpareAccepted = (state: State): State => {
  if (state.retirement === null) return state;
  const { awaitsCheck: _, ...retirement } = state.retirement;
  return { ...state, retirement };
};

export const withSpareDismissed = (state: State, phaseSinceMs: number): State => ({
  ...state,
  retirement: state.retirement && {
    ...state.retirement,
    phase: 'undo',
    phaseSinceMs,
    isAsked: false,
    awaitsCheck: true,
  },
});

const waitForSpare = (tick: PlanContext, retirement: GracefulReplacement, instance: Instance): PlanAndState => {
  const { policy, state, observation } = tick;
  const isOut = isInOwnStandby(instance);
  if (isOut && doesSpareServe(tick, retirement)) return beginBackupSync(tick, retirement);
  // The deadline allows for a grace period of up to the default, so it grows by as much as the spare's is longer.
  const graceMs = graceOf(policy, activeGroupState(state), 'planned');
  const deadlineMs = policy.spareDeadlineMs + graceMs - Math.min(policy.startupGraceMs, DEFAULT_POLICY.startupGraceMs);
  if (observation.nowMs >= retirement.phaseSinceMs + deadlineMs) return enterPhase(tick, retirement, 'undo');
  return isOut || retirement.isAsked
    ? idlePlan(tick, state)
    : planAction(tick, state, retirement, { kind: 'enterStandby', target: targetOf(retirement) });
};

/** Whether a new member has joined and gets traffic, and the cluster has quorum without the member that is being replaced. */
const doesSpareServe = (
  tick: PlanContext,
  { instanceId: leaving, veterans, awaitsCheck }: GracefulReplacement,
): boolean =>
  awaitsCheck !== true &&
  activeGroupState(tick.state).seats.some(
    ({ instanceId }) =>
      instanceId !== null &&
      !veterans.includes(instanceId) &&
      tick.cluster.core.includes(instanceId) &&
      tick.facts.members.get(instanceId)?.serving.traffic === 'yes',
  ) &&
  tick.nodes.some(({ instanceId, facts }) => instanceId === leaving && blocksQuorumLoss(tick, facts).length === 0);

/** Enters the `safe` phase. The spare's backups must be in sync before the member is stopped. */
const beginBackupSync = (tick: PlanContext, retirement: GracefulReplacement): PlanAndState =>
  enterPhase({ ...tick, state: withResync(tick.state, tick.observation.nowMs) }, retirement, 'safe');

const waitForBackups = (tick: PlanContext, retirement: GracefulReplacement): PlanAndState => {
  const { policy, state, observation } = tick;
  return isBackupWaitOver(policy, activeGroupState(state), retirement.phaseSinceMs, observation.nowMs)
    ? enterPhase(tick, retirement, 'drain')
    : idlePlan(tick, state);
};

/** The final check of a member that is replaced for its application. A few more passes call the replacement off. */
const mayBeRecovering = ({ state, facts }: PlanContext, { instanceId }: GracefulReplacement): boolean => {
  const { step, isStuck } = applicationRemediesOf(state).find(isSame({ instanceId })) ?? {};
  return step === 'spare' && isStuck !== true && certainlyServes(facts.members.get(instanceId));
};

const drain = (tick: PlanContext, retirement: GracefulReplacement, instance: Instance): PlanAndState => {
  const { policy, state, observation } = tick;
  const isLate = observation.nowMs >= retirement.phaseSinceMs + policy.drainMs;
  if ((!isLate && !isDrained(instance)) || mayBeRecovering(tick, retirement)) return idlePlan(tick, state);
  // The safety rules are checked before entering the `stop` phase, so that its deadline does not run while the stop is
  // blocked.
  const { instanceId, orderId } = retirement;
  const isCommanded = orderId !== null;
  const holds = blocksFor(tick, { kind: 'stop', purpose: 'replacement', instanceId, isCommanded });
  return holds.length > 0 ? blockedPlan(tick, state, holds) : enterPhase(tick, retirement, 'stop');
};

/**
 * Stops the member gracefully. If that fails or times out, the member is killed. If it succeeds, the eviction only has
 * to replace the instance.
 */
const stop = (tick: PlanContext, retirement: GracefulReplacement): PlanAndState => {
  const { state, nodes } = tick;
  const { instanceId, orderId, commandId, fence, isAsked } = retirement;
  const node = nodes.find(isSame(retirement));
  const how = { begunBy: 'retirement', orderId } as const;
  if (node !== undefined && (node.condition === 'Dead' || commandResult(tick, commandId)?.status === 'succeeded'))
    return beginEvictionAfterStop(tick, node, how);
  if (node !== undefined && ['failed', 'overdue'].includes(stopStatusOf(tick, retirement))) {
    const holds = blocksFor(tick, { kind: 'kill', purpose: 'replacement', instanceId });
    return holds.length > 0
      ? blockedPlan(tick, state, holds)
      : beginEviction(tick, node, { ...how, ...stopFailureOf(tick, commandId) });
  }
  return isAsked ? idlePlan(tick, state) : planAction(tick, state, retirement, stopAction(tick, retirement, fence));
};

const GIVEN_UP =
  'given up: no spare took its place in time, or its instance has gone, is kept, or was put back in service';

/** Rolls the replacement back, but only with an inventory that was read after the rollback began. */
const rollBack = (tick: PlanContext, retirement: GracefulReplacement, inventory: Inventory): PlanAndState => {
  const { policy, state, observation } = tick;
  const { nowMs } = observation;
  if (inventory.readAtMs <= retirement.phaseSinceMs) return idlePlan(tick, state);
  const instance = instanceIn(observation, retirement.instanceId);
  if (instance !== undefined && isInOwnStandby(instance)) return returnToService(tick, retirement, instance);
  if (retirement.isAsked && inventory.desired > retirement.desired) {
    return restoreSize(tick, retirement, inventory);
  }
  const retireAfterMs = nowMs + policy.retireBackoffMs;
  const end = { status: 'refused', detail: GIVEN_UP, atMs: nowMs } as const;
  const orders = withCommandResult(state.orders, retirement.orderId, end);
  return idlePlan(tick, { ...state, orders, retirement: null, retireAfterMs });
};

const returnToService = (tick: PlanContext, retirement: GracefulReplacement, instance: Instance): PlanAndState => {
  const { state, observation } = tick;
  const target = targetOf(retirement);
  // An instance that is no longer running is replaced explicitly. Auto Scaling does not check the health of instances
  // in Standby, and would keep it forever.
  if (!isRunning(instance)) {
    return planAction(tick, state, retirement, { kind: 'replace', target, shrink: false });
  }
  // The spare has joined after all: it came late, or the call to exit Standby was rejected.
  const isWanted = instance.kept === undefined && !retirement.isAsked;
  if (isWanted && doesSpareServe(tick, retirement)) return beginBackupSync(tick, retirement);
  if (!isDrained(instance) || !observation.inventory.ok) return idlePlan(tick, state);
  const { desired } = retirement.isAsked ? retirement : observation.inventory.value;
  return planAction(tick, state, { ...retirement, desired, isAsked: true }, { kind: 'exitStandby', target });
};

/**
 * Restores the group's size. The spare is terminated by instance id: given only a lower desired capacity, Auto Scaling
 * would choose the instance itself, and might choose a healthy member.
 */
const restoreSize = (tick: PlanContext, retirement: GracefulReplacement, inventory: Inventory): PlanAndState => {
  const { state, cluster } = tick;
  const { desired, veterans } = retirement;
  const others = inventory.instances.filter((each) => !isLeaving(each));
  const [spare] = others
    .filter(({ instanceId }) => !veterans.includes(instanceId))
    .sort((a, b) => Number(cluster.core.includes(a.instanceId)) - Number(cluster.core.includes(b.instanceId)));
  if (spare !== undefined && others.length > desired) {
    const { instanceId } = spare;
    const holds = blocksFor(tick, { kind: 'replace', purpose: 'replacement', instanceId });
    // A terminated spare leaves the cluster only after its drain, when a restart may have taken the other copy away.
    const awaitsRestarts = areRestartsPending(state) || holds.some(({ code }) => code === 'syncing');
    if (retirement.awaitsCheck === true && awaitsRestarts) return idlePlan(tick, state);
    if (holds.length > 0) return blockedPlan(tick, state, holds);
    return planAction(tick, withNode(state, instanceId, { isDismissed: true }), retirement, {
      kind: 'replace',
      target: targetOf(spare),
      shrink: true,
    });
  }
  return planAction(tick, state, retirement, {
    kind: 'resize',
    target: targetOf(retirement),
    desired,
  });
};

const enterPhase = (
  tick: PlanContext,
  retirement: GracefulReplacement,
  phase: GracefulReplacement['phase'],
): PlanAndState => {
  const { state } = tick;
  const phaseSinceMs = tick.observation.nowMs;
  const next = { ...retirement, phase, phaseSinceMs, isAsked: false, commandId: null };
  return idlePlan(tick, { ...state, retirement: next });
};

const planAction = (tick: PlanContext, state: State, retirement: GracefulReplacement, each: Action): PlanAndState => {
  const reason = `replace ${retirement.instanceId} gracefully (${retirement.because})`;
  return actionPlan(tick, { ...state, retirement }, [each], reason);
};

/** Records the outcome of a call. Every call of a graceful replacement is safe to repeat. */
export const withReplacementOutcome = (
  retirement: GracefulReplacement,
  { kind, outcome, commandId }: ActionOutcome,
): GracefulReplacement => {
  if (kind === 'stop') {
    const isAsked = outcome === 'done';
    return { ...retirement, isAsked, commandId };
  }
  if (kind === 'enterStandby') return { ...retirement, isAsked: outcome === 'done' };
  // The plan has already set `isAsked`, because the response may be lost. Only a definite rejection clears it.
  const isRefused = outcome === 'failed' || outcome === 'deferred';
  return kind === 'exitStandby' && isRefused ? { ...retirement, isAsked: false } : retirement;
};
