/**
 * Impact: what hurts users or endangers their data right now. Alerts, incidents and `status` rest on this list. The
 * list does not depend on the mode, on the plan or on whether a culprit was found, so an outage that Quorate cannot
 * explain or remediate is still reported. No action depends on it.
 */
import type { Situation } from '../acts.ts';
import { type Diagnosis, isSlotFilledFrom, quorumOf, toleratedSuspicion } from '../diagnosis.ts';
import { hasTrafficLeft } from '../following.ts';
import { graceOf } from '../judge/grace.ts';
import { majorityPartitionOf } from '../judge/membership.ts';
import { peerVerdict } from '../judge/peers.ts';
import { isFailureUserVisible } from '../judge/request-failures.ts';
import { findingsOf } from '../judge/round.ts';
import { instanceIn, type Observation } from '../observation.ts';
import { type Address, type InstanceId, oppositeGroup } from '../observed/identity.ts';
import { type Instance, type Inventory, isLeaving } from '../observed/inventory.ts';
import { failingApplications } from '../observed/probes.ts';
import type { Policy } from '../policy.ts';
import { activeGroupState, type State } from '../state.ts';
import type { Impact, Summary } from '../stored/history.ts';
import type { GroupState, MemberState } from '../stored/side.ts';
import { holdersOf } from './data-loss.ts';

/** The time in ms from the first observation of an impact until its notification and its page; `null`: no page. */
interface Delays {
  readonly notifyMs: number;
  readonly pageMs: number | null;
}

const pageAfter = (ms: number): Delays => ({ notifyMs: ms, pageMs: ms });

/** Every impact that a prober sees is reported within 30 s, which leaves 10 s for the ticks before and after this delay. */
const CONFIRM_MS = 20_000;
/** Quorate has this long after a member's tolerance to mitigate, before an operator is paged. */
const MITIGATE_MS = 30_000;

const DELAYS = {
  /** The inventory cannot be read, or no prober sees the cluster. The alarm `blind` pages after two minutes. */
  blind: { notifyMs: CONFIRM_MS, pageMs: null },
  /**
   * A cluster that had quorum lacks it. By default Quorate has decided on a failover after 20 s, and the page reports
   * that decision.
   */
  quorum: pageAfter(CONFIRM_MS + 2_000),
  /** No listener forwards to the active group. The inventory that shows this may be 15 s old already. */
  unrouted: pageAfter(8_000),
  /** A member is unresponsive, stalled or an island past its tolerance. An eviction normally reports it first. */
  member: { notifyMs: 10_000, pageMs: MITIGATE_MS },
  /** The network between members is cut. */
  network: { notifyMs: 10_000, pageMs: MITIGATE_MS },
  /** Requests fail on several members, or on the only one that serves. */
  requests: { notifyMs: CONFIRM_MS, pageMs: CONFIRM_MS + MITIGATE_MS },
  /** Members report that backups are not in sync. Re-replication normally takes seconds. */
  backups: pageAfter(270_000),
  /** New instances did not join within their startup grace. */
  launch: { notifyMs: 0, pageMs: null },
  /** Members answer late. The diagnosis has waited 30 s already. */
  slow: { notifyMs: 0, pageMs: null },
} as const satisfies Record<string, Delays>;

export type ImpactKind = keyof typeof DELAYS;

/** One outage may appear as each of these in turn. */
const OUTAGE_FORMS: readonly string[] = [
  'blind',
  'quorum',
  'requests',
  'member',
  'network',
] satisfies ImpactKind[];

interface Found extends Partial<Delays>, Pick<Impact, 'routedTo'> {
  readonly kind: ImpactKind;
  readonly instanceIds: readonly InstanceId[];
}

/** Bounds the size of the row. */
const MEMBERS_MAX = 8;

/** An impact that returns within this time has not ended. A failing member may answer several probes in a row. */
const LAPSE_MS = 10_000;

const ticksRarely = ({ suspectTickEveryMs }: Policy): boolean => suspectTickEveryMs > CONFIRM_MS;

const isSameImpact =
  ({ kind, instanceIds }: Pick<Impact, 'kind' | 'instanceIds'>) =>
  (other: Impact): boolean =>
    other.kind === kind && (kind !== 'member' || other.instanceIds[0] === instanceIds[0]);

/** The part of a tick's summary that alerts and `status` read. */
export const impactSummaryOf = (situation: Situation, before: State): Partial<Summary> => {
  const { summary } = before;
  const { nowMs } = situation.observation;
  const isRecent = ({ seenAtMs = 0 }: Impact): boolean => nowMs - seenAtMs < LAPSE_MS;
  const [known, recent] = [summary?.impacts ?? [], (summary?.lapsed ?? []).filter(isRecent)];
  const impacts = impactsOf(situation, known, recent);
  const lapsed = [...known, ...recent].filter((each) => !impacts.some(isSameImpact(each)));
  const isNewlyUnrouted = impacts.some(
    ({ kind, sinceMs }) => kind === 'unrouted' && sinceMs === nowMs,
  );
  const dueAtMs = routingDueAtMs(situation, summary?.routingDueAtMs, isNewlyUnrouted);
  const needsHolders =
    before.incident === undefined && impacts.some(({ kind }) => kind === 'quorum');
  return {
    ...(impacts.length > 0 && { impacts }),
    ...(lapsed.length > 0 && { lapsed }),
    ...(needsHolders && { holders: summary?.holders ?? holdersOf(activeGroupState(before)) }),
    ...(situation.cluster.isStalled === true && { isStalled: true }),
    ...(isScaledToZero(situation.observation) && { isScaledToZero: true }),
    ...(dueAtMs !== undefined && { routingDueAtMs: dueAtMs }),
    ...(hasElbHealthChecks(situation) && { hasElbHealthChecks: true }),
  };
};

/** A suspension of Quorate's own does not count, because it ends by itself during a pause. */
const hasElbHealthChecks = ({ state, observation: { inventory } }: Situation): boolean =>
  inventory.ok &&
  inventory.value.isCheckedByBalancer === true &&
  (!inventory.value.suspended.includes('ReplaceUnhealthy') ||
    state.still?.processes.includes('ReplaceUnhealthy') === true);

/** @param known the impacts of the previous tick, which date the ones that continue */
const impactsOf = (
  situation: Situation,
  known: readonly Impact[],
  lapsed: readonly Impact[],
): readonly Impact[] => {
  const { inventory, nowMs } = situation.observation;
  // An impact that cannot be seen has not ended.
  const isUnseen = !inventory.ok || isBlind(situation, inventory.value);
  const found: readonly Found[] = isUnseen
    ? [{ kind: 'blind', instanceIds: [] }]
    : visibleImpacts(situation, inventory.value, known);
  const previous = unreportedOutage(known, lapsed, found);
  const blind = previous?.kind === 'blind' ? previous : undefined;
  const dated = ({ kind, ...rest }: Found): Impact => {
    const { notifyMs, pageMs, ...details } = { ...DELAYS[kind], ...rest };
    const same = [...known, ...lapsed].find(isSameImpact({ ...details, kind }));
    // An outage that changes its form does not start its delay again. Slow members, for example, look stalled in some
    // ticks and fail requests in the others.
    const inheritedMs =
      previous !== undefined && previous !== blind && OUTAGE_FORMS.includes(kind)
        ? Math.max(previous.sinceMs, previous.notifyAtMs - notifyMs)
        : nowMs;
    const sinceMs = Math.min(same?.sinceMs ?? nowMs, inheritedMs);
    // Blind time may have hidden failing requests. It brings their notification forward, but never a page.
    const dueAtMs = kind === 'requests' ? [same, blind].flatMap((x) => x?.notifyAtMs ?? []) : [];
    return {
      ...details,
      kind,
      instanceIds: details.instanceIds.slice(0, MEMBERS_MAX),
      sinceMs,
      seenAtMs: nowMs,
      notifyAtMs: Math.min(sinceMs + notifyMs, ...dueAtMs),
      pageAtMs: pageMs === null ? null : sinceMs + pageMs,
    };
  };
  return [...found.map(dated), ...(isUnseen ? known.filter(({ kind }) => kind !== 'blind') : [])];
};

/** The outage that has just disappeared, before it was due. A blind tick saw no other one. */
const unreportedOutage = (
  known: readonly Impact[],
  lapsed: readonly Impact[],
  found: readonly Found[],
): Impact | undefined =>
  [...visibleAmong(known), ...lapsed].find(
    ({ kind, seenAtMs = 0, notifyAtMs }) =>
      OUTAGE_FORMS.includes(kind) &&
      seenAtMs < notifyAtMs &&
      !found.some((each) => each.kind === kind),
  );

/** While Quorate is blind, the other impacts are only remembered. */
const visibleAmong = (impacts: readonly Impact[]): readonly Impact[] => {
  const blind = impacts.filter(({ kind }) => kind === 'blind');
  return blind.length > 0 ? blind : impacts;
};

const visibleImpacts = (
  situation: Situation,
  inventory: Inventory,
  known: readonly Impact[],
): readonly Found[] => {
  const members = situation.nodes.filter((node) => hurtsCluster(situation, node));
  const slow = idsOf(situation.nodes.filter((node) => node.slow !== undefined));
  // A member's tolerance has confirmed its failure. The wait for its eviction's message is not worth a whole rare tick.
  const atOnce = ticksRarely(situation.policy) && { notifyMs: 0 };
  return [
    ...lostQuorum(situation),
    ...unrouted(situation, inventory, known),
    ...idsOf(members)
      .slice(0, MEMBERS_MAX)
      .map((id): Found => ({ kind: 'member', instanceIds: [id], ...atOnce })),
    ...(members.length > 0 ? [] : failingRequests(situation, inventory, known)),
    ...networkCut(situation, known),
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

export const isScaledToZero = ({ inventory }: Pick<Observation, 'inventory'>): boolean =>
  inventory.ok && inventory.value.desired === 0;

/**
 * Addresses that healthy members list and that belong to no instance of the group. Quorate neither probes nor evicts
 * them.
 */
export const outsidersOf = ({ nodes, core }: GroupState): readonly Address[] => {
  const own = new Set(Object.values(nodes).map(({ address }) => address));
  const listed = new Set(core.flatMap((id) => nodes[id]?.view ?? []));
  return [...listed].filter((address) => !own.has(address));
};

const idsOf = (nodes: readonly { readonly instanceId: InstanceId }[]): readonly InstanceId[] =>
  nodes.map(({ instanceId }) => instanceId);

const inService = ({ instances }: Inventory): readonly Instance[] =>
  instances.filter((each) => each.ec2State === 'running' && !isLeaving(each));

/** Probers that reach nothing are not blind when there is no cluster to reach. */
const isBlind = ({ cluster, state }: Situation, inventory: Inventory): boolean =>
  cluster.condition === 'Blind' &&
  activeGroupState(state).seats.length > 0 &&
  inService(inventory).length > 0;

/**
 * A fleet of two serves with one member, as during each eviction and each rolling deploy. It has lost quorum if the
 * other member is still running apart from it, because that is a split-brain.
 */
const lostQuorum = (situation: Situation): readonly Found[] => {
  const { cluster, state, nodes } = situation;
  const expected = activeGroupState(state).seats.length;
  const isRunningApart =
    cluster.condition === 'QuorumLost' &&
    nodes.some(({ isResponsive, suspicion }) => isResponsive === true && suspicion !== null);
  const required = expected < 3 && !isRunningApart ? Math.min(expected, 1) : quorumOf(expected);
  // A new member alone does not stand in for expected members that have all failed.
  const isOnlyNew =
    cluster.condition === 'QuorumLost' &&
    expected > 0 &&
    !activeGroupState(state).seats.some(isSlotFilledFrom(cluster.core)) &&
    nodes.some(({ condition }) => condition === 'Dead');
  const isLost =
    cluster.core.length < required ||
    cluster.condition === 'Split' ||
    isOnlyNew ||
    listsAreSplit(situation);
  return isLost ? [{ kind: 'quorum', instanceIds: [] }] : [];
};

/**
 * Enough members for a quorum have reported their lists in this tick, and no quorum of them lists each other. The
 * diagnosis believes a list only at its second reading, which in low-cost mode would delay the page by a minute. A
 * restarted process that lists only itself does not count, because it may not have joined yet.
 */
const listsAreSplit = ({ state, nodes }: Situation): boolean => {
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
const isFormerMember = ({ uuid, coreUuid }: MemberState): boolean =>
  uuid !== '' && uuid === coreUuid;

/** A member that its peers have dropped, such as one that restarts, delays no request. */
const hurtsCluster = (situation: Situation, node: Diagnosis): boolean => {
  const { policy, observation, state, cluster } = situation;
  const { instanceId, condition, suspicion } = node;
  const { rounds, nowMs } = observation;
  if (suspicion === null || condition === 'Starting') return false;
  // A tolerance starts again when the kind of failure changes. That delays an eviction, but must not delay an alert.
  const longestMs = Math.max(policy.silenceToleranceMs, policy.partialStallToleranceMs);
  if (nowMs < Math.min(suspicion.ripeAtMs, suspicion.sinceMs + longestMs)) return false;
  if (condition === 'Island' || condition === 'Ghost' || node.isLeftToPeople === true) return true;
  if (activeGroupState(state).nodes[instanceId]?.listedSinceMs == null) return false;
  // A broken path does not look like a stall.
  if (condition === 'Unreachable' && suspicion.evidence !== 'stuck') {
    // When a prober or a peer gets answers, only the path from the other prober is broken.
    const answers = findingsOf(instanceId, rounds).some((each) => each.judgement.says === 'works');
    return !answers && peerVerdict(instanceId, rounds, cluster.core) !== 'reached';
  }
  // A member that shuts down gracefully fails its health check while it hands over its partitions.
  const instance = instanceIn(observation, instanceId);
  const isStopping =
    (instance !== undefined && isLeaving(instance)) || state.retirement?.instanceId === instanceId;
  return !(isStopping && suspicion.evidence === 'fault');
};

/**
 * In an availability zone that is cut off, members still answer the prober of that zone, and their peers list them
 * until the heartbeat timeout. Peer checks tell this from a fault of one prober. They rotate and pause during a stall,
 * so the impact lasts for as long as members answer only one prober.
 */
const networkCut = ({ nodes, state }: Situation, known: readonly Impact[]): readonly Found[] => {
  const { cuts, nodes: memory } = activeGroupState(state);
  const instanceIds = idsOf(nodes).filter(
    (id) => Object.values(memory[id]?.streaks ?? {}).filter(({ reached }) => !reached).length === 1,
  );
  const isCut = nodes.some(
    ({ instanceId, condition }) =>
      condition === 'Unreachable' &&
      instanceIds.includes(instanceId) &&
      cuts.some(({ to }) => to === instanceId),
  );
  const continues = instanceIds.length > 0 && known.some(({ kind }) => kind === 'network');
  return isCut || continues ? [{ kind: 'network', instanceIds }] : [];
};

/** Counts only applications that have served before: one that warms up, or a wrong path in the fleets file, is no outage. */
const failingRequests = (
  { policy, nodes, state, cluster, observation: { rounds, nowMs } }: Situation,
  inventory: Inventory,
  known: readonly Impact[],
): readonly Found[] => {
  const memory = activeGroupState(state).nodes;
  const failingSinceMs = known.find(({ kind }) => kind === 'requests')?.sinceMs ?? Infinity;
  // One hung member fails requests on all of them. It becomes an impact of its own when its tolerance ends, unless that
  // takes too long. Several failing members have a shared cause, which is reported without waiting for their tolerances.
  const tolerated = nodes.filter((node) => {
    const { listedSinceMs = null, late } = memory[node.instanceId] ?? {};
    const suspicion = toleratedSuspicion(node, nowMs);
    // A slow member looks stalled until each late reply arrives, so its tolerance never ends.
    const isOnlySlow = late !== undefined && suspicion?.evidence === 'stuck';
    const isRecent = suspicion !== null && nowMs - suspicion.sinceMs < CONFIRM_MS;
    // A member that fails long after the requests did is not their cause.
    const isCause = isRecent && suspicion.sinceMs - failingSinceMs < policy.faultToleranceMs;
    return isCause && listedSinceMs !== null && !isOnlySlow;
  });
  // Without a healthy member nobody is listed, and that does not end the impact.
  const continues = cluster.core.length === 0 && known.some(({ kind }) => kind === 'requests');
  const unserved = failingApplications(rounds);
  const serving = idsOf(inService(inventory)).filter((id) => {
    const member = memory[id];
    if (member?.unservedSinceMs === undefined) return false;
    // A member that its peers have dropped still fails requests for as long as the same process answers.
    const runsApart = cluster.core.length > 0 && member.lastView !== null && isFormerMember(member);
    return continues || member.listedSinceMs !== null || (runsApart && unserved.includes(id));
  });
  const failing = unserved.filter((id) => serving.includes(id));
  // With rare ticks, waiting for a culprit would delay the alert by a whole tick.
  const isWaiting = tolerated.length === 1 && !ticksRarely(policy);
  if (isWaiting || failing.length === 0) return [];
  const found = { kind: 'requests', instanceIds: failing } as const;
  if (failing.length === serving.length) return [{ ...found, ...pageAfter(CONFIRM_MS) }];
  if (failing.length === 1) return [];
  // A load balancer that routes around the failing members has mitigated the impact.
  return [isFailureUserVisible(failing, inventory) ? found : { ...found, pageMs: null }];
};

const missingBackups = (
  { cluster, state, observation }: Situation,
  known: readonly Impact[],
): readonly Found[] => {
  const reports = cluster.core
    .flatMap((id) => findingsOf(id, observation.rounds))
    .flatMap(({ copies }) => (copies === undefined || copies.isUntold === true ? [] : [copies]));
  const isMissing =
    reports.length > 0
      ? reports.some(({ areMade }) => !areMade)
      : activeGroupState(state).resync !== null && known.some(({ kind }) => kind === 'backups');
  return isMissing ? [{ kind: 'backups', instanceIds: [] }] : [];
};

/** An instance runs within a minute of its launch. */
const LAUNCH_MS = 60_000;

const failedLaunches = (
  { policy, nodes, state, cluster }: Situation,
  inventory: Inventory,
): readonly Found[] => {
  const side = activeGroupState(state);
  const instanceIds = idsOf(
    nodes.filter(
      ({ instanceId, condition }) =>
        condition === 'Dead' && side.nodes[instanceId]?.hasWorked === false,
    ),
  );
  const isStartingFromZero =
    side.seats.length === 0 && cluster.core.length === 0 && inventory.desired > 0;
  if (!isStartingFromZero) return instanceIds.length > 0 ? [{ kind: 'launch', instanceIds }] : [];
  // Auto Scaling may launch nothing, or replace each instance before its grace ends.
  const delayMs = instanceIds.length > 0 ? 0 : graceOf(policy, side.boots) + LAUNCH_MS;
  const isServing = inService(inventory).some(({ target }) => target === 'healthy');
  return isServing ? [] : [{ kind: 'launch', instanceIds, ...pageAfter(delayMs) }];
};

/** ELB reports a target as `unused` when no listener forwards to its target group. */
const areAllUnused = (inventory: Inventory): boolean => {
  const targets = inService(inventory).filter(({ target }) => target !== 'unknown');
  return targets.length > 0 && targets.every(({ target }) => target === 'unused');
};

const unrouted = (
  { state, observation }: Situation,
  inventory: Inventory,
  known: readonly Impact[],
): readonly Found[] => {
  if (state.failover !== null || hasTrafficLeft(observation.inventory)) return [];
  const routing = observation.move?.routing;
  const routedTo =
    routing?.ok === true
      ? routing.value.side
      : known.find(({ kind }) => kind === 'unrouted')?.routedTo;
  const standby = oppositeGroup(state.active);
  const isOnStandby = routedTo === standby;
  // Targets behind a weight of 0 are still checked, and an empty group has none: then only the routing shows the outage.
  return areAllUnused(inventory) || isOnStandby
    ? [{ kind: 'unrouted', instanceIds: [], ...(isOnStandby && { routedTo: standby }) }]
    : [];
};

/** The routing costs several calls to AWS. */
const ROUTING_EVERY_MS = 60_000;

/** When the routing is to be read next; `undefined`: the fleet has no standby, and so no permission to read it. */
const routingDueAtMs = (
  { policy, observation: { inventory, move, nowMs } }: Situation,
  known: number | undefined,
  isNewlyUnrouted: boolean,
): number | undefined => {
  if (!policy.standby || !inventory.ok) return undefined;
  if (move !== null) return nowMs + ROUTING_EVERY_MS;
  // Targets that have just become unused are a reason to look at once.
  return isNewlyUnrouted ? nowMs : (known ?? nowMs);
};
