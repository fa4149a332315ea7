/** Computes the facts of a tick (derived.ts) from the basic facts, the diagnosis and the hosts' reports. */

import { backupsOf } from '../diagnosis/backups.ts';
import { canServeWithoutMember, isRepairable } from '../diagnosis/quorum-loss.ts';
import { factsOfGroup } from '../facts/compute.ts';
import { findingsOf } from '../facts/findings.ts';
import { graceEndOf } from '../facts/grace.ts';
import { departureOf, isHeldByHook, isInstanceDown, isLeaving } from '../facts/instance.ts';
import { hasJoined, isPossiblyListed } from '../facts/membership.ts';
import { isUnhealthyTarget } from '../facts/targets.ts';
import type { Assessment, Diagnosed } from '../model/actions.ts';
import type { MemberFacts } from '../model/derived-facts.ts';
import type { Diagnosis } from '../model/diagnosis.ts';
import type { BasicFacts } from '../model/facts.ts';
import { instanceIn } from '../model/observation.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import type { Instance, Inventory } from '../model/observed/inventory.ts';
import { passedSelfTest, type UnservedData } from '../model/observed/probes.ts';
import { isEmptyAfterCrashes } from '../model/restarts.ts';
import { activeGroupState, hostOf } from '../model/state.ts';
import { hasRecentFailures, type MemberState } from '../model/stored/group.ts';
import { absenceOf, isDeregisteredByOthers, mayBeRunning } from './absence.ts';
import { backupCoverOf, syncedMembers } from './backup-cover.ts';
import { hangsOutsideCluster, quorumThatDropped, runsOutsideCluster } from './dropped-member.ts';
import { holdsUpSplit, isDeadAndUnlisted, isEmptyIsland, isFailedLaunch, isOneOfTwo, reachesNoPeer } from './quorum.ts';

/** Assesses a diagnosis that comes without its facts, such as the result of `step`. */
export const withFacts = (diagnosed: Omit<Diagnosed, 'facts'>): Assessment => {
  const { policy, observation, state, cluster } = diagnosed;
  const group = { ...activeGroupState(state), core: cluster.core };
  return assess({ ...diagnosed, facts: factsOfGroup({ policy, observation, group, hosts: state }) });
};

export const assess = (diagnosed: Diagnosed): Assessment => {
  const { state, nodes, cluster, observation } = diagnosed;
  const side = activeGroupState(state);
  const diagnoses = new Map(nodes.map((node) => [node.instanceId, node]));
  const members = new Map(
    Object.entries(side.nodes).flatMap(([instanceId, memory]) => {
      const basic = diagnosed.facts.members.get(instanceId);
      const node = diagnoses.get(instanceId);
      return basic === undefined
        ? []
        : [[instanceId, memberFacts(diagnosed, { ...basic, instanceId }, memory, node)] as const];
    }),
  );
  return {
    ...diagnosed,
    nodes: nodes.flatMap((node) => {
      const facts = members.get(node.instanceId);
      return facts === undefined ? [] : [{ ...node, facts }];
    }),
    facts: {
      ...diagnosed.facts,
      members,
      cluster: {
        condition: cluster.condition,
        because: cluster.because,
        majority: cluster.core,
        expected: side.seats.map(({ instanceId }) => instanceId),
        desired: observation.inventory.ok ? observation.inventory.value.desired : 0,
        canServe: canServeWithoutMember(diagnosed),
        isRepairable: isRepairable(diagnosed),
        isStalled: cluster.isStalled === true,
        synced: syncedMembers(diagnosed, members),
        covered: backupsOf(side).covered,
        hasUnconfirmedLoss: [...members.values()].some(({ membership }) => membership === 'omitted'),
        unserved: unservedIn(diagnosed),
      },
    },
  };
};

/** @param node absent while the inventory omits the instance */
const memberFacts = (
  diagnosed: Diagnosed,
  basic: BasicFacts & Pick<MemberFacts, 'instanceId'>,
  memory: MemberState,
  node: Diagnosis | undefined,
): MemberFacts => {
  const { instanceId, probes, process } = basic;
  const { policy, state, cluster, observation } = diagnosed;
  const { nowMs, rounds, inventory } = observation;
  const { condition, worksSinceMs } = memory;
  const isInMajority = cluster.core.includes(instanceId);
  const isHealthy = isInMajority && node?.suspicion === null;
  const isListed = isPossiblyListed(basic.membership);
  const failingProbers = Object.keys(memory.streaks).length;
  const instance = instanceIn(observation, instanceId);
  const findings = findingsOf(instanceId, rounds);
  const mayRun = mayBeRunning(diagnosed, basic, memory);
  const suspicion = node?.suspicion ?? null;
  const isSilent =
    suspicion?.evidence === 'silence' &&
    mayRun &&
    findings.some(({ judgement }) => judgement.says === 'fails' && judgement.evidence === 'silence');
  const isCutOff =
    basic.instance === 'booting' ||
    isInstanceDown(basic.instance) ||
    process === 'outOfMemory' ||
    probes.peers === 'unreached';
  const slot = activeGroupState(state).seats.find((each) => each.instanceId === instanceId);
  return {
    ...basic,
    address: memory.address,
    condition,
    suspicion,
    isResponsive: node?.isResponsive === true,
    isHealthy,
    isReliable: isHealthy && !hasRecentFailures(memory),
    // A member that one prober cannot reach may be in an isolated zone.
    countsForQuorumAtMs:
      isInMajority && failingProbers === 0 && worksSinceMs !== null && !isEmptyAfterCrashes(state, instanceId)
        ? worksSinceMs + policy.faultToleranceMs
        : null,
    isUnstable: isInMajority && nowMs - (worksSinceMs ?? nowMs) < policy.stableAfterMs,
    failingProbers,
    isSilent,
    isSilentForBothProbers:
      isSilent &&
      Object.values(memory.streaks).filter(({ reached, quietSinceMs }) => reached && quietSinceMs === null).length >= 2,
    wasRechecked: memory.rechecks !== undefined,
    degradedBy: node?.degraded?.symptom ?? null,
    servesReads: findings.some(({ work }) => work === 'done'),
    isCutOff,
    hasVanished: isListed && (condition === 'Ghost' || (isCutOff && probes.port === 'unreachable')),
    // `Dead` means that no other member lists this one.
    isConfirmed:
      node !== undefined && (node.condition === 'Dead' || isCutOff || failsBalancerAlone(diagnosed, instanceId)),
    slot: slot?.seat ?? null,

    isListed,
    hasJoined: hasJoined(memory),
    isFailedLaunch: slot === undefined && isFailedLaunch(diagnosed, instanceId, memory),
    isGone: isDeadAndUnlisted(diagnosed, instanceId, memory),
    isLeaving: instance !== undefined && isLeaving(instance),
    departsAtMs: instance !== undefined && inventory.ok ? departsAtMsOf(instance, inventory.value, memory) : null,
    reachesNoPeer: reachesNoPeer(diagnosed, instanceId),
    isOneOfTwo: isOneOfTwo(diagnosed, instanceId),
    isEmptyIsland: isEmptyIsland(diagnosed, instanceId, memory),
    holdsUpSplit: holdsUpSplit(diagnosed, instanceId),
    hangsOutsideCluster: node !== undefined && hangsOutsideCluster(diagnosed, node),
    runsOutsideCluster: node !== undefined && runsOutsideCluster(diagnosed, node),
    droppedBy: quorumThatDropped(diagnosed, instanceId),
    mayBeRunning: mayRun,
    isDeregisteredByOthers: isDeregisteredByOthers(diagnosed, instanceId),
    absence: node === undefined ? null : absenceOf(diagnosed, node),
    graceEndMs: graceEndOf(diagnosed, { instanceId, suspicion }),
    isStopping: hostOf(state, instanceId)?.report?.isStopping === true,
    backups: backupCoverOf(diagnosed, instanceId, memory),
  };
};

/** An instance whose time is unknown, or that a lifecycle hook holds, can end at any moment. */
const departsAtMsOf = (
  instance: Instance,
  inventory: Inventory,
  { drainingSinceMs = 0 }: MemberState,
): number | null => {
  const departure = departureOf(instance, inventory, drainingSinceMs);
  if (departure === null) return null;
  return isHeldByHook(instance) ? 0 : (departure.atMs ?? 0);
};

/** One unhealthy member can fail the load balancer's check on all members, so that check counts only while it passes on the healthy ones. */
const failsBalancerAlone = ({ cluster, observation }: Diagnosed, instanceId: InstanceId): boolean => {
  const isUnhealthy = (id: InstanceId): boolean => isUnhealthyTarget(instanceIn(observation, id));
  return isUnhealthy(instanceId) && !cluster.core.some(isUnhealthy);
};

/**
 * The largest share of data that any prober found the cluster unable to serve. A finding that blames only addresses of
 * known members is ignored: to a prober, a `Ghost` (a terminated member that is still listed) looks like a member
 * outside the group.
 */
const unservedIn = ({ observation, nodes }: Diagnosed): UnservedData | undefined =>
  observation.rounds
    .filter(passedSelfTest)
    .flatMap(({ unserved }) => unserved ?? [])
    .filter(
      ({ cause, names }) =>
        cause !== 'outsideOwner' || names.some((name) => nodes.every(({ address }) => address !== name)),
    )
    .toSorted((a, b) => b.share - a.share)[0];
