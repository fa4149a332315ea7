/**
 * Defines the faults that a story can contain, and generators of random stories. A fault's member number is an index
 * into the members that are in service when the fault occurs.
 */
import fc from 'fast-check';
import type { Action } from '../../../src/core/model/actions.ts';
import type { OperatorCommand } from '../../../src/core/model/observed/commands.ts';
import type { Policy } from '../../../src/core/policy.ts';
import { T0 } from '../../support/core/world.ts';

export type Fault =
  /** The process is unresponsive for a while and then recovers, as in a full garbage collection. */
  | { readonly kind: 'pause'; readonly lastsMs: number }
  /** The process pauses every `everyMs` for as long as it runs, as with a nearly full heap. */
  | { readonly kind: 'waves'; readonly pauseMs: number; readonly everyMs: number }
  | { readonly kind: 'hang' }
  /** The process closes connections, and answers only `goodIn10` out of ten probes. */
  | { readonly kind: 'zombie'; readonly goodIn10: number }
  /** The process crashes, and systemd does not start it again. */
  | { readonly kind: 'kill' }
  | { readonly kind: 'hostGone' };

/** A fault that delays or stalls partition threads while the members still answer all other requests. */
export interface Strain {
  readonly at: number;
  readonly what: 'strain';
  /**
   * What the fault affects:
   * - `member`: one process. The fault ends with that process.
   * - `partition`: whichever member owns the partition, as with a poison call or a hot key.
   * - `all`: every member of both groups, including new members, as with an overload or a shared dependency.
   */
  readonly on: 'member' | 'partition' | 'all';
  /**
   * The number of the affected member or partition. With `on: 'all'`, the number selects the members that are affected
   * first.
   */
  readonly node: number;
  /** How long a read takes; `Infinity` means that the partition is stalled. */
  readonly delayMs: number;
  /** The delay of every response from the member, as when it is starved of CPU; default 0. */
  readonly replyMs?: number;
  /** Only some of the member's partitions are affected, and the others respond in time. */
  readonly isPartial: boolean;
  /** With `all`: the members are hit in three waves that are this far apart. */
  readonly staggerMs: number;
  readonly lastsMs: number;
}

export interface Restart {
  /**
   * With `stop`, an operator stops the service and starts it later. With `reboot`, the whole host is unreachable until
   * it is back.
   */
  readonly how: 'restart' | 'stop' | 'reboot';
  /** How long a stop or a reboot lasts. */
  readonly downMs: number;
  readonly bootMs: number;
}

export type Trouble =
  | Strain
  | (Restart & { readonly at: number; readonly what: 'service'; readonly nodes: readonly number[] })
  | { readonly at: number; readonly what: 'node'; readonly node: number; readonly fault: Fault }
  | { readonly at: number; readonly what: 'scaleIn'; readonly node: number }
  | { readonly at: number; readonly what: 'console' | 'detach'; readonly node: number }
  /** EC2 terminates the instances, but Auto Scaling lists them as in service until its health check notices. */
  | { readonly at: number; readonly what: 'ended'; readonly nodes: readonly number[] }
  /** A Spot interruption notice: EC2 terminates the instances 2 min later. */
  | { readonly at: number; readonly what: 'spot'; readonly nodes: readonly number[] }
  /**
   * Auto Scaling is terminating the instance, but its member keeps running while the instance is in lifecycle state
   * `state`.
   */
  | {
      readonly at: number;
      readonly what: 'terminating';
      readonly node: number;
      readonly state: 'Terminating' | `Terminating:${'Wait' | 'Proceed' | 'Retained'}`;
      readonly lastsMs: number;
    }
  /** An instance refresh replaces the members one by one, whether or not their successors join. */
  | { readonly at: number; readonly what: 'refresh'; readonly everyMs: number }
  /** From now on the service of every new instance fails. */
  | { readonly at: number; readonly what: 'badRelease' }
  /** Somebody points the listener at a group. */
  | { readonly at: number; readonly what: 'listener'; readonly side: 'blue' | 'green' }
  /** The group, which was empty, is scaled to this size. */
  | { readonly at: number; readonly what: 'scaleOut'; readonly size: number }
  /** The member outside the group (`Fleet.outsider`) fails. */
  | { readonly at: number; readonly what: 'outsider'; readonly fault: Fault }
  /**
   * Two members cannot reach each other. Both stay in the member list, as they do in Hazelcast when neither is the
   * master.
   */
  | {
      readonly at: number;
      readonly what: 'link';
      readonly nodes: readonly [number, number];
      readonly lastsMs: number;
    }
  /** An operator's command. */
  | {
      readonly at: number;
      readonly what: 'command';
      readonly kind: OperatorCommand['kind'] | 'retire' | 'restart';
      readonly node?: number;
    }
  /** A network partition isolates a zone in both directions. */
  | { readonly at: number; readonly what: 'cut'; readonly zone: string; readonly lastsMs: number }
  | { readonly at: number; readonly what: 'rolling'; readonly bootMs: number }
  | { readonly at: number; readonly what: 'torn'; readonly node: number; readonly lastsMs: number }
  | {
      readonly at: number;
      readonly what: 'lossy';
      readonly observer: string;
      readonly node: number;
      readonly as: 'vanished' | 'hung' | 'zombie';
      readonly lastsMs: number;
    }
  | {
      readonly at: number;
      readonly what: 'blind';
      readonly observer: string;
      readonly lastsMs: number;
    }
  | { readonly at: number; readonly what: 'inventoryError' | 'stale'; readonly lastsMs: number }
  | {
      readonly at: number;
      readonly what: 'leftOut';
      readonly node: number;
      readonly lastsMs: number;
    }
  /** The load balancer's check fails on healthy members while another member is unhealthy. */
  | { readonly at: number; readonly what: 'symptoms'; readonly nodes: readonly number[] }
  | {
      readonly at: number;
      readonly what: 'answer';
      readonly act: Action['kind'];
      readonly as: Answer;
      readonly times: number;
    }
  | { readonly at: number; readonly what: 'die'; readonly when: 'commit' | 'act' | 'settle' }
  | { readonly at: number; readonly what: 'slow'; readonly lastsMs: number }
  | { readonly at: number; readonly what: 'pause'; readonly lastsMs: number };

/** The injected outcome of a mutating call. `useless`: a fence is applied but has no effect. */
export type Answer = 'deferred' | 'lost' | 'failed' | 'useless';

const at = fc.integer({ min: 20, max: 240 }).map((s) => T0 + s * 1_000 + 137);
const node = fc.nat(8);
const seconds = (max: number) => fc.integer({ min: 1, max }).map((s) => s * 1_000);
const is = <const T>(...values: readonly [T, ...T[]]) => fc.constantFrom(...values);

const lastingFault: fc.Arbitrary<Fault> = fc.oneof(
  is({ kind: 'hang' }, { kind: 'kill' }, { kind: 'hostGone' }),
  is(0, 1, 3, 4).map((goodIn10): Fault => ({ kind: 'zombie', goodIn10 })),
);
const pause = fc
  .oneof(fc.integer({ min: 500, max: 14_000 }), is(2_000, 12_000, 25_000))
  .map((lastsMs): Fault => ({ kind: 'pause', lastsMs }));
const fault = fc.record({ at, what: is('node'), node, fault: fc.oneof(lastingFault, pause) });

type Choices = { readonly [Key in keyof Strain]?: fc.Arbitrary<Strain[Key]> };

/** Generates a partition-thread fault. By default, one member stalls permanently on some or all of its partitions. */
const strainOf = (choices: Choices): fc.Arbitrary<Strain> =>
  fc.record<Strain>({
    at,
    what: is('strain'),
    on: is('member'),
    node,
    delayMs: is(Infinity),
    isPartial: fc.boolean(),
    staggerMs: is(0),
    lastsMs: is(Infinity),
    ...choices,
  });

const late = is(340, 1_200, 3_000);
const lastsMs = is(12_000, 60_000, Infinity, Infinity);
const staggerMs = is(0, 0, 2_000, 8_000, 40_000);
const stuckMember = strainOf({});
const strain = fc.oneof(
  stuckMember,
  // One long call stalls a member temporarily.
  strainOf({ lastsMs: is(3_000, 12_000, 40_000) }),
  // One member is slow on everything.
  strainOf({ delayMs: late, isPartial: is(false), lastsMs }),
  // A poison call stalls each successive owner of one partition.
  { weight: 2, arbitrary: strainOf({ on: is('partition'), lastsMs }) },
  // A hot key slows one partition down.
  strainOf({ on: is('partition'), delayMs: late, isPartial: is(true), lastsMs }),
  // A shared dependency stalls all members.
  { weight: 2, arbitrary: strainOf({ on: is('all'), staggerMs, lastsMs }) },
  // An overload slows all members down.
  strainOf({
    on: is('all'),
    delayMs: late,
    isPartial: is(false),
    staggerMs: is(0, 2_000),
    lastsMs,
  }),
);

const service = fc.record({
  at,
  what: is('service'),
  nodes: fc.array(node, { minLength: 1, maxLength: 3 }),
  how: is('restart', 'stop', 'reboot'),
  downMs: is(10_000, 40_000, 90_000),
  bootMs: is(3_000, 8_000, 30_000, 100_000),
});

/**
 * A member fails, and an operator restarts it some seconds later. In some stories, Quorate is paused from before the
 * failure until after the restart.
 */
const repair = fc
  .tuple(fault, service, seconds(30), fc.option(seconds(40), { freq: 2 }))
  .map(([first, restart, afterMs, resumeMs]): readonly Trouble[] => [
    first,
    { ...restart, at: first.at + afterMs, nodes: [first.node] },
    ...(resumeMs === null
      ? []
      : [{ at: first.at - 5_000, what: 'pause', lastsMs: 5_000 + afterMs + resumeMs } as const]),
  ]);

/** Two faults occur within seconds, so that the second can strike before backups are in sync again. */
const pair = fc
  .tuple(fc.oneof(fault, service, stuckMember), fc.oneof(strain, fault), seconds(30))
  .map(([first, second, afterMs]): readonly Trouble[] => [first, { ...second, at: first.at + afterMs }]);

/** Faults in which a careless eviction would destroy data. */
export const temptation: fc.Arbitrary<readonly Trouble[]> = fc.oneof(
  { weight: 2, arbitrary: fc.tuple(strain) },
  fc.tuple(service),
  repair,
  { weight: 2, arbitrary: pair },
);

/** Faults of the controller, its probers and its AWS calls. None of them means that a member is unhealthy. */
export const ownTrouble: fc.Arbitrary<Trouble> = fc.oneof(
  fc.record({ at, what: is('torn'), node, lastsMs: seconds(8) }),
  fc.record({ at, what: is('blind'), observer: is('probe-a', 'probe-b'), lastsMs: seconds(5) }),
  fc.record({ at, what: is('inventoryError', 'stale', 'slow'), lastsMs: seconds(8) }),
  fc.record({ at, what: is('leftOut'), node, lastsMs: is(1_000, 60_000) }),
  fc.record({ at, what: is('symptoms'), nodes: fc.array(node, { maxLength: 5 }) }),
  fc.record({
    at,
    what: is('answer'),
    act: is('deregister', 'kill', 'replace', 'register', 'terminate'),
    as: is('deferred', 'lost'),
    times: fc.integer({ min: 1, max: 3 }),
  }),
  fc.record({ at, what: is('die'), when: is('commit', 'act', 'settle') }),
);

/** All faults, including those that must keep the controller from acting. */
export const trouble: fc.Arbitrary<Trouble> = fc.oneof(
  { weight: 4, arbitrary: ownTrouble },
  { weight: 2, arbitrary: fault },
  strain,
  service,
  fc.record({ at, what: is('scaleIn', 'console', 'detach'), node }),
  fc.record({ at, what: is('cut'), zone: is('a', 'b', 'c'), lastsMs: seconds(90) }),
  fc.record({ at, what: is('rolling'), bootMs: is(3_000, 20_000) }),
  fc.record({
    at,
    what: is('lossy'),
    // Only one prober is affected: a member that no prober can reach counts as unhealthy.
    observer: is('probe-b'),
    node,
    as: is('vanished', 'hung', 'zombie'),
    lastsMs: seconds(60),
  }),
  fc.record({ at, what: is('blind'), observer: is('probe-a', 'probe-b'), lastsMs: seconds(60) }),
  fc.record({ at, what: is('answer'), act: is('kill', 'replace'), as: is('failed'), times: is(1) }),
  fc.record({ at, what: is('pause'), lastsMs: seconds(60) }),
);

/**
 * Faults in which remediation has no effect: one kind of action always fails, or a member whose host is gone stays
 * listed although it is fenced.
 */
export const futility: fc.Arbitrary<readonly Trouble[]> = fc.oneof(
  {
    weight: 3,
    arbitrary: fc.tuple(
      fc.oneof(fault, service, stuckMember),
      fc.record({
        at: is(T0),
        what: is('answer'),
        act: is('deregister', 'register', 'kill', 'fence', 'lift', 'replace', 'ask'),
        as: is('deferred', 'lost', 'failed'),
        times: is(Infinity),
      }),
    ),
  },
  fc.record({ at, node }).map((where): readonly Trouble[] => [
    { at: T0, what: 'answer', act: 'fence', as: 'useless', times: Infinity },
    { ...where, what: 'node', fault: { kind: 'hostGone' } },
    { ...where, what: 'console' },
  ]),
);

/** Faults that only an eviction ends. */
export const lastingTrouble = fc.oneof(
  { weight: 3, arbitrary: fc.record({ at, what: is('node'), node, fault: lastingFault }) },
  stuckMember,
  strainOf({ delayMs: is(3_000), isPartial: is(false) }),
);

/** Hazelcast's default heartbeat timeout up to version 3.8, which was also in effect in the original incident. */
const HEARTBEAT_MS = 300_000;

export interface Size {
  readonly nodes: number;
  readonly bootMs: number;
  readonly heartbeatMs: number;
  /** How long re-replication takes after a change of the member list. */
  readonly resyncMs: number;
  /** The time from Auto Scaling's decision to terminate an instance until EC2 terminates it; default 8 s. */
  readonly drainMs?: number;
  /**
   * How long the load balancer takes to apply a deregistration, and to check a target that is registered again; default
   * 0.
   */
  readonly balancerLagMs?: number;
  /** Quorate cannot read target health, as without a target group. */
  readonly lacksTargetHealth?: boolean;
  /** The group's health check type is ELB. */
  readonly hasElbChecks?: boolean;
  /**
   * Adds a cluster member that runs outside the Auto Scaling group. With `data`, only that member holds data, and the
   * group's members are lite members.
   */
  readonly outsider?: 'peer' | 'data';
}

export interface Fleet extends Size {
  readonly seed: number;
  /** When the controller first probes the fleet, which has been healthy for an hour. */
  readonly startAtMs: number;
  /** The members report whether their backups are in sync. Hazelcast 2.x does not. */
  readonly reportsBackups: boolean;
  /** What follows a lost quorum: nothing, a page, a rebuild in place, or a failover to a standby. */
  readonly failover: 'never' | 'tell' | 'rebuild' | 'standby';
  /** The controller ticks once a minute. */
  readonly ticksRarely: boolean;
  readonly policy?: Partial<Policy>;
}

/** The default fleet for scripted stories, as opposed to randomly generated ones. */
export const HEALTHY_FLEET: Fleet = {
  nodes: 3,
  bootMs: 5_000,
  heartbeatMs: HEARTBEAT_MS,
  resyncMs: 2_000,
  seed: 0,
  startAtMs: T0,
  reportsBackups: true,
  failover: 'never',
  ticksRarely: false,
};

/** The assumptions of the lab's `--production` (lab/differences.md), and AWS's default deregistration delay. */
export const PRODUCTION = {
  bootMs: 105_000,
  drainMs: 300_000,
  balancerLagMs: 5_000,
} as const satisfies Partial<Fleet>;

/** The first member stalls on all its partitions for good. */
export const STALL: Strain = {
  at: T0,
  what: 'strain',
  on: 'member',
  node: 0,
  delayMs: Infinity,
  isPartial: false,
  staggerMs: 0,
  lastsMs: Infinity,
};

/**
 * The controller's start time for fleets that do not report their backup state. Quorate assumes that backups are in
 * sync after five minutes of successful probes.
 */
const WATCHED_FROM_MS = T0 - 310_000;

export const fleet: fc.Arbitrary<Fleet> = fc
  .record({
    nodes: is(3, 3, 3, 3, 4, 5, 6, 7, 8, 9),
    bootMs: is(5_000, 30_000, 150_000),
    heartbeatMs: is(HEARTBEAT_MS),
    resyncMs: is(2_000, 12_000, 45_000),
    seed: fc.nat(),
    startAtMs: is(T0),
    reportsBackups: is(true, true, true, true, false),
    failover: is('never'),
    ticksRarely: is(false),
  })
  .map((each) => (each.reportsBackups ? each : { ...each, startAtMs: WATCHED_FROM_MS }));

/**
 * Extends `fleet` with fleets too small for a quorum, shorter heartbeat timeouts, failover modes, rare ticks, and a
 * controller that starts late.
 */
export const anyFleet: fc.Arbitrary<Fleet> = fc
  .record({
    base: fleet,
    nodes: is(0, 0, 0, 0, 1, 2, 2),
    ticksRarely: is(false, false, false, false, false, true),
    isLate: is(false, false, false, true),
    heartbeatMs: is(HEARTBEAT_MS, 20_000, 10_000),
    failover: is('never', 'tell', 'rebuild', 'standby'),
  })
  .map(({ base, nodes, isLate, ...more }) => ({
    ...base,
    ...more,
    nodes: nodes || base.nodes,
    startAtMs: isLate ? T0 + 90_000 : base.startAtMs,
  }));
