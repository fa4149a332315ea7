/**
 * Impact: what hurts users or endangers their data right now. Alerts, incidents and `status` rest on this list. The
 * list does not depend on the mode, on the plan or on whether a culprit was found, so an outage that Quorate cannot
 * explain or remediate is still reported. No action depends on it.
 */

import { announcedStopsOf } from '../derived/announced-stops.ts';
import { majorityPartitionOf } from '../diagnosis/membership.ts';
import { graceOf } from '../facts/grace.ts';
import { inService, isDraining } from '../facts/instance.ts';
import { hasProcessJoined } from '../facts/membership.ts';
import { passesForAnyProber } from '../facts/probes.ts';
import { certainlyFailsUsers, membersWhere, possiblyFailsUsers, possiblyServes } from '../facts/serving.ts';
import { isHealthyTarget } from '../facts/targets.ts';
import type { Assessment } from '../model/actions.ts';
import { isSlotFilledFrom, NO_QUORUM_CONDITIONS, quorumOf } from '../model/diagnosis.ts';
import { instanceIn, isScaledToZero } from '../model/observation.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import type { Inventory } from '../model/observed/inventory.ts';
import { activeGroupState, type State } from '../model/state.ts';
import type { Impact, Outage, Sign, Summary } from '../model/stored/history.ts';
import { suspensionsOf } from '../remediation/reversible/suspension-records.ts';
import { errorLevelOf, STALE_AFTER_MS } from './balancer-counts.ts';
import { dueTimesOf, isOngoing, outageAfter } from './outage.ts';
import { signsOf, unservedCauseOf } from './signs.ts';
import { ALERT_TIMES } from './times.ts';
import { areAllTargetsSilent, unreachedTargetsOf } from './unreached-targets.ts';
import { routingDueAtMs, unroutedOf } from './unrouted.ts';

/** The time in ms from the first observation of an impact until its notification and its page; `null`: no page. */
interface Delays {
  readonly notifyMs: number;
  readonly pageMs: number | null;
}

const pageAfter = (ms: number): Delays => ({ notifyMs: ms, pageMs: ms });

/** The notification and page delays for each kind of impact that is not an outage. Outages are timed by outage.ts. */
const DELAYS = {
  /** The inventory cannot be read, or no prober sees the cluster. The alarm `blind` pages after two minutes. */
  blind: { notifyMs: ALERT_TIMES.impactNotifyMs, pageMs: null },
  /** The cluster has lost quorum. */
  quorum: pageAfter(ALERT_TIMES.quorumPageMs),
  /** The load balancer sends the active group no traffic. */
  unrouted: pageAfter(ALERT_TIMES.unroutedPageMs),
  /**
   * The application fails on several members, but the load balancer routes around them. If it does not, the impact is
   * an outage and these delays do not apply.
   */
  requests: { notifyMs: ALERT_TIMES.impactNotifyMs, pageMs: null },
  /**
   * The load balancer counts errors that the probers do not see. There is no delay, because those counts are already
   * minutes old. It pages only if most requests fail.
   */
  errors: { notifyMs: 0, pageMs: null },
  /** Members report that backups are not in sync. */
  backups: pageAfter(ALERT_TIMES.backupsPageMs),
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
  const signs = isSeen ? signsOf(situation, inventory.value, targets.areTargetsUnreached === true) : [];
  const { outage, forms } = isSeen ? outageOf(situation, before, signs) : { outage: before.summary?.outage, forms: [] };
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
  const { unserved } = situation.facts.cluster;
  return {
    ...targets,
    // Without quorum, an empty list tells this row from one of a version that stored no impacts.
    ...((impacts.length > 0 || NO_QUORUM_CONDITIONS.includes(cluster.condition)) && { impacts }),
    ...(outage && { outage }),
    ...(signs.length > 0 && { signs: signs.map(shortened) }),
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

/** A sign names as many members as a message does. */
const NAMED_MAX = 3;
const shortened = (sign: Sign): Sign => ({ ...sign, instanceIds: sign.instanceIds.slice(0, NAMED_MAX) });

/** Updates the outage clock (outage.ts), and returns the forms that the outage has in this tick. */
const outageOf = (
  { policy, nodes, facts, observation: { nowMs, inventory } }: Assessment,
  before: State,
  all: readonly Sign[],
): { readonly outage: Outage | undefined; readonly forms: readonly Impact[] } => {
  const signs = all.filter(({ isBrief }) => !isBrief);
  const confirmed = signs.filter(({ onlyBy }) => onlyBy === undefined);
  const hasLasted = (kind: string): readonly Sign[] =>
    confirmed.filter((each) => each.kind === kind && nowMs - each.sinceMs >= policy.silenceToleranceMs);
  const named = new Set(
    confirmed.filter(({ kind }) => !BLAMING_NOBODY.includes(kind)).flatMap((each) => each.instanceIds),
  );
  // A member's tolerance starts again when the kind of failure changes, which delays an eviction but must not delay an alert.
  const longestMs = Math.max(policy.silenceToleranceMs, policy.partialStallToleranceMs);
  const members = idsOf(
    nodes.filter(
      ({ instanceId, suspicion }) =>
        named.has(instanceId) &&
        suspicion !== null &&
        nowMs >= Math.min(suspicion.ripeAtMs, suspicion.sinceMs + longestMs),
    ),
  );
  const cut = hasLasted('cut').flatMap(({ instanceIds }) => instanceIds);
  const isRipe = members.length + cut.length + hasLasted('unserved').length > 0;
  const { lastTickMs } = activeGroupState(before);
  const intervalMs = (before.summary?.suspects ?? []).length > 0 ? policy.suspectTickEveryMs : policy.tickEveryMs;
  const areTargetsSilent = inventory.ok && areAllTargetsSilent(inventory.value);
  const serving = nodes.filter((node) => node.facts.isHealthy && possiblyServes(node.facts));
  const doMostMembersFail = serving.length < facts.cluster.expected.length / 2;
  const sample = { nowMs, lastTickMs, intervalMs, isRipe, areTargetsSilent, doMostMembersFail };
  const outage = outageAfter(before.summary?.outage, { ...sample, signs: signs.map(shortened) });
  // An outage ends at the third good tick at the earliest, however far apart the ticks are.
  if (outage === undefined || !(isOngoing(outage, nowMs) || nowMs - outage.seenAtMs < 2.5 * (nowMs - lastTickMs)))
    return { outage, forms: [] };
  const { sinceMs, seenAtMs } = outage;
  const form = (kind: ImpactKind, instanceIds: readonly InstanceId[]): Impact => ({
    kind,
    instanceIds,
    sinceMs,
    seenAtMs,
    ...dueTimesOf(outage, nowMs),
  });
  const causes = [...members.map((id) => form('member', [id])), ...(cut.length > 0 ? [form('network', cut)] : [])];
  return { outage, forms: causes.length > 0 ? causes : [form('requests', membersWhere(facts, possiblyFailsUsers))] };
};

/** A cut has two ends, and a target that is down or starting does not hold the cluster up. */
const BLAMING_NOBODY: readonly string[] = ['cut', 'down', 'application', 'terminated'];

/**
 * The impacts that may be reported. While Quorate cannot observe the fleet, that is only `blind`; the others stay
 * stored but are not reported.
 */
export const visibleAmong = (impacts: readonly Impact[]): readonly Impact[] => {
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
    // A deployment that has announced its stops is no loss of quorum, for as long as requests succeed.
    ...(outageForms.length === 0 && announcedStopsOf(situation).length > 0 ? [] : lostQuorum(situation)),
    ...unroutedOf(situation, inventory, impactOf(before.summary, 'unrouted')),
    ...(outageForms.length > 0 ? [] : routedAround(situation)),
    ...countedErrors(before),
    ...missingBackups(situation, known),
    ...failedLaunches(situation, inventory),
    ...(slow.length > 0 ? [{ kind: 'slow', instanceIds: slow } as const] : []),
  ];
};

export const impactOf = (summary: Pick<Summary, 'impacts'> | undefined, kind: ImpactKind): Impact | undefined =>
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
  // A member that only one prober misses may be healthy.
  const doubted = nodes.filter(
    ({ instanceId, suspicion, facts }) =>
      suspicion !== null &&
      !cluster.core.includes(instanceId) &&
      passesForAnyProber(facts.probes) &&
      facts.failingProbers === 1,
  );
  const isDoubtful = doubted.length > 0 && cluster.core.length + doubted.length >= required;
  return isLost
    ? [{ kind: 'quorum', instanceIds: [], ...(isDoubtful && pageAfter(ALERT_TIMES.unconfirmedPageMs)) }]
    : [];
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
    const hasJoined = (uuid !== '' && hasProcessJoined(member)) || (seats.length > 0 && lists.length > 1);
    return [{ address, lists, uuid, hasJoined }];
  });
  const required = quorumOf(seats.length);
  return (
    listings.filter(({ hasJoined }) => hasJoined).length >= required &&
    majorityPartitionOf(listings, null).length < required
  );
};

/**
 * The impact of the application failing on several members while there is no outage. Only members that have served
 * requests before are counted: one that is still warming up, or a wrong check path in the fleets file, is not a
 * failure.
 */
const routedAround = ({ state, facts }: Assessment): readonly ImpactDetails[] => {
  const { nodes } = activeGroupState(state);
  const instanceIds = membersWhere(facts, certainlyFailsUsers).filter(
    (id) => nodes[id]?.unservedSinceMs !== undefined && nodes[id].listedSinceMs !== null,
  );
  return instanceIds.length > 1 ? [{ kind: 'requests', instanceIds }] : [];
};

/**
 * The impact of a high 5xx rate in the load balancer's metrics. The metrics are minutes late, so the errors that a reported outage explains do not begin this impact. Once it has begun, only a lower rate ends it.
 */
const countedErrors = ({ summary }: State): readonly ImpactDetails[] => {
  const known = impactOf(summary, 'errors');
  const isReported = known !== undefined && known.notifyAtMs <= (summary?.atMs ?? 0);
  const level = errorLevelOf(summary);
  const impact = { kind: 'errors', instanceIds: [] } as const;
  if (level === 'most') return [{ ...impact, ...pageAfter(0) }];
  if (level === 'many' || (isReported && errorLevelOf({ counts: summary?.counts ?? [] }) !== null)) return [impact];
  // `status` shows the errors of a single minute, but they send no message.
  return level === null ? [] : [{ ...impact, notifyMs: STALE_AFTER_MS }];
};

const missingBackups = (
  { state, facts: { backupsReport } }: Assessment,
  known: readonly Impact[],
): readonly ImpactDetails[] => {
  const wasMissing = activeGroupState(state).resync !== null && known.some(({ kind }) => kind === 'backups');
  const isMissing = backupsReport === 'unknown' ? wasMissing : backupsReport === 'outOfSync';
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
  const delayMs = instanceIds.length > 0 ? 0 : graceOf(policy, side, 'boot') + LAUNCH_MS;
  const isServing = inService(inventory).some(isHealthyTarget);
  return isServing ? [] : [{ kind: 'launch', instanceIds, ...pageAfter(delayMs) }];
};
