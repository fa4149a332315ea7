/**
 * Follows the heaps from a forecast that most of them run out until they are lower, and checks each replacement. A
 * forecast can do neither: a spare takes a share of the data for a minute, and that drop erases the trend.
 */

import type { Assessment } from '../../model/actions.ts';
import type { InstanceId } from '../../model/observed/identity.ts';
import { activeGroupState } from '../../model/state.ts';
import type { MemorySample } from '../../model/stored/group.ts';
import type { FullHeaps } from '../../model/stored/history.ts';

/** A heap counts as lower than another by this many basis points. Members' shares of the data differ by less. */
const LOWER_BY = 500;
/** After a change of members, the data needs this long to move. */
const SETTLE_MS = 60_000;
/** The wait for a new member's reading, which covers one host query. An empty heap may not be collected for hours. */
const READING_DUE_MS = 360_000;

/** @param tick its state has this tick's plan, and the previous tick's summary */
export const fullHeapsAfter = (tick: Assessment): FullHeaps | undefined => {
  const { state, nodes, facts, observation } = tick;
  const { inventory, nowMs } = observation;
  const { fullHeaps: known, atMs: lastTickMs = nowMs } = state.summary ?? {};
  const short = nodes.filter(({ shortage }) => shortage?.of === 'heap');
  if (!inventory.ok || (known === undefined && !short.some(({ shortage }) => shortage?.isShared))) return known;
  const filling = short.map(({ instanceId }) => instanceId);
  const level = known?.level ?? Math.min(...filling.map((id) => heapOf(tick, id).full));
  const running = Object.entries(activeGroupState(state).nodes).filter(
    ([id]) => facts.members.get(id)?.process !== 'ended',
  );
  const hasSpare =
    state.retirement !== null || nodes.filter((node) => node.facts.isListed).length > inventory.value.desired;
  const spareAtMs = hasSpare ? nowMs : (known?.spareAtMs ?? 0);
  const instanceIds = running.flatMap(([id, { uuidSinceMs }]) => {
    const wasFull = known?.instanceIds.includes(id) === true && uuidSinceMs <= lastTickMs;
    const heap = compare(heapOf(tick, id), level, spareAtMs);
    return filling.includes(id) || heap === 'asFull' || (wasFull && heap === 'unread') ? id : [];
  });
  const changedAtMs = Math.max(spareAtMs, ...running.map(([, { uuidSinceMs }]) => uuidSinceMs));
  const replaced = filling.find((id) => id === state.retirement?.instanceId);
  const tried =
    replaced === undefined
      ? known?.tried && checked(tick, known.tried, changedAtMs)
      : { instanceId: replaced, level: heapOf(tick, replaced).full, atMs: nowMs };
  const isRead =
    nowMs - changedAtMs >= READING_DUE_MS ||
    running.every(([id]) => compare(heapOf(tick, id), level, changedAtMs) === 'lower');
  return instanceIds.length === 0 && isRead ? undefined : { level, instanceIds, spareAtMs, ...(tried && { tried }) };
};

type Tried = NonNullable<FullHeaps['tried']>;

/** Keeps the record of a replacement while its successor is as full, or is still to be read. */
const checked = (tick: Assessment, tried: Tried, changedAtMs: number): Tried | undefined => {
  const settledMs = tick.observation.nowMs - changedAtMs;
  if (settledMs < SETTLE_MS) return tried;
  const [fullest = UNREAD] = Object.entries(activeGroupState(tick.state).nodes)
    .flatMap(([id, { firstSeenMs }]) => (firstSeenMs > tried.atMs ? heapOf(tick, id) : []))
    .toSorted((a, b) => b.full - a.full);
  const heap = compare(fullest, tried.level, changedAtMs);
  if (heap === 'asFull') return { ...tried, successorLevel: fullest.full };
  return heap === 'unread' && (settledMs < READING_DUE_MS || tried.successorLevel !== undefined) ? tried : undefined;
};

/** A low reading counts only if the data had settled when it was taken. */
const compare = ({ full, atS }: MemorySample, level: number, changedAtMs: number): 'asFull' | 'lower' | 'unread' => {
  if (full > level - LOWER_BY) return 'asFull';
  return 1_000 * atS >= changedAtMs + SETTLE_MS ? 'lower' : 'unread';
};

const UNREAD: MemorySample = { atS: 0, full: 0 };

/** The member's newest heap reading. An empty list for G1 means that its old generation is less than half full. */
const heapOf = ({ state, observation }: Assessment, instanceId: InstanceId): MemorySample => {
  const { heap: [collected = UNREAD] = [], g1Old } = activeGroupState(state).nodes[instanceId]?.filling ?? {};
  const [old = { atS: observation.nowMs / 1_000, full: 0 }] = g1Old ?? [UNREAD];
  return old.atS > collected.atS ? old : collected;
};
