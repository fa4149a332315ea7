/** What people ask for by hand: decided once for each request id, by the same rails, and remembered under it. */

import { type Hold, heldBy, type Planned, type Tick, watching } from './acts.ts';
import { beginEviction } from './evict/eviction.ts';
import { beginRetirement, holdsRetirement } from './evict/replacement.ts';
import { inFlightOf } from './evictions.ts';
import { begin, type Way, wayOut } from './failover/begin.ts';
import { abort } from './failover/failover.ts';
import { beginRetiringGroup, blocksRetiringGroup } from './failover/retained.ts';
import type { Summary } from './history.ts';
import { type InstanceId, isSame, type Order, RETAINED_GROUP } from './observation.ts';
import { blocksDestruction } from './safety/gate.ts';
import { describeBlock, ruleName } from './safety/names.ts';
import { blocksEviction, blocksNextEvictionStep } from './safety/rules.ts';
import {
  activeSide,
  type Diagnosis,
  type Eviction,
  evictionsOf,
  type OrderRecord,
  type State,
} from './state.ts';

/** Results kept for repeated requests; older ones are forgotten. */
const KEPT_MAX = 20;
/**
 * Some rails pass by themselves: observers may see again at the next tick, and after a gap members count as sound once they have
 * worked for a whole tolerance. An order is refused for such a rail only when it is this old. The caller waits for 25 s.
 */
const WAITED_MS = 20_000;

/** An order that no invocation decided in time. The caller was told so long ago, and may not want it any more. */
const STALE_MS = 60_000;
const STALE = `${ruleName('I2')}: the command is too old to run: try again with a new request id`;

/** Takes up the oldest order that is not decided yet; `null` when there is nothing to decide. */
export const decideOrder = (tick: Tick): Planned | null => {
  const { state, nodes, observation } = tick;
  const order = observation.orders.find(({ id }) => state.orders.every((each) => each.id !== id));
  if (order === undefined) return null;
  if (observation.nowMs - order.atMs > STALE_MS) return refused(tick, order, STALE);
  if (order.instanceId === null) return decideFleetOrder(tick, order);
  const node = nodes.find(({ instanceId }) => instanceId === order.instanceId);
  const holds = holdsOrder(tick, { ...order, instanceId: order.instanceId }, node);
  const lateAtMs = order.atMs + WAITED_MS;
  const isPassing =
    holds.some(({ rail }) => rail === 'I2') ||
    holds.every(({ untilMs }) => untilMs !== null && untilMs < lateAtMs);
  if (holds.length > 0 && isPassing && observation.nowMs < lateAtMs) return null;
  if (order.instanceId === RETAINED_GROUP && holds.length === 0)
    return beginRetiringGroup(accepted(tick, order, 'retire'), order.id);
  if (node === undefined || holds.length > 0) return refused(tick, order, wordsOf(holds));
  const orderId = order.id;
  const next = accepted(tick, order, order.kind);
  if (evictionsOf(state).some(isSame(node)))
    return watching(next, asOrdered(next.state, node, orderId));
  return order.kind === 'replace' && isWorking(node)
    ? beginRetirement(next, node, { because: reasonOf(order), orderId })
    : beginEviction(next, node, { begunBy: 'order', orderId });
};

/** An eviction that the gate has stopped goes on as the operator's. */
const asOrdered = (state: State, node: Diagnosis, orderId: string): State => {
  const ordered = (eviction: Eviction): Eviction =>
    isSame(node)(eviction) ? { ...eviction, begunBy: 'order', orderId } : eviction;
  return { ...state, evictions: state.evictions.map(ordered) };
};

/** The commands that would be accepted now, so that no page recommends one that would be refused. */
export const acceptedCommands = (tick: Tick): NonNullable<Summary['accepted']> => {
  const troubled = tick.nodes.filter(
    ({ suspicion, condition, slow }) =>
      suspicion !== null || condition !== 'Healthy' || slow !== undefined,
  );
  const acceptedFor = (kind: Order['kind']): readonly InstanceId[] =>
    troubled
      .filter((node) => holdsOrder(tick, { kind, instanceId: node.instanceId }, node).length === 0)
      .map(({ instanceId }) => instanceId);
  const failover = holdsFleetOrder(tick, 'failover', wayOut(tick, 'order')).length === 0;
  return { evict: acceptedFor('evict'), replace: acceptedFor('replace'), failover };
};

const holdsFleetOrder = (tick: Tick, kind: Order['kind'], way: Way): readonly Hold[] => [
  ...tick.holds,
  ...(tick.state.failover === null ? [] : [BUSY_FAILOVER]),
  ...holdsMove(tick, kind, way),
];

const BUSY_FAILOVER = heldBy('I1', 'a failover is under way: try again when that is done');

/** Orders about the fleet as a whole. */
const decideFleetOrder = (tick: Tick, order: Order): Planned | null => {
  const { state, observation } = tick;
  if (order.kind === 'abort') return decideAbort(tick, order);
  const kind = activeSide(state).loss === null ? 'order' : 'loss';
  const way = wayOut(tick, 'order');
  const holds = holdsFleetOrder(tick, order.kind, way);
  const isPassing = holds.some(({ rail }) => rail === 'I2');
  // What it needs to see is read from the next tick on.
  if (isPassing && observation.nowMs < order.atMs + WAITED_MS) return null;
  if (holds.length > 0) return refused(tick, order, wordsOf(holds));
  const isPlanned = order.kind === 'move';
  const asked = { begunBy: kind, isPlanned, isForced: !isPlanned, orderId: order.id } as const;
  return begin(accepted(tick, order, way.path), { ...way, because: reasonOf(order) }, asked);
};

/** A planned move is of a cluster that works, and never becomes a rebuilding, which loses what it has. */
const holdsMove = (
  { policy, state, cluster }: Tick,
  kind: Order['kind'],
  way: Way,
): readonly Hold[] => {
  // Without quorum, a graceful replacement cannot finish, and must not stand in the way.
  const retirement = activeSide(state).loss === null ? state.retirement : null;
  const busy = retirement ?? (kind === 'move' ? inFlightOf(state) : null);
  if (busy !== null) return [heldBy('I1', `${busy.instanceId} is being removed`)];
  if (kind !== 'move') return [];
  const { condition } = cluster;
  if (condition !== 'Quorate') {
    return [heldBy('I3', `a planned switchover needs a Quorate cluster, this one is ${condition}`)];
  }
  if (!policy.sessions) return [heldBy('I3', NO_SESSIONS)];
  if (way.path === 'move') return [];
  return way.against.length > 0 ? way.against : [heldBy('I3', NO_STANDBY)];
};

const NO_SESSIONS =
  'the fleets file names no session maps to replicate: all users would be logged out';
const NO_STANDBY = 'the fleets file names no standby group';

const decideAbort = (tick: Tick, order: Order): Planned => {
  const { failover } = tick.state;
  if (failover === null) return refused(tick, order, `${ruleName('I1')}: no failover is under way`);
  const state = withRecord(tick, order, { status: 'done', detail: 'it is being rolled back' });
  const next = { ...tick, state };
  const aborted = abort(next, failover, `${order.by}: ${order.reason}`);
  return typeof aborted === 'string'
    ? refused(tick, order, `${ruleName('I1')}: ${aborted}`)
    : aborted;
};

/** Members that serve are replaced in good order; others are evicted. */
const isWorking = ({ condition, suspicion }: Diagnosis): boolean =>
  suspicion === null && ['Healthy', 'Impaired', 'Severed'].includes(condition);

type NodeOrder = Pick<Order, 'kind'> & { readonly instanceId: string };

const holdsOrder = (tick: Tick, order: NodeOrder, node: Diagnosis | undefined): readonly Hold[] => {
  const { state } = tick;
  const { instanceId } = order;
  const leaving = state.evictions.find((each) => each.instanceId === instanceId);
  const busy = inFlightOf(state) ?? state.retirement ?? leaving ?? null;
  if (state.failover !== null) return [BUSY_FAILOVER];
  if (instanceId === RETAINED_GROUP) return blocksRetiringGroup(tick);
  if (order.kind === 'evict' && node !== undefined && isStoppedAtGate(tick, node)) {
    const isBegun = evictionsOf(state).find(isSame(node))?.confirmedAtMs != null;
    return isBegun
      ? blocksNextEvictionStep(tick, node)
      : blocksEviction(tick, instanceId, { isOrdered: true });
  }
  if (busy !== null) {
    const reason = `${busy.instanceId} is being removed: try again when that is done`;
    return [heldBy('I1', reason, instanceId)];
  }
  if (order.kind === 'replace' && node !== undefined && isWorking(node)) {
    return holdsRetirement(tick, instanceId, true);
  }
  return blocksEviction(tick, instanceId, { isOrdered: true });
};

/** The gate spares the member, and no other eviction is in flight. A graceful replacement waits for such a member, so it is no obstacle. */
const isStoppedAtGate = (tick: Tick, node: Diagnosis): boolean => {
  const isDue = node.suspicion !== null || tick.state.retirement?.phase === 'stop';
  return (
    (evictionsOf(tick.state).some(isSame(node)) || (isDue && inFlightOf(tick.state) === null)) &&
    blocksDestruction(tick, node.instanceId).length > 0
  );
};

const wordsOf = (holds: readonly Hold[]): string => holds.map(describeBlock).join('; ');

const reasonOf = ({ by, reason }: Order): string => `asked for by ${by}: ${reason}`;

const accepted = (tick: Tick, order: Order, what: string): Tick => ({
  ...tick,
  state: withRecord(tick, order, { status: 'accepted', detail: `${what} begun` }),
});

const refused = (tick: Tick, order: Order, detail: string): Planned =>
  watching(tick, withRecord(tick, order, { status: 'refused', detail }));

const withRecord = (
  { state, observation }: Tick,
  { id, kind, instanceId, by }: Order,
  decided: Pick<OrderRecord, 'status' | 'detail'>,
): State => {
  const record: OrderRecord = { id, kind, instanceId, by, ...decided, atMs: observation.nowMs };
  return { ...state, orders: [...state.orders, record].slice(-KEPT_MAX) };
};
