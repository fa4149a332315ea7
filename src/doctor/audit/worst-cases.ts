/**
 * Computes the worst case of each fault, in seconds from its start until it is detected, mitigated (requests succeed
 * again) and recovered. The fault is assumed to start just after a probe round. Each recovery path is a sequence of
 * stages, and the fastest path counts. `test/unit/doctor/audit/worst-cases.test.ts` and `benchmark.test.ts` compare
 * the totals with the lab's measurements.
 */

import type { TargetHealthCheck } from '../../aws/inventory/target-group-settings.ts';
import { SAFE_COPIES, withSafeCopies } from '../../core/derived/policy-in-force.ts';
import { ASSUMED_SETTINGS, type RecoverySettings } from './recovery-settings.ts';
import { effectiveBackups } from './zones.ts';

export const FAULTS = {
  hangs: 'a member hangs',
  spins: 'a member hangs with a busy CPU',
  metaspace: 'a member runs out of Metaspace',
  stuck: "a member's threads are stuck",
  vanishes: 'a host drops off the network',
  dies: "a member's process dies",
  restarts: 'a member is started again',
} as const;
export type Fault = keyof typeof FAULTS;
export const FAULT_NAMES = Object.keys(FAULTS).filter((name): name is Fault => name in FAULTS);

/** One stage of a recovery path. */
export interface RecoveryStage {
  readonly what: string;
  readonly s: number;
}
type RecoveryStages = readonly RecoveryStage[];

export interface WorstCase {
  /**
   * Seconds from the start of the fault until it is detected and a remediation is decided, or `null` if that never
   * happens.
   */
  readonly noticedS: number | null;
  /**
   * Seconds from the start of the fault until requests succeed again, or `null` if that never happens without an
   * operator.
   */
  readonly relievedS: number | null;
  /**
   * Seconds from the start of the fault until the member or its replacement is healthy, or `null` if that never
   * happens. The boot time is left out if no boot was observed.
   */
  readonly wholeS: number | null;
  /** The longest stage before mitigation. */
  readonly weakest: RecoveryStage | null;
}

/** SSM's delivery time for a command, as the lab assumes it (docs/benchmarks.md). */
const DISPATCH_S = 1.5;
/**
 * Seconds from when a member is killed or fenced (cut off from the network) until the other members stop waiting for
 * it. Measured: 0.35 to 0.42 s.
 */
const DROPPED_S = 0.4;
/**
 * Seconds from when Quorate asks a host about its member until Quorate can use the answer. SSM takes `DISPATCH_S` in
 * each direction, the host samples the process for a second, and the next tick follows a second later.
 */
const HOST_REPORT_S = 2 * DISPATCH_S + 2;
/**
 * Seconds between two reads of the target health, while Quorate waits for the load balancer to confirm that a member is
 * unhealthy.
 */
const REREAD_S = 3;
/** Time from an instance leaving until Auto Scaling launches the next: hjacobs/kube-aws-autoscaler issue 7. */
const LAUNCH_S = 12;
/** Time until Auto Scaling acts on a host that fails EC2's status checks, as the lab assumes it (lab/differences.md). */
const STATUS_CHECK_S = 300;

const HEALTH_CHECK = "the load balancer's health check";

/** Longest time until a failing target is marked unhealthy. The target may have just passed a check. */
const slowest = ({ intervalS, timeoutS, failures }: TargetHealthCheck): number => intervalS * failures + timeoutS;
const lengthOf = (path: RecoveryStages): number => path.reduce((sum, { s }) => sum + s, 0);

const shortest = (paths: readonly (RecoveryStages | null)[]): RecoveryStages | null =>
  paths.reduce(
    (best, path) => (path !== null && (best === null || lengthOf(path) < lengthOf(best)) ? path : best),
    null,
  );

/** The path that ends last, if all must end. */
const longest = (first: RecoveryStages, second: RecoveryStages | null): RecoveryStages | null =>
  second !== null && lengthOf(first) >= lengthOf(second) ? first : second;

const stage = (what: string, s: number): RecoveryStage => ({ what, s });

const hasExited = (fault: Fault): boolean => fault === 'dies' || fault === 'restarts';

// Recovery by Quorate

/** The stages from the start of a fault until a probe has failed. A closed port refuses the probe at once. */
const untilFailedProbe = ({ policy }: RecoverySettings, fault: Fault): RecoveryStages => [
  stage("the wait for Quorate's next probe", policy.tickEveryMs / 1000),
  ...(hasExited(fault) ? [] : [stage('the probe timeout', policy.probeDeadlineMs / 1000)]),
];

/** A wait ends between two ticks, and takes effect at the second. */
const waitOf = ({ policy }: RecoverySettings, what: string, ms: number): RecoveryStages =>
  ms === 0 ? [] : [stage(what, ms / 1000), stage("Quorate's next tick", policy.suspectTickEveryMs / 1000)];

/** With two backups, Quorate counts three copies, and shortens its waits by itself. */
const policyInForceOf = (recovery: RecoverySettings): RecoverySettings['policy'] =>
  recovery.isRestartable && recovery.hasPeerChecks && effectiveBackups(recovery) >= SAFE_COPIES - 1
    ? withSafeCopies(recovery.policy)
    : recovery.policy;

/** How long Quorate tolerates the fault. A witness or the host's report of an OutOfMemoryError shortens that. */
const toleranceOf = (recovery: RecoverySettings, fault: Fault): RecoveryStages => {
  const { hasAgents, showsProcess, hasPeerChecks } = recovery;
  const policy = policyInForceOf(recovery);
  const { faultToleranceMs, silenceToleranceMs, witnessedToleranceMs = silenceToleranceMs } = policy;
  if (hasExited(fault) || fault === 'stuck') return waitOf(recovery, 'the fault tolerance', faultToleranceMs);
  const isSeenByHost = hasAgents && showsProcess;
  if (fault === 'metaspace' && isSeenByHost && silenceToleranceMs > HOST_REPORT_S * 1000) {
    return waitOf(recovery, "the host's report", HOST_REPORT_S * 1000);
  }
  const isWitnessed =
    (fault === 'hangs' && isSeenByHost) || (fault === 'vanishes' && hasPeerChecks && policy.needsHostWitness !== true);
  return waitOf(recovery, 'the silence tolerance', isWitnessed ? witnessedToleranceMs : silenceToleranceMs);
};

const needsBalancerToConfirm = ({ hasPeerChecks, detectsStuck }: RecoverySettings, fault: Fault): boolean =>
  fault === 'vanishes' && !(hasPeerChecks && detectsStuck);

/**
 * The stages from the start of a fault until Quorate decides to evict: the tolerance, then a final check. An
 * unreachable host must also be confirmed by other members or by the load balancer, and waiting for the load balancer
 * may take longer than the tolerance.
 */
const untilDecision = (recovery: RecoverySettings, fault: Fault): RecoveryStages => {
  const own = [...untilFailedProbe(recovery, fault), ...toleranceOf(recovery, fault)];
  if (hasExited(fault)) return own;
  const confirmed = [stage(HEALTH_CHECK, slowest(recovery.check)), stage('the next read of target health', REREAD_S)];
  const path = needsBalancerToConfirm(recovery, fault) && lengthOf(confirmed) > lengthOf(own) ? confirmed : own;
  return [...path, stage('the final check', recovery.policy.lastLookDeadlineMs / 1000)];
};

/** The stages until the member gets no more requests: after the early drain, or else after the decision to evict. */
const untilDeregistered = (recovery: RecoverySettings, fault: Fault): RecoveryStages | null => {
  // The figure for an exited member would gain little, and be unknown wherever the backup count is.
  const { deregisterAfterMs } = hasExited(fault) ? recovery.policy : policyInForceOf(recovery);
  const mayDrain = recovery.allowsEarlyDrain && fault !== 'stuck' && !needsBalancerToConfirm(recovery, fault);
  const earlyDrain =
    mayDrain && deregisterAfterMs !== undefined
      ? [...untilFailedProbe(recovery, fault), ...waitOf(recovery, 'the wait for the early drain', deregisterAfterMs)]
      : null;
  const untilCall = shortest([earlyDrain, untilDecision(recovery, fault)]);
  return untilCall && [...untilCall, stage("the load balancer's deregistration", recovery.deregistrationLagS)];
};

export const canQuorateAct = (recovery: RecoverySettings): boolean =>
  recovery.isDeployed &&
  recovery.acts &&
  recovery.isTagged &&
  recovery.isWatching &&
  recovery.isReadable &&
  recovery.members > 1;

const canKill = ({ hasAgents, showsProcess }: RecoverySettings, fault: Fault): boolean =>
  fault !== 'vanishes' && hasAgents && showsProcess;

/** Requests succeed once the other members have dropped the member, and the load balancer sends it nothing. */
const byQuorate = (recovery: RecoverySettings, fault: Fault): RecoveryStages | null => {
  if (!canQuorateAct(recovery) || (fault === 'stuck' && !recovery.detectsStuck)) return null;
  const deregistered = untilDeregistered(recovery, fault);
  if (hasExited(fault)) return deregistered;
  const dropped = [
    ...untilDecision(recovery, fault),
    stage("SSM's delivery of the command", DISPATCH_S),
    stage('the removal from the cluster', DROPPED_S),
  ];
  if (canKill(recovery, fault)) {
    return longest([...dropped, stage('the capture of evidence', recovery.policy.captureMs / 1000)], deregistered);
  }
  // If the member cannot be killed, the other hosts must fence it by blocking its connections. They refuse to do so in
  // a fleet of two, because the member is half of the fleet.
  return recovery.hasAgents && recovery.canFence && recovery.members > 2 ? longest(dropped, deregistered) : null;
};

// Recovery without Quorate

/** The load balancer routes the failed member's requests to other members. A closed port fails a check at once. */
const byBalancer = (recovery: RecoverySettings, fault: Fault): RecoveryStages | null => {
  const { check, minimumHealthy, members } = recovery;
  if (minimumHealthy > members - 1) return null;
  return [stage(HEALTH_CHECK, slowest(hasExited(fault) ? { ...check, timeoutS: 0 } : check))];
};

/** Whether the healthy members may fail their health checks too, while their requests wait for one member. */
const mayFailAllChecks = ({ checkDependsOnCluster, isCheckLocal }: RecoverySettings): boolean =>
  checkDependsOnCluster || !isCheckLocal;

/**
 * Recovery by Hazelcast alone: the other members remove a hung member after the heartbeat timeout. This does not apply
 * to a member that only fails requests, because it keeps sending heartbeats. If all targets are unhealthy by then, the
 * load balancer sends requests to the hung member too, until the others have passed their checks again.
 */
const byHazelcast = (recovery: RecoverySettings, fault: Fault): RecoveryStages | null => {
  const { heartbeatS, heartbeatIntervalS, check } = recovery;
  const dropped = [
    stage("Hazelcast's heartbeat timeout", heartbeatS),
    stage("Hazelcast's next heartbeat check", heartbeatIntervalS),
  ];
  const failsOpen = mayFailAllChecks(recovery) && lengthOf(dropped) > check.intervalS * (check.failures - 1);
  const healthyAgain = stage("the other members' return to healthy", check.intervalS * check.successes);
  const rerouted = shortest([byBalancer(recovery, fault), byAutoScaling(recovery, fault)]);
  return recovery.members > 1 ? longest(failsOpen ? [...dropped, healthyAgain] : dropped, rerouted) : rerouted;
};

/** If no boot was observed, the group's grace period stands in, because it is meant to cover one. */
const longestStartOf = ({ bootS, graceS }: RecoverySettings): number => bootS ?? (graceS || ASSUMED_SETTINGS.graceS);

/** The stages from a launch or a restart until the member serves. */
const untilServing = (recovery: RecoverySettings): RecoveryStages => [
  stage("the member's start", longestStartOf(recovery)),
  stage("the member's return to healthy", recovery.check.intervalS * recovery.check.successes),
];

/** With a grace period that is shorter than the boot, Auto Scaling replaces each new instance before its member has started. */
const neverStarts = ({ usesElbChecks, bootS, graceS }: RecoverySettings): boolean =>
  usesElbChecks && bootS !== null && graceS < bootS;

/** Requests succeed once the instance is gone. If it ran the only member, they also wait for its replacement. */
const byAutoScaling = (recovery: RecoverySettings, fault: Fault): RecoveryStages | null => {
  const gone = untilTerminated(recovery, fault);
  if (gone === null || recovery.members > 1) return gone;
  if (neverStarts(recovery)) return null;
  return [...gone, stage('the launch of a replacement', LAUNCH_S), ...untilServing(recovery)];
};

const untilTerminated = (recovery: RecoverySettings, fault: Fault): RecoveryStages | null => {
  const { check, deregistrationS, hookS, stopS, members, bootS, graceS } = recovery;
  if (!recovery.replaces) return null;
  const drained = [stage('the deregistration delay', deregistrationS), stage('the termination hook', hookS)];
  if (!recovery.usesElbChecks) {
    return fault === 'vanishes' ? [stage("EC2's status checks", STATUS_CHECK_S), ...drained] : null;
  }
  // A member answers a check of its own state without its partition threads.
  if (fault === 'stuck' && !mayFailAllChecks(recovery)) return null;
  const noticed = slowest(check);
  if (hasExited(fault)) return [stage(HEALTH_CHECK, noticed), ...drained];
  // If all targets fail the health check together, Auto Scaling replaces them one by one, and in the worst case all
  // healthy members first. In the lab, that prolongs a stall but not a lack of Metaspace (docs/benchmarks.md).
  const failAll = fault === 'metaspace' ? recovery.checkDependsOnCluster : mayFailAllChecks(recovery);
  // With health check type ELB, a boot that is longer than the grace period would not complete.
  const each = noticed + deregistrationS + LAUNCH_S + (bootS ?? graceS);
  return [
    stage(HEALTH_CHECK, noticed),
    stage('healthy members that Auto Scaling replaces first', failAll ? (members - 1) * each : 0),
    ...drained,
    stage("the unit's stop timeout", fault === 'vanishes' ? 0 : stopS),
  ];
};

/**
 * Whether Auto Scaling would replace an instance whose member is only restarting. That happens if the member takes
 * longer to start than the health check takes to fail, unless Quorate can suspend the group's health checks.
 */
const isRestartCutShort = (recovery: RecoverySettings): boolean => {
  const { usesElbChecks, replaces, bootS, check } = recovery;
  if (!usesElbChecks || !replaces || bootS === null) return false;
  return bootS > check.intervalS * check.failures && !canQuorateAct(recovery);
};

/** Whether the member runs again without Quorate or a new instance, as when its unit or container engine restarts it. */
const comesBackItself = (recovery: RecoverySettings, fault: Fault): boolean =>
  fault === 'restarts' || (fault === 'dies' && recovery.restartsOnExit);

const byRestart = (recovery: RecoverySettings, fault: Fault): RecoveryStages | null =>
  comesBackItself(recovery, fault) && !isRestartCutShort({ ...recovery, bootS: longestStartOf(recovery) })
    ? untilServing(recovery)
    : null;

const fastestPath = (recovery: RecoverySettings, fault: Fault): RecoveryStages | null => {
  switch (fault) {
    case 'dies':
    case 'restarts':
      return shortest([byQuorate, byBalancer, byRestart, byAutoScaling].map((path) => path(recovery, fault)));
    case 'stuck':
      return shortest([byQuorate(recovery, fault), byAutoScaling(recovery, fault)]);
    case 'hangs':
    case 'spins':
      return shortest([byQuorate(recovery, fault), byAutoScaling(recovery, fault), byHazelcast(recovery, fault)]);
    case 'vanishes':
      // Terminating an unreachable host closes no connections, so the other members still wait for the heartbeat timeout.
      return shortest([byQuorate(recovery, fault), byHazelcast(recovery, fault)]);
    case 'metaspace':
      return outOfMetaspace(recovery);
  }
};

/**
 * Without a Metaspace limit the host runs out of memory and stops responding. With a limit the JVM either exits or
 * fails indefinitely.
 */
const effectiveFault = ({ limitsMetaspace, exitsOnOutOfMemory }: RecoverySettings, fault: Fault): Fault => {
  if (fault !== 'metaspace') return fault;
  if (!limitsMetaspace) return 'vanishes';
  return exitsOnOutOfMemory ? 'dies' : fault;
};

const outOfMetaspace = (recovery: RecoverySettings): RecoveryStages | null => {
  const fault = effectiveFault(recovery, 'metaspace');
  const whileFailing = shortest([byQuorate(recovery, 'metaspace'), byAutoScaling(recovery, 'metaspace')]);
  if (fault === 'metaspace') return whileFailing;
  const path = fastestPath(recovery, fault);
  if (fault === 'vanishes' || recovery.heapDumpS === 0) return path;
  const dumped = path && [stage('the heap dump', recovery.heapDumpS), ...path];
  return shortest([dumped, whileFailing, byHazelcast(recovery, 'hangs')]);
};

export const worstCase = (recovery: RecoverySettings, fault: Fault): WorstCase => {
  const path = fastestPath(recovery, fault);
  if (path === null) return { noticedS: null, relievedS: null, wholeS: null, weakest: null };
  const relievedS = lengthOf(path);
  const [first] = path;
  const isOurs = byQuorate(recovery, fault) !== null;
  return {
    noticedS: isOurs ? Math.min(relievedS, lengthOf(untilDecision(recovery, fault))) : (first?.s ?? 0),
    relievedS,
    wholeS: recoveredAfter(recovery, effectiveFault(recovery, fault), relievedS),
    weakest: path.toSorted((a, b) => b.s - a.s)[0] ?? null,
  };
};

/** What becomes of the failed member. `left`: nothing, until an operator acts. */
export type MemberOutcome = 'restarted' | 'replaced' | 'left';

export const memberOutcome = (recovery: RecoverySettings, fault: Fault): MemberOutcome => {
  if (comesBackItself(recovery, fault) && !isRestartCutShort(recovery)) return 'restarted';
  const isEvicted = byQuorate(recovery, fault) !== null;
  if (isEvicted && recovery.policy.restart && recovery.isRestartable && canKill(recovery, fault)) return 'restarted';
  // EC2's own status checks fail only for an unreachable host.
  return recovery.replaces && (isEvicted || recovery.usesElbChecks || fault === 'vanishes') ? 'replaced' : 'left';
};

const recoveredAfter = (recovery: RecoverySettings, fault: Fault, relievedS: number): number | null => {
  const { members, bootS, check, deregistrationS, hookS } = recovery;
  if (members <= 1) return relievedS;
  const outcome = memberOutcome(recovery, fault);
  // The boot of an instance is the only start that is measured, and no restart takes longer.
  const startedS = (bootS ?? 0) + check.intervalS * check.successes;
  if (outcome === 'restarted') {
    // Quorate starts the member once the host has confirmed the kill.
    return comesBackItself(recovery, fault) ? Math.max(relievedS, startedS) : relievedS + 2 * DISPATCH_S + startedS;
  }
  if (neverStarts(recovery) || outcome === 'left') return null;
  const isDrainedFirst = hasExited(fault) && byQuorate(recovery, fault) === null;
  const goneS = isDrainedFirst ? slowest(check) + deregistrationS + hookS : relievedS;
  return goneS + LAUNCH_S + startedS;
};

/** The settings when Quorate is paused, in shadow mode or broken. */
export const withoutQuorate = (recovery: RecoverySettings): RecoverySettings => ({ ...recovery, isWatching: false });
