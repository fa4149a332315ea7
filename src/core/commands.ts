/**
 * Accepts or refuses operators' commands (`orders` in the fleet's state row). Each request id is decided once, and its
 * result is stored. A command passes the same safety rules as an automatic action, with four exceptions: it skips the
 * failure tolerance, the final check of the member, the gate for destructive actions (safety/gate.ts) and the fleet's
 * rate limit.
 */

import { killStateOf, replacementOf } from './facts/operation.ts';
import { begin, chooseRecoveryPath, force, type RecoveryPath, requiredSize } from './failover/begin.ts';
import { beginRetiringGroup, blocksRetiringGroup } from './failover/retained.ts';
import { abort } from './failover/transitions.ts';
import { hasTrafficLeft } from './group-by-tag.ts';
import {
  blockedBy,
  blockedUnlessEvicted,
  idlePlan,
  type PlanAndState,
  type PlanContext,
  reasonWithCommand,
  type SafetyBlock,
} from './model/actions.ts';
import type { Diagnosis } from './model/diagnosis.ts';
import { inFlightOf, withEviction } from './model/evictions.ts';
import { instanceIn } from './model/observation.ts';
import type { OperatorCommand } from './model/observed/commands.ts';
import { type InstanceId, isSame } from './model/observed/identity.ts';
import { isDetached } from './model/observed/inventory.ts';
import { inPhase, quarantineOf, quarantinesOf, withQuarantine } from './model/quarantines.ts';
import { describeOversize, OVERSIZE_REMEDY } from './model/size-limits.ts';
import { activeGroupState, type OperatorCommandRecord, type State, withCommandResult } from './model/state.ts';
import type { Summary } from './model/stored/history.ts';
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

const REPLACED = `${ruleName('I1')}: another group receives the traffic, and an action in the previous one has not ended: try again when that is done`;

/** Decides the oldest undecided command. Returns `null` if there is none, or if it waits for a block to clear. */
export const decideOperatorCommand = (tick: PlanContext): PlanAndState | null => {
  const { state, nodes, observation } = tick;
  const order = observation.orders.find(({ id }) => state.orders.every((each) => each.id !== id));
  if (order === undefined) return null;
  if (observation.nowMs - order.atMs > STALE_MS) return refused(tick, order, STALE);
  if (order.kind !== 'abort' && hasTrafficLeft(observation.inventory)) return refused(tick, order, REPLACED);
  if (order.kind === 'retire') return decideRetire(tick, order);
  const { instanceId } = order;
  if (instanceId === null) return decideFleetCommand(tick, order);
  if (order.kind === 'release' && quarantineOf(state, instanceId) === undefined)
    return refused(tick, order, `${instanceId} is not in quarantine`);
  const node = nodes.find(isSame({ instanceId }));
  const holds = blocksMemberCommand(tick, order, instanceId);
  if (awaitsBlocks(tick, order, holds)) return null;
  const orderId = order.id;
  const quarantine = quarantineOf(state, instanceId);
  if (quarantine !== undefined && holds.length === 0) {
    const ending = inPhase(
      { ...quarantine, orderId },
      order.kind === 'release' ? 'release' : 'kill',
      observation.nowMs,
    );
    const next = withQuarantine(accepted(tick, order, order.kind).state, ending);
    const replaced = { status: 'refused', detail: 'a later command has ended it', atMs: observation.nowMs } as const;
    return idlePlan(tick, { ...next, orders: withCommandResult(next.orders, quarantine.orderId, replaced) });
  }
  if (node === undefined || holds.length > 0) return refusedBy(tick, order, holds);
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
  return holds.length > 0 && isTransient && observation.nowMs < lateAtMs;
};

const decideRetire = (tick: PlanContext, order: OperatorCommand): PlanAndState | null => {
  const busy = blocksWhileBusy(tick.state, 'retire', null);
  const holds = busy.length > 0 ? busy : blocksRetiringGroup(tick);
  if (awaitsBlocks(tick, order, holds)) return null;
  if (holds.length > 0) return refusedBy(tick, order, holds);
  return beginRetiringGroup(accepted(tick, order, 'retire'), order.id);
};

/** Lists the commands that would be accepted now, so that an alert never recommends a command that would be refused. */
export const acceptedCommands = (tick: PlanContext): NonNullable<Summary['accepted']> => {
  const troubled = tick.nodes.filter(
    ({ suspicion, condition, slow }) => suspicion !== null || condition !== 'Healthy' || slow !== undefined,
  );
  const acceptedFor = (kind: OperatorCommand['kind']): readonly InstanceId[] =>
    [...new Set([...troubled, ...quarantinesOf(tick.state)].map(({ instanceId }) => instanceId))].filter(
      (instanceId) => blocksMemberCommand(tick, { kind }, instanceId).length === 0,
    );
  const failover = blocksFleetCommand(tick, 'failover', chooseRecoveryPath(tick, 'order')).length === 0;
  return { evict: acceptedFor('evict'), replace: acceptedFor('replace'), failover };
};

const blocksFleetCommand = (
  tick: PlanContext,
  kind: 'failover' | 'move',
  way: RecoveryPath,
): readonly SafetyBlock[] => {
  const busy = blocksWhileBusy(tick.state, kind, null);
  return [...tick.holds, ...(kind === 'move' && busy.length === 0 ? blocksSwitchover(tick, way) : busy)];
};

/** Decides `failover`, `move` and `abort`. */
const decideFleetCommand = (tick: PlanContext, order: OperatorCommand): PlanAndState | null => {
  const { state, observation } = tick;
  if (order.kind === 'abort') return decideAbort(tick, order);
  const kind = activeGroupState(state).loss === null ? 'order' : 'loss';
  const way = chooseRecoveryPath(tick, 'order');
  const holds = blocksFleetCommand(tick, order.kind === 'move' ? 'move' : 'failover', way);
  const isTransient = holds.some((block) => ruleOf(block).isDoubt);
  // The command waits for the standby group and the routing to be read, because it would otherwise rebuild in place.
  const unread = holds.length > 0 ? [] : way.against.filter((block) => ruleOf(block).isDoubt);
  if ((isTransient || unread.length > 0) && observation.nowMs < order.atMs + TRANSIENT_BLOCK_WAIT_MS) return null;
  if (holds.length > 0) return refusedBy(tick, order, holds);
  if (state.failover !== null) return force(accepted(tick, order, state.failover.path), state.failover, order.id);
  // A cluster that has quorum can wait for another command, so a failed read is no reason to rebuild it.
  if (unread.length > 0 && kind === 'order') return refusedBy(tick, order, unread);
  const isPlanned = order.kind === 'move';
  const asked = { begunBy: kind, isPlanned, isForced: !isPlanned, orderId: order.id } as const;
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

const decideAbort = (tick: PlanContext, order: OperatorCommand): PlanAndState => {
  const { failover } = tick.state;
  if (failover === null) return refused(tick, order, `${ruleName('I1')}: no failover is under way`);
  const state = withRecord(tick, order, { status: 'done', detail: 'it is being rolled back' });
  const next = { ...tick, state };
  const aborted = abort(next, failover, `${order.by}: ${order.reason}`);
  return typeof aborted === 'string' ? refused(tick, order, `${ruleName('I1')}: ${aborted}`) : aborted;
};

/** `replace` and `restart` are graceful for a member that can hand its data over. Any other member is killed. */
const canStopGracefully = ({ condition, suspicion }: Diagnosis): boolean =>
  suspicion === null && ['Healthy', 'Impaired', 'Severed'].includes(condition);

const blocksMemberCommand = (
  tick: PlanContext,
  { kind, onlyIfHealthy }: Pick<OperatorCommand, 'kind' | 'onlyIfHealthy'>,
  instanceId: InstanceId,
): readonly SafetyBlock[] => {
  const { state, nodes } = tick;
  const quarantine = quarantineOf(state, instanceId);
  if (quarantine !== undefined) return blocksQuarantineCommand(tick, kind, quarantine);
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
  const detail = holds
    .map((block) => (passes(block) ? describeBlock(block) : `${ruleName(block.rail)}: ${reasonWithCommand(block)}`))
    .join('; ');
  if (holds.length === 0 || !holds.every(passes)) return refused(tick, order, detail);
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
