/** Goes on with the record of an incident, from one tick to the next. */
import type { Situation } from './acts.ts';
import { dataLossAfter } from './data-loss.ts';
import type { Affected, Impact, Incident } from './history.ts';
import { confirmedImpacts, isScaledToZero } from './impact.ts';
import { isFelt, usersFailSince } from './judge/users.ts';
import {
  failingApplications,
  type InstanceId,
  instanceIn,
  isLeaving,
  isSame,
} from './observation.ts';
import { planNext } from './plan.ts';
import {
  activeSide,
  type ClusterDiagnosis,
  evictionsOf,
  type Failover,
  HURTING,
  isEvictable,
  isHeldBy,
  reasonToUndo,
  type State,
} from './state.ts';

/** One tick, with the state before it, and the one without what was planned. */
interface TickRecord extends Situation {
  readonly before: State;
  readonly learnt: State;
}

/** A member that fails again so soon belongs to the same incident. It also bounds how many there can be in a day: 288. */
const QUIET_MS = 300_000;
const MEMBERS_MAX = 8;
const TEXT_MAX = 200;

/** `null`: nothing is wrong, and the end of the last one has been told. */
export const incidentAfter = (tick: TickRecord, impacts: readonly Impact[]): Incident | null => {
  const { before, cluster, policy, observation } = tick;
  const { nowMs } = observation;
  const known = before.incident?.endedMs === null ? before.incident : null;
  const confirmed = confirmedImpacts(impacts, nowMs);
  const isJudged = cluster.condition !== 'Blind' && cluster.condition !== 'Unknown';
  const affected = isJudged ? affectedIn(tick, known?.members ?? []) : (known?.members ?? []);
  const isTrouble = confirmed.length > 0 || (isJudged && isTroubled(tick, affected));
  if (known === null && !isTrouble) return null;
  const isFeltNow = confirmed.some(({ kind }) => FELT.includes(kind)) || isFeltByUsers(tick);
  const sinceMs = known?.sinceMs ?? beginningOf(tick, [...affected, ...confirmed]);
  // Also the time within its tolerance: it was felt then, too.
  const tickMs = Math.min(nowMs - activeSide(before).lastTickMs, policy.blindGapMs);
  const moreMs = known === null ? nowMs - sinceMs : tickMs;
  // An instance that only drains, for minutes, keeps the cluster `Degraded`.
  const isCalm =
    cluster.condition === 'Quorate' || isWhole(tick, tick.state) || isScaledToZero(observation);
  const isWell = !isTrouble && isCalm && !isFeltNow;
  const quietSinceMs = isWell ? (known?.quietSinceMs ?? nowMs) : null;
  const isOver = quietSinceMs !== null && nowMs - quietSinceMs >= QUIET_MS;
  const isWorse = known === null || rankOf(cluster.condition) < rankOf(known.cluster);
  const worst = isWorse
    ? { cluster: cluster.condition, because: cluster.because.slice(0, TEXT_MAX) }
    : { cluster: known.cluster, because: known.because };
  const kinds = [...new Set([...(known?.impacts ?? []), ...confirmed.map(({ kind }) => kind)])];
  const failure = failureOf(tick.state.failover);
  const incident = {
    ...known,
    ...worst,
    sinceMs,
    endedMs: isOver ? quietSinceMs : null,
    quietSinceMs,
    mode: policy.mode,
    feltMs: (known?.feltMs ?? 0) + (isFeltNow ? moreMs : 0),
    members: withDue(tick, affected).slice(0, MEMBERS_MAX),
    ...failoverIn(tick, known),
    ...(kinds.length > 0 && { impacts: kinds }),
    ...(failure !== null && { failoverFailure: failure.slice(0, TEXT_MAX) }),
  };
  const holders = known?.holders ?? before.summary?.holders;
  return { ...incident, ...dataLossAfter(tick, { ...incident, ...(holders && { holders }) }) };
};

/** The kinds of impact that make requests fail. */
const FELT: readonly string[] = ['quorum', 'unrouted', 'member'];

/** Why a failover is being rolled back; `null` if it is not, if a person aborted it, or if the cluster recovered first. */
export const failureOf = (failover: Failover | null): string | null =>
  failover?.phase === 'undo' && failover.isStandbyFit !== true ? failover.undoneFor : null;

export const UNSURE: readonly ClusterDiagnosis['condition'][] = ['Blind', 'Unknown', 'Forming'];

/** Every seat is held by a member that works with the others, whatever still drains, and nothing is under way. */
export const isWhole = (
  { cluster, nodes }: Pick<Situation, 'cluster' | 'nodes'>,
  state: State,
): boolean => {
  const { seats } = activeSide(state);
  const isSound = (id: string | null): boolean =>
    nodes.some(({ instanceId, suspicion }) => instanceId === id && suspicion === null);
  return (
    !UNSURE.includes(cluster.condition) &&
    seats.length > 0 &&
    seats.every((seat) => isHeldBy(cluster.core)(seat) && isSound(seat.instanceId)) &&
    !isActing(state)
  );
};

/** Beyond what still drains. */
const isActing = (state: State): boolean =>
  evictionsOf(state).some(({ evictedAtMs }) => evictedAtMs === null) ||
  state.retirement !== null ||
  state.failover !== null;

const WORST_FIRST: readonly string[] = ['Down', 'QuorumLost', 'Split', 'Degraded', 'Forming'];
const rankOf = (condition: string): number =>
  WORST_FIRST.includes(condition) ? WORST_FIRST.indexOf(condition) : WORST_FIRST.length;

export const LOST: readonly ClusterDiagnosis['condition'][] = ['Down', 'QuorumLost', 'Split'];

/** Without a seat there was no cluster yet that could be lost. */
const isLost = ({ cluster, state }: TickRecord): boolean =>
  LOST.includes(cluster.condition) && activeSide(state).seats.length > 0;

const isTroubled = (tick: TickRecord, affected: readonly Affected[]): boolean => {
  const { state } = tick;
  return (
    affected.some(({ fate }) => fate === 'sick') ||
    isActing(state) ||
    isLost(tick) ||
    usersFailSince(activeSide(state)) !== null
  );
};

const beginningOf = (
  { state, observation: { nowMs } }: TickRecord,
  signs: readonly { readonly sinceMs: number }[],
): number => {
  const { loss, usersFail, seats } = activeSide(state);
  return Math.min(
    nowMs,
    usersFail?.sinceMs ?? nowMs,
    // A group that was empty overnight has had no quorum since the evening.
    seats.length > 0 ? (loss?.sinceMs ?? nowMs) : nowMs,
    ...signs.map(({ sinceMs }) => sinceMs),
  );
};

const isFeltByUsers = (tick: TickRecord): boolean => {
  const { nodes, state, observation } = tick;
  const { inventory, rounds } = observation;
  return (
    isLost(tick) ||
    nodes.some(({ condition }) => HURTING.includes(condition)) ||
    // A path that was never right in the fleets file says nothing of users.
    (activeSide(state).usersFail !== undefined &&
      inventory.ok &&
      isFelt(failingApplications(rounds), inventory.value))
  );
};

/** Those that were known, with what has become of them, and those that are new. */
const affectedIn = (tick: TickRecord, known: readonly Affected[]): readonly Affected[] => {
  const { nodes, state, observation } = tick;
  const { nowMs } = observation;
  const acted = [...evictionsOf(state), ...(state.retirement === null ? [] : [state.retirement])];
  const added = nodes
    .filter((node) => isEvictable(node, nowMs) || acted.some(isSame(node)))
    .filter((node) => !known.some(isSame(node)))
    .map(({ instanceId, condition, because, suspicion }): Affected => {
      const sinceMs = suspicion?.sinceMs ?? nowMs;
      const about = { instanceId, condition, because: because.slice(0, TEXT_MAX) };
      return { ...about, sinceMs, fate: 'sick', fateAtMs: sinceMs };
    });
  return [...known, ...added].map((each) => withFate(tick, each));
};

const withFate = (tick: TickRecord, member: Affected): Affected => {
  const { nodes, learnt, state, before, observation } = tick;
  const { nowMs, inventory } = observation;
  if (member.fate === 'evicted' || member.fate === 'taken' || !inventory.ok) return member;
  const turned = (fate: string): Affected =>
    fate === member.fate ? member : { ...member, fate, fateAtMs: nowMs };
  const eviction = evictionsOf(state).find(isSame(member));
  if (eviction !== undefined && eviction.confirmedAtMs !== null) {
    const order = state.orders.find(({ id }) => id === eviction.orderId);
    const why = observation.orders.find(({ id }) => id === eviction.orderId)?.reason;
    return order === undefined
      ? turned('evicted')
      : { ...turned('evicted'), askedBy: why === undefined ? order.by : `${order.by}: ${why}` };
  }
  const instance = instanceIn(observation, member.instanceId);
  const isGone =
    instance === undefined
      ? activeSide(learnt).nodes[member.instanceId] === undefined
      : isLeaving(instance);
  // A failover takes the sick ones, and the side that they are on.
  if (isGone) return turned((state.failover ?? before.failover) === null ? 'taken' : 'evicted');
  const node = nodes.find(isSame(member));
  const isRetiring = state.retirement?.instanceId === member.instanceId;
  const isWorking = node !== undefined && node.suspicion === null && node.condition !== 'Starting';
  return isWorking && !isRetiring ? turned('recovered') : turned('sick');
};

/** What would be done in mode `act`: asked of the plan itself, so that both cannot differ. */
const withDue = (tick: TickRecord, members: readonly Affected[]): readonly Affected[] => {
  const { policy, learnt, observation } = tick;
  const isNew = members.some(({ fate, dueAtMs }) => fate === 'sick' && dueAtMs === undefined);
  if (policy.mode !== 'shadow' || !isNew) return members;
  // Without those that are known already: the plan names one at a time.
  const isDue = (id: InstanceId): boolean =>
    members.some(({ instanceId, dueAtMs }) => instanceId === id && dueAtMs !== undefined);
  const nodes = tick.nodes.filter(({ instanceId }) => !isDue(instanceId));
  const { plan } = planNext({ ...tick, state: learnt, nodes, policy: { ...policy, mode: 'act' } });
  const victims = (plan.kind === 'act' ? plan.acts : []).flatMap((act) =>
    act.kind === 'kill' || act.kind === 'fence' ? [act.target] : [],
  );
  return members.map((each) =>
    each.dueAtMs === undefined && victims.some(isSame(each))
      ? { ...each, dueAtMs: observation.nowMs }
      : each,
  );
};

const failoverIn = (
  { state, before }: TickRecord,
  known: Incident | null,
): Pick<Incident, 'failover'> => {
  const { failover } = state;
  if (failover !== null) {
    const { path, to, because } = failover;
    const about = { path, to, because: because.slice(0, TEXT_MAX) };
    return { failover: { ...about, end: reasonToUndo(failover) ?? 'under way' } };
  }
  if (known?.failover === undefined || before.failover === null) return {};
  return { failover: { ...known.failover, end: reasonToUndo(before.failover) ?? 'done' } };
};
