/**
 * Determines the condition of one member.
 *
 * A failing member keeps its previous condition while it is within its tolerance, and the suspicion is reported
 * alongside. After the tolerance it becomes `Zombie` if the cluster still lists it (and so waits for it), `Stuck` if it
 * answers but its partition threads are stalled, `Dead` if no member lists it, and `Unreachable` if the sources
 * disagree. A member that passes its probes can still be `Island`, `Severed` or `Impaired`.
 */

import { findingsOf } from '../facts/findings.ts';
import { isDraining, isInstanceDown, isLeaving } from '../facts/instance.ts';
import { hasProcessJoined, isPossiblyListed } from '../facts/membership.ts';
import { isBeingStopped, type Stops } from '../facts/operation.ts';
import { isCertainlyLost, isExhausted, isOtherProcess } from '../facts/process.ts';
import { isDeregistered, mayBeHealthyTarget } from '../facts/targets.ts';
import { type Diagnosis, quorumOf, type Suspicion } from '../model/diagnosis.ts';
import type { BasicFacts } from '../model/facts.ts';
import type { Observation } from '../model/observation.ts';
import type { Address, InstanceId } from '../model/observed/identity.ts';
import { type Impairment, type Instance, isDetached, isInForeignStandby } from '../model/observed/inventory.ts';
import { failingApplications, passedApplicationCheck, type Round } from '../model/observed/probes.ts';
import type { State } from '../model/state.ts';
import type { BrokenLink, MemberState } from '../model/stored/group.ts';
import { describeDegradation } from '../model/symptoms.ts';
import type { Policy } from '../policy.ts';
import { seconds } from '../seconds.ts';
import { degradationOf } from './degradation.ts';
import { shortageOf } from './forecast/memory.ts';
import { isJoining } from './island.ts';
import { answersRechecks } from './late-responses.ts';
import { slownessOf } from './latency.ts';
import { type NodeAssessment, neighbourRemark, unlessInstanceIsShared } from './neighbour.ts';
import { disconnectedPeers, unreachedSince } from './peers.ts';
import { listRemedy, observersOf, remarkOf, roundList, selfRemedy, type Verdict } from './round.ts';
import { isShutdownStalled, shutdownHangsAtMs } from './shutdown.ts';
import { lastedWholeTolerance, suspicionOf, type Timers } from './timers.ts';

/** One instance with the results of this probe round. */
export interface ProbedInstance {
  readonly instance: Instance;
  readonly memory: MemberState;
  readonly verdict: Verdict;
  readonly timers: Timers;
}

/** One member with its facts, before it is given a condition. */
export interface ProbedNode extends ProbedInstance {
  readonly facts: BasicFacts;
}

export interface Core {
  readonly core: readonly InstanceId[];
  readonly addresses: readonly Address[];
  /** Every address that a member of the majority partition (`core`) lists. */
  readonly listed: ReadonlySet<Address>;
  /** The addresses at which more than one member is listed. */
  readonly shared: ReadonlySet<Address>;
  /** The majority partition lists addresses that belong to no instance of the group. */
  readonly hasStrangers: boolean;
  /**
   * Members that the majority partition does not list, and whose application fails while the partition still serves
   * requests.
   */
  readonly failingOutside: readonly InstanceId[];
}

export interface ClusterContext extends Core, Stops, Pick<State, 'asked'> {
  readonly policy: Policy;
  readonly observation: Observation;
  /** The other instances that are not known to be healthy, or that fail the load balancer's health check. */
  readonly troubled: readonly InstanceId[];
  readonly cuts: readonly BrokenLink[];
  /** Most members are forecast to run out of memory. */
  readonly isEachFilling: boolean;
}

export const diagnoseNode = (judged: ProbedNode, context: ClusterContext): Diagnosis =>
  unlessStoppedByQuorate(withDegradation(diagnoseByProbes(judged, context), judged, context), judged, context);

const withDegradation = (found: Diagnosis, judged: ProbedNode, { observation }: ClusterContext): Diagnosis => {
  const degraded = isListed(judged) ? degradationOf(judged.memory, observation.nowMs) : undefined;
  if (degraded === undefined) return found;
  return found.condition === 'Healthy'
    ? { ...found, degraded, condition: 'Impaired', because: describeDegradation(degraded) }
    : { ...found, degraded };
};

/**
 * A member that shuts down gracefully gives wrong answers while it hands its data over, and then refuses connections.
 * Neither is a fault if Quorate has requested the stop. A member that hangs instead is diagnosed like any other. So is
 * one that has run out of memory: its shutdown never ends, and requests for its partitions fail until it is killed.
 */
const unlessStoppedByQuorate = (found: Diagnosis, judged: ProbedNode, context: ClusterContext): Diagnosis => {
  const { policy, observation } = context;
  if (found.suspicion?.evidence !== 'fault' || !isBeingStopped(policy, context, found.instanceId, observation.nowMs))
    return found;
  if (!isListed(judged)) return { ...found, because: 'was stopped gracefully by Quorate' };
  return isOutOfMemoryWhileLeaving(judged, context)
    ? { ...found, because: 'has run out of memory during its graceful stop' }
    : { ...found, condition: 'Retiring', suspicion: null, because: 'is being stopped gracefully by Quorate' };
};

const diagnoseByProbes = (judged: ProbedNode, context: ClusterContext): Diagnosis => {
  const { policy, observation } = context;
  const { instance, memory, verdict, timers } = judged;
  const cause = verdict.verdict === 'fails' ? verdict.cause : '';
  const failing = withShortenedTolerance(suspicionOf(policy, timers, cause), judged, context);
  const isOverdue = failing !== null && observation.nowMs >= failing.ripeAtMs;
  const suspicion = failing ?? suspicionOfHealthyMember(judged, context);
  const found = unlessInstanceIsShared(conditionOf(judged, context), memory);
  const isUnresponsive =
    isOverdue &&
    failing.evidence !== 'stuck' &&
    !isLate(judged) &&
    !servesUnread(judged, context) &&
    probersWithGoodAnswers(judged, policy).length === 0;
  const isToleranceOver = suspicion === null || observation.nowMs >= suspicion.ripeAtMs;
  const keepsCondition = !isToleranceOver && memory.condition !== 'Unknown';
  const isAlone = found.condition === 'Starting' && hasFormedOwnCluster(judged, context);
  return {
    instanceId: instance.instanceId,
    address: instance.address,
    condition: keepsCondition ? memory.condition : found.condition,
    suspicion,
    because: found.because,
    hostSilent: isHostSilent(judged, context),
    ...(found.shortage !== undefined && { shortage: found.shortage }),
    ...(found.isLeftToPeople === true && !keepsCondition && { isLeftToPeople: true }),
    ...(found.mayBeEvictedByCommand === true && { mayBeEvictedByCommand: true }),
    ...(found.impairment !== undefined && { impairment: found.impairment }),
    ...(!isUnresponsive && mayHoldData(judged) && { isResponsive: true }),
    ...(isLate(judged) && { isLate: true }),
    ...(isAlone && { isAlone, because: ALONE }),
    ...slownessOf(memory),
  };
};

const isListed = ({ facts }: ProbedNode): boolean => isPossiblyListed(facts.membership);

const ALONE = 'has formed a cluster of its own instead of joining the others';

/**
 * Whether a new process has run for a while as a cluster that shares no member with the majority partition. It passes
 * the load balancer's health check, but has none of the users' sessions.
 */
const hasFormedOwnCluster = ({ instance, memory, timers, facts }: ProbedNode, context: ClusterContext): boolean => {
  const { policy, observation, addresses } = context;
  const own = roundList(instance.instanceId, observation.rounds) ?? [];
  return (
    facts.membership === 'unlisted' &&
    own.some(({ address }) => address === instance.address) &&
    !own.some(({ address }) => addresses.includes(address)) &&
    observation.nowMs - Math.max(timers.worksSinceMs ?? Infinity, memory.uuidSinceMs) >=
      islandToleranceMs(policy, memory)
  );
};

/**
 * Whether the member missed the probe deadline in this round, but answers the rechecks, which have a longer deadline.
 */
const isLate = ({ verdict, memory, facts }: ProbedNode): boolean => {
  const isSilent = verdict.verdict === 'fails' && verdict.evidence === 'silence';
  return isSilent && answersRechecks(memory) && facts.process !== 'outOfMemory';
};

/**
 * Whether the member gives the probers bad answers while it serves users, and no peer can be asked about it. That is what
 * a proxy or a changed setting does to all members at once, so its data must be assumed to be intact.
 */
const servesUnread = ({ instance, verdict }: ProbedNode, { core, observation }: ClusterContext): boolean =>
  core.length === 0 &&
  verdict.verdict === 'fails' &&
  verdict.evidence === 'fault' &&
  // The load balancer's own path may be at fault, so its report does not outweigh an application check that passes.
  findingsOf(instance.instanceId, observation.rounds).some((each) =>
    mayBeHealthyTarget(instance)
      ? each.application.answer === 'ok'
      : each.judgement.says === 'fails' && passedApplicationCheck(each),
  );

/** The process has answered at some time, and is not known to be lost. */
const mayHoldData = ({ facts: { instance, process }, memory, verdict }: ProbedNode): boolean => {
  if (process === 'outOfMemory' || isInstanceDown(instance)) return false;
  // An answer to one prober is enough. `hasWorked` alone would miss a member that has been stalled since it was first
  // probed.
  const answersAnyProber = verdict.byObserver.some(
    (each) => each.says === 'works' || (each.says === 'fails' && each.evidence === 'stuck'),
  );
  return answersAnyProber || (memory.hasWorked && !isCertainlyLost(process));
};

/**
 * Shortens the failure tolerance in two cases. The tolerance exists to wait out a GC pause, and waiting is pointless
 * here: a JVM that is out of memory does not recover, and a silent member that its peers have dropped would wake up
 * outside the cluster and later merge stale data. A refused connection never shortens the tolerance, because a new
 * process may be starting.
 */
const withShortenedTolerance = (
  suspicion: Suspicion | null,
  judged: ProbedNode,
  context: ClusterContext,
): Suspicion | null => {
  if (suspicion === null || judged.facts.probes.port === 'closed') return suspicion;
  const { ripeAtMs, sinceMs, cause } = suspicion;
  if (judged.facts.process === 'outOfMemory') {
    const exhausted = `${cause}, and its JVM has no memory left`;
    const atMs = Math.min(context.observation.nowMs, ripeAtMs);
    return { ...suspicion, ripeAtMs: atMs, cause: exhausted };
  }
  return judged.facts.membership === 'unlisted' && isHanging(judged)
    ? { ...suspicion, ripeAtMs: Math.min(ripeAtMs, sinceMs + context.policy.faultToleranceMs) }
    : suspicion;
};

/** The process that was in the cluster accepts connections from every prober, and answers none. */
const isHanging = ({ memory, verdict, timers }: ProbedNode): boolean =>
  verdict.verdict === 'fails' &&
  hasProcessJoined(memory) &&
  !isOtherProcess({ ...memory, failingSinceMs: timers.failingSinceMs }) &&
  verdict.byObserver.every((each) => each.says === 'fails' && each.evidence === 'silence');

/** A member that leaves is not started again, so a report also counts if its port has closed since. */
const isOutOfMemoryWhileLeaving = ({ instance, timers }: ProbedNode, context: ClusterContext): boolean =>
  isExhausted(context, context.observation.commands, instance.instanceId, timers.failingSinceMs ?? Infinity);

const SHUTDOWN_HANGS = 'hangs in its shutdown';

/** Auto Scaling ends the shutdown of an instance that it is terminating. */
const doesShutdownHang = ({ instance, memory }: ProbedNode, { policy, observation }: ClusterContext): boolean =>
  observation.nowMs >= shutdownHangsAtMs(policy, memory.shutdown) && !isLeaving(instance);

const conditionInShutdown = (judged: ProbedNode, context: ClusterContext): NodeAssessment => {
  if (doesShutdownHang(judged, context)) return assessed('Zombie', `${SHUTDOWN_HANGS}, but is still a cluster member`);
  if (!isShutdownStalled(context.policy, judged.memory.shutdown, context.observation.nowMs))
    return assessed('Retiring', 'is shutting down gracefully');
  const because = `has been shutting down for over ${seconds(context.policy.stopDeadlineMs)}, and writes through it fail`;
  return { ...assessed('Unknown', because), isLeftToPeople: true, mayBeEvictedByCommand: true };
};

/**
 * The suspicion against a member that passes its probes: its shutdown hangs, it runs outside the majority partition, or
 * no peer reaches it.
 */
const suspicionOfHealthyMember = (judged: ProbedNode, context: ClusterContext): Suspicion | null => {
  const { instance, memory } = judged;
  const { policy, observation } = context;
  if (memory.shutdown !== undefined && doesShutdownHang(judged, context)) {
    const ripeAtMs = shutdownHangsAtMs(policy, memory.shutdown);
    return { evidence: 'fault', sinceMs: memory.shutdown.sinceMs, ripeAtMs, cause: SHUTDOWN_HANGS };
  }
  if (memory.strayingSinceMs !== null) {
    const sinceMs = memory.strayingSinceMs;
    const ripeAtMs = sinceMs + islandToleranceMs(policy, memory);
    return { evidence: 'fault', sinceMs, ripeAtMs, cause: 'runs separately from the cluster' };
  }
  const sinceMs = unreachedSince(instance.instanceId, context, observation.nowMs);
  return sinceMs === null
    ? null
    : {
        evidence: 'silence',
        sinceMs,
        ripeAtMs: Math.max(observation.nowMs, sinceMs + policy.silenceToleranceMs),
        cause: 'cannot be reached by any peer',
      };
};

/**
 * How long a member may run outside the majority partition before it counts as an `Island`. Members without a UUID
 * (Hazelcast 2.x) get longer, because their restarts cannot be recognised, and rejoining after a restart takes several
 * seconds.
 */
const islandToleranceMs = (policy: Policy, { uuid }: MemberState): number =>
  uuid === '' ? policy.silenceToleranceMs + policy.stableAfterMs : policy.faultToleranceMs;

const impaired = (impairment: string): NodeAssessment => ({
  condition: 'Impaired',
  because: `responds, but ${impairment}`,
  impairment,
});

const assessed = (condition: Diagnosis['condition'], because: string): NodeAssessment => ({
  condition,
  because,
});

const conditionOf = (judged: ProbedNode, context: ClusterContext): NodeAssessment => {
  const { policy, observation } = context;
  const { instance, verdict, timers } = judged;
  if (isLeaving(instance) && !endangersClusterWhileDraining(judged, context)) {
    const leaving = isDetached(instance)
      ? 'is outside the group'
      : `is leaving the group (${instance.lifecycle}, ${instance.ec2State})`;
    // An instance that somebody else detached or put in Auto Scaling's Standby state is not managed by Quorate. It may
    // stay there indefinitely while its peers wait for its failed member, so operators must decide.
    const isLeftToPeople =
      (isInForeignStandby(instance) || isDetached(instance)) && verdict.verdict === 'fails' && isListed(judged);
    if (!isLeftToPeople) return assessed('Unknown', leaving);
    const because = `${leaving}, but ${verdict.cause}, and the cluster waits for it`;
    return { ...assessed('Unknown', because), isLeftToPeople, mayBeEvictedByCommand: true };
  }
  switch (verdict.verdict) {
    case 'unseen':
      return { condition: 'Unknown', because: unseenReason(observation) };
    case 'works': {
      const lost = observersOf(verdict.byObserver, 'unreached');
      const sinceMs = Object.values(timers.streaks).map((streak) => streak.sinceMs);
      if (observation.nowMs - Math.min(...sinceMs) >= policy.faultToleranceMs) {
        return assessed('Unreachable', `responds, but ${lost.join(' and ')} cannot reach it`);
      }
      return conditionOfWorking(judged, context);
    }
    case 'unreadable':
    case 'fails':
      return verdict.verdict === 'unreadable' || verdict.isUnread === true
        ? conditionOfUnread(judged, verdict, context)
        : conditionOfFailing(judged, context);
  }
};

/**
 * Whether a member that Auto Scaling is terminating harms the cluster while the load balancer drains it, which can take
 * minutes. A member that leaves gracefully answers until the end. One that hangs, stalls or is out of memory blocks
 * its peers, and one that they have dropped can still merge stale data.
 */
const endangersClusterWhileDraining = (judged: ProbedNode, context: ClusterContext): boolean => {
  const { instance, memory, verdict } = judged;
  if (!isDraining(instance) || !memory.hasWorked) return false;
  if (!isListed(judged)) return isHanging(judged) || memory.strayingSinceMs !== null;
  return (
    verdict.verdict === 'fails' &&
    (isOutOfMemoryWhileLeaving(judged, context) ||
      outlastsShutdown(judged, context) ||
      verdict.byObserver.every((each) => each.says !== 'fails' || each.evidence !== 'fault'))
  );
};

/** A shutdown can explain wrong answers, but not for longer than a stop may take, while the peers' reads fail too. */
const outlastsShutdown = ({ timers, facts }: ProbedNode, { policy, observation }: ClusterContext): boolean =>
  observation.nowMs - (timers.failingSinceMs ?? Infinity) >= policy.stopDeadlineMs &&
  facts.probes.peers === 'unreached';

const unseenReason = ({ rounds }: Observation): string => {
  const missed = rounds.flatMap((round) => ('missed' in round ? [round.missed] : []));
  return ['no prober has seen it', ...missed.slice(0, 1)].join(': ');
};

const conditionOfWorking = (judged: ProbedNode, context: ClusterContext): NodeAssessment => {
  const { instance, memory } = judged;
  const { observation, core } = context;
  const { nowMs, rounds } = observation;
  if (core.includes(instance.instanceId)) {
    const found = conditionOfMember(judged, context);
    const shortage = shortageOf(memory, nowMs);
    if (found.condition === 'Healthy' && shortage !== null) {
      const { of, inMs } = shortage;
      const cause = of === 'heap' ? 'the last release, and at what the cluster holds' : 'the last release';
      const others = context.isEachFilling ? `, as most members do: look at ${cause}` : '';
      const isShared = context.isEachFilling;
      return {
        ...impaired(`runs out of ${of} in ${seconds(inMs)}${others}`),
        shortage: { ...shortage, isShared },
      };
    }
    const remarks = [remarkOf(instance.instanceId, rounds), neighbourRemark(memory)];
    const because = `${found.because}${remarks.join('')}`;
    return found.condition === 'Healthy' ? { ...found, because } : found;
  }
  const unread = listRemedy(instance.instanceId, rounds);
  if (unread !== null) return assessed('Unknown', unread);
  const nameless = selfRemedy(instance, memory.view ?? [], rounds);
  if (nameless !== null) return assessed('Unknown', nameless);
  if (isJoining(judged) && (memory.view === null || !isListed(judged))) {
    return assessed('Starting', 'responds, but has not joined the cluster yet');
  }
  if (core.length === 0 || memory.view === null) {
    return assessed('Unknown', 'responds, but no member list is confirmed yet');
  }
  if (memory.strayingSinceMs === null) {
    return assessed('Unknown', 'responds, but it and the cluster do not list each other');
  }
  if (context.failingOutside.includes(instance.instanceId)) {
    const because = 'lists the cluster, which has dropped it, and its application fails';
    return assessed('Island', because);
  }
  const others = memory.view.length - 1;
  const place = others === 0 ? 'alone' : `in a cluster of ${memory.view.length}`;
  return assessed('Island', `runs ${place}, separately from the cluster`);
};

/** The condition of a member that passes its probes and is in the majority partition. */
const conditionOfMember = (judged: ProbedNode, context: ClusterContext): NodeAssessment => {
  const { policy, observation } = context;
  const { nowMs } = observation;
  const { instanceId, impairments } = judged.instance;
  if (instanceId === context.retirement?.instanceId) {
    return assessed('Retiring', 'is healthy, and is being replaced gracefully');
  }
  if (judged.memory.shutdown !== undefined) return conditionInShutdown(judged, context);
  if (unreachedSince(instanceId, context, nowMs) !== null) {
    return assessed('Zombie', 'answers probes, but no peer can reach it');
  }
  const cut = disconnectedPeers(instanceId, context.cuts, nowMs - policy.faultToleranceMs).filter((id) =>
    context.core.includes(id),
  );
  if (cut.length > 0) return assessed('Severed', `responds, but its link to ${cut.join(', ')} is cut`);
  const [impairment] = impairments;
  return impairment === undefined
    ? assessed('Healthy', 'is a healthy cluster member')
    : impaired(`AWS says ${describeImpairment(impairment, nowMs)}`);
};

export const describeImpairment = ({ kind, code, atMs }: Impairment, nowMs: number): string => {
  const words = {
    systemStatus: `its system status is ${code}`,
    instanceStatus: `its instance status is ${code}`,
    scheduledEvent: `${code} is scheduled for it`,
    spotNotice: `its spot request is ${code}`,
  };
  return atMs === null ? words[kind] : `${words[kind]}, in ${seconds(Math.max(0, atMs - nowMs))}`;
};

const LATE = { cause: 'answers only after seconds', evidence: 'stuck' } as const;

const conditionOfFailing = (judged: ProbedNode, context: ClusterContext): NodeAssessment => {
  const { facts, memory, verdict, timers } = judged;
  const { policy, observation, core } = context;
  if (verdict.verdict !== 'fails') return assessed('Unknown', 'is not failing');
  const stall = verdict.byObserver.find((each) => each.says === 'fails' && each.evidence === 'stuck');
  const { cause, evidence } = stall?.says === 'fails' ? stall : isLate(judged) ? LATE : verdict;

  const isStalledAlone = evidence === 'stuck' && core.length === 0;
  if (facts.grace === 'boot' && !isListed(judged) && !isStalledAlone) {
    return assessed('Starting', `${cause}, within its startup grace`);
  }
  if (!memory.hasWorked && isListed(judged) && evidence === 'fault') {
    // The cluster has admitted this new member, so it may be healthy and listening on a different port than the one
    // probed.
    return assessed('Unknown', `${cause} and never worked before`);
  }
  // A new member's silence is timed from its launch, but affects the cluster only from when it joined.
  const joinedForMs = observation.nowMs - (memory.listedSinceMs ?? observation.nowMs);
  // Both a new member and a restarted process therefore get a full silence tolerance from the time they joined.
  const isNew = isOtherProcess({ ...memory, failingSinceMs: timers.failingSinceMs });
  if (isNew && isListed(judged) && joinedForMs < policy.silenceToleranceMs) {
    return assessed('Starting', `${cause}, and has only just joined the cluster`);
  }
  const doubt = disagreementOf(judged, context);
  if (doubt !== null) return assessed('Unreachable', `${cause}, ${doubt}`);
  if (isStalledAlone) return assessed('Stuck', `${cause}, and no other member is healthy`);
  if (core.length === 0) return assessed('Dead', `${cause}, and no other member is healthy`);
  if (!isListed(judged)) return assessed('Dead', `${cause}, and no other member lists it`);
  if (evidence === 'stuck') return assessed('Stuck', `${cause}, and it is still a cluster member`);
  return assessed('Zombie', `${cause}, but is still a cluster member`);
};

/**
 * Why the failure is not confirmed; `null`: it is. A failure is confirmed when all probers report it, and either two of
 * them reached the instance, or AWS, the host or the member's peers also report it.
 */
const disagreementOf = (judged: ProbedNode, context: ClusterContext): string | null => {
  const { instance, memory, timers, facts } = judged;
  const { policy, core, troubled, cuts } = context;
  const { inventory, nowMs } = context.observation;
  const fullStreaks = Object.entries(timers.streaks).filter(([, each]) => lastedWholeTolerance(policy, each));
  const satisfied = probersWithGoodAnswers(judged, policy);
  if (satisfied.length > 0) return `but ${satisfied.join(' and ')} gets good answers`;
  if (fullStreaks.filter(([, { reached }]) => reached).length >= 2) return null;
  if (isInstanceDown(facts.instance)) return null;
  // The host reads "out of memory" from the JVM's own counters. That confirms the failure even if a peer still gets an
  // occasional answer.
  if (facts.process === 'outOfMemory') return null;
  const { peers } = facts.probes;
  if (peers === 'reached') return 'but its peers reach it: only the network path from the probers is cut';
  // The peers confirm the failure only after the newest broken link has lasted half the silence tolerance. A peer that
  // reached the member a moment ago may have become unhealthy itself, and the wait lets other peers be asked.
  const lastMs = Math.max(
    ...cuts.flatMap(({ via, to, sinceMs }) => (to === instance.instanceId && core.includes(via) ? [sinceMs] : [])),
  );
  if (peers === 'unreached' && nowMs - lastMs >= policy.silenceToleranceMs / 2) return null;
  // Peers cannot be asked about a member that they have dropped from the cluster, and the load balancer does not check
  // a deregistered one. When both apply, the drop itself counts as the second source.
  const isDropped = memory.hasWorked && facts.membership === 'unlisted';
  // If the load balancer has no health status for the member, the drop counts only when the dropping members have
  // quorum, or others get the traffic. Members that a minority has dropped may be the cluster that serves it.
  const isQuorum = inventory.ok && core.length >= quorumOf(inventory.value.desired);
  const isServedElsewhere = inventory.ok && inventory.value.instances.some(({ target }) => target === 'healthy');
  const isBeyondBalancer = isDeregistered(instance)
    ? isQuorum || isServedElsewhere || instance.target === 'draining'
    : isQuorum && ['unused', 'unknown'].includes(instance.target);
  // The load balancer's health check can confirm the failure, but one unhealthy member can fail that check on all
  // members. So while another member is unhealthy, it counts only if two probers also report the failure.
  // Auto Scaling's own Unhealthy mark is accepted too, because Auto Scaling deregisters an unhealthy target at once.
  const isReportedUnhealthy =
    instance.target === 'unhealthy' || instance.isMarkedUnhealthy === true || (isDropped && isBeyondBalancer);
  if (isReportedUnhealthy && (fullStreaks.length >= 2 || troubled.length === 0)) return null;
  return 'but no second source confirms it';
};

/** The probers that get good answers, except those that have just reported failures for a whole tolerance. */
const probersWithGoodAnswers = ({ verdict, timers }: ProbedNode, policy: Policy): readonly string[] =>
  observersOf(verdict.byObserver, 'works').filter((observer) => {
    const streak = timers.streaks[observer];
    return streak === undefined || !lastedWholeTolerance(policy, streak);
  });

/** SSM commands cannot run on the host, or no prober reaches the host and another source confirms the failure. */
const isHostSilent = (judged: ProbedNode, context: ClusterContext): boolean => {
  const { instance, verdict, timers } = judged;
  if (instance.agentOnline === false || isInstanceDown(judged.facts.instance)) return true;
  const isUnreached = verdict.verdict === 'fails' && Object.values(timers.streaks).every(({ reached }) => !reached);
  return isUnreached && disagreementOf(judged, context) === null;
};

/**
 * The condition of a member whose answers cannot be read. The cause may be on Quorate's side, so the member is `Dead`
 * only after its startup grace period, and only if its application also fails for a local reason.
 */
const conditionOfUnread = (
  { instance, facts }: ProbedNode,
  verdict: Extract<Verdict, { verdict: 'fails' | 'unreadable' }>,
  { observation: { rounds }, core }: ClusterContext,
): NodeAssessment => {
  const { cause, remedy = '' } = verdict;
  const unknown = assessed('Unknown', `${cause}${remedy}`);
  if (isPossiblyListed(facts.membership)) return unknown;
  if (facts.grace === 'boot' || facts.grace === 'restart')
    return assessed('Starting', `${cause}, within its startup grace`);
  return verdict.verdict === 'fails' && isApplicationFailureLocal(instance, rounds, core)
    ? assessed('Dead', `${cause}, and it never came up`)
    : unknown;
};

/**
 * One unhealthy member or a database outage can fail the application on every member, which implicates none of them.
 * The failure is local if a member of the majority partition still serves requests, or if the application refuses or
 * closes every connection.
 */
const isApplicationFailureLocal = (
  instance: Instance,
  rounds: readonly Round[],
  core: readonly InstanceId[],
): boolean => {
  // The load balancer's check passes, so the path that Quorate probes may be wrong.
  if (mayBeHealthyTarget(instance)) return false;
  const failing = failingApplications(rounds);
  if (core.some((id) => !failing.includes(id))) return true;
  const answers = findingsOf(instance.instanceId, rounds).map(({ application }) => application);
  return answers.every((answer) => answer.answer === 'wrong' && ['refused', 'closed'].includes(answer.cause));
};
