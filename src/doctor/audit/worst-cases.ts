/**
 * The worst case of each fault, in seconds from its beginning: until it is noticed, until users' calls succeed again, and until the fleet is
 * whole. It begins at the unlucky moment, when a look has just ended. Every way out is a list of stretches that follow each other, and the
 * quickest way counts. `test/unit/doctor/audit/worst-cases.test.ts` holds the sums to what the lab measured, within a fifth.
 */
import type { Check, RecoverySettings } from './recovery-settings.ts';

export const FAULTS = {
  hangs: 'a member hangs',
  metaspace: 'a member runs out of Metaspace',
  stuck: "a member's threads are stuck",
  vanishes: 'a host drops off the network',
  dies: "a member's process dies",
  restarts: 'a member is started again',
} as const;
export type Fault = keyof typeof FAULTS;

/** One stretch of the way from a fault to its end. */
export interface Stretch {
  readonly what: string;
  readonly s: number;
}
type Way = readonly Stretch[];

export interface WorstCase {
  /** Until it is decided what to do; `null`: never. */
  readonly noticedS: number | null;
  /** Until users' calls succeed again; `null`: it does not end by itself. */
  readonly relievedS: number | null;
  /** Until a newcomer works in the member's place, without its boot where none was seen; `null`: never. */
  readonly wholeS: number | null;
  /** The longest stretch until relief. */
  readonly weakest: Stretch | null;
}

/** SSM takes as long to hand a command to its host in the lab (docs/benchmarks.md). */
const DISPATCH_S = 1.5;
/** From the end of a process, or a refusal by its peers, until no member waits for it any more (measured: 0.35 to 0.42 s). */
const DROPPED_S = 0.4;
/** SSM asks a host and reports (as long again), the host counts for a second, and the next look is a second later. */
const HOSTS_WORD_S = 2 * DISPATCH_S + 2;
/** Hazelcast compares heart-beats every 5 s (`hazelcast.heartbeat.interval.seconds`, 3.6 and later). */
const BEAT_S = 5;
/** The inventory is read this often while a load balancer's word is waited for. */
const REREAD_S = 3;
/** From an instance that leaves until Auto Scaling launches the next one: hjacobs/kube-aws-autoscaler issue 7. */
const LAUNCH_S = 12;

/** Until a target that fails is unhealthy: it may have passed a check a moment ago. */
const slowest = ({ intervalS, timeoutS, failures }: Check): number => intervalS * failures + timeoutS;
const lengthOf = (way: Way): number => way.reduce((sum, { s }) => sum + s, 0);

const shortest = (ways: readonly (Way | null)[]): Way | null =>
  ways.reduce((best, way) => (way !== null && (best === null || lengthOf(way) < lengthOf(best)) ? way : best), null);

const stretch = (what: string, s: number): Stretch => ({ what, s });

// ------------------------------------------------------------------------------------------------ Quorate's way

/** Until a member is past its tolerance. */
const judged = ({ policy, hasAgents, showsProcess }: RecoverySettings, fault: Fault): Way => {
  const look = stretch("Quorate's next look", policy.tickEveryMs / 1000);
  const unanswered = stretch('a probe without an answer', policy.probeDeadlineMs / 1000);
  const fails = stretch('the tolerance of wrong answers', policy.faultToleranceMs / 1000);
  if (fault === 'dies' || fault === 'restarts') return [look, fails];
  if (fault === 'stuck') return [look, unanswered, fails];
  const silence = stretch('the tolerance of silence', policy.silenceToleranceMs / 1000);
  const isTold = fault === 'metaspace' && hasAgents && showsProcess && silence.s > HOSTS_WORD_S;
  return [look, unanswered, isTold ? stretch("its host's word", HOSTS_WORD_S) : silence];
};

/** The same, and the last look; peers or the load balancer must agree about a host that does not answer. */
const decided = (chain: RecoverySettings, fault: Fault): Way => {
  const own = judged(chain, fault);
  const told = [
    stretch("the load balancer's check", slowest(chain.check)),
    stretch('the next reading of it', REREAD_S),
  ];
  const needsBalancer = fault === 'vanishes' && !(chain.asksPeers && chain.namesStuck);
  const way = needsBalancer && lengthOf(told) > lengthOf(own) ? told : own;
  return [...way, stretch('the last look', chain.policy.lastLookDeadlineMs / 1000)];
};

export const isAtWork = (chain: RecoverySettings): boolean =>
  chain.isDeployed && chain.acts && chain.isTagged && chain.isWatching && chain.isReadable && chain.members > 1;

const byQuorate = (chain: RecoverySettings, fault: Fault): Way | null => {
  if (!isAtWork(chain) || (fault === 'stuck' && !chain.namesStuck)) return null;
  if (fault === 'dies' || fault === 'restarts') return judged(chain, fault);
  const order = [
    ...decided(chain, fault),
    stretch('the order to a host', DISPATCH_S),
    stretch('the other members let go', DROPPED_S),
  ];
  const canKill = fault !== 'vanishes' && chain.hasAgents && chain.showsProcess;
  if (canKill) return [...order, stretch('evidence', chain.policy.captureMs / 1000)];
  // Hosts refuse no peer of a fleet of two: it would be half of it.
  return chain.hasAgents && chain.canRefuse && chain.members > 2 ? order : null;
};

// --------------------------------------------------------------------------------------------- the ways without it

/** A member that hangs is thrown out by the others in the end. One that only fails goes on sending heart-beats. */
const byHazelcast = ({ heartbeatS }: RecoverySettings): Way => [
  stretch("Hazelcast's heart-beat time-out", heartbeatS),
  stretch('its next comparison', BEAT_S),
];

const byAutoScaling = (chain: RecoverySettings): Way | null => {
  const { check, deregistrationS, hookS, stopS, members, bootS } = chain;
  if (!chain.believesBalancer || !chain.replaces) return null;
  const noticed = slowest(check);
  // All targets fail such a check together, and Auto Scaling takes one after the other.
  const healthyFirst = chain.asksCluster ? members - 1 : 0;
  const each = noticed + deregistrationS + LAUNCH_S + (bootS ?? 0);
  return [
    stretch("the load balancer's check", noticed),
    stretch('healthy members that Auto Scaling replaces first', healthyFirst * each),
    stretch('the deregistration delay', deregistrationS),
    stretch('the termination hook', hookS),
    stretch('a service that does not stop', stopS),
  ];
};

/** Auto Scaling replaces a member whose process is only starting again, unless Quorate holds its checks still. */
const isRestartCutShort = (chain: RecoverySettings): boolean => {
  const { believesBalancer, replaces, bootS, check } = chain;
  if (!believesBalancer || !replaces || bootS === null) return false;
  return bootS > check.intervalS * check.failures && !isAtWork(chain);
};

/** Users of the member itself are led to others. */
const byBalancer = ({ check, healthyLeast, members }: RecoverySettings): Way | null =>
  healthyLeast > members - 1 ? null : [stretch("the load balancer's check", slowest(check))];

const wayOut = (chain: RecoverySettings, fault: Fault): Way | null => {
  switch (fault) {
    case 'dies':
    case 'restarts':
      return shortest([byQuorate(chain, fault), byBalancer(chain)]);
    case 'stuck':
      return shortest([byQuorate(chain, fault), byAutoScaling(chain)]);
    case 'hangs':
      return shortest([byQuorate(chain, fault), byAutoScaling(chain), byHazelcast(chain)]);
    case 'vanishes':
      // No connection breaks when its power is cut, so that Auto Scaling does not help the others.
      return shortest([byQuorate(chain, fault), byHazelcast(chain)]);
    case 'metaspace':
      return outOfMetaspace(chain);
  }
};

/** Without a limit the host runs out of memory, and answers nothing. With one the JVM ends, or goes on failing for ever. */
const outOfMetaspace = (chain: RecoverySettings): Way | null => {
  if (!chain.limitsMetaspace) return wayOut(chain, 'vanishes');
  const endures = shortest([byQuorate(chain, 'metaspace'), byAutoScaling(chain)]);
  if (!chain.endsOutOfMemory) return endures;
  const ends = wayOut(chain, 'dies');
  const dumped = ends && [stretch('the heap dump', chain.heapDumpS), ...ends];
  return chain.heapDumpS > 0 ? shortest([dumped, endures, byHazelcast(chain)]) : ends;
};

export const worstCase = (chain: RecoverySettings, fault: Fault): WorstCase => {
  const way = wayOut(chain, fault);
  if (way === null) return { noticedS: null, relievedS: null, wholeS: null, weakest: null };
  const relievedS = lengthOf(way);
  const [first] = way;
  const isOurs = byQuorate(chain, fault) !== null;
  return {
    noticedS: isOurs ? Math.min(relievedS, lengthOf(decided(chain, fault))) : (first?.s ?? 0),
    relievedS,
    wholeS: wholeAfter(chain, fault, relievedS),
    weakest: way.toSorted((a, b) => b.s - a.s)[0] ?? null,
  };
};

const wholeAfter = (chain: RecoverySettings, fault: Fault, relievedS: number): number | null => {
  const { believesBalancer, bootS, graceS, replaces, check, deregistrationS, hookS } = chain;
  const startedS = (bootS ?? 0) + check.intervalS * check.successes;
  const isBack = fault === 'restarts' && !isRestartCutShort(chain);
  if (isBack) return Math.max(relievedS, startedS);
  // A newcomer that is taken for unhealthy before it has started is replaced by the next one, which fares no better.
  const neverStarts = believesBalancer && bootS !== null && graceS < bootS;
  if (neverStarts || !replaces) return null;
  const goneS = fault === 'restarts' ? slowest(check) + deregistrationS + hookS : relievedS;
  return goneS + LAUNCH_S + startedS;
};

/** Quorate is paused, in shadow mode, or broken itself. */
export const withoutQuorate = (chain: RecoverySettings): RecoverySettings => ({ ...chain, isWatching: false });
