/**
 * Measures what the departures of members have cost. Hazelcast tells a listening prober of each partition that a member
 * takes over, and how many of its backups were gone too. A departure counts as measured only if every survivor was
 * heard from before it until all partitions had an owner again (docs/adr/0041).
 */

import { areBackupsInSync, backupsOf } from '../diagnosis/backups.ts';
import { isMemberListConfirmed } from '../diagnosis/membership.ts';
import { RESTART_MS } from '../diagnosis/process.ts';
import { promotionsOf } from '../facts/probes.ts';
import type { Diagnosed } from '../model/actions.ts';
import { mapBackupCountOf } from '../model/backup-count.ts';
import { isScaledToZero } from '../model/observation.ts';
import { type InstanceId, isSame } from '../model/observed/identity.ts';
import type { Promotions } from '../model/observed/probes.ts';
import { activeGroupState, type State, withGroupState } from '../model/state.ts';
import type { GroupState, MemberState } from '../model/stored/group.ts';
import type { Measurement, OpenDepartures } from '../model/stored/measurement.ts';
import { losesSessions, withLostPartitions } from './lost-partitions.ts';

/** Among healthy members a measurement takes two ticks. After this long, what has been heard is reported. */
export const HEARD_WITHIN_MS = 15_000;
/** Promotions wait until a silent member is dropped, by default after 60 s. The estimate waits no longer than that. */
export const MEASURED_WITHIN_MS = 60_000 + HEARD_WITHIN_MS;
/** A single tick can be answered by younger sandboxes of the probers, while the older ones still listen. */
const UNHEARD_MS = 5_000;
/** A member pushes its new member list to the prober within this time. Until then, the old owners look present. */
const PUSHED_WITHIN_MS = 500;
/** The longest time from a prober's report until the end of its tick. */
const REPORT_DELAY_MS = 10_000;
/** How long a record outside an incident lasts. An incident that is about its departures has begun by then. */
const KEPT_MS = 60_000;
/** A prober forgets an event after two minutes (prober/client/listener.ts). */
const EVENTS_KEPT_MS = 120_000 - REPORT_DELAY_MS;
/** Limits the size of the fleet's row. */
const PERIODS_MAX = 8;

/** The values of `OpenDepartures.cost`, the lowest first. */
const COSTS: readonly string[] = ['nothing', 'entries', 'sessions'];

interface Tick extends Diagnosed {
  readonly group: GroupState;
  readonly before: GroupState;
  readonly nowMs: number;
}

export const withMeasurement = (diagnosed: Diagnosed, before: State): Diagnosed => {
  const { state, observation } = diagnosed;
  if (state.summary === undefined) return diagnosed;
  const { nowMs } = observation;
  const tick = { ...diagnosed, group: activeGroupState(state), before: activeGroupState(before), nowMs };
  const { measurement: stored, ...others } = state.summary;
  const known = stored && withReturns(tick, stored);
  const heard = withPromotions(tick, withDepartures(tick, known));
  const measurement = heard && withoutPast(tick, withResult(tick, heard));
  const summary = { ...others, ...(measurement && !isScaledToZero(observation) && { measurement }) };
  return { ...diagnosed, state: withCoveredLeavers({ ...state, summary }) };
};

/** The result belongs to one incident. Only what is known of the members that are still out outlasts it. */
const withoutPast = ({ state: { incident }, nowMs }: Tick, record: Measurement): Measurement | undefined => {
  const { open, changedAtMs, leavers } = record;
  const isOver = incident === undefined ? nowMs - changedAtMs > KEPT_MS : incident.endedMs !== null;
  if (open !== undefined || !isOver) return record;
  return leavers.length === 0 ? undefined : { changedAtMs, leavers, isPast: true };
};

const isListed = (node: MemberState | undefined): boolean => (node?.listedSinceMs ?? null) !== null;

/** Forgets the leavers that are back or gone, and notes whether one of them has brought its sessions back. */
const withReturns = ({ group, before, nowMs }: Tick, known: Measurement): Measurement => {
  const out = known.leavers.filter(({ instanceId }) => before.nodes[instanceId]?.listedSinceMs === null);
  const hasRunOn = ({ instanceId, atMs }: Measurement['leavers'][number]): boolean =>
    (group.nodes[instanceId]?.refusedAtMs ?? 0) < atMs;
  // A process can wake and merge between two ticks. If it was restarted instead, a prober would have been refused.
  const wasHanging = ({ instanceId }: Measurement['leavers'][number]): boolean =>
    nowMs - before.lastTickMs <= RESTART_MS &&
    Object.values(before.nodes[instanceId]?.streaks ?? {}).some(({ reached }) => reached);
  const hasMerged = out.some(
    (each) =>
      each.isLoss && (each.isAwake ?? wasHanging(each)) && hasRunOn(each) && isListed(group.nodes[each.instanceId]),
  );
  const leavers = out.map((each) =>
    group.nodes[each.instanceId]?.strayingSinceMs == null ? each : { ...each, isAwake: true as const },
  );
  return { ...known, leavers, ...(hasMerged && { hasMerged }) };
};

/**
 * Notes the members that have left since the last tick. A member's latest list shows that a tick sooner than the
 * confirmed one, and a list that was read wrongly only causes a needless measurement. Without a healthy member,
 * departures go unseen.
 */
const withDepartures = (tick: Tick, known: Measurement | undefined): Measurement | undefined => {
  const { group, before, cluster } = tick;
  const earlier = Object.entries(before.nodes).filter(([, node]) => isListed(node));
  const staying = cluster.core.filter(
    (id) => isListed(before.nodes[id]) && group.nodes[id]?.uuidSinceMs !== tick.nowMs,
  );
  // Members with equal lists share one array, so each list is read once.
  const listsIn = ({ nodes }: GroupState): readonly (readonly string[])[] => [
    ...new Set(staying.map((id) => nodes[id]?.lastView ?? nodes[id]?.view ?? [])),
  ];
  const lists = listsIn(group).map((each) => new Set(each));
  const missing = new Set(listsIn(before).flatMap((list) => list.filter((each) => lists.some((it) => !it.has(each)))));
  const leavers = earlier
    .filter(([id, { address, uuid }]) => {
      const node = group.nodes[id];
      return missing.has(address) || !isListed(node) || (uuid !== '' && ![uuid, ''].includes(node?.uuid ?? ''));
    })
    .map(([id]) => id);
  // As in the account, a member outside the group goes by its address.
  const outsiders = [...missing].filter((each) => earlier.every(([, { address }]) => address !== each));
  const isUnseen = cluster.core.length === 0 && earlier.length > 0;
  return missing.size + leavers.length > 0 || isUnseen ? opened(tick, known, [...leavers, ...outsiders]) : known;
};

const opened = ({ before, nowMs }: Tick, known: Measurement | undefined, more: readonly InstanceId[]): Measurement => {
  const { isPast: _, ...record } = known ?? { leavers: [] };
  const { periods = [], leavers = [] } = known?.open ?? {};
  const last = periods.at(-1);
  const isJoined = last !== undefined && (last.toMs >= before.lastTickMs || periods.length >= PERIODS_MAX);
  const period = { fromMs: isJoined ? last.fromMs : before.lastTickMs, toMs: nowMs };
  const open = {
    readAtMs: before.lastTickMs,
    ...known?.open,
    periods: [...(isJoined ? periods.slice(0, -1) : periods), period],
    leavers: [...new Set([...leavers, ...more])],
  };
  return { ...record, open, changedAtMs: nowMs };
};

/**
 * The reports on a member of the serving cluster. One that runs apart has lost what the others still have, and a list
 * that has just changed does not yet show which side serves.
 */
const reportsOn = (
  { group, observation }: Pick<Tick, 'group' | 'observation'>,
  id: InstanceId,
): readonly Promotions[] => {
  const node = group.nodes[id];
  const serving = group.nodes[group.core[0] ?? ''];
  const isServing =
    node && serving && [node, serving].every(isMemberListConfirmed) && node.view?.includes(serving.address);
  return isServing && !isOutnumbered(group, serving) && !isBeingDropped(group, node)
    ? promotionsOf(observation, id)
    : [];
};

/** A member that wakes after it was dropped has its old list for a moment, while its peers' lists lack it already. */
const isBeingDropped = ({ nodes, core }: GroupState, { address }: MemberState): boolean =>
  [...new Set(core.map((id) => nodes[id]?.lastView))].some((list) => list?.includes(address) === false);

/**
 * While members of the larger side of a split miss their probes, the smaller side can pass for the serving one. So can
 * any one of several equal minorities.
 */
const isOutnumbered = ({ nodes, seats }: GroupState, { view }: MemberState): boolean => {
  const size = view?.length ?? 0;
  const rivalSize = 2 * size < seats.length ? size : size + 1;
  return Object.values(nodes).some((each) => each.strayingSinceMs !== null && (each.view?.length ?? 0) >= rivalSize);
};

/**
 * Since when the process has been in the cluster. A tick without a healthy member makes all of them leavers, but one that
 * has really left and returned has a new UUID.
 */
const memberSinceOf = (id: InstanceId, node: MemberState, open: OpenDepartures | undefined): number | null => {
  const { listedSinceMs, uuid, uuidSinceMs } = node;
  const hasStayed = open?.leavers.includes(id) === true && uuid !== '' && uuidSinceMs <= (open.periods[0]?.fromMs ?? 0);
  return listedSinceMs !== null && hasStayed ? uuidSinceMs : listedSinceMs;
};

/** Unites the probers' reports. */
const withPromotions = (tick: Tick, known: Measurement | undefined): Measurement | undefined => {
  const { state, group, before, nowMs } = tick;
  const fromMs = (known?.open?.periods[0]?.fromMs ?? before.lastTickMs) - REPORT_DELAY_MS;
  const reports = Object.entries(group.nodes).flatMap(([id, node]) => {
    if (promotionsOf(tick.observation, id).every(({ batches }) => batches.length === 0)) return [];
    const ageMaxMs = nowMs - Math.max(fromMs, memberSinceOf(id, node, known?.open) ?? Infinity);
    return reportsOn(tick, id)
      .map((each) => ({ ...each, batches: each.batches.filter(({ ageMs }) => ageMs < ageMaxMs) }))
      .filter(({ batches }) => batches.length > 0);
  });
  if (reports.length === 0) return known;
  // Hazelcast promotes only a backup that it had placed, so the zones that are left afterwards do not matter.
  const backups = mapBackupCountOf(state, nowMs);
  const partitions = withLostPartitions(known?.partitions, reports, backups);
  // A loss shows a departure even if no member list has.
  const record = known?.open === undefined && partitions !== known?.partitions ? opened(tick, known, []) : known;
  if (record?.open === undefined) return record;
  const { copies = 0 } = backupsOf(group);
  const costs = reports
    .flatMap(({ batches }) => batches)
    .map((batch) => {
      if (losesSessions(batch, backups)) return 'sessions';
      return batch.lostBackups + 1 < copies ? 'nothing' : 'entries';
    });
  const cost = COSTS.findLast((each) => each === record.open?.cost || costs.some((it) => it === each)) ?? 'sessions';
  return { ...record, open: { ...record.open, cost }, ...(partitions !== undefined && { partitions }) };
};

/** `unheard`: no prober has listened for long enough. `pending`: that is unknown, or events may still come. */
type Hearing = 'heard' | 'pending' | 'unheard';

/** A member that joined after the departures was not promoted in them, so it need not be heard. */
const hearingsOf = (tick: Diagnosed & Pick<Tick, 'group'>, open: OpenDepartures): readonly Hearing[] => {
  const { periods, leavers } = open;
  const { group, observation } = tick;
  const { nowMs, startedAtMs } = observation;
  if (hasExpired(open, nowMs)) return ['unheard'];
  const dueAtMs = (periods.at(-1)?.toMs ?? nowMs) + PUSHED_WITHIN_MS;
  const members = Object.entries(group.nodes).filter(([, node]) => isListed(node));
  const responding = new Set(tick.nodes.filter(({ isResponsive }) => isResponsive).map(({ instanceId }) => instanceId));
  const hearings = members.flatMap(([id, node]): Hearing | [] => {
    const { uuid, uuidSinceMs, failingSinceMs } = node;
    const sinceMs = Math.max(memberSinceOf(id, node, open) ?? 0, uuid === '' ? 0 : uuidSinceMs);
    const first = periods.find(({ toMs }) => toMs >= sinceMs);
    // A process that restarts within seconds seems to join during its own departure.
    if (first === undefined || (leavers.length === 1 && leavers[0] === id)) return [];
    const isInTime = ({ listenedMs }: Promotions): boolean => nowMs - listenedMs <= first.fromMs;
    const isComplete = ({ completeAgoMs = Infinity }: Promotions): boolean => startedAtMs - completeAgoMs >= dueAtMs;
    if (reportsOn(tick, id).some((each) => isInTime(each) && isComplete(each))) return 'heard';
    const isHealthy = responding.has(id) && failingSinceMs === null;
    return isHealthy && !promotionsOf(observation, id).some(isInTime) ? 'unheard' : 'pending';
  });
  if (hearings.length === 0) return ['unheard'];
  // A listed member that is not probed either runs outside the group, or has lost its instance and will be dropped.
  const probed = new Set(members.map(([, { address }]) => address));
  const unprobed = group.nodes[group.core[0] ?? '']?.lastView?.filter((address) => !probed.has(address)) ?? [];
  const mayBeGhost = leavers.some((id) => unprobed.includes(group.nodes[id]?.address ?? unprobed[0] ?? ''));
  if (unprobed.length === 0) return hearings;
  return [...hearings, mayBeGhost && nowMs - dueAtMs < MEASURED_WITHIN_MS ? 'pending' : 'unheard'];
};

const waitedMsOf = ({ periods }: OpenDepartures, nowMs: number): number => nowMs - (periods.at(-1)?.toMs ?? 0);

/** Whether the probers may have forgotten events that were never taken from their reports. */
const hasExpired = ({ readAtMs = Infinity }: OpenDepartures, nowMs: number): boolean =>
  nowMs - readAtMs > EVENTS_KEPT_MS;

const withReading = (tick: Tick, open: OpenDepartures): OpenDepartures => {
  const isSkipped = ([id, node]: readonly [InstanceId, MemberState]): boolean =>
    isListed(node) && reportsOn(tick, id).length < promotionsOf(tick.observation, id).length;
  const isRead = !hasExpired(open, tick.nowMs) && !Object.entries(tick.group.nodes).some(isSkipped);
  return isRead ? { ...open, readAtMs: tick.nowMs } : open;
};

/** Closes the open departures once all survivors are heard, or once it is certain that one will not be. */
const withResult = (tick: Tick, record: Measurement): Measurement => {
  const { open, ...closed } = record;
  if (open === undefined) return record;
  const { nowMs } = tick;
  const hearings = hearingsOf(tick, open);
  const isHeard = hearings.every((each) => each === 'heard');
  const { unheardSinceMs = nowMs, ...awaited } = withReading(tick, open);
  const isUnheard = hearings.includes('unheard');
  const isFailed = isUnheard && waitedMsOf(open, nowMs) >= HEARD_WITHIN_MS && nowMs - unheardSinceMs >= UNHEARD_MS;
  if (!isHeard && !isFailed) return { ...record, open: { ...awaited, ...(isUnheard && { unheardSinceMs }) } };
  // What the earlier leavers hold may now be the last copy.
  const isHarmless = isHeard && (open.cost ?? 'nothing') === 'nothing';
  const earlier = record.leavers
    .filter(({ instanceId }) => !open.leavers.includes(instanceId))
    .map(({ isCopied, ...each }) => ({ ...each, ...(isCopied && isHarmless && { isCopied }) }));
  if (!isHeard) return { ...closed, leavers: earlier, hasGap: true, changedAtMs: nowMs };
  const leavers = open.leavers.map((instanceId) => ({
    instanceId,
    atMs: open.periods[0]?.fromMs ?? nowMs,
    ...(open.cost === 'sessions' && { isLoss: true as const }),
    ...(open.cost === 'nothing' && { isCopied: true as const }),
  }));
  return { ...closed, leavers: [...earlier, ...leavers], changedAtMs: nowMs };
};

/** Once backups are in sync without them, the leavers whose data has remained count like a single failure. */
const withCoveredLeavers = (state: State): State => {
  const group = activeGroupState(state);
  const backups = backupsOf(group);
  const ids = copiedLeaversOf(state).filter((id) => group.nodes[id]?.listedSinceMs === null);
  if (ids.length === 0 || !areBackupsInSync(group)) return state;
  const and = (known: readonly InstanceId[] = []): readonly InstanceId[] => [...new Set([...known, ...ids])];
  return withGroupState(state, state.active, {
    backups: { ...backups, covered: and(backups.covered), copied: and(backups.copied) },
  });
};

/** The members whose departure was measured to leave a copy of every entry of every map. */
export const copiedLeaversOf = ({ summary }: State): readonly InstanceId[] => {
  const { open, leavers = [] } = summary?.measurement ?? {};
  return open === undefined ? leavers.filter(({ isCopied }) => isCopied).map(({ instanceId }) => instanceId) : [];
};

/** Whether all recent departures are measured, so that the lost partitions are exactly those that were heard of. */
export const isMeasured = ({ open, hasGap, isPast }: Measurement): boolean => (open ?? hasGap ?? isPast) === undefined;

/** Whether the open departures can still be measured, and the last of them was less than `withinMs` ago. */
export const isResultAwaited = (diagnosed: Diagnosed, withinMs: number): boolean => {
  const { state, observation } = diagnosed;
  const group = activeGroupState(state);
  const { open } = state.summary?.measurement ?? {};
  return (
    open !== undefined &&
    waitedMsOf(open, observation.nowMs) < withinMs &&
    group.core.length > 0 &&
    !hearingsOf({ ...diagnosed, group }, open).includes('unheard')
  );
};

/** What is known of a holder's departure: `none` or `loss` if it is measured, `awaited`, or `undefined` if it is not. */
export const measuredDepartureOf = (
  diagnosed: Diagnosed,
  holder: { readonly instanceId: InstanceId; readonly goneAtMs?: number },
): 'none' | 'loss' | 'awaited' | undefined => {
  const { state, observation, cluster } = diagnosed;
  const { open, leavers = [] } = state.summary?.measurement ?? {};
  const leaver = leavers.find(isSame(holder));
  if (leaver !== undefined) return leaver.isLoss ? 'loss' : 'none';
  if (open?.leavers.includes(holder.instanceId))
    return isResultAwaited(diagnosed, MEASURED_WITHIN_MS) ? 'awaited' : undefined;
  // The cluster is about to drop a process that has ended.
  const isDropDue =
    isListed(activeGroupState(state).nodes[holder.instanceId]) &&
    observation.nowMs - (holder.goneAtMs ?? 0) < MEASURED_WITHIN_MS &&
    cluster.core.some((id) => promotionsOf(observation, id).length > 0);
  return isDropDue ? 'awaited' : undefined;
};
