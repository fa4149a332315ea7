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
  /** Time until a decision is made; `null`: never. */
  readonly noticedS: number | null;
  /** Time until requests succeed again; `null`: the fault does not end by itself. */
  readonly relievedS: number | null;
  /** Time until a replacement is healthy, excluding its boot if no boot was observed; `null`: never. */
  readonly wholeS: number | null;
  /** The longest stage before mitigation. */
  readonly weakest: RecoveryStage | null;
}

/** SSM's delivery time for a command, as measured in the lab (docs/benchmarks.md). */
const DISPATCH_S = 1.5;
/** Time from the end of a process, or its fencing, until no member waits for it (measured: 0.35 to 0.42 s). */
const DROPPED_S = 0.4;
/**
 * SSM delivers the query and takes as long to return the result. The host samples for a second, and the next tick is a
 * second later.
 */
const HOST_REPORT_S = 2 * DISPATCH_S + 2;
/** Hazelcast checks heartbeats every 5 s (`hazelcast.heartbeat.interval.seconds`, 3.6 and later). */
const HEARTBEAT_INTERVAL_S = 5;
/** Interval between inventory reads while Quorate waits for the load balancer's confirmation. */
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

/** The stages until a member's tolerance has ended. */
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

/** Adds the final check to `untilToleranceEnds`. Peers or the load balancer must confirm that a host is unreachable. */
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
  // Hosts do not fence a peer in a fleet of two, because that peer is half of the fleet.
  return recovery.hasAgents && recovery.canRefuse && recovery.members > 2 ? commandStages : null;
};

// Recovery without Quorate

/** The other members eventually remove a hung member. A member that only fails requests keeps sending heartbeats. */
const byHazelcast = ({ heartbeatS }: RecoverySettings): RecoveryStages => [
  stage("Hazelcast's heart-beat time-out", heartbeatS),
  stage('its next comparison', HEARTBEAT_INTERVAL_S),
];

const byAutoScaling = (recovery: RecoverySettings): RecoveryStages | null => {
  const { check, deregistrationS, hookS, stopS, members, bootS } = recovery;
  if (!recovery.believesBalancer || !recovery.replaces) return null;
  const noticed = slowest(check);
  // All targets fail a cluster-wide check together, and Auto Scaling replaces them one by one.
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

/** Auto Scaling replaces a member whose process is only restarting, unless Quorate suspends its health checks. */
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
  // A new instance that is marked unhealthy before it has started is replaced, and so is every successor.
  const neverStarts = believesBalancer && bootS !== null && graceS < bootS;
  if (neverStarts || !replaces) return null;
  const goneS = fault === 'restarts' ? slowest(check) + deregistrationS + hookS : relievedS;
  return goneS + LAUNCH_S + startedS;
};

/** The settings when Quorate is paused, in shadow mode or broken. */
export const withoutQuorate = (recovery: RecoverySettings): RecoverySettings => ({ ...recovery, isWatching: false });
