/**
 * Accepts or refuses operators' commands (`orders` in the fleet's state row). Each request id is decided once, and its
 * result is stored. A command passes the same safety rules as an automatic action, with four exceptions: it skips the
 * failure tolerance, the final check of the member, the gate for destructive actions (safety/gate.ts) and the
 * rate limits.
 */

import { killStateOf, replacementOf } from './facts/operation.ts';
import { begin, chooseRecoveryPath, force, type RecoveryPath, requiredSize } from './failover/begin.ts';
import { beginRetiringGroup, blocksRetiringGroup } from './failover/retained.ts';
import { abort, blocksAbort } from './failover/transitions.ts';
import { hasTrafficLeft } from './group-by-tag.ts';
import {
  blockedBy,
  blockedUnlessEvicted,
  idlePlan,
  inapplicable,
  type PlanAndState,
  type PlanContext,
  reasonWithCommand,
  type SafetyBlock,
  withoutOverride,
} from './model/actions.ts';
import { clusterHasQuorum, type Diagnosis } from './model/diagnosis.ts';
import { inFlightOf, withEviction } from './model/evictions.ts';
import { instanceIn } from './model/observation.ts';
import type { OperatorCommand } from './model/observed/commands.ts';
import { type InstanceId, isSame } from './model/observed/identity.ts';
import { isDetached } from './model/observed/inventory.ts';
import { inPhase, quarantineOf, withQuarantine } from './model/quarantines.ts';
import { describeOversize, OVERSIZE_REMEDY } from './model/size-limits.ts';
import { activeGroupState, type OperatorCommandRecord, type State, withCommandResult } from './model/state.ts';
import { beginEviction } from './remediation/operations/eviction.ts';
import { beginGracefulReplacement, blocksGracefulReplacement } from './remediation/operations/replacement.ts';
import { beginPlannedRestart, isHostFit } from './remediation/operations/restart-begin.ts';
import { blocksQuarantineCommand } from './remediation/quarantine/ending.ts';
import { blocksDestruction } from './safety/gate.ts';
import { describeBlock, ruleName, ruleOf, willPass } from './safety/names.ts';
import { blocksWhileBusy } from './safety/one-at-a-time.ts';
import { blocksFor } from './safety/permit.ts';

/** How many results are kept to answer repeated requests. */
const RESULTS_MAX = 20;
/**
 * How long after it was given a command may wait for a temporary safety block to clear, before it is refused. Probers
 * may recover in the next tick, for example, and after a gap in observation members count as healthy again after one
 * tolerance. The value is below the 25 s for which the caller waits for a result.
 */
const TRANSIENT_BLOCK_WAIT_MS = 20_000;

/** An undecided command is refused at this age. Its caller timed out long ago, and may no longer want it. */
const STALE_MS = 60_000;
const STALE = `${ruleName('I2')}: the command is too old to run: try again with a new request id`;

const REPLACED = blockedBy(
  'I1',
  'another group receives the traffic, and an action in the previous one has not ended: try again when that is done',
);

type Command = Pick<OperatorCommand, 'kind' | 'instanceId' | 'onlyIfHealthy'>;

/**
 * Why the command would be refused now; empty: it would be accepted. Whatever suggests a command asks here.
 * @param way for a failover or a switchover, the recovery path to assume
 */
export const blocksCommand = (tick: PlanContext, command: Command, way?: RecoveryPath): readonly SafetyBlock[] => {
  const { state, observation } = tick;
  const { kind, instanceId } = command;
  if (kind === 'abort') return blocksAbort(state.failover);
  if (hasTrafficLeft(observation.inventory)) return [REPLACED];
  if (instanceId !== null) return blocksMemberCommand(tick, command, instanceId);
  if (kind !== 'retire') return blocksFleetCommand(tick, kind === 'move' ? kind : 'failover', way);
  const busy = blocksWhileBusy(state, kind, null);
  return busy.length > 0 ? busy : blocksRetiringGroup(tick);
};

/** Decides the oldest undecided command. Returns `null` if there is none, or if it waits for a block to clear. */
export const decideOperatorCommand = (tick: PlanContext): PlanAndState | null => {
  const { state, observation } = tick;
  const order = observation.orders.find(({ id }) => state.orders.every((each) => each.id !== id));
  if (order === undefined) return null;
  if (observation.nowMs - order.atMs > STALE_MS) return refused(tick, order, STALE);
  const holds = blocksCommand(tick, order);
  if (holds.length > 0) return awaitsBlocks(tick, order, holds) ? null : refusedBy(tick, order, holds);
  if (order.kind === 'retire') return beginRetiringGroup(accepted(tick, order, 'retire'), order.id);
  if (order.kind === 'abort' && state.failover !== null) {
    const done = withRecord(tick, order, { status: 'done', detail: 'it is being rolled back' });
    return abort({ ...tick, state: done }, state.failover, `${order.by}: ${order.reason}`);
  }
  return order.instanceId === null ? beginFailover(tick, order) : beginOnMember(tick, order, order.instanceId);
};

const beginOnMember = (tick: PlanContext, order: OperatorCommand, instanceId: InstanceId): PlanAndState => {
  const { state, nodes, observation } = tick;
  const node = nodes.find(isSame({ instanceId }));
  const orderId = order.id;
  const quarantine = quarantineOf(state, instanceId);
  if (quarantine !== undefined) {
    const ending = inPhase(
      { ...quarantine, orderId },
      order.kind === 'release' ? 'release' : 'kill',
      observation.nowMs,
    );
    const next = withQuarantine(accepted(tick, order, order.kind).state, ending);
    const replaced = { status: 'refused', detail: 'a later command has ended it', atMs: observation.nowMs } as const;
    return idlePlan(tick, { ...next, orders: withCommandResult(next.orders, quarantine.orderId, replaced) });
  }
  if (node === undefined) return refused(tick, order, `${instanceId} is not a member of the fleet`);
  const next = accepted(tick, order, order.kind);
  const eviction = state.evictions.find(isSame(node));
  // An eviction that the gate (safety/gate.ts) has blocked continues, because a command overrides the gate.
  if (eviction !== undefined)
    return idlePlan(next, withEviction(next.state, { ...eviction, begunBy: 'order', orderId }));
  if (order.kind === 'evict' || !canStopGracefully(node))
    return beginEviction(next, node, {
      begunBy: 'order',
      orderId,
      ...(order.kind === 'restart' && { isRestart: true }),
    });
  return order.kind === 'restart'
    ? beginPlannedRestart(next, node, orderId)
    : beginGracefulReplacement(next, node, { because: reasonOf(order), orderId });
};

/** Whether the command waits, because its blocks may clear before its caller gives up. */
const awaitsBlocks = ({ observation }: PlanContext, order: OperatorCommand, holds: readonly SafetyBlock[]): boolean => {
  const lateAtMs = order.atMs + TRANSIENT_BLOCK_WAIT_MS;
  const isTransient =
    holds.some((block) => ruleOf(block).isDoubt) ||
    holds.every(({ untilMs }) => untilMs !== null && untilMs < lateAtMs);
  return isTransient && observation.nowMs < lateAtMs;
};

/**
 * Whether the command would be accepted now. The standby group is read only once a command needs it, so one that has
 * not been read is taken to be fit.
 */
export const wouldAccept = (tick: PlanContext, command: Command): boolean => {
  if (command.kind !== 'failover' && command.kind !== 'move') return blocksCommand(tick, command).length === 0;
  const way = chooseRecoveryPath(tick, 'order');
  const isUnread = way.against.length > 0 && way.against.every((block) => ruleOf(block).isDoubt);
  return blocksCommand(tick, command, isUnread ? { ...way, path: 'move', against: [] } : way).length === 0;
};

/** Takes from each block the command that would override it, if another rule would refuse that command. */
export const withAcceptedOverrides = (tick: PlanContext, blocks: readonly SafetyBlock[]): readonly SafetyBlock[] =>
  blocks.map((block) => {
    const { override, instanceId } = block;
    return override === undefined || wouldAccept(tick, { kind: override.name, instanceId })
      ? block
      : withoutOverride(block);
  });

const blocksFleetCommand = (
  tick: PlanContext,
  kind: 'failover' | 'move',
  way: RecoveryPath = chooseRecoveryPath(tick, 'order'),
): readonly SafetyBlock[] => {
  const busy = blocksWhileBusy(tick.state, kind, null);
  if (busy.length > 0) return [...tick.holds, ...busy];
  return [...tick.holds, ...(kind === 'move' ? blocksSwitchover(tick, way) : blocksNeedlessRebuild(tick, way))];
};

/** A rebuild ends when the cluster has quorum, so in such a cluster it would end before it had done anything. */
const blocksNeedlessRebuild = ({ state, cluster }: PlanContext, way: RecoveryPath): readonly SafetyBlock[] =>
  way.path === 'rebuild' && state.failover === null && clusterHasQuorum(cluster)
    ? [...(way.against.length > 0 ? way.against : [blockedBy('I3', NO_STANDBY)]), blockedBy('I3', HAS_QUORUM)]
    : [];

const HAS_QUORUM = 'a cluster that has quorum is not rebuilt: evict or replace its failed members instead';

/** Carries out `failover` and `move`. */
const beginFailover = (tick: PlanContext, order: OperatorCommand): PlanAndState | null => {
  const { state, observation } = tick;
  const way = chooseRecoveryPath(tick, 'order');
  // The command waits for the standby group and the routing to be read, because it would otherwise rebuild in place.
  const isUnread = way.against.some((block) => ruleOf(block).isDoubt);
  if (isUnread && observation.nowMs < order.atMs + TRANSIENT_BLOCK_WAIT_MS) return null;
  if (state.failover !== null) return force(accepted(tick, order, state.failover.path), state.failover, order.id);
  const isPlanned = order.kind === 'move';
  const begunBy = activeGroupState(state).loss === null ? 'order' : 'loss';
  const asked = { begunBy, isPlanned, isForced: !isPlanned, orderId: order.id } as const;
  const allowed = order.allowsEmptyMaps && { allowsEmptyMaps: order.allowsEmptyMaps };
  return begin(accepted(tick, order, way.path), { ...way, because: reasonOf(order) }, { ...asked, ...allowed });
};

/** A planned switchover needs a healthy cluster. It never falls back to a rebuild, which would lose the data. */
const blocksSwitchover = (
  { policy, state, cluster, observation }: PlanContext,
  way: RecoveryPath,
): readonly SafetyBlock[] => {
  const { condition } = cluster;
  if (condition !== 'Quorate') {
    return [blockedBy('I3', `a planned switchover needs a healthy cluster, this one is ${condition}`)];
  }
  if (!policy.sessions) return [blockedBy('I3', NO_SESSIONS)];
  const oversize = describeOversize(requiredSize(state, observation));
  if (oversize !== null) return [blockedBy('I3', `${oversize}: ${OVERSIZE_REMEDY}`)];
  if (way.path === 'move') return [];
  return way.against.length > 0 ? way.against : [blockedBy('I3', NO_STANDBY)];
};

const NO_SESSIONS = 'the fleets file names no session maps to replicate: all users would be logged out';
const NO_STANDBY = 'the fleets file names no standby group';

/** `replace` and `restart` are graceful for a member that can hand its data over. Any other member is killed. */
const canStopGracefully = ({ condition, suspicion }: Diagnosis): boolean =>
  suspicion === null && ['Healthy', 'Impaired', 'Severed'].includes(condition);

const blocksMemberCommand = (
  tick: PlanContext,
  { kind, onlyIfHealthy }: Command,
  instanceId: InstanceId,
): readonly SafetyBlock[] => {
  const { state, nodes } = tick;
  const quarantine = quarantineOf(state, instanceId);
  if (quarantine !== undefined) return blocksQuarantineCommand(tick, kind, quarantine);
  if (kind === 'release') return [inapplicable(`${instanceId} is not in quarantine`)];
  const node = nodes.find(isSame({ instanceId }));
  const blocksKill = (purpose: 'eviction' | 'nextStep'): readonly SafetyBlock[] =>
    blocksFor(tick, { kind: 'kill', purpose, instanceId, isCommanded: true });
  if (kind === 'evict' && state.failover === null && node !== undefined && awaitsOperator(tick, node))
    return blocksKill(state.evictions.find(isSame(node))?.confirmedAtMs != null ? 'nextStep' : 'eviction');
  const busy = blocksWhileBusy(state, kind === 'replace' || kind === 'restart' ? kind : 'evict', instanceId);
  if (busy.length > 0) return busy;
  if (node === undefined || kind === 'evict') return blocksKill('eviction');
  if (kind === 'restart' && onlyIfHealthy && !canStopGracefully(node))
    return [blockedBy('I5', `${instanceId} ${NOT_HEALTHY}`, instanceId)];
  if (kind === 'restart' && (node.condition === 'Island' || !isHostFit(tick, instanceId)))
    return [blockedUnlessEvicted('I5', NOT_RESTARTABLE, instanceId)];
  if (node.condition === 'Retiring')
    return [blockedUnlessEvicted('I5', `${instanceId} is shutting down, and may be handing its data over`, instanceId)];
  if (!canStopGracefully(node)) return blocksKill('eviction');
  return kind === 'restart'
    ? blocksFor(tick, { kind: 'stop', purpose: 'restart', instanceId })
    : blocksGracefulReplacement(tick, instanceId, true);
};

const NOT_HEALTHY = 'is not healthy, and the command restarts only a healthy member';
const NOT_RESTARTABLE = 'an island, or an instance that is impaired or leaving, can only be replaced';

/** Only an operator can take this member's removal further now. */
const awaitsOperator = (tick: PlanContext, node: Diagnosis): boolean => {
  const instance = instanceIn(tick.observation, node.instanceId);
  const eviction = tick.state.evictions.find(isSame(node));
  const isDetachedVictim = instance !== undefined && isDetached(instance) && eviction !== undefined;
  return isDetachedVictim || killStateOf(eviction, tick.observation) === 'quarantined' || isStoppedAtGate(tick, node);
};

/**
 * Whether the gate (safety/gate.ts) blocks a removal of this member that is due or has begun. In that case the
 * operator's `evict` is not refused as "busy", even if a graceful replacement is waiting for the member.
 */
const isStoppedAtGate = (tick: PlanContext, node: Diagnosis): boolean => {
  const isDue = node.suspicion !== null || replacementOf(tick.state, node.instanceId) === 'stopping';
  return (
    (tick.state.evictions.some(isSame(node)) || (isDue && inFlightOf(tick.state) === null)) &&
    blocksDestruction(tick, node.instanceId).length > 0
  );
};

const refusedBy = (tick: PlanContext, order: OperatorCommand, holds: readonly SafetyBlock[]): PlanAndState => {
  const passes = (block: SafetyBlock): boolean => willPass(block, tick.observation.nowMs);
  const detail = withAcceptedOverrides(tick, holds)
    .map((block) => describeBlock(passes(block) ? block : { ...block, reason: reasonWithCommand(block) }))
    .join('; ');
  if (!holds.every(passes)) return refused(tick, order, detail);
  const decided = { status: 'refused', detail: `${detail}. This passes by itself`, willPass: true } as const;
  return idlePlan(tick, withRecord(tick, order, decided));
};

const reasonOf = ({ by, reason }: OperatorCommand): string => `asked for by ${by}: ${reason}`;

const accepted = (tick: PlanContext, order: OperatorCommand, what: string): PlanContext => ({
  ...tick,
  state: withRecord(tick, order, { status: 'accepted', detail: `${what} begun` }),
});

const refused = (tick: PlanContext, order: OperatorCommand, detail: string): PlanAndState =>
  idlePlan(tick, withRecord(tick, order, { status: 'refused', detail }));

const withRecord = (
  { state, observation }: PlanContext,
  { id, kind, instanceId, by }: OperatorCommand,
  decided: Pick<OperatorCommandRecord, 'status' | 'detail' | 'willPass'>,
): State => {
  const record = { id, kind, instanceId, by, ...decided, atMs: observation.nowMs };
  return { ...state, orders: [...state.orders, record].slice(-RESULTS_MAX) };
};
