/**
 * The condition of a node.
 *
 * A node keeps its condition while it is within its tolerance; the suspicion is reported beside it.
 * After the tolerance it becomes a `Zombie` when the core still lists it (it hurts the others), `Stuck`
 * when it answers and does no work, `Dead` when no member lists it, and `Unreachable` when the witnesses do
 * not agree. A node that works may still be an `Island`, `Severed` or `Impaired`.
 */

import {
  type Address,
  failingApplications,
  type Impairment,
  type Instance,
  type InstanceId,
  isDetached,
  isDraining,
  isLeaving,
  isSetAside,
  type Observation,
  type Round,
} from '../observation.ts';
import type { Policy } from '../policy.ts';
import { seconds } from '../seconds.ts';
import type { Cut, NodeMemory } from '../side.ts';
import type { Diagnosis, State, Suspicion } from '../state.ts';
import { crawlingSuspicion, slownessOf } from './latency.ts';
import { isExhausted, shortageOf } from './memory.ts';
import { neighbourRemark, sparingNeighbour } from './neighbour.ts';
import { cutOff, peerVerdict, unreachedSince } from './peers.ts';
import {
  findingsOf,
  listRemedy,
  observersOf,
  remarkOf,
  selfRemedy,
  type Verdict,
} from './round.ts';
import { isOtherProcess, lastedWholeTolerance, suspicionOf, type Timers } from './timers.ts';

/** One instance with what this round says of it, before it has a name. */
export interface Judged {
  readonly instance: Instance;
  readonly memory: NodeMemory;
  readonly verdict: Verdict;
  readonly timers: Timers;
}

export interface Core {
  readonly core: readonly InstanceId[];
  readonly addresses: readonly Address[];
  /** All that any of them lists. */
  readonly listed: ReadonlySet<Address>;
  /** Where any of them lists more than one member. */
  readonly shared: ReadonlySet<Address>;
  /** They list members at addresses that are not of the group. */
  readonly hasStrangers: boolean;
  /** Nodes that no member of the core lists, and whose application fails while the core's serves users. */
  readonly failingOutside: readonly InstanceId[];
}

export interface ClusterContext extends Core, Pick<State, 'retirement' | 'asked'> {
  readonly policy: Policy;
  readonly observation: Observation;
  /** Instances, this one aside, that are not seen to work or that the load balancer finds unhealthy. */
  readonly troubled: readonly InstanceId[];
  readonly cuts: readonly Cut[];
  /** Most members run out of memory. */
  readonly isEachFilling: boolean;
}

export const diagnoseNode = (judged: Judged, context: ClusterContext): Diagnosis => {
  const { policy, observation } = context;
  const { instance, memory, verdict, timers } = judged;
  const cause = verdict.verdict === 'fails' ? verdict.cause : '';
  const failing = withoutNeedlessWait(suspicionOf(policy, timers, cause), judged, context);
  const isOverdue = failing !== null && observation.nowMs >= failing.ripeAtMs;
  const crawling = isOverdue ? null : crawlingWhileListed(judged, context);
  const suspicion = crawling ?? failing ?? suspicionOfWorking(judged, context);
  const found = sparingNeighbour(
    crawling === null ? conditionOf(judged, context) : named('Stuck', crawling.cause),
    memory,
  );
  const isUnresponsive =
    isOverdue && failing.evidence !== 'stuck' && contentObservers(judged, policy).length === 0;
  const ripe = suspicion === null || observation.nowMs >= suspicion.ripeAtMs;
  const patient = !ripe && memory.condition !== 'Unknown';
  return {
    instanceId: instance.instanceId,
    address: instance.address,
    condition: patient ? memory.condition : found.condition,
    suspicion,
    because: found.because,
    hostSilent: isHostSilent(judged, context),
    ...(found.shortage !== undefined && { shortage: found.shortage }),
    ...(found.isLeftToPeople === true && !patient && { isLeftToPeople: true }),
    ...(!isUnresponsive && mayHoldData(judged, context) && { isResponsive: true }),
    ...slownessOf(memory),
  };
};

const crawlingWhileListed = (
  { instance, memory, verdict }: Judged,
  { listed }: ClusterContext,
): Suspicion | null =>
  isAnswering(verdict) && listed.has(instance.address) && !isLeaving(instance)
    ? crawlingSuspicion(memory)
    : null;

/** The member gives Hazelcast-level answers in this round; an open port is not enough. */
const isAnswering = (verdict: Verdict): boolean =>
  verdict.verdict === 'works' || (verdict.verdict === 'fails' && verdict.evidence === 'stuck');

const isRefused = ({ byObserver }: Verdict): boolean =>
  byObserver.some((each) => each.says === 'fails' && each.isRefused === true);

/** A process has answered, is still there as far as is known, and has memory left. */
const mayHoldData = (judged: Judged, context: ClusterContext): boolean => {
  const { instance, memory, verdict } = judged;
  if (hasNoMemory(judged, context) || isDown(instance)) return false;
  const isGone = isRefused(verdict) && observersOf(verdict.byObserver, 'works').length === 0;
  return isAnswering(verdict) || (memory.hasWorked && !isGone);
};

/**
 * A tolerance waits for a pause to pass, which is of no use in two cases. A JVM without memory does not recover. A silent member that
 * its peers have dropped would wake as an island, and merge stale data later. Where no process listens, a new one may be starting.
 */
const withoutNeedlessWait = (
  suspicion: Suspicion | null,
  judged: Judged,
  context: ClusterContext,
): Suspicion | null => {
  if (suspicion === null || isRefused(judged.verdict)) return suspicion;
  const { ripeAtMs, sinceMs, cause } = suspicion;
  if (hasNoMemory(judged, context)) {
    const exhausted = `${cause}, and its JVM has no memory left`;
    const atMs = Math.min(context.observation.nowMs, ripeAtMs);
    return { ...suspicion, ripeAtMs: atMs, cause: exhausted };
  }
  const isDropped = context.core.length > 0 && !context.listed.has(judged.instance.address);
  return isDropped && isHanging(judged)
    ? { ...suspicion, ripeAtMs: Math.min(ripeAtMs, sinceMs + context.policy.faultToleranceMs) }
    : suspicion;
};

/** The process that was in the cluster accepts connections from every prober, and answers none. */
const isHanging = ({ memory, verdict, timers }: Judged): boolean =>
  verdict.verdict === 'fails' &&
  memory.coreUuid === memory.uuid &&
  !isOtherProcess({ ...memory, failingSinceMs: timers.failingSinceMs }) &&
  verdict.byObserver.every((each) => each.says === 'fails' && each.evidence === 'silence');

const hasNoMemory = ({ instance, memory }: Judged, context: ClusterContext): boolean =>
  isExhausted(context, context.observation.commands, instance.instanceId, memory.uuidSinceMs);

/** Evidence against a member that answers well: it works apart from the core, or no peer reaches it. */
const suspicionOfWorking = (
  { instance, memory }: Judged,
  context: ClusterContext,
): Suspicion | null => {
  const { policy, observation } = context;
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

/** Where members have no uuid (Hazelcast 2.x), they need some seconds to rejoin after a restart. */
const islandToleranceMs = (policy: Policy, { uuid }: NodeMemory): number =>
  uuid === '' ? policy.silenceToleranceMs + policy.stableAfterMs : policy.faultToleranceMs;

type Named = Pick<Diagnosis, 'condition' | 'because' | 'shortage' | 'isLeftToPeople'>;

const named = (condition: Diagnosis['condition'], because: string): Named => ({
  condition,
  because,
});

const conditionOf = (judged: Judged, context: ClusterContext): Named => {
  const { policy, observation } = context;
  const { instance, verdict, timers } = judged;
  if (isLeaving(instance) && !hurtsWhileDraining(judged, context)) {
    const leaving = isDetached(instance)
      ? 'is outside the group'
      : `is leaving the group (${instance.lifecycle}, ${instance.ec2State})`;
    // Others decide about it. In standby that may take for ever, and its peers wait for it.
    const isLeftToPeople =
      (isSetAside(instance) || isDetached(instance)) &&
      verdict.verdict === 'fails' &&
      context.listed.has(instance.address);
    if (!isLeftToPeople) return named('Unknown', leaving);
    const order = `npx quorate evict ${instance.instanceId} --reason "..."`;
    const because = `${leaving}, but ${verdict.cause}, and the cluster waits for it: ${order}`;
    return { ...named('Unknown', because), isLeftToPeople };
  }
  switch (verdict.verdict) {
    case 'unseen':
      return { condition: 'Unknown', because: unseenBecause(observation) };
    case 'works': {
      const lost = observersOf(verdict.byObserver, 'unreached');
      const sinceMs = Object.values(timers.streaks).map((streak) => streak.sinceMs);
      if (observation.nowMs - Math.min(...sinceMs) >= policy.faultToleranceMs) {
        return named('Unreachable', `responds, but ${lost.join(' and ')} cannot reach it`);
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
 * Auto Scaling lets a member drain for minutes. One that leaves gracefully answers until the end. One that hangs or stalls meanwhile
 * holds up the others, and one that they have dropped can still merge stale data.
 */
const hurtsWhileDraining = (judged: Judged, { listed }: ClusterContext): boolean => {
  const { instance, memory, verdict } = judged;
  if (!isDraining(instance) || !memory.hasWorked) return false;
  if (!listed.has(instance.address)) return isHanging(judged) || memory.strayingSinceMs !== null;
  return (
    verdict.verdict === 'fails' &&
    verdict.byObserver.every((each) => each.says !== 'fails' || each.evidence !== 'fault')
  );
};

const unseenBecause = ({ rounds }: Observation): string => {
  const missed = rounds.flatMap((round) => ('missed' in round ? [round.missed] : []));
  return ['no prober has seen it', ...missed.slice(0, 1)].join(': ');
};

const conditionOfWorking = (judged: Judged, context: ClusterContext): Named => {
  const { instance, memory } = judged;
  const { policy, observation, core, listed } = context;
  const { nowMs, rounds } = observation;
  if (core.includes(instance.instanceId)) {
    const found = conditionOfMember(judged, context);
    const shortage = shortageOf(memory, nowMs);
    if (found.condition === 'Healthy' && shortage !== null) {
      const { of, inMs } = shortage;
      const cause =
        of === 'heap' ? 'the last release, and at what the cluster holds' : 'the last release';
      const others = context.isEachFilling ? `, as most members do: look at ${cause}` : '';
      const because = `responds, but runs out of ${of} in ${seconds(inMs)}${others}`;
      const isShared = context.isEachFilling;
      return { ...named('Impaired', because), shortage: { ...shortage, isShared } };
    }
    const remarks = [remarkOf(instance.instanceId, rounds), neighbourRemark(memory)];
    const because = `${found.because}${remarks.join('')}`;
    return found.condition === 'Healthy' ? { ...found, because } : found;
  }
  const unread = listRemedy(instance.instanceId, rounds);
  if (unread !== null) return named('Unknown', unread);
  const nameless = selfRemedy(instance, memory.view ?? [], rounds);
  if (nameless !== null) return named('Unknown', nameless);
  if (isJoining(policy, judged, nowMs) && (memory.view === null || !listed.has(instance.address))) {
    return named('Starting', 'responds, but has not joined the cluster yet');
  }
  if (core.length === 0 || memory.view === null) {
    return named('Unknown', 'responds, but no member list is confirmed yet');
  }
  if (memory.strayingSinceMs === null) {
    return named('Unknown', 'responds, but it and the cluster do not list each other');
  }
  if (context.failingOutside.includes(instance.instanceId)) {
    const because = 'lists the cluster, which has dropped it, and its application fails';
    return named('Island', because);
  }
  const others = memory.view.length - 1;
  const place = others === 0 ? 'alone' : `in a cluster of ${memory.view.length}`;
  return named('Island', `runs ${place}, separately from the cluster`);
};

/** A working member of the core. */
const conditionOfMember = (judged: Judged, context: ClusterContext): Named => {
  const { policy, observation } = context;
  const { nowMs } = observation;
  const { instanceId, impairments } = judged.instance;
  if (instanceId === context.retirement?.instanceId) {
    return named('Retiring', 'is healthy, and is being replaced gracefully');
  }
  if (unreachedSince(instanceId, context, nowMs) !== null) {
    return named('Zombie', 'answers probes, but no peer can reach it');
  }
  const cut = cutOff(instanceId, context.cuts, nowMs - policy.faultToleranceMs).filter((id) =>
    context.core.includes(id),
  );
  if (cut.length > 0) return named('Severed', `responds, but its link to ${cut.join(', ')} is cut`);
  const [impairment] = impairments;
  if (impairment === undefined && isUnserved(judged, nowMs)) {
    return named('Impaired', `responds, but ${UNSERVED}`);
  }
  return impairment === undefined
    ? named('Healthy', 'is a healthy cluster member')
    : named('Impaired', `responds, but AWS says ${describeImpairment(impairment, nowMs)}`);
};

/** How long the application of one member alone may fail. It may warm up, or be deployed in place: a new instance takes as long. */
const UNSERVED_MS = 300_000;

const UNSERVED = 'its application has failed for 5 min, while the others serve';

/** Counted from when the member was first seen to work without a break: what was not looked at counts for nothing. */
const isUnserved = ({ memory: { unservedSinceMs }, timers }: Judged, nowMs: number): boolean =>
  unservedSinceMs != null &&
  nowMs - Math.max(unservedSinceMs, timers.worksSinceMs ?? nowMs) >= UNSERVED_MS;

export const describeImpairment = ({ kind, code, atMs }: Impairment, nowMs: number): string => {
  const words = {
    systemStatus: `its system status is ${code}`,
    instanceStatus: `its instance status is ${code}`,
    scheduledEvent: `${code} is scheduled for it`,
    spotNotice: `its spot request is ${code}`,
  };
  return atMs === null ? words[kind] : `${words[kind]}, in ${seconds(Math.max(0, atMs - nowMs))}`;
};

interface Apart {
  readonly instance: Instance;
  readonly memory: NodeMemory;
  readonly isWorking: boolean;
}

/**
 * Works but has not joined yet: launched or restarted within the start-up grace. One that lost the core and runs on alone looks healthy to
 * every probe, and acknowledges writes that no other member sees. One that restarts looks the same until it has joined. The uuid tells them
 * apart: a new process has a new one.
 */
const isJoining = (
  policy: Policy,
  { instance, memory }: Pick<Apart, 'instance' | 'memory'>,
  nowMs: number,
): boolean => {
  const isSameProcess = memory.coreUuid !== null && memory.coreUuid === memory.uuid;
  const bornAtMs = Math.max(instance.launchedAtMs, memory.uuidSinceMs);
  return !isSameProcess && nowMs - bornAtMs < policy.startupGraceMs;
};

/** Since when it has lived apart from the core; `null` when it does not. */
export const islandSince = (
  policy: Policy,
  member: Apart,
  { core, addresses, failingOutside }: Core,
  nowMs: number,
): number | null => {
  const { instance, memory, isWorking } = member;
  const list = memory.view ?? [];
  // With another address on its own list it may be known by that one.
  const isItself = list.length === 0 || list.includes(instance.address);
  const isApart =
    isWorking &&
    memory.view !== null &&
    isItself &&
    core.length > 0 &&
    !core.includes(instance.instanceId) &&
    // A member that lists some of them is with them, even if its list is torn or wrong: unless they know nothing of it, and
    // its users feel that.
    (!list.some((address) => addresses.includes(address)) ||
      failingOutside.includes(instance.instanceId)) &&
    !isJoining(policy, member, nowMs);
  return isApart ? (memory.strayingSinceMs ?? nowMs) : null;
};

const conditionOfFailing = (judged: Judged, context: ClusterContext): Named => {
  const { instance, memory, verdict, timers } = judged;
  const { policy, observation, core, listed } = context;
  if (verdict.verdict !== 'fails') return named('Unknown', 'is not failing');
  const stall = verdict.byObserver.find(
    (each) => each.says === 'fails' && each.evidence === 'stuck',
  );
  const { cause, evidence } = stall?.says === 'fails' ? stall : verdict;
  const isListed = listed.has(instance.address);
  const isYoung = observation.nowMs - instance.launchedAtMs < policy.startupGraceMs;
  const isStalledAlone = evidence === 'stuck' && core.length === 0;
  if (!memory.hasWorked && !isListed && isYoung && !isStalledAlone) {
    return named('Starting', `${cause}, within its startup grace`);
  }
  if (!memory.hasWorked && isListed && evidence === 'fault') {
    // A newcomer that the others have let in, perhaps under another port.
    return named('Unknown', `${cause} and never worked before`);
  }
  // Its silence counts from its launch, but it costs the others something only since they have let it in.
  const joinedForMs = observation.nowMs - (memory.listedSinceMs ?? observation.nowMs);
  // So does the next process of one that was started again.
  const isNew = isOtherProcess({ ...memory, failingSinceMs: timers.failingSinceMs });
  if (isNew && isListed && joinedForMs < policy.silenceToleranceMs) {
    return named('Starting', `${cause}, and has only just joined the cluster`);
  }
  const doubt = disagreementOf(judged, context);
  if (doubt !== null) return named('Unreachable', `${cause}, ${doubt}`);
  if (isStalledAlone) return named('Stuck', `${cause}, and no other member is healthy`);
  if (core.length === 0) return named('Dead', `${cause}, and no other member is healthy`);
  if (!isListed) return named('Dead', `${cause}, and no other member lists it`);
  if (evidence === 'stuck') return named('Stuck', `${cause}, and it is still a cluster member`);
  return named('Zombie', `${cause}, but is still a cluster member`);
};

/**
 * Why the witnesses do not agree; `null`: they agree. They do when all observers complain, and two of them reached the node, or AWS
 * or its peers confirm the failure.
 */
const disagreementOf = (judged: Judged, context: ClusterContext): string | null => {
  const { instance, timers } = judged;
  const { policy, core, troubled, cuts } = context;
  const { rounds, nowMs } = context.observation;
  const complaints = Object.entries(timers.streaks).filter(([, each]) =>
    lastedWholeTolerance(policy, each),
  );
  const content = contentObservers(judged, policy);
  if (content.length > 0) return `but ${content.join(' and ')} gets good answers`;
  if (complaints.filter(([, { reached }]) => reached).length >= 2) return null;
  if (isDown(instance)) return null;
  // The JVM's own counters, which its host reads. A peer may still get an answer out of it now and then.
  if (hasNoMemory(judged, context)) return null;
  const peers = peerVerdict(instance.instanceId, rounds, core);
  if (peers === 'reached')
    return 'but its peers reach it: only the network path from the probers is cut';
  // A peer that reached it a moment ago may have fallen sick itself: others are asked, if it has.
  const lastMs = Math.max(
    ...cuts.flatMap(({ via, to, sinceMs }) =>
      to === instance.instanceId && core.includes(via) ? [sinceMs] : [],
    ),
  );
  if (peers === 'unreached' && nowMs - lastMs >= policy.silenceToleranceMs / 2) return null;
  // One sick member can make the load balancer's checks of all nodes fail, so beside another sick one they prove nothing.
  // Auto Scaling's mark outlasts the target, which it takes out of the load balancer at once.
  const isTold = instance.target === 'unhealthy' || instance.isMarkedUnhealthy === true;
  if (isTold && (complaints.length >= 2 || troubled.length === 0)) return null;
  return 'but no second source confirms it';
};

/** Probers that get good answers, and that have not complained for a whole tolerance before. */
const contentObservers = ({ verdict, timers }: Judged, policy: Policy): readonly string[] =>
  observersOf(verdict.byObserver, 'works').filter((observer) => {
    const streak = timers.streaks[observer];
    return streak === undefined || !lastedWholeTolerance(policy, streak);
  });

/** No observer reaches the host, and other witnesses agree; or no command can be run on it. */
const isHostSilent = (judged: Judged, context: ClusterContext): boolean => {
  const { instance, verdict, timers } = judged;
  if (instance.agentOnline === false || isDown(instance)) return true;
  const isUnreached =
    verdict.verdict === 'fails' && Object.values(timers.streaks).every(({ reached }) => !reached);
  return isUnreached && disagreementOf(judged, context) === null;
};

const isDown = ({ ec2State }: Instance): boolean =>
  ec2State !== 'running' && ec2State !== 'pending';

/**
 * A node that answers and cannot be read. That is our trouble and no fault of its own, so it is `Dead` only once its start-up grace is
 * over, and when its application fails by its own doing, too.
 */
const conditionOfUnread = (
  { instance, memory }: Judged,
  verdict: Extract<Verdict, { verdict: 'fails' | 'unreadable' }>,
  { policy, observation: { nowMs, rounds }, core, listed }: ClusterContext,
): Named => {
  const { cause, remedy = '' } = verdict;
  const unknown = named('Unknown', `${cause}${remedy}`);
  if (listed.has(instance.address)) return unknown;
  // A process that follows one which worked was started again.
  const bornAtMs = Math.max(instance.launchedAtMs, memory.hasWorked ? memory.uuidSinceMs : 0);
  if (nowMs - bornAtMs < policy.startupGraceMs) {
    return named('Starting', `${cause}, within its startup grace`);
  }
  return verdict.verdict === 'fails' && isItsOwn(instance, rounds, core)
    ? named('Dead', `${cause}, and it never came up`)
    : unknown;
};

/**
 * One sick member, or a database that is down, fails the application on every node: that accuses no node. It is the node's own
 * fault when members of the core serve meanwhile, or when its application does not even speak to the load balancer.
 */
const isItsOwn = (
  { instanceId, target }: Instance,
  rounds: readonly Round[],
  core: readonly InstanceId[],
): boolean => {
  // The path that we call may be wrong.
  if (target === 'healthy') return false;
  const failing = failingApplications(rounds);
  if (core.some((id) => !failing.includes(id))) return true;
  const answers = findingsOf(instanceId, rounds).map(({ application }) => application);
  return answers.every(
    (answer) => answer.answer === 'wrong' && ['refused', 'closed'].includes(answer.cause),
  );
};
