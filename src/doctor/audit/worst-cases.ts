/**
 * Computes the worst case of each fault, in seconds from its start until it is detected, mitigated (requests succeed
 * again) and recovered. The fault is assumed to start just after a probe round. Each recovery path is a sequence of
 * stages, and the fastest path counts. `test/unit/doctor/audit/worst-cases.test.ts` checks that the totals are within
 * 20% of the lab's measurements.
 */

import type { TargetHealthCheck } from '../../aws/inventory/target-group-settings.ts';
import type { RecoverySettings } from './recovery-settings.ts';

export const FAULTS = {
  hangs: 'a member hangs',
  metaspace: 'a member runs out of Metaspace',
  stuck: "a member's threads are stuck",
  vanishes: 'a host drops off the network',
  dies: "a member's process dies",
  restarts: 'a member is started again',
} as const;
export type Fault = keyof typeof FAULTS;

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
   * Seconds from the start of the fault until a replacement member is healthy, or `null` if that never happens. The
   * boot time is left out if no boot was observed.
   */
  readonly wholeS: number | null;
  /** The longest stage before mitigation. */
  readonly weakest: RecoveryStage | null;
}

/** SSM's delivery time for a command, as measured in the lab (docs/benchmarks.md). */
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
/** Hazelcast checks heartbeats every 5 s (`hazelcast.heartbeat.interval.seconds`, 3.6 and later). */
const HEARTBEAT_INTERVAL_S = 5;
/**
 * Seconds between two reads of the target health, while Quorate waits for the load balancer to confirm that a member is
 * unhealthy.
 */
const REREAD_S = 3;
/** Time from an instance leaving until Auto Scaling launches the next: hjacobs/kube-aws-autoscaler issue 7. */
const LAUNCH_S = 12;

/** Longest time until a failing target is marked unhealthy. The target may have just passed a check. */
const slowest = ({ intervalS, timeoutS, failures }: TargetHealthCheck): number => intervalS * failures + timeoutS;
const lengthOf = (path: RecoveryStages): number => path.reduce((sum, { s }) => sum + s, 0);

const shortest = (paths: readonly (RecoveryStages | null)[]): RecoveryStages | null =>
  paths.reduce(
    (best, path) => (path !== null && (best === null || lengthOf(path) < lengthOf(best)) ? path : best),
    null,
  );

const stage = (what: string, s: number): RecoveryStage => ({ what, s });

// Recovery by Quorate

/** The stages from the start of a fault until the member has failed its probes for as long as the policy tolerates. */
const untilToleranceEnds = ({ policy, hasAgents, showsProcess }: RecoverySettings, fault: Fault): RecoveryStages => {
  const nextProbe = stage("Quorate's next look", policy.tickEveryMs / 1000);
  const unanswered = stage('a probe without an answer', policy.probeDeadlineMs / 1000);
  const fails = stage('the tolerance of wrong answers', policy.faultToleranceMs / 1000);
  if (fault === 'dies' || fault === 'restarts') return [nextProbe, fails];
  if (fault === 'stuck') return [nextProbe, unanswered, fails];
  const silence = stage('the tolerance of silence', policy.silenceToleranceMs / 1000);
  const isReportedByHost = fault === 'metaspace' && hasAgents && showsProcess && silence.s > HOST_REPORT_S;
  return [nextProbe, unanswered, isReportedByHost ? stage("its host's word", HOST_REPORT_S) : silence];
};

/**
 * The stages from the start of a fault until Quorate decides to evict: those of `untilToleranceEnds`, then a final
 * check. An unreachable host must also be confirmed by other members or by the load balancer, and waiting for the load
 * balancer may take longer than the tolerance.
 */
const untilDecision = (recovery: RecoverySettings, fault: Fault): RecoveryStages => {
  const own = untilToleranceEnds(recovery, fault);
  const balancerStages = [
    stage("the load balancer's check", slowest(recovery.check)),
    stage('the next reading of it', REREAD_S),
  ];
  const needsBalancer = fault === 'vanishes' && !(recovery.asksPeers && recovery.namesStuck);
  const path = needsBalancer && lengthOf(balancerStages) > lengthOf(own) ? balancerStages : own;
  return [...path, stage('the last look', recovery.policy.lastLookDeadlineMs / 1000)];
};

export const canQuorateAct = (recovery: RecoverySettings): boolean =>
  recovery.isDeployed &&
  recovery.acts &&
  recovery.isTagged &&
  recovery.isWatching &&
  recovery.isReadable &&
  recovery.members > 1;

const byQuorate = (recovery: RecoverySettings, fault: Fault): RecoveryStages | null => {
  if (!canQuorateAct(recovery) || (fault === 'stuck' && !recovery.namesStuck)) return null;
  if (fault === 'dies' || fault === 'restarts') return untilToleranceEnds(recovery, fault);
  const commandStages = [
    ...untilDecision(recovery, fault),
    stage('the order to a host', DISPATCH_S),
    stage('the other members let go', DROPPED_S),
  ];
  const canKill = fault !== 'vanishes' && recovery.hasAgents && recovery.showsProcess;
  if (canKill) return [...commandStages, stage('evidence', recovery.policy.captureMs / 1000)];
  // If the member cannot be killed, the other hosts must fence it by blocking its connections. They refuse to do so in
  // a fleet of two, because the member is half of the fleet.
  return recovery.hasAgents && recovery.canRefuse && recovery.members > 2 ? commandStages : null;
};

// Recovery without Quorate

/**
 * Recovery by Hazelcast alone: the other members remove a hung member after the heartbeat timeout. This does not apply
 * to a member that only fails requests, because it keeps sending heartbeats.
 */
const byHazelcast = ({ heartbeatS }: RecoverySettings): RecoveryStages => [
  stage("Hazelcast's heart-beat time-out", heartbeatS),
  stage('its next comparison', HEARTBEAT_INTERVAL_S),
];

const byAutoScaling = (recovery: RecoverySettings): RecoveryStages | null => {
  const { check, deregistrationS, hookS, stopS, members, bootS } = recovery;
  if (!recovery.believesBalancer || !recovery.replaces) return null;
  const noticed = slowest(check);
  // If the health check depends on the whole cluster, all targets fail it together. Auto Scaling replaces them one by
  // one, and in the worst case replaces all healthy members first.
  const healthyFirst = recovery.asksCluster ? members - 1 : 0;
  const each = noticed + deregistrationS + LAUNCH_S + (bootS ?? 0);
  return [
    stage("the load balancer's check", noticed),
    stage('healthy members that Auto Scaling replaces first', healthyFirst * each),
    stage('the deregistration delay', deregistrationS),
    stage('the termination hook', hookS),
    stage('a service that does not stop', stopS),
  ];
};

/**
 * Whether Auto Scaling would replace an instance whose member is only restarting. That happens if the member takes
 * longer to start than the health check takes to fail, unless Quorate can suspend the group's health checks.
 */
const isRestartCutShort = (recovery: RecoverySettings): boolean => {
  const { believesBalancer, replaces, bootS, check } = recovery;
  if (!believesBalancer || !replaces || bootS === null) return false;
  return bootS > check.intervalS * check.failures && !canQuorateAct(recovery);
};

/** The load balancer routes the failed member's requests to other members. */
const byBalancer = ({ check, healthyLeast, members }: RecoverySettings): RecoveryStages | null =>
  healthyLeast > members - 1 ? null : [stage("the load balancer's check", slowest(check))];

const fastestPath = (recovery: RecoverySettings, fault: Fault): RecoveryStages | null => {
  switch (fault) {
    case 'dies':
    case 'restarts':
      return shortest([byQuorate(recovery, fault), byBalancer(recovery)]);
    case 'stuck':
      return shortest([byQuorate(recovery, fault), byAutoScaling(recovery)]);
    case 'hangs':
      return shortest([byQuorate(recovery, fault), byAutoScaling(recovery), byHazelcast(recovery)]);
    case 'vanishes':
      // Terminating an unreachable host closes no connections, so Auto Scaling does not help the other members.
      return shortest([byQuorate(recovery, fault), byHazelcast(recovery)]);
    case 'metaspace':
      return outOfMetaspace(recovery);
  }
};

/**
 * Without a Metaspace limit the host runs out of memory and stops responding. With a limit the JVM either exits or
 * fails indefinitely.
 */
const outOfMetaspace = (recovery: RecoverySettings): RecoveryStages | null => {
  if (!recovery.limitsMetaspace) return fastestPath(recovery, 'vanishes');
  const endures = shortest([byQuorate(recovery, 'metaspace'), byAutoScaling(recovery)]);
  if (!recovery.endsOutOfMemory) return endures;
  const ends = fastestPath(recovery, 'dies');
  const dumped = ends && [stage('the heap dump', recovery.heapDumpS), ...ends];
  return recovery.heapDumpS > 0 ? shortest([dumped, endures, byHazelcast(recovery)]) : ends;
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
    wholeS: recoveredAfter(recovery, fault, relievedS),
    weakest: path.toSorted((a, b) => b.s - a.s)[0] ?? null,
  };
};

const recoveredAfter = (recovery: RecoverySettings, fault: Fault, relievedS: number): number | null => {
  const { believesBalancer, bootS, graceS, replaces, check, deregistrationS, hookS } = recovery;
  const startedS = (bootS ?? 0) + check.intervalS * check.successes;
  const isBack = fault === 'restarts' && !isRestartCutShort(recovery);
  if (isBack) return Math.max(relievedS, startedS);
  // If the health check grace period is shorter than the boot time, Auto Scaling replaces each new instance before its
  // member has started, so the fleet never recovers.
  const neverStarts = believesBalancer && bootS !== null && graceS < bootS;
  if (neverStarts || !replaces) return null;
  const goneS = fault === 'restarts' ? slowest(check) + deregistrationS + hookS : relievedS;
  return goneS + LAUNCH_S + startedS;
};

/** The settings when Quorate is paused, in shadow mode or broken. */
export const withoutQuorate = (recovery: RecoverySettings): RecoverySettings => ({ ...recovery, isWatching: false });
