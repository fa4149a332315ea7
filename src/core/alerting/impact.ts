/**
 * Impact: what hurts users or endangers their data right now. Alerts, incidents and `status` rest on this list. The
 * list does not depend on the mode, on the plan or on whether a culprit was found, so an outage that Quorate cannot
 * explain or remediate is still reported. No action depends on it.
 */

import { graceOf } from '../diagnosis/grace.ts';
import { majorityPartitionOf } from '../diagnosis/membership.ts';
import { peerVerdict } from '../diagnosis/peers.ts';
import { applicationsFailingUsers } from '../diagnosis/request-failures.ts';
import { findingsOf } from '../diagnosis/round.ts';
import type { Assessment } from '../model/actions.ts';
import { type Diagnosis, isSlotFilledFrom, quorumOf } from '../model/diagnosis.ts';
import { instanceIn, isScaledToZero } from '../model/observation.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import type { Inventory } from '../model/observed/inventory.ts';
import { inService, isDraining, isLeaving } from '../model/observed/lifecycle.ts';
import { failingApplications } from '../model/observed/probes.ts';
import { unfinishedRestarts } from '../model/restarts.ts';
import { activeGroupState, type State } from '../model/state.ts';
import { hasRecentFailures, type MemberState } from '../model/stored/group.ts';
import type { Impact, Outage, Summary } from '../model/stored/history.ts';
import { suspensionsOf } from '../remediation/reversible/suspension-records.ts';
import { errorLevelOf } from './balancer-counts.ts';
import { briefSilencesOf } from './brief-silences.ts';
import { type Assumptions, failingShareOf, unservedCauseOf, unservedIn } from './failing-share.ts';
import { dueTimesOf, hasConfirmedCause, isOngoing, outageAfter } from './outage.ts';
import { unreachedTargetsOf } from './unreached-targets.ts';
import { routingDueAtMs, unroutedOf } from './unrouted.ts';

/** The time in ms from the first observation of an impact until its notification and its page; `null`: no page. */
interface Delays {
  readonly notifyMs: number;
  readonly pageMs: number | null;
}

const pageAfter = (ms: number): Delays => ({ notifyMs: ms, pageMs: ms });

/**
 * How long an impact must last before it is reported. The goal is to report every impact that a prober sees within 30
 * s, which leaves 10 s for the ticks before and after this delay.
 */
const CONFIRM_MS = 20_000;

/** The notification and page delays for each kind of impact that is not an outage. Outages are timed by outage.ts. */
const DELAYS = {
  /** The inventory cannot be read, or no prober sees the cluster. The alarm `blind` pages after two minutes. */
  blind: { notifyMs: CONFIRM_MS, pageMs: null },
  /**
   * The cluster has lost quorum. The page waits slightly longer than the 20 s after which Quorate decides on a failover
   * by default, so that it can report that decision.
   */
  quorum: pageAfter(CONFIRM_MS + 2_000),
  /** The load balancer sends the active group no traffic. The inventory that shows this may be 15 s old already. */
  unrouted: pageAfter(8_000),
  /**
   * The application fails on several members, but the load balancer routes around them. If it does not, the impact is
   * an outage and these delays do not apply.
   */
  requests: { notifyMs: CONFIRM_MS, pageMs: null },
  /**
   * The load balancer counts errors that the probers do not see. There is no delay, because those counts are already
   * minutes old. It pages only if most requests fail.
   */
  errors: { notifyMs: 0, pageMs: null },
  /** Members report that backups are not in sync. Re-replication normally takes seconds. */
  backups: pageAfter(270_000),
  /** New instances did not join within their startup grace. */
  launch: { notifyMs: 0, pageMs: null },
  /** Members respond slowly. There is no delay, because the diagnosis has already waited 30 s. */
  slow: { notifyMs: 0, pageMs: null },
} as const satisfies Record<string, Delays>;

/**
 * The forms that an outage can take, by cause: an unhealthy member, a network cut, or failing requests with neither
 * cause. outage.ts decides when they notify and page.
 */
const OUTAGE_FORMS = ['member', 'network', 'requests'] as const;

export type ImpactKind = keyof typeof DELAYS | (typeof OUTAGE_FORMS)[number];

export const isOutage = ({ kind, pageAtMs }: Impact): boolean =>
  pageAtMs !== null && OUTAGE_FORMS.some((form) => form === kind);

interface ImpactDetails extends Partial<Delays>, Pick<Impact, 'routedTo' | 'cause'> {
  readonly kind: keyof typeof DELAYS;
  readonly instanceIds: readonly InstanceId[];
}

/**
 * During an outage, the page about lost quorum is brought forward to the time of the outage's page, but only once
 * quorum has been lost for this long. A shorter loss may be a single missed probe.
 */
const QUORUM_DOUBT_MS = 5_000;

/** The part of a tick's summary that alerts and `status` read. */
export const impactSummaryOf = (situation: Assessment, before: State): Partial<Summary> => {
  const { observation, cluster } = situation;
  const { inventory, nowMs } = observation;
  const { impacts: known = [], routingDueAtMs: due } = before.summary ?? {};
  const isSeen = inventory.ok && !isBlind(situation, inventory.value);
  const targets = unreachedTargetsOf(situation, before.summary);
  const { outage, pendingOutage, forms }: OutageUpdate = isSeen
    ? outageOf(situation, before, (assumptions) =>
        targets.areTargetsUnreached ? 1 : failingShareOf({ ...situation, ...assumptions }, inventory.value),
      )
    : { outage: before.summary?.outage, forms: [] };
  const found: readonly ImpactDetails[] = isSeen
    ? otherImpacts(situation, before, inventory.value, forms)
    : [{ kind: 'blind', instanceIds: [] }];
  // While Quorate cannot observe the fleet, the earlier impacts are kept, because nothing shows that they have ended.
  const unseen = isSeen ? [] : known.filter(({ kind }) => kind !== 'blind');
  const impacts = [...found.map(datedBy(known, outage, nowMs)), ...forms, ...unseen];
  const isNewlyUnrouted = impacts.some(({ kind, sinceMs }) => kind === 'unrouted' && sinceMs === nowMs);
  const dueAtMs = routingDueAtMs(situation, due, isNewlyUnrouted);
  const draining = [...new Set(idsOf([...situation.nodes, ...situation.state.evictions]))].filter((id) => {
    const instance = instanceIn(observation, id);
    return (instance !== undefined && isDraining(instance)) || before.summary?.draining?.includes(id) === true;
  });
  const unserved = unservedIn(situation);
  return {
    ...targets,
    ...(impacts.length > 0 && { impacts }),
    ...(outage && { outage }),
    ...(pendingOutage && { pendingOutage }),
    ...(unserved && { unserved: { cause: unservedCauseOf(unserved), names: unserved.names.slice(0, 3) } }),
    ...(draining.length > 0 && { draining }),
    ...(cluster.isStalled === true && { isStalled: true }),
    ...(isScaledToZero(observation) && { isScaledToZero: true }),
    ...(dueAtMs !== undefined && { routingDueAtMs: dueAtMs }),
    ...(hasElbHealthChecks(situation) && { hasElbHealthChecks: true }),
  };
};

/**
 * Whether Auto Scaling would replace instances that fail the load balancer's health check while Quorate is paused. A
 * suspension that Quorate made itself is disregarded, because it expires during `quorate pause`.
 */
const hasElbHealthChecks = ({ state, observation: { inventory } }: Assessment): boolean =>
  inventory.ok &&
  inventory.value.isCheckedByBalancer === true &&
  (!inventory.value.suspended.includes('ReplaceUnhealthy') ||
    suspensionsOf(state).some(
      ({ side, processes }) => side === state.active && processes.includes('ReplaceUnhealthy'),
    ));

/**
 * Returns a function that adds to an impact its start time and the times at which it notifies and pages.
 *
 * @param known the impacts of the previous tick; an impact that continues keeps its start time
 */
const datedBy =
  (known: readonly Impact[], outage: Outage | undefined, nowMs: number) =>
  ({ kind, ...rest }: ImpactDetails): Impact => {
    const { notifyMs, pageMs, instanceIds, ...details } = { ...DELAYS[kind], ...rest };
    const sinceMs = known.find((each) => each.kind === kind && !isOutage(each))?.sinceMs ?? nowMs;
    const latestMs =
      kind === 'quorum' && outage !== undefined && isOngoing(outage, nowMs)
        ? Math.max(outage.pageAtMs ?? Infinity, sinceMs + QUORUM_DOUBT_MS)
        : Infinity;
    return {
      ...details,
      kind,
      instanceIds,
      sinceMs,
      seenAtMs: nowMs,
      notifyAtMs: Math.min(sinceMs + notifyMs, latestMs),
      pageAtMs: pageMs === null ? null : Math.min(sinceMs + pageMs, latestMs),
    };
  };

interface OutageUpdate {
  readonly outage: Outage | undefined;
  readonly pendingOutage?: Outage | undefined;
  readonly forms: readonly Impact[];
}

/**
 * Updates the record of how long users have been affected (outage.ts), and returns the forms that the outage has in
 * this tick.
 *
 * @param shareWith estimates the share of the requests that fail
 */
const outageOf = (
  situation: Assessment,
  before: State,
  shareWith: (assumptions: Assumptions) => number,
): OutageUpdate => {
  const { policy, state, nodes, observation } = situation;
  const { nowMs, rounds } = observation;
  const members = idsOf(nodes.filter((node) => hurtsCluster(situation, node)));
  const known = before.summary?.impacts ?? [];
  const cut = networkCut(situation, known);
  const { lastTickMs } = activeGroupState(before);
  const suspicions = nodes.flatMap(({ suspicion }) => suspicion ?? []);
  // Data that stays unserved counts as a confirmed cause, even if every member of the group is healthy.
  const isUnserved =
    unservedIn(situation) !== undefined &&
    before.summary?.unserved !== undefined &&
    nowMs - (before.summary.outage?.sinceMs ?? nowMs) >= policy.silenceToleranceMs;
  const { paused, hasLasted } = briefSilencesOf(before, state, nowMs);
  const share = shareWith({ paused });
  const pendingShare = paused.length > 0 ? shareWith({ paused: [] }) : share;
  const stalledSince = suspicions.flatMap(({ evidence, sinceMs }) => (evidence === 'stuck' ? [sinceMs] : []));
  const sample = {
    nowMs,
    pendingShare,
    ...(stalledSince.length > 0 && {
      stall: { sinceMs: Math.max(...stalledSince), furtherShare: shareWith({ paused, isWorstCase: true }) - share },
    }),
    sinceLastTickMs: nowMs - lastTickMs,
    wasUnseen: lastTickMs > 0 && activeGroupState(before).cluster === 'Unknown',
    isNewFault: suspicions.length > 0 && suspicions.every(({ sinceMs }) => sinceMs > lastTickMs),
    isConfirmed: isUnserved || members.length + cut.length > 0,
    wasConfirmed: isUnserved || hasConfirmedCause(known),
  };
  const { outage: counted, pendingOutage: pending = counted } = before.summary ?? {};
  const earlier = hasLasted ? pending : counted;
  const outage = outageAfter(policy, earlier, { ...sample, share });
  const pendingOutage =
    paused.length > 0 ? outageAfter(policy, pending, { ...sample, share: pendingShare }) : undefined;
  if (outage === undefined || !isOngoing(outage, nowMs)) return { outage, pendingOutage, forms: [] };
  const { sinceMs, seenAtMs } = outage;
  const form = (kind: ImpactKind, instanceIds: readonly InstanceId[]): Impact => ({
    kind,
    instanceIds,
    sinceMs,
    seenAtMs,
    ...dueTimesOf(outage, nowMs),
  });
  const causes = [...members.map((id) => form('member', [id])), ...(cut.length > 0 ? [form('network', cut)] : [])];
  const forms = causes.length > 0 ? causes : [form('requests', failingApplications(rounds))];
  return { outage, pendingOutage, forms };
};

/**
 * The impacts that may be reported. While Quorate cannot observe the fleet, that is only `blind`; the others stay
 * stored but are not reported.
 */
const visibleAmong = (impacts: readonly Impact[]): readonly Impact[] => {
  const blind = impacts.filter(({ kind }) => kind === 'blind');
  return blind.length > 0 ? blind : impacts;
};

const otherImpacts = (
  situation: Assessment,
  before: State,
  inventory: Inventory,
  outageForms: readonly Impact[],
): readonly ImpactDetails[] => {
  const known = before.summary?.impacts ?? [];
  const slow = idsOf(situation.nodes.filter((node) => node.slow !== undefined));
  return [
    ...lostQuorum(situation),
    ...unroutedOf(situation, inventory, impactOf(before.summary, 'unrouted')),
    ...(outageForms.length > 0 ? [] : routedAround(situation)),
    ...countedErrors(before, outageForms),
    ...missingBackups(situation, known),
    ...failedLaunches(situation, inventory),
    ...(slow.length > 0 ? [{ kind: 'slow', instanceIds: slow } as const] : []),
  ];
};

export const impactOf = (summary: Summary | undefined, kind: ImpactKind): Impact | undefined =>
  summary?.impacts?.find((each) => each.kind === kind);

/** The impacts that have lasted long enough to be reported. While Quorate is blind, only `blind` is reported. */
export const confirmedImpacts = (impacts: readonly Impact[], nowMs: number): readonly Impact[] =>
  visibleAmong(impacts).filter(({ notifyAtMs }) => nowMs >= notifyAtMs);

const idsOf = (nodes: readonly { readonly instanceId: InstanceId }[]): readonly InstanceId[] =>
  nodes.map(({ instanceId }) => instanceId);

/**
 * Whether the probers cannot see a cluster that should be there. Reaching nothing is expected if no cluster has formed
 * or no instance is in service.
 */
const isBlind = ({ cluster, state }: Assessment, inventory: Inventory): boolean =>
  cluster.condition === 'Blind' && activeGroupState(state).seats.length > 0 && inService(inventory).length > 0;

/**
 * The `quorum` impact, if quorum is lost. A fleet of two members may serve with one, as it does during each eviction
 * and each rolling deployment. It counts as having lost quorum only if the other member is still running separately,
 * because that is a split-brain.
 */
const lostQuorum = (situation: Assessment): readonly ImpactDetails[] => {
  const { cluster, state, nodes } = situation;
  const expected = activeGroupState(state).seats.length;
  const isRunningApart =
    cluster.condition === 'QuorumLost' &&
    nodes.some(({ isResponsive, suspicion }) => isResponsive === true && suspicion !== null);
  const required = expected < 3 && !isRunningApart ? Math.min(expected, 1) : quorumOf(expected);
  // Quorum also counts as lost if all expected members have failed and only a new member is healthy.
  const isOnlyNew =
    cluster.condition === 'QuorumLost' &&
    expected > 0 &&
    !activeGroupState(state).seats.some(isSlotFilledFrom(cluster.core)) &&
    nodes.some(({ condition }) => condition === 'Dead');
  const isLost =
    cluster.core.length < required || cluster.condition === 'Split' || isOnlyNew || listsAreSplit(situation);
  return isLost ? [{ kind: 'quorum', instanceIds: [] }] : [];
};

/**
 * Whether this tick's member lists show a split-brain: enough members for a quorum have reported their lists, but no
 * quorum of them lists each other. This is checked here because the diagnosis accepts a list only after reading it
 * twice, which in low-cost mode would delay the page by a minute. A restarted process that lists only itself is left
 * out, because it may not have joined yet.
 */
const listsAreSplit = ({ state, nodes }: Assessment): boolean => {
  const { seats, nodes: memory } = activeGroupState(state);
  const listings = nodes.flatMap(({ instanceId, address }) => {
    const member = memory[instanceId];
    if (member?.lastView == null) return [];
    const { lastView: lists, uuid } = member;
    const hasJoined = isFormerMember(member) || (seats.length > 0 && lists.length > 1);
    return [{ address, lists, uuid, hasJoined }];
  });
  const required = quorumOf(seats.length);
  return (
    listings.filter(({ hasJoined }) => hasJoined).length >= required &&
    majorityPartitionOf(listings, null).length < required
  );
};

/** The process that runs now has been in the majority partition. */
const isFormerMember = ({ uuid, coreUuid }: MemberState): boolean => uuid !== '' && uuid === coreUuid;

/**
 * Whether this member's failure affects requests. A member that its peers have dropped, such as one that is restarting,
 * delays no request.
 */
const hurtsCluster = (situation: Assessment, node: Diagnosis): boolean => {
  const { policy, observation, state, cluster } = situation;
  const { instanceId, condition, suspicion } = node;
  const { rounds, nowMs } = observation;
  if (suspicion === null || condition === 'Starting') return false;
  // The wait is capped at the longest tolerance, measured from the first failure. The member's own tolerance starts
  // again when the kind of failure changes, which delays an eviction but must not delay an alert.
  const longestMs = Math.max(policy.silenceToleranceMs, policy.partialStallToleranceMs);
  if (nowMs < Math.min(suspicion.ripeAtMs, suspicion.sinceMs + longestMs)) return false;
  if (condition === 'Island') return true;
  if (isJustDropped(situation, node)) return false;
  if (condition === 'Ghost' || node.isLeftToPeople === true) return true;
  if (activeGroupState(state).nodes[instanceId]?.listedSinceMs == null) return false;
  // An `Unreachable` member may only have a broken network path to a prober. That is ruled out if it was seen to stall,
  // because a broken path does not look like a stall.
  if (condition === 'Unreachable' && suspicion.evidence !== 'stuck') {
    // When a prober or a peer gets answers, only the path from the other prober is broken.
    const answers = findingsOf(instanceId, rounds).some((each) => each.judgement.says === 'works');
    return !answers && peerVerdict(instanceId, rounds, cluster.core) !== 'reached';
  }
  // A member that shuts down gracefully fails its health check while it hands over its partitions.
  const instance = instanceIn(observation, instanceId);
  const isStopping =
    (instance !== undefined && isLeaving(instance)) ||
    [state.retirement, state.handover?.turn, ...unfinishedRestarts(state)].some(
      (each) => each?.instanceId === instanceId,
    );
  return !(isStopping && suspicion.evidence === 'fault');
};

/**
 * Whether this tick's member lists show that the cluster has dropped the member. The diagnosis accepts a list only
 * after reading it twice, which in low-cost mode takes minutes.
 */
const isJustDropped = ({ state, cluster }: Assessment, { instanceId, address }: Diagnosis): boolean => {
  const { nodes } = activeGroupState(state);
  const lists = cluster.core.filter((id) => id !== instanceId).map((id) => nodes[id]?.lastView);
  return lists.length > 0 && lists.every((list) => list != null && !list.includes(address));
};

/**
 * The members that are affected by a network cut. In an availability zone that is cut off, members still answer the
 * prober in that zone, and their peers list them until the heartbeat timeout. Failed peer checks (members probing each
 * other) distinguish this from a fault of one prober. Those checks rotate among the members and stop during a stall, so
 * once a cut is detected, it lasts for as long as members answer only one prober.
 */
const networkCut = ({ nodes, state }: Assessment, known: readonly Impact[]): readonly InstanceId[] => {
  const { cuts, nodes: memory } = activeGroupState(state);
  const apart = idsOf(nodes).filter(
    (id) => Object.values(memory[id]?.streaks ?? {}).filter(({ reached }) => !reached).length === 1,
  );
  const isCut = nodes.some(
    ({ instanceId, condition }) =>
      condition === 'Unreachable' && apart.includes(instanceId) && cuts.some(({ to }) => to === instanceId),
  );
  // No cut is reported while a member fails intermittently, because such a member misses peer checks too.
  const isFlapping = Object.values(memory).some((node) => node.listedSinceMs !== null && hasRecentFailures(node));
  if (isFlapping) return [];
  const severed = idsOf(nodes.filter(({ condition }) => condition === 'Severed'));
  return [...(isCut || known.some(({ kind }) => kind === 'network') ? apart : []), ...severed];
};

/**
 * The impact of the application failing on several members while there is no outage. Only members that have served
 * requests before are counted: one that is still warming up, or a wrong check path in the fleets file, is not a
 * failure.
 */
const routedAround = ({ policy, state, observation }: Assessment): readonly ImpactDetails[] => {
  const { nodes } = activeGroupState(state);
  const instanceIds = applicationsFailingUsers(policy, nodes, observation).filter(
    (id) => nodes[id]?.unservedSinceMs !== undefined && nodes[id].listedSinceMs !== null,
  );
  return instanceIds.length > 1 ? [{ kind: 'requests', instanceIds }] : [];
};

/**
 * The impact of a high 5xx rate in the load balancer's metrics. The metrics are minutes late, so errors during an
 * outage that the probers saw do not begin this impact. Once it has begun, only a lower rate ends it.
 */
const countedErrors = ({ summary }: State, outageForms: readonly Impact[]): readonly ImpactDetails[] => {
  const isKnown = impactOf(summary, 'errors') !== undefined;
  const level = errorLevelOf(summary?.counts ?? [], isKnown ? undefined : summary?.reportedOutageAtMs);
  if (level === null || (outageForms.length > 0 && !isKnown)) return [];
  return [{ kind: 'errors', instanceIds: [], ...(level === 'most' && pageAfter(0)) }];
};

const missingBackups = (
  { cluster, state, observation }: Assessment,
  known: readonly Impact[],
): readonly ImpactDetails[] => {
  const reports = cluster.core
    .flatMap((id) => findingsOf(id, observation.rounds))
    .flatMap(({ copies }) => (copies === undefined || copies.isUntold === true ? [] : [copies]));
  const isMissing =
    reports.length > 0
      ? reports.some(({ areMade }) => !areMade)
      : activeGroupState(state).resync !== null && known.some(({ kind }) => kind === 'backups');
  return isMissing ? [{ kind: 'backups', instanceIds: [] }] : [];
};

/** The time allowed from an instance's launch until it is running. */
const LAUNCH_MS = 60_000;

const failedLaunches = (
  { policy, nodes, state, cluster }: Assessment,
  inventory: Inventory,
): readonly ImpactDetails[] => {
  const side = activeGroupState(state);
  const instanceIds = idsOf(
    nodes.filter(({ instanceId, condition }) => condition === 'Dead' && side.nodes[instanceId]?.hasWorked === false),
  );
  const isStartingFromZero = side.seats.length === 0 && cluster.core.length === 0 && inventory.desired > 0;
  if (!isStartingFromZero) return instanceIds.length > 0 ? [{ kind: 'launch', instanceIds }] : [];
  // A group that starts from zero pages after a delay even if no instance has been diagnosed as failed. Auto Scaling
  // may launch nothing at all, or replace each instance before its startup grace period ends.
  const delayMs = instanceIds.length > 0 ? 0 : graceOf(policy, side) + LAUNCH_MS;
  const isServing = inService(inventory).some(({ target }) => target === 'healthy');
  return isServing ? [] : [{ kind: 'launch', instanceIds, ...pageAfter(delayMs) }];
};
