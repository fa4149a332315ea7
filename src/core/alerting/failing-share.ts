/**
 * Estimates the share of the users' requests that fail in this tick. It uses only the probe results, so it does not
 * wait for a tolerance or a diagnosis. A request can fail at the load balancer target that receives it, or at the
 * member that owns its session. Each member is assumed to own an equal share of the sessions.
 */

import { peerVerdict } from '../diagnosis/peers.ts';
import { applicationsFailingUsers, PATIENCE_MS } from '../diagnosis/request-failures.ts';
import { findingsOf, isRefusal, isSilent } from '../diagnosis/round.ts';
import type { Assessment } from '../model/actions.ts';
import type { Diagnosis } from '../model/diagnosis.ts';
import { instanceIn } from '../model/observation.ts';
import type { Address, InstanceId } from '../model/observed/identity.ts';
import type { Instance, Inventory } from '../model/observed/inventory.ts';
import { isLeaving } from '../model/observed/lifecycle.ts';
import { type ProbeResult, passedSelfTest, type UnservedData } from '../model/observed/probes.ts';
import { getsTraffic, isDeregistered } from '../model/observed/traffic.ts';
import { activeGroupState } from '../model/state.ts';
import { hasRecentFailures } from '../model/stored/group.ts';
import { type BriefSilences, linkName } from './brief-silences.ts';
import { areRequestsFailing } from './outage.ts';
import { lacksTargets } from './unrouted.ts';

/**
 * The typical share of a member's requests that fail when it is partly stalled: one of four Hazelcast partition
 * threads, the number on a host with four cores. The probes do not measure it. With two cores, the lab has seen one
 * stuck thread fail as many requests as a hung member.
 */
const PARTIAL_STALL_SHARE = 0.25;
/**
 * How long a member must have failed its application check before its requests count as failing. An application may
 * fail the check on purpose before it stops, and the load balancer needs this time to route around it.
 */
const REROUTE_MS = 15_000;

/** A load balancer sends new requests to a deregistered target for about this long (lab/differences.md). */
const DEREGISTRATION_LAG_MS = 5_000;

const mean = (values: readonly number[]): number =>
  values.reduce((sum, each) => sum + each, 0) / Math.max(1, values.length);

/**
 * The largest share of data that any prober found the cluster unable to serve. A finding that blames only addresses of
 * known members is ignored: to a prober, a `Ghost` (a terminated member that is still listed) looks like a member
 * outside the group.
 */
export const unservedIn = ({ observation, nodes }: Assessment): UnservedData | undefined =>
  observation.rounds
    .filter(passedSelfTest)
    .flatMap(({ unserved }) => unserved ?? [])
    .filter(
      ({ cause, names }) =>
        cause !== 'outsideOwner' || names.some((name) => nodes.every(({ address }) => address !== name)),
    )
    .toSorted((a, b) => b.share - a.share)[0];

/**
 * The cause to report. Only data that has no owner at all shows that no member stores any. A part of it has none if its
 * owner left a frozen cluster, or left during a migration. The other members then still hold their data and backups.
 */
export const unservedCauseOf = ({ cause, share }: UnservedData): UnservedData['cause'] | 'ownerLeft' =>
  cause === 'noOwner' && share < 1 ? 'ownerLeft' : cause;

export interface Assumptions extends Pick<BriefSilences, 'paused'> {
  /** Whether a partial stall is taken to block all of the member's data. A member that replies late is only slow. */
  readonly isWorstCase?: true;
}

type EstimateContext = Assessment & Assumptions;

export const failingShareOf = (situation: EstimateContext, inventory: Inventory): number => {
  const { state, observation } = situation;
  const { nodes, seats } = activeGroupState(state);
  const hasServed = Object.values(nodes).some(
    ({ hasWorked, unservedSinceMs }) => hasWorked || unservedSinceMs !== undefined,
  );
  const isStalled = situation.nodes.some(({ suspicion }) => suspicion?.evidence === 'stuck');
  if (inventory.desired === 0 || !(hasServed || isStalled || seats.length > 0)) return 0;
  const targets = routedTargets(situation, inventory);
  if (targets.length === 0) return 1;
  const members = new Map(situation.nodes.map((node) => [node.address, node.instanceId]));
  // Only members that some target still lists can own sessions. A member that every target has dropped delays no
  // request.
  const lists = new Set(targets.map(({ instanceId }) => ownersOf(situation, instanceId)));
  const owners = new Set([...lists].flat());
  const owning = [...members].filter(([at]) => owners.has(at));
  const waiting = new Map(owning.map(([at, id]) => [at, ownerShare(situation, id)]));
  // An owner that has only paused fails no request, but it explains failed application checks as well.
  const delaying = owning.map(([, id]) => ownerShare({ ...situation, paused: [] }, id));
  const unserved = unservedIn(situation)?.share ?? 0;
  const applications = applicationsFailingUsers(situation.policy, nodes, observation);
  const isOneWaiting =
    [...delaying, unserved].filter((share) => share > 0).length === 1 || activeGroupState(state).cuts.length > 0;
  // Targets with the same list and no cut link wait for the same owners.
  const atOwnersOf = new Map([...lists].map((list) => [list, mean(list.map((owner) => waiting.get(owner) ?? 0))]));
  const cutPeers = cutPeersOf(situation);
  return mean(
    targets.map(({ instanceId, address, ec2State }) => {
      if (ec2State !== 'running') return 1;
      const list = ownersOf(situation, instanceId);
      const cut = cutPeers.get(instanceId);
      const atOwners =
        (cut === undefined ? atOwnersOf.get(list) : undefined) ??
        mean(
          list.map((owner) => {
            const isCut = cut?.has(members.get(owner) ?? '') === true;
            return owner !== address && isCut ? 1 : (waiting.get(owner) ?? 0);
          }),
        );
      const atData = Math.min(1, atOwners + unserved);
      // If a single unresponsive data owner or a cut link explains the failures, failed application checks are not
      // counted. One such owner can fail a deep health check on every member, although most requests succeed.
      const isBroken = !isOneWaiting && isApplicationBroken(situation, instanceId, applications);
      const atTarget = isBroken ? 1 : targetShare(situation, instanceId);
      return atTarget + (1 - atTarget) * atData;
    }),
  );
};

/**
 * The instances that receive requests. These are the healthy targets, or all unhealthy ones if there is no healthy
 * target, because the load balancer then fails open. Where target health is unknown, clients are assumed to avoid
 * stopped members.
 */
const routedTargets = (situation: EstimateContext, inventory: Inventory): readonly Instance[] => {
  const { instances } = inventory;
  const { aside, evictions, summary } = situation.state;
  // A restarting member fails requests only as a target, so its outage is as long as the load balancer takes to avoid
  // it. If no request was failing, it was avoided already.
  const isLagging = ({ instanceId }: Instance): boolean =>
    areRequestsFailing(summary) &&
    findingsOf(instanceId, situation.observation.rounds).some(isRefusal) &&
    aside.some(
      (each) =>
        each.instanceId === instanceId && situation.observation.nowMs - (each.outAtMs ?? 0) < DEREGISTRATION_LAG_MS,
    );
  const isOut = ({ instanceId }: Instance): boolean =>
    aside.some((each) => each.instanceId === instanceId && each.isOut) ||
    evictions.some((each) => each.instanceId === instanceId && each.confirmedAtMs !== null);
  const present = instances.filter((each) => !isOut(each));
  const routed = present.filter((each) => each.target !== 'unknown' && getsTraffic(each, present) === 'yes');
  if (routed.some(({ target }) => target !== 'unhealthy'))
    return [...routed, ...instances.filter((each) => isOut(each) && isLagging(each))];
  if (routed.length > 0) return routed;
  // The lack of targets beside healthy members is an impact of its own (unrouted.ts), and does not page as an outage too.
  const registered = lacksTargets(situation, inventory) ? present : present.filter((each) => !isDeregistered(each));
  return registered.filter((each) => !isLeaving(each) && targetShare(situation, each.instanceId) < 1);
};

/**
 * Averages `shareOf` over the probers that reach the member's host. A prober that does not reach it is left out,
 * because its own network path may be broken. If no prober reaches it, the result is 0 if the member's peers reach it,
 * and otherwise 1. A prober that gets no answer is left out too, if a peer gets one or the member has only paused.
 */
const byProbers = (
  { observation, nodes, cluster, paused }: EstimateContext,
  instanceId: InstanceId,
  shareOf: (finding: ProbeResult) => number,
): number => {
  const findings = findingsOf(instanceId, observation.rounds);
  const reached = findings.filter(({ judgement }) => judgement.says !== 'unreached');
  const isGone = ({ condition }: Diagnosis): boolean =>
    condition === 'Ghost' || (findings.length === 0 && condition === 'Dead');
  if (nodes.some((node) => isGone(node) && node.instanceId === instanceId)) return 1;
  const isSilenceHarmless =
    findings.some(isSilent) &&
    (peerVerdict(instanceId, observation.rounds, cluster.core) === 'reached' || paused.includes(instanceId));
  if (findings.length > 0 && reached.length === 0) return isSilenceHarmless ? 0 : 1;
  return mean(reached.filter((each) => !(isSilenceHarmless && isSilent(each))).map(shareOf));
};

/**
 * The share of the requests sent to this target that fail there. All of them count as failed on an island, a member
 * that runs as a cluster of its own, because it does not have its users' sessions.
 */
const targetShare = (situation: EstimateContext, instanceId: InstanceId): number => {
  const { nodes, core } = activeGroupState(situation.state);
  const { lastView = null, listedSinceMs = null, coreUuid = null } = nodes[instanceId] ?? {};
  const isIsland = coreUuid !== null && lastView?.length === 1 && listedSinceMs === null && core.length > 1;
  return isIsland || situation.nodes.some((node) => node.isAlone && node.instanceId === instanceId)
    ? 1
    : byProbers(situation, instanceId, ({ judgement }) =>
        judgement.says === 'fails' && judgement.evidence !== 'stuck' ? 1 : 0,
      );
};

/**
 * The share of the requests for this member's data that fail or hang. It is 0 if the member's process has ended,
 * because its peers drop it before any request times out.
 */
const ownerShare = (situation: EstimateContext, instanceId: InstanceId): number =>
  byProbers(situation, instanceId, ({ judgement, latency }) => {
    if (judgement.says !== 'fails') return (latency?.fastestMs ?? 0) > PATIENCE_MS ? 1 : 0;
    const { late } = activeGroupState(situation.state).nodes[instanceId] ?? {};
    // A member that Quorate stops gracefully fails its health check, but serves its data until it has handed it over.
    const isRetiring = situation.nodes.some(
      (node) => node.instanceId === instanceId && node.condition === 'Retiring' && node.suspicion === null,
    );
    if (judgement.isRefused || isRetiring) return 0;
    // A slow member looks stalled until each late reply arrives, so it is judged by how long its last late reply took.
    if (judgement.evidence === 'stuck' && late !== undefined && late.tookMs > PATIENCE_MS) return 1;
    if (judgement.isPartial) return situation.isWorstCase === true && late === undefined ? 1 : PARTIAL_STALL_SHARE;
    return judgement.evidence === 'stuck' && late !== undefined ? 0 : 1;
  });

/**
 * The addresses of the members that this target sends data requests to, taken from its member list. If that list cannot
 * be read, every instance that has served requests is assumed to be a member.
 */
const ownersOf = ({ state, observation }: Assessment, instanceId: InstanceId): readonly Address[] => {
  const { nodes } = activeGroupState(state);
  return (
    nodes[instanceId]?.lastView ??
    nodes[instanceId]?.view ??
    Object.entries(nodes)
      .filter(([id, node]) => node.unservedSinceMs !== undefined && instanceIn(observation, id))
      .map(([, { address }]) => address)
  );
};

/**
 * By member, the peers to which its network link is cut. Failed peer checks do not show a cut if either member has
 * recently failed its probes or has no process any more, because a member that was frozen (by a GC pause, for example)
 * or has just left misses peer checks too.
 */
const cutPeersOf = ({
  state,
  observation,
  paused,
}: EstimateContext): ReadonlyMap<InstanceId, ReadonlySet<InstanceId>> => {
  const { cuts, nodes } = activeGroupState(state);
  const isGone = (id: InstanceId): boolean => findingsOf(id, observation.rounds).every(isRefusal);
  const mayMissChecks = (id: InstanceId): boolean => isGone(id) || hasRecentFailures(nodes[id] ?? { owed: {} });
  const peers = new Map<InstanceId, Set<InstanceId>>();
  for (const cut of cuts) {
    if (paused.includes(linkName(cut)) || mayMissChecks(cut.via) || mayMissChecks(cut.to)) continue;
    peers.set(cut.via, (peers.get(cut.via) ?? new Set<InstanceId>()).add(cut.to));
    peers.set(cut.to, (peers.get(cut.to) ?? new Set<InstanceId>()).add(cut.via));
  }
  return peers;
};

/**
 * Whether the application fails on this member. A check that has never passed is ignored: its path in the fleets file
 * may be wrong, so it says nothing about users.
 */
const isApplicationBroken = (
  { state, observation }: Assessment,
  instanceId: InstanceId,
  failing: readonly InstanceId[],
): boolean => {
  const { nodes, usersFail } = activeGroupState(state);
  const aloneSinceMs = nodes[instanceId]?.unservedSinceMs;
  return (
    failing.includes(instanceId) &&
    (aloneSinceMs !== undefined || usersFail !== undefined) &&
    observation.nowMs - (aloneSinceMs ?? 0) >= REROUTE_MS
  );
};
