/**
 * Tracks members that are outside the cluster but not evicted yet: their process may be restarting, or the gate
 * protects them. They do the cluster no harm, so they are only deregistered from the load balancer, and registered
 * again when they have rejoined.
 */
import {
  type Act,
  type ActionOutcome,
  type MaintenanceActions,
  type Member,
  NOT_REGISTERED,
  type Tick,
} from '../acts.ts';
import { clusterHasQuorum, type Diagnosis, isEvictable } from '../diagnosis.ts';
import { isNewProcess } from '../judge/host-reports.ts';
import { instanceIn } from '../observation.ts';
import { isSame, targetOf } from '../observed/identity.ts';
import { isLeaving } from '../observed/inventory.ts';
import { blocksDestruction } from '../safety/gate.ts';
import { blocksQuorumLoss } from '../safety/quorum.ts';
import { blocksDeregistration } from '../safety/rules.ts';
import { activeGroupState, evictionsOf, hostOf, type State } from '../state.ts';
import type { DeregisteredMember } from '../stored/reversible-changes.ts';

/** Adds a record for each member that is newly outside the cluster, and updates the records from the host reports. */
export const trackRestarts = (tick: Tick): Tick => {
  const { state, nodes } = tick;
  const added = nodes
    .filter((node) => ![...evictionsOf(state), ...state.aside].some(isSame(node)))
    .filter(({ instanceId }) => state.retirement?.instanceId !== instanceId)
    .filter(
      (node) =>
        isOutsideCluster(tick, node) && blocksDeregistration(tick, node.instanceId).length === 0,
    )
    .map((node) => restartRecordOf(tick, node));
  const known = state.aside.map((aside) => {
    const node = nodes.find(isSame(aside));
    return node?.suspicion == null ? aside : { ...aside, ...fromHostRecord(tick, node) };
  });
  return { ...tick, state: { ...state, aside: [...known, ...added] } };
};

export const restartRecordOf = (tick: Tick, node: Member): DeregisteredMember => ({
  ...targetOf(node),
  failingSinceMs: node.suspicion?.sinceMs ?? tick.observation.nowMs,
  isOut: false,
  ...fromHostRecord(tick, node),
});

const fromHostRecord = (
  tick: Tick,
  node: Member,
): Pick<
  DeregisteredMember,
  'untilMs' | 'askedAtMs' | 'commandId' | 'service' | 'isStartedAgain'
> => {
  const { outage, report } = hostOf(tick.state, node.instanceId) ?? {};
  return {
    untilMs: node.facts.graceEndMs,
    askedAtMs: report?.askedAtMs ?? 0,
    commandId: null,
    service: report?.service ?? null,
    isStartedAgain: outage !== undefined && isNewProcess(outage, report),
  };
};

/**
 * Whether the member is past its tolerance and is either `Dead`, or an `Island` that the gate protects. A new member
 * that never started is replaced instead, once the gate allows it.
 */
const isOutsideCluster = (tick: Tick, node: Member): boolean => {
  const { instanceId, condition } = node;
  const instance = instanceIn(tick.observation, instanceId);
  if (!isEvictable(node, tick.observation.nowMs) || instance?.ec2State !== 'running') return false;
  if (isLeaving(instance) || (condition !== 'Dead' && condition !== 'Island')) return false;
  // Without quorum, the island may be the real cluster.
  if (condition === 'Island' && blocksQuorumLoss(tick, node.facts).length > 0) return false;
  const hasWorked = activeGroupState(tick.state).nodes[instanceId]?.hasWorked === true;
  return (condition === 'Dead' && hasWorked) || blocksDestruction(tick, instanceId).length > 0;
};

/**
 * Whether the member is within its startup grace period, which is not reported as a block. The exception is a stopped
 * member once quorum is lost.
 */
export const isInStartupGrace = (tick: Tick, node: Member): boolean => {
  const [block] = node.isResponsive === true ? [] : blocksDestruction(tick, node.instanceId);
  if (block === undefined || tick.holds.length > 0) return false;
  const isInGrace = tick.observation.nowMs < node.facts.graceEndMs;
  return isInGrace && (block.rail === 'I15' || tick.facts.cluster.canServe);
};

/** Deregisters the tracked members, and registers them again when they have recovered. */
export const updateRegistrations = (
  tick: Tick,
  state: State,
): MaintenanceActions & Pick<State, 'aside'> => {
  const isBlocked = tick.holds.length > 0;
  const kept = state.aside
    .filter((aside) => !isRecordObsolete(tick, state, aside))
    .map((aside) =>
      isBlocked || evictionsOf(state).some(isSame(aside))
        ? { aside, acts: [] }
        : updateRegistration(tick, aside),
    );
  const acts = kept.flatMap((each) => each.acts);
  const isBack = acts.some(({ kind }) => kind === 'register');
  const reason = isBack ? 'it has recovered' : 'it has left the cluster and may be restarting';
  return { aside: kept.flatMap(({ aside }) => aside ?? []), acts, reason };
};

/**
 * Whether the record can be dropped without registering the member again: it is being evicted, or its instance is
 * leaving. An instance that is only missing from the inventory may come back.
 */
const isRecordObsolete = (
  { observation }: Tick,
  state: State,
  aside: DeregisteredMember,
): boolean => {
  const { inventory, nowMs } = observation;
  const instance = instanceIn(observation, aside.instanceId);
  return (
    (evictionsOf(state).find(isSame(aside))?.confirmedAtMs ?? null) !== null ||
    (instance !== undefined && isLeaving(instance)) ||
    (inventory.ok && instance === undefined && nowMs - aside.untilMs > EC2_RETENTION_MS)
  );
};

/** EC2 lists a terminated instance for about an hour, so an instance that has been missing for longer is gone. */
const EC2_RETENTION_MS = 3_600_000;

interface RegistrationUpdate {
  readonly aside: DeregisteredMember | null;
  readonly acts: readonly Act[];
}

/**
 * There is a healthy cluster, and it does not list the member. Without quorum the listing must have lasted, because an
 * island looks like the cluster whenever the others miss a probe.
 */
export const isUnlisted = (
  { policy, state, cluster, observation }: Tick,
  { instanceId }: Diagnosis,
): boolean => {
  const sinceMs = activeGroupState(state).nodes[instanceId]?.listedSinceMs;
  if (cluster.core.length === 0 || sinceMs === undefined) return false;
  if (sinceMs === null) return true;
  return !clusterHasQuorum(cluster) && observation.nowMs - sinceMs < policy.faultToleranceMs;
};

const updateRegistration = (tick: Tick, aside: DeregisteredMember): RegistrationUpdate => {
  const { nodes } = tick;
  const { instanceId, isOut } = aside;
  const target = targetOf(aside);
  const node = nodes.find((each) => each.instanceId === instanceId);
  if (node === undefined) return { aside, acts: [] };
  // A member that responds but has not joined has no sessions or stale ones, so it must not get requests.
  const isBack =
    node.suspicion === null && node.condition !== 'Starting' && !isUnlisted(tick, node);
  const isOurs = aside.wasOut !== true && (isOut || aside.deregistrations !== undefined);
  if (isBack && !isOurs) return { aside: null, acts: [] };
  if (isBack) return { aside, acts: [{ kind: 'register', target }] };
  // Without quorum the load balancer's health check is needed as evidence, and deregistering would lose it.
  if (isOut || !isOutsideCluster(tick, node) || !tick.facts.cluster.canServe)
    return { aside, acts: [] };
  const deregistrations = (aside.deregistrations ?? 0) + 1;
  return { aside: { ...aside, deregistrations }, acts: [{ kind: 'deregister', target }] };
};

/** Applies the outcomes of the register and deregister calls to the records. */
export const restartRecordsAfter = (
  asides: readonly DeregisteredMember[],
  outcomes: readonly ActionOutcome[],
): readonly DeregisteredMember[] =>
  asides.flatMap((aside) => {
    const own = outcomes.filter(isSame(aside));
    if (own.some(isRegisterSettled)) return [];
    const isOut = aside.isOut || own.some((each) => each.kind === 'deregister' && isCertain(each));
    // Only the first call shows who deregistered it: a retry may see the effect of a call whose response was lost.
    const isFirst = !aside.isOut && aside.deregistrations === 1;
    const wasOut = isFirst && own.some(({ detail }) => detail === NOT_REGISTERED);
    return [{ ...aside, isOut, ...(wasOut && { wasOut }) }];
  });

/** Whether a register call succeeded or failed permanently. A call that was lost or throttled is retried. */
export const isRegisterSettled = (outcome: ActionOutcome): boolean =>
  outcome.kind === 'register' && isCertain(outcome);

const isCertain = ({ outcome }: ActionOutcome): boolean =>
  outcome !== 'deferred' && outcome !== 'unknown';
