/**
 * Updates the record of the current incident in each tick: its episodes, the affected members, and what it has cost.
 * The record is for reporting; no action depends on it.
 */

import { isMeasured } from '../data/measurement.ts';
import { isLeaving } from '../facts/instance.ts';
import { hasProcessJoined } from '../facts/membership.ts';
import type { Assessment } from '../model/actions.ts';
import { clusterHasQuorum, isEvictable, NO_QUORUM_CONDITIONS } from '../model/diagnosis.ts';
import { instanceIn } from '../model/observation.ts';
import { type InstanceId, isSame } from '../model/observed/identity.ts';
import { quarantineOf } from '../model/quarantines.ts';
import { isPlannedRestart, isUnfinished, restartOf, restartsInProgress } from '../model/restarts.ts';
import { activeGroupState, type State } from '../model/state.ts';
import { type Failover, reasonToUndo } from '../model/stored/failover.ts';
import type { Affected, Episode, Incident, Summary, Suspect } from '../model/stored/history.ts';
import { isConfirmedOut } from '../model/stored/reversible-changes.ts';
import { planNext } from '../plan.ts';
import { askedByOf, firstActionOn } from './action-log.ts';
import type { DataOutcome, Estimate } from './data-loss.ts';
import { confirmedImpacts } from './impact.ts';
import { withOutsideExits } from './outside-exits.ts';
import { isRemediating, stuckRestartsOf, unplannedRemediationsOf } from './planned-restart.ts';
import { withoutRecorded } from './reported-members.ts';
import { ALERT_TIMES } from './times.ts';

/** `unsettled`: nothing is worth a message, but the fleet has not recovered either (recovery.ts). */
export type Health = 'troubled' | 'unsettled' | 'recovered';

/** One tick, with the previous state (`before`) and the state after diagnosis but before planning (`learnt`). */
interface IncidentContext extends Assessment {
  readonly before: State;
  readonly learnt: State;
}

/** The members whose story is kept; of the others only the ids are. A day's incidents share one item of 400 KB. */
const MEMBERS_MAX = 8;
const TEXT_MAX = 200;
const EPISODES_MAX = 8;

/** Returns `null` if nothing is wrong and the last incident ended in an earlier tick. */
export const incidentAfter = (
  tick: IncidentContext,
  { impacts = [], outage, crashLoops, signs: current = [] }: Summary,
  data: DataOutcome,
  health: Health,
): Incident | null => {
  const { before, cluster, policy, observation } = tick;
  const { nowMs } = observation;
  const known = before.incident?.endedMs === null ? before.incident : null;
  const confirmed = confirmedImpacts(impacts, nowMs);
  const isJudged = cluster.condition !== 'Blind' && cluster.condition !== 'Unknown';
  const affected = isJudged ? affectedIn(tick, known?.members ?? []) : (known?.members ?? []);
  const isAffected =
    affected.some(({ fate }) => fate === 'sick') ||
    crashLoops !== undefined ||
    isRemediating(tick.state) ||
    stuckRestartsOf(tick.state, observation.pause).length > 0 ||
    failedPlannedRestarts(tick).length > 0;
  const isTrouble = health === 'troubled' || (isJudged && (isAffected || isLost(tick)));
  if (known === null && !isTrouble && data.loss === null) return null;
  const isFeltNow = outage?.failing?.atMs === nowMs || confirmed.some(({ kind }) => kind === 'unrouted');
  // An outage is timed from its confirmation, but the incident began with the first failed probe.
  const named = outage?.signs?.flatMap(({ instanceIds }) => instanceIds) ?? [];
  const suspicions = tick.nodes.flatMap(({ instanceId, suspicion }) => (named.includes(instanceId) && suspicion) || []);
  const signs = [...affected.filter(({ fate }) => known === null || fate === 'sick'), ...confirmed, ...suspicions];
  const beganAtMs = Math.max(beginningOf(tick, signs), known?.quietSinceMs ?? 0);
  const sinceMs = known?.sinceMs ?? beganAtMs;
  // While no request reaches the group, its failing checks are no further outage.
  const outageSinceMs = confirmed.some(({ kind }) => kind === 'unrouted') ? 0 : (outage?.sinceMs ?? 0);
  // The time to add to `feltMs`, the total for which users were affected. A new incident adds all the time since the
  // failure began, because requests were already affected during the failure tolerance.
  const tickMs = Math.min(nowMs - activeGroupState(before).lastTickMs, policy.blindGapMs);
  const moreMs = known === null ? nowMs - (outage?.sinceMs ?? sinceMs) : tickMs;
  // The duration of an outage that was over before the incident opened, as when a host has already killed its
  // unresponsive member (witnessed-kill.ts).
  const earlierMs = Math.max(0, (outage?.failing?.atMs ?? 0) - sinceMs);
  // Only trouble ends the quiet time, so that a single missed probe does not prolong the incident.
  const quietSinceMs = isTrouble ? null : (known?.quietSinceMs ?? (health === 'recovered' ? nowMs : null));
  // The closing message takes the loss from the incident.
  const awaitsClosing = known?.loss !== undefined && before.told?.atMs != null;
  const isOver = quietSinceMs !== null && nowMs - quietSinceMs >= ALERT_TIMES.incidentQuietMs && !awaitsClosing;
  const isWorse = known === null || rankOf(cluster.condition) < rankOf(known.cluster);
  const worst = isWorse
    ? { cluster: cluster.condition, because: cluster.because.slice(0, TEXT_MAX) }
    : { cluster: known.cluster, because: known.because };
  const kinds = [...new Set([...(known?.impacts ?? []), ...confirmed.map(({ kind }) => kind)])];
  // The load balancer may have taken an island out before the incident opens.
  const hasServedApart = [...current, ...(outage?.signs ?? [])].some(({ kind }) => kind === 'apart');
  const failure = failoverFailureOf(tick.state.failover);
  const others = [
    ...new Set([...(known?.otherMembers ?? []), ...affected.slice(MEMBERS_MAX).map(({ instanceId }) => instanceId)]),
  ];
  const incident = {
    ...(known ?? { isLogged: true as const }),
    ...worst,
    sinceMs,
    episodes: episodesAfter(tick, known, { beganAtMs, quietSinceMs, outageSinceMs }),
    endedMs: isOver ? quietSinceMs : null,
    quietSinceMs,
    mode: policy.mode,
    feltMs: (known?.feltMs ?? (isFeltNow ? 0 : earlierMs)) + (isFeltNow ? moreMs : 0),
    members: withShadowEvictionTimes(tick, affected).slice(0, MEMBERS_MAX),
    ...(others.length > 0 && { otherMembers: others }),
    ...failoverIn(tick, known),
    ...(kinds.length > 0 && { impacts: kinds }),
    ...(hasServedApart && { hasServedApart }),
    ...(failure !== null && { failoverFailure: failure.slice(0, TEXT_MAX) }),
  };
  return withData(tick, withOutsideExits(withoutRecorded(incident), tick.state, policy, nowMs), data);
};

/**
 * An episode ends when the fleet has recovered and its closing message, if one is due, has been sent. A further outage
 * before that begins an episode too, so that it notifies and pages like the first.
 */
const episodesAfter = (
  { before }: IncidentContext,
  known: Incident | null,
  {
    beganAtMs,
    quietSinceMs,
    outageSinceMs,
  }: Readonly<Record<'beganAtMs' | 'outageSinceMs', number>> & Pick<Incident, 'quietSinceMs'>,
): readonly Episode[] => {
  const { episodes = [{ sinceMs: known?.sinceMs ?? beganAtMs, feltBeforeMs: 0 }], feltMs = 0 } = known ?? {};
  const toldAtMs = before.told?.atMs ?? null;
  const last = episodes.at(-1);
  const begun = (sinceMs: number): readonly Episode[] =>
    [...episodes, { sinceMs, feltBeforeMs: feltMs }].slice(-EPISODES_MAX);
  if (last?.endedMs !== undefined) return quietSinceMs === null ? begun(beganAtMs) : episodes;
  const endedMs = known?.quietSinceMs ?? null;
  if (toldAtMs === null) return endedMs === null ? episodes : episodes.map((each) => ({ endedMs, ...each }));
  return outageSinceMs > Math.max(toldAtMs, last?.sinceMs ?? 0) ? begun(outageSinceMs) : episodes;
};

const LEAST_FIRST: readonly string[] = ['unknown', 'some', 'all'];

const withData = (tick: IncidentContext, incident: Incident, data: DataOutcome): Incident => {
  const { loss, isUnchecked, isBackupAssumed } = data;
  const { state, before, observation } = tick;
  const rank = (each?: Estimate | null): number => LEAST_FIRST.indexOf(each?.extent ?? '');
  const bySplit = lossBySplit(tick, incident);
  const found =
    (loss && withEarlierLoss(loss, incident.loss)) ?? (rank(bySplit) > rank(incident.loss) ? bySplit : null);
  // A new loss estimate replaces the recorded one if it is at least as bad. At a traffic switch it always does, because
  // session replication shows what the new group has better than cluster membership does. A measurement corrects an
  // estimate.
  const isSmaller = (found?.percent ?? Infinity) < (incident.loss?.percent ?? 0) && incident.loss?.isPending === true;
  const isNews =
    found !== null &&
    (state.active !== before.active ||
      (rank(found) >= rank(incident.loss) && (!isSmaller || found.isMeasured === true)));
  const { measurement } = tick.learnt.summary ?? {};
  const hasMerged = measurement?.hasMerged && !before.summary?.measurement?.hasMerged;
  const isComplete = measurement && isMeasured(measurement) && incident.failover === undefined;
  const { loss: known, ...others } = incident;
  const isRefuted = isComplete && measurement.partitions === undefined && known?.sinceMs !== undefined;
  return {
    ...(isRefuted ? others : incident),
    data: !isComplete && (isUnchecked || incident.data === 'unchecked') ? 'unchecked' : 'kept',
    ...((isComplete || incident.isMeasured) && { isMeasured: isComplete === true }),
    ...(isBackupAssumed && { isBackupAssumed }),
    ...(hasMerged && known && { loss: { ...known, hasMerged } }),
    ...(isNews && { endedMs: null, loss: { ...found, isPending: true, atMs: observation.nowMs } }),
  };
};

/** Members that leave after an earlier loss was recorded may take further sessions. */
const withEarlierLoss = (found: Estimate, earlier: Incident['loss']): Estimate => {
  const { percent, sinceMs } = found;
  if (earlier?.sinceMs === undefined || percent === undefined || sinceMs === undefined) return found;
  const earlierPercent = sinceMs > earlier.atMs ? earlier.percent : earlier.earlierPercent;
  return earlierPercent === undefined
    ? found
    : { ...found, earlierPercent, percent: Math.min(100, percent + earlierPercent) };
};

/**
 * The session loss caused by a split-brain. Each side lacks the sessions of which it held no copy, and logs their users
 * out if it gets their requests. That loss is reported only when the split ends, so that its message does not displace
 * the page that says how to end the split.
 */
const lossBySplit = (tick: IncidentContext, { cluster, members, hasServedApart }: Incident): Estimate | null => {
  const hasEnded = (cluster === 'Split' && clusterHasQuorum(tick.cluster)) || evictsServingIsland(tick);
  if (hasEnded && hasServedApart)
    return { extent: 'some', detail: 'members that were separated from each other served users' };
  if (tick.nodes.some((node) => node.isAlone && !isKeptOut(tick.before, node))) return LOSS_BY_LONE_MEMBER;
  return cluster === 'Split' || members.some(({ condition }) => condition === 'Island')
    ? { extent: 'unknown', detail: 'writes to a separated member may not have been merged' }
    : null;
};

const LOSS_BY_LONE_MEMBER: Estimate = {
  extent: 'unknown',
  code: 'loneMember',
  detail: 'a member that ran alone has served users without their sessions',
};

const isKeptOut = ({ aside }: State, node: Pick<Affected, 'instanceId'>): boolean =>
  aside.some((each) => isSame(node)(each) && isConfirmedOut(each));

/**
 * Whether this is the first tick to see the confirmed eviction of an island (a member running apart from the cluster)
 * that may have served users. The final check confirms an eviction between two ticks.
 */
const evictsServingIsland = ({ state, before }: IncidentContext): boolean =>
  state.evictions.some(
    (each) =>
      each.condition === 'Island' &&
      (each.confirmedAtMs ?? 0) > activeGroupState(before).lastTickMs &&
      !isAccountedFor(before, each),
  );

/** A process that never joined the cluster was reported when it was deregistered, so its eviction is no news. */
const isAccountedFor = (state: State, island: Pick<Affected, 'instanceId'>): boolean => {
  const member = activeGroupState(state).nodes[island.instanceId];
  return member !== undefined && !hasProcessJoined(member) && isKeptOut(state, island);
};

/** Why a failover is being rolled back; `null` if it is not, an operator aborted it, or the cluster recovered first. */
export const failoverFailureOf = (failover: Failover | null): string | null =>
  failover?.phase === 'undo' && failover.isStandbyFit !== true ? failover.undoneFor : null;

/** The planned restarts that have failed in this tick. */
const failedPlannedRestarts = ({ state: { restarts = [] }, observation }: IncidentContext) =>
  restarts.filter(
    (each) => isPlannedRestart(each) && each.phase === 'failed' && each.phaseSinceMs === observation.nowMs,
  );

const isDownOnPurpose = (state: State, member: Pick<Affected, 'instanceId'>): boolean =>
  restartsInProgress(state).some((each) => isSame(member)(each) && isPlannedRestart(each) && each.phase !== 'drain');

const WORST_FIRST: readonly string[] = ['Down', 'QuorumLost', 'Split', 'Degraded', 'Forming'];
const rankOf = (condition: string): number =>
  WORST_FIRST.includes(condition) ? WORST_FIRST.indexOf(condition) : WORST_FIRST.length;

/**
 * Whether the cluster has lost quorum. A group without member slots has not formed a cluster yet, so it has nothing to
 * lose. A fleet of two lacks quorum during every planned restart, and any other failure then counts by itself.
 */
const isLost = ({ cluster, state }: IncidentContext): boolean =>
  NO_QUORUM_CONDITIONS.includes(cluster.condition) &&
  activeGroupState(state).seats.length > 0 &&
  !restartsInProgress(state).some(isPlannedRestart);

const beginningOf = (
  { state, before, observation: { nowMs } }: IncidentContext,
  signs: readonly { readonly sinceMs: number }[],
): number => {
  const { loss, usersFail, seats } = activeGroupState(state);
  return Math.min(
    nowMs,
    usersFail?.sinceMs ?? nowMs,
    before.summary?.measurement?.open?.periods.at(-1)?.toMs ?? nowMs,
    // The start of the quorum loss is ignored for a group without member slots. Otherwise the incident of a group that
    // was empty overnight would be dated to the previous evening.
    seats.length > 0 ? (loss?.sinceMs ?? nowMs) : nowMs,
    ...signs.map(({ sinceMs }) => sinceMs),
  );
};

/** The condition of a member in a planned restart. */
export const RESTARTING = 'Restarting';
const NOT_STARTED = 'was stopped for a planned restart, and has not been started';

/** The members already in the incident and the newly affected ones, each with its current outcome (`fate`). */
const affectedIn = (tick: IncidentContext, known: readonly Affected[]): readonly Affected[] => {
  const { nodes, state, observation } = tick;
  const { nowMs } = observation;
  const stuck = stuckRestartsOf(state, observation.pause).map((each) => ({ ...each, detail: NOT_STARTED }));
  const troubled = [...failedPlannedRestarts(tick), ...stuck];
  const remediations = [...unplannedRemediationsOf(state), ...troubled];
  const added = nodes
    .filter(
      (node) =>
        (isEvictable(node, nowMs) && !isDownOnPurpose(state, node)) ||
        remediations.some(({ instanceId }) => instanceId === node.instanceId),
    )
    .filter((node) => !known.some(isSame(node)))
    .map(({ instanceId, condition, because, suspicion, degraded }): Affected => {
      const sinceMs = Math.min(suspicion?.sinceMs ?? nowMs, degraded?.sinceMs ?? nowMs);
      const killed = state.evictions.find(isSame({ instanceId }));
      const restart = troubled.find(isSame({ instanceId }));
      const { detail = because } = restart ?? {};
      // A member that is down because Quorate has stopped it has not failed: its restart has.
      const isOnlyRestarting = restart !== undefined && ['Healthy', 'Dead', 'Starting'].includes(condition);
      const about =
        killed?.because === undefined
          ? { instanceId, condition: isOnlyRestarting ? RESTARTING : condition, because: detail.slice(0, TEXT_MAX) }
          : { instanceId, condition: killed.condition, because: killed.because };
      return { ...about, sinceMs, fate: 'sick', fateAtMs: sinceMs, ...(degraded && { degradedAtMs: nowMs }) };
    });
  const marked = (member: Affected): Affected =>
    instanceIn(observation, member.instanceId)?.isRehearsed === true ? { ...member, isRehearsal: true } : member;
  return [...known, ...added].map((each) => withMemberOutcome(tick, withFirstRemedy(tick, marked(each))));
};

/**
 * Whether the incident is only a rehearsal: every affected member is part of one, and there was no loss of quorum,
 * failover or session loss. A real failure during a rehearsal must not be mistaken for part of it.
 * @param suspects the members within their tolerance, which the incident does not list although a message may name them
 */
export const isRehearsal = (
  { members, cluster, failover, loss }: Incident,
  suspects: readonly Suspect[] = [],
): boolean =>
  members.length + suspects.length > 0 &&
  [...members, ...suspects].every((member) => member.isRehearsal === true) &&
  !NO_QUORUM_CONDITIONS.some((each) => each === cluster) &&
  failover === undefined &&
  loss === undefined;

/** Adds who requested the first action on the member, and how its first restart ended. A later remedy changes neither. */
const withFirstRemedy = (tick: IncidentContext, member: Affected): Affected => {
  const { state } = tick;
  const asked = { ...askedByOf(firstActionOn(state.actionLog?.entries ?? [], member)), ...member };
  // A planned restart can fail before the first action on the member's failure is logged.
  if (member.restart !== undefined) return member.restart === 'failed' ? asked : member;
  const restart = restartOf(state, member.instanceId);
  const hasEnded =
    restart !== undefined &&
    (isPlannedRestart(restart)
      ? failedPlannedRestarts(tick).includes(restart)
      : restart.startedAtMs >= member.sinceMs && !isUnfinished(restart) && restart.servingDueAtMs === undefined);
  return {
    ...asked,
    ...(hasEnded && { restart: state.evictions.some(isSame(member)) ? 'failed' : restart.phase }),
  };
};

const withMemberOutcome = (tick: IncidentContext, member: Affected): Affected => {
  const { nodes, learnt, state, before, observation } = tick;
  const { nowMs, inventory } = observation;
  if (member.fate === 'evicted' || member.fate === 'taken' || !inventory.ok) return member;
  const turned = (fate: string): Affected => (fate === member.fate ? member : { ...member, fate, fateAtMs: nowMs });
  const eviction = state.evictions.find(isSame(member));
  if (eviction !== undefined && eviction.confirmedAtMs !== null) {
    // The final check confirms an eviction between two ticks, just before the kill.
    return { ...member, fate: 'evicted', fateAtMs: Math.max(member.sinceMs, eviction.confirmedAtMs) };
  }
  const quarantine = quarantineOf(state, member.instanceId);
  if (quarantine?.needsDecision === true && quarantine.phase !== 'asked') return turned('quarantined');
  if (member.fate === 'quarantined' || isDownOnPurpose(state, member)) return member;
  const instance = instanceIn(observation, member.instanceId);
  const isGone =
    instance === undefined ? activeGroupState(learnt).nodes[member.instanceId] === undefined : isLeaving(instance);
  // During a failover, Quorate itself removes the unhealthy members and their group.
  if (isGone) return turned((state.failover ?? before.failover) === null ? 'taken' : 'evicted');
  const node = nodes.find(isSame(member));
  const isRetiring = state.retirement?.instanceId === member.instanceId;
  const isWorking =
    node !== undefined && node.suspicion === null && node.condition !== 'Starting' && node.degraded === undefined;
  return isWorking && !isRetiring ? turned('recovered') : turned('sick');
};

/**
 * In shadow mode, records when each member would have been evicted. It runs the real planner in act mode, so the result
 * matches what act mode would do.
 */
const withShadowEvictionTimes = (tick: IncidentContext, members: readonly Affected[]): readonly Affected[] => {
  const { policy, learnt, observation } = tick;
  // A member that Auto Scaling is taking away is evicted too, if it holds the others up while it drains.
  const isNew = (member: Affected): boolean =>
    member.dueAtMs === undefined &&
    (member.fate === 'sick' || tick.nodes.some((node) => isSame(member)(node) && isEvictable(node, observation.nowMs)));
  if (policy.mode !== 'shadow' || !members.some(isNew)) return members;
  // The planner picks one victim at a time, so members that are already recorded are left out.
  const isDue = (id: InstanceId): boolean =>
    members.some(({ instanceId, dueAtMs }) => instanceId === id && dueAtMs !== undefined);
  const nodes = tick.nodes.filter(({ instanceId }) => !isDue(instanceId));
  const { plan } = planNext({ ...tick, state: learnt, nodes, policy: { ...policy, mode: 'act' } });
  const victims = (plan.kind === 'act' ? plan.acts : []).flatMap((act) =>
    act.kind === 'kill' || act.kind === 'fence' || act.kind === 'quarantine' ? [act.target] : [],
  );
  return members.map((each) =>
    each.dueAtMs === undefined && victims.some(isSame(each)) ? { ...each, dueAtMs: observation.nowMs } : each,
  );
};

const failoverIn = ({ state, before }: IncidentContext, known: Incident | null): Pick<Incident, 'failover'> => {
  const { failover } = state;
  if (failover !== null) {
    const { path, to, because } = failover;
    const about = { path, to, because: because.slice(0, TEXT_MAX) };
    return { failover: { ...about, end: reasonToUndo(failover) ?? 'under way' } };
  }
  if (known?.failover === undefined || before.failover === null) return {};
  return { failover: { ...known.failover, end: reasonToUndo(before.failover) ?? 'done' } };
};

/** Whether users have reached a member that ran alone in this incident. */
export const hasLoneMemberServed = ({ incident }: State): boolean => incident?.loss?.code === 'loneMember';
