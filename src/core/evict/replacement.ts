/**
 * Rung 0: a member that still works is replaced in good order.
 *
 *   spare -> (works in the core) -> safe -> (all copies made) -> drain -> (calls answered) -> stop -> (out of every list) -> ladder, rung 4
 *     | no spare in time, or the instance is gone
 *     '--> undo: back in service, with the group at the size that it had
 *
 * The member is put in standby in its group, so Auto Scaling sends it no calls and launches a spare into its zone, and the desired
 * capacity never changes. A higher desired capacity would get a spare in any zone, and Auto Scaling would later terminate a healthy
 * member elsewhere to fill the empty zone (docs/adr/0007). None of this is urgent: sick members are evicted first.
 */
import {
  type Act,
  type ActOutcome,
  acting,
  type Hold,
  holding,
  type Planned,
  type Tick,
  watching,
} from '../acts.ts';
import { mayBeLoad } from '../judge/memory.ts';
import {
  type Instance,
  type InstanceId,
  type Inventory,
  instanceIn,
  isDrained,
  isLeaving,
  isSame,
  isStandingBy,
  targetOf,
} from '../observation.ts';
import { blocksDestruction } from '../safety/gate.ts';
import { blocksReplacement, blocksSharedInstance } from '../safety/operator-intent.ts';
import { blocksQuorumLoss } from '../safety/quorum.ts';
import { blocksEviction } from '../safety/rules.ts';
import {
  activeSide,
  type Diagnosis,
  type Retirement,
  type State,
  withEnd,
  withSide,
} from '../state.ts';
import { beginEviction, takeOver } from './eviction.ts';
import { isFinishing } from './finishing.ts';

/** Goes on with the replacement under way, or begins the next one while all is well. */
export const planReplacement = (tick: Tick): Planned => {
  const { state, cluster, observation } = tick;
  if (state.retirement !== null) return planRetirement(tick, state.retirement);
  const node = nextToRetire(tick);
  const isTime =
    observation.nowMs >= state.retireAfterMs &&
    cluster.condition === 'Quorate' &&
    state.evictions.length === 0;
  if (node === null || !isTime) return watching(tick, state);
  const holds = holdsRetirement(tick, node.instanceId);
  return holds.length > 0
    ? holding(tick, state, holds)
    : beginRetirement(tick, node, {
        because: node.because.replace('responds, but ', ''),
        orderId: null,
      });
};

/** The node that AWS will take first, or whose memory is full first. */
const nextToRetire = ({ state, nodes, observation }: Tick): Diagnosis | null => {
  const short = nodes.filter(({ shortage }) => shortage !== undefined);
  const isEach = short.some(({ shortage }) => shortage?.isShared === true);
  const filling = isEach ? nodes.length : short.length;
  const dueAtMs = ({ instanceId, shortage }: Diagnosis): number => {
    const { impairments = [], kept } = instanceIn(observation, instanceId) ?? {};
    // One that is kept, or not alone on its instance, holds up no other.
    if (kept !== undefined || blocksSharedInstance(state, instanceId).length > 0) {
      return Number.MAX_SAFE_INTEGER;
    }
    return Math.min(
      observation.nowMs + (shortage?.inMs ?? Infinity) - filling * ONE_BY_ONE_MS,
      ...impairments.map((each) => each.atMs ?? 0),
    );
  };
  const isSpared = ({ instanceId, shortage }: Diagnosis): boolean => {
    const member = activeSide(state).nodes[instanceId];
    const isSharedHeap = shortage?.of === 'heap' && shortage.isShared === true;
    return isSharedHeap && member !== undefined && mayBeLoad(member, observation.nowMs);
  };
  const [first] = nodes
    .filter(({ condition, suspicion }) => condition === 'Impaired' && suspicion === null)
    // What AWS has announced is certain, whenever it comes; memory may yet level off.
    .filter((node) => node.shortage === undefined || dueAtMs(node) <= observation.nowMs)
    .filter((node) => !isSpared(node))
    .sort((a, b) => dueAtMs(a) - dueAtMs(b));
  return first ?? null;
};

/** Members that fill alike are replaced one after the other. The budget of a fleet (I9) lets 20 min pass between them. */
const ONE_BY_ONE_MS = 1_800_000;

/** Every rail that holds the retirement of a node now. */
export const holdsRetirement = (
  tick: Tick,
  instanceId: InstanceId,
  isOrdered = false,
): readonly Hold[] => [
  ...blocksEviction(tick, instanceId, { isOrdered, hasSpare: true }),
  ...blocksReplacement(tick, instanceId),
  ...blocksSharedInstance(tick.state, instanceId),
];

export const beginRetirement = (
  tick: Tick,
  { instanceId, address }: Diagnosis,
  { because, orderId }: Pick<Retirement, 'because' | 'orderId'>,
): Planned => {
  const { state, observation } = tick;
  const { inventory, nowMs } = observation;
  if (!inventory.ok) return watching(tick, state);
  const retirement: Retirement = {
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
  };
  const next = { ...state, fence: retirement.fence };
  return act(tick, next, retirement, { kind: 'enterStandby', target: targetOf(retirement) });
};

const planRetirement = (tick: Tick, retirement: Retirement): Planned => {
  const { state, nodes, observation } = tick;
  // It has left the cluster; its eviction waits for the instance, and ends both.
  if (isFinishing(tick, retirement) || !observation.inventory.ok) return watching(tick, state);
  const { holds } = tick;
  if (holds.length > 0) return holding(tick, state, holds);
  const instance = instanceIn(observation, retirement.instanceId);
  // One reading may leave it out by mistake. Only this replacement would ever put it back into service.
  const known = activeSide(state).nodes[retirement.instanceId];
  const isMissing = instance === undefined && known !== undefined && known.condition !== 'Ghost';
  if (isMissing) return watching(tick, state);
  if (retirement.phase === 'undo') return undo(tick, retirement, observation.inventory.value);
  if (instance?.ec2State !== 'running') return turn(tick, retirement, 'undo');
  // A person put it back in service, and users' calls with it.
  const isTakenBack = ['safe', 'drain'].includes(retirement.phase) && !isStandingBy(instance);
  const isStopping = retirement.phase === 'stop' && retirement.isAsked;
  const isKept = instance.kept !== undefined && !isStopping;
  if (isTakenBack || isKept) return turn(tick, retirement, 'undo');
  const node = nodes.find(isSame(retirement));
  // A suspected member is waited for: it recovers, or it is evicted.
  const isSuspect = node !== undefined && node.suspicion !== null && retirement.phase !== 'stop';
  if (isSuspect) return watching(tick, state);
  switch (retirement.phase) {
    case 'spare':
      return getSpare(tick, retirement, instance);
    case 'safe':
      return waitUntilSafe(tick, retirement);
    case 'drain':
      return drain(tick, retirement, instance);
    case 'stop':
      return stop(tick, retirement);
  }
};

const getSpare = (tick: Tick, retirement: Retirement, instance: Instance): Planned => {
  const { policy, state, observation } = tick;
  const isOut = isStandingBy(instance);
  if (isOut && isSpareAtWork(tick, retirement)) return makeSafe(tick, retirement);
  if (observation.nowMs >= retirement.phaseSinceMs + policy.spareDeadlineMs)
    return turn(tick, retirement, 'undo');
  return isOut || retirement.isAsked
    ? watching(tick, state)
    : act(tick, state, retirement, { kind: 'enterStandby', target: targetOf(retirement) });
};

/** Without the member that goes the others have their majority. */
const isSpareAtWork = (tick: Tick, { instanceId: leaving, veterans }: Retirement): boolean =>
  activeSide(tick.state).seats.some(
    ({ instanceId }) =>
      instanceId !== null &&
      !veterans.includes(instanceId) &&
      tick.cluster.core.includes(instanceId),
  ) && blocksQuorumLoss(tick, leaving).length === 0;

/** Making the spare's copies is what has to be over before the next one goes. */
const makeSafe = (tick: Tick, retirement: Retirement): Planned => {
  const { state, observation } = tick;
  const resync = { sinceMs: observation.nowMs, safeRounds: 0 };
  return turn({ ...tick, state: withSide(state, state.active, { resync }) }, retirement, 'safe');
};

const waitUntilSafe = (tick: Tick, retirement: Retirement): Planned => {
  const { policy, state, observation } = tick;
  const isLate = observation.nowMs >= retirement.phaseSinceMs + policy.safetyDeadlineMs;
  if (activeSide(state).resync === null || (isLate && policy.prefer === 'mitigation')) {
    return turn(tick, retirement, 'drain');
  }
  return watching(tick, state);
};

const drain = (tick: Tick, retirement: Retirement, instance: Instance): Planned => {
  const { policy, state, observation } = tick;
  const isLate = observation.nowMs >= retirement.phaseSinceMs + policy.drainMs;
  return isLate || isDrained(instance) ? turn(tick, retirement, 'stop') : watching(tick, state);
};

/** A stop that fails or takes too long becomes a kill; one that succeeds leaves the ladder only the instance to replace. */
const stop = (tick: Tick, retirement: Retirement): Planned => {
  const { policy, state, nodes, observation } = tick;
  const { nowMs, commands } = observation;
  const node = nodes.find(isSame(retirement));
  const result = commands.find(({ commandId }) => commandId === retirement.commandId);
  const isOut = node?.condition === 'Dead' || result?.status === 'succeeded';
  const isOver =
    result?.status === 'failed' ||
    nowMs >= retirement.phaseSinceMs + policy.stopDeadlineMs + STOP_MARGIN_MS;
  if (node !== undefined && (isOut || isOver)) {
    const { orderId } = retirement;
    const how = { begunBy: 'retirement', orderId } as const;
    if (isOut) return takeOver(tick, node, how);
    const holds = blocksDestruction(tick, node.instanceId);
    return holds.length > 0 ? holding(tick, state, holds) : beginEviction(tick, node, how);
  }
  if (retirement.isAsked) return watching(tick, state);
  return act(tick, state, retirement, {
    kind: 'stop',
    target: targetOf(retirement),
    fence: retirement.fence,
    notAfterMs: nowMs + STOP_ORDER_MS,
    stopMs: policy.stopDeadlineMs,
  });
};

/** SSM dispatches and reports in 3 s; a busy host takes longer. */
const STOP_MARGIN_MS = 10_000;
const STOP_ORDER_MS = 15_000;

const GIVEN_UP =
  'given up: no spare took its place in time, or its instance has gone, is kept, or was put back in service';

/** Nothing is undone on the basis of a reading that may be older than the last change. */
const undo = (tick: Tick, retirement: Retirement, inventory: Inventory): Planned => {
  const { policy, state, observation } = tick;
  const { nowMs } = observation;
  if (inventory.readAtMs <= retirement.phaseSinceMs) return watching(tick, state);
  const instance = instanceIn(observation, retirement.instanceId);
  if (instance !== undefined && isStandingBy(instance)) return putBack(tick, retirement, instance);
  if (retirement.isAsked && inventory.desired > retirement.desired) {
    return restoreSize(tick, retirement, inventory);
  }
  const retireAfterMs = nowMs + policy.retireBackoffMs;
  const end = { status: 'refused', detail: GIVEN_UP, atMs: nowMs } as const;
  const orders = withEnd(state.orders, retirement.orderId, end);
  return watching(tick, { ...state, orders, retirement: null, retireAfterMs });
};

const putBack = (tick: Tick, retirement: Retirement, instance: Instance): Planned => {
  const { state, observation } = tick;
  const target = targetOf(retirement);
  // Auto Scaling does not check the health of instances in standby, and would keep this one for ever.
  if (instance.ec2State !== 'running') {
    return act(tick, state, retirement, { kind: 'replace', target, shrink: false });
  }
  // It came late, or the way back was refused.
  if (!retirement.isAsked && isSpareAtWork(tick, retirement)) return makeSafe(tick, retirement);
  if (!isDrained(instance) || !observation.inventory.ok) return watching(tick, state);
  const { desired } = retirement.isAsked ? retirement : observation.inventory.value;
  return act(
    tick,
    state,
    { ...retirement, desired, isAsked: true },
    { kind: 'exitStandby', target },
  );
};

/**
 * Restores the group's size. The spare is terminated by name: with a lower desired capacity Auto Scaling would choose the instance, and
 * might choose a healthy member.
 */
const restoreSize = (tick: Tick, retirement: Retirement, inventory: Inventory): Planned => {
  const { state, cluster } = tick;
  const { desired, veterans } = retirement;
  const others = inventory.instances.filter((each) => !isLeaving(each));
  const [spare] = others
    .filter(({ instanceId }) => !veterans.includes(instanceId))
    .sort(
      (a, b) =>
        Number(cluster.core.includes(a.instanceId)) - Number(cluster.core.includes(b.instanceId)),
    );
  if (spare !== undefined && others.length > desired) {
    const isMember = tick.nodes.find(isSame(spare))?.isResponsive === true;
    const holds = isMember ? blocksDestruction(tick, spare.instanceId) : [];
    if (holds.length > 0) return holding(tick, state, holds);
    return act(tick, state, retirement, { kind: 'replace', target: targetOf(spare), shrink: true });
  }
  return act(tick, state, retirement, { kind: 'resize', target: targetOf(retirement), desired });
};

const turn = (tick: Tick, retirement: Retirement, phase: Retirement['phase']): Planned => {
  const { state } = tick;
  const phaseSinceMs = tick.observation.nowMs;
  const next = { ...retirement, phase, phaseSinceMs, isAsked: false, commandId: null };
  return watching(tick, { ...state, retirement: next });
};

const act = (tick: Tick, state: State, retirement: Retirement, each: Act): Planned => {
  const reason = `replace ${retirement.instanceId} gracefully (${retirement.because})`;
  return acting(tick, { ...state, retirement }, [each], reason);
};

/** Everything of a retirement may be asked for twice. */
export const withRetirementOutcome = (
  retirement: Retirement,
  { kind, outcome, commandId }: ActOutcome,
): Retirement => {
  if (kind === 'stop') {
    const isAsked = outcome === 'done';
    return { ...retirement, isAsked, commandId };
  }
  if (kind === 'enterStandby') return { ...retirement, isAsked: outcome === 'done' };
  // Asked for by the plan's record already, because a reply may be lost: only a certain no takes it back.
  const isRefused = outcome === 'failed' || outcome === 'deferred';
  return kind === 'exitStandby' && isRefused ? { ...retirement, isAsked: false } : retirement;
};
