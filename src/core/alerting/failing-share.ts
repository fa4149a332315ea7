/**
 * Estimates the share of the users' requests that fail in this tick, from the probes alone: no tolerance and no diagnosis delays it.
 * A request fails at the target that receives it, or at the member that owns its session. Each member owns an equal part.
 */

import { peerVerdict } from '../diagnosis/peers.ts';
import { findingsOf } from '../diagnosis/round.ts';
import type { Assessment } from '../model/actions.ts';
import { instanceIn } from '../model/observation.ts';
import type { Address, InstanceId } from '../model/observed/identity.ts';
import type { Instance, Inventory } from '../model/observed/inventory.ts';
import { isLeaving } from '../model/observed/lifecycle.ts';
import { failingApplications, type ProbeResult, passedSelfTest, type UnservedData } from '../model/observed/probes.ts';
import { activeGroupState } from '../model/state.ts';
import { hasRecentFailures } from '../model/stored/group.ts';

/** A user is assumed to give up on a request after this long. */
const PATIENCE_MS = 2_000;
/** One stalled partition thread of four, the number on a host with four cores. */
const PARTIAL_STALL_SHARE = 0.25;
/** An application may fail its check on purpose before it stops. The load balancer gets this long to route around it. */
const REROUTE_MS = 15_000;

const mean = (values: readonly number[]): number =>
  values.reduce((sum, each) => sum + each, 0) / Math.max(1, values.length);

/** The largest amount of data that a prober found unserved. To a prober, a ghost looks like a member outside the group. */
export const unservedIn = ({ observation, nodes }: Assessment): UnservedData | undefined =>
  observation.rounds
    .filter(passedSelfTest)
    .flatMap(({ unserved }) => unserved ?? [])
    .filter(
      ({ cause, names }) =>
        cause !== 'outsideOwner' || names.some((name) => nodes.every(({ address }) => address !== name)),
    )
    .toSorted((a, b) => b.share - a.share)[0];

export const failingShareOf = (situation: Assessment, inventory: Inventory): number => {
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
  // No request waits for a member that every target has dropped.
  const owners = new Set(targets.flatMap(({ instanceId }) => ownersOf(situation, instanceId)));
  const waiting = new Map(
    [...members].filter(([at]) => owners.has(at)).map(([at, id]) => [at, ownerShare(situation, id)]),
  );
  const unserved = unservedIn(situation)?.share ?? 0;
  const applications = failingApplications(observation.rounds);
  const isOneWaiting =
    [...waiting.values(), unserved].filter((share) => share > 0).length === 1 ||
    activeGroupState(state).cuts.length > 0;
  return mean(
    targets.map(({ instanceId, address, ec2State }) => {
      if (ec2State !== 'running') return 1;
      const atOwners = mean(
        ownersOf(situation, instanceId).map((owner) => {
          const isCut = isLinkCut(situation, [instanceId, members.get(owner) ?? '']);
          return owner !== address && isCut ? 1 : (waiting.get(owner) ?? 0);
        }),
      );
      const atData = Math.min(1, atOwners + unserved);
      // One waiting owner can fail a deep check on every member, although most requests succeed.
      const isBroken = !isOneWaiting && isApplicationBroken(situation, instanceId, applications);
      const atTarget = isBroken ? 1 : targetShare(situation, instanceId);
      return atTarget + (1 - atTarget) * atData;
    }),
  );
};

/** A load balancer without a healthy target sends requests to all of them. Where target health is unknown, clients are assumed to avoid stopped members. */
const routedTargets = (situation: Assessment, { instances }: Inventory): readonly Instance[] => {
  const { aside, evictions } = situation.state;
  const isOut = ({ instanceId }: Instance): boolean =>
    aside.some((each) => each.instanceId === instanceId && each.isOut) ||
    evictions.some((each) => each.instanceId === instanceId && each.confirmedAtMs !== null);
  const present = instances.filter((each) => !isOut(each));
  const inState = (state: Instance['target']): readonly Instance[] => present.filter(({ target }) => target === state);
  if (inState('healthy').length > 0) return inState('healthy');
  if (inState('unhealthy').length > 0) return inState('unhealthy');
  return present.filter((each) => !isLeaving(each) && targetShare(situation, each.instanceId) < 1);
};

/** The mean over the probers that reach the host, because one that does not may have a broken path. If none does, its peers decide. */
const byProbers = (
  { observation, nodes, cluster }: Assessment,
  instanceId: InstanceId,
  shareOf: (finding: ProbeResult) => number,
): number => {
  const findings = findingsOf(instanceId, observation.rounds);
  const reached = findings.filter(({ judgement }) => judgement.says !== 'unreached');
  const condition = nodes.find((node) => node.instanceId === instanceId)?.condition;
  if (condition === 'Ghost' || (findings.length === 0 && condition === 'Dead')) return 1;
  if (findings.length === 0 || reached.length > 0) return mean(reached.map(shareOf));
  return peerVerdict(instanceId, observation.rounds, cluster.core) === 'reached' ? 0 : 1;
};

/** An island answers from a cluster of its own, which does not have its users' sessions. */
const targetShare = (situation: Assessment, instanceId: InstanceId): number => {
  const { nodes, core } = activeGroupState(situation.state);
  const { lastView = null, listedSinceMs = null, coreUuid = null } = nodes[instanceId] ?? {};
  const isIsland = coreUuid !== null && lastView?.length === 1 && listedSinceMs === null && core.length > 1;
  return isIsland
    ? 1
    : byProbers(situation, instanceId, ({ judgement }) =>
        judgement.says === 'fails' && judgement.evidence !== 'stuck' ? 1 : 0,
      );
};

/** The peers of a process that has ended drop it before any request times out. */
const ownerShare = (situation: Assessment, instanceId: InstanceId): number =>
  byProbers(situation, instanceId, ({ judgement, latency }) => {
    if (judgement.says !== 'fails') return (latency?.fastestMs ?? 0) > PATIENCE_MS ? 1 : 0;
    const { late } = activeGroupState(situation.state).nodes[instanceId] ?? {};
    if (judgement.isRefused) return 0;
    // A slow member looks stalled until each late reply arrives.
    if (judgement.evidence === 'stuck' && late !== undefined && late.tookMs > PATIENCE_MS) return 1;
    if (judgement.isPartial) return PARTIAL_STALL_SHARE;
    return judgement.evidence === 'stuck' && late !== undefined ? 0 : 1;
  });

/** Where no member list can be read, every instance that has served is taken for a member. */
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

/** A member that has just paused has missed peer checks too. */
const isLinkCut = ({ state }: Assessment, ends: readonly InstanceId[]): boolean => {
  const { cuts, nodes } = activeGroupState(state);
  return (
    cuts.some(({ via, to }) => ends.includes(via) && ends.includes(to)) &&
    !ends.some((id) => hasRecentFailures(nodes[id] ?? { owed: {} }))
  );
};

/** A check that has never passed may have a wrong path in the fleets file, and says nothing about users. */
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
