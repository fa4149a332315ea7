/** Generates the fleets and faults of random stories. */
import fc from 'fast-check';
import { T0 } from '../../support/core/observations.ts';
import type { Fault, Strain, Trouble } from './faults.ts';
import { DEFAULT_CHECK, FASTEST_CHECK, type Fleet, HEARTBEAT_MS } from './fleet.ts';

export const at = fc.integer({ min: 20, max: 240 }).map((s) => T0 + s * 1_000 + 137);
export const node = fc.nat(8);
export const seconds = (max: number) => fc.integer({ min: 1, max }).map((s) => s * 1_000);
export const is = <const T>(...values: readonly [T, ...T[]]) => fc.constantFrom(...values);

export const lastingFault: fc.Arbitrary<Fault> = fc.oneof(
  is({ kind: 'hang' }, { kind: 'kill' }, { kind: 'hostGone' }),
  is(0, 1, 3, 4).map((goodIn10): Fault => ({ kind: 'zombie', goodIn10 })),
);
const pause = fc
  .oneof(fc.integer({ min: 500, max: 14_000 }), is(2_000, 12_000, 25_000))
  .map((lastsMs): Fault => ({ kind: 'pause', lastsMs }));
export const fault = fc.record({ at, what: is('node'), node, fault: fc.oneof(lastingFault, pause) });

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
export const stuckMember = strainOf({});
export const strain = fc.oneof(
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

export const service = fc.record({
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

/** The times and settings in which real hosts differ from the tidy default. */
export const untidySettings: fc.Arbitrary<Partial<Fleet>> = fc.record(
  {
    ssmMs: is([500, 2_000], [500, 8_000], [5_000, 5_000]),
    dyingMs: is(400, 3_000),
    applicationLagMs: is(10_000, 60_000),
    healthCheck: is(DEFAULT_CHECK, FASTEST_CHECK),
    hasElbChecks: is(true),
    // Quorate's guarantee assumes at least one backup.
    backupCount: is(2),
    resyncMs: is(5_000, 300_000),
  },
  { requiredKeys: [] },
);

const onMembers = { at, nodes: fc.array(node, { minLength: 1, maxLength: 1 }), lastsMs: is(20_000, 90_000) };

/** Faults of hosts, discovery and operators that the tidy stories leave out. */
export const untidyTrouble: fc.Arbitrary<Trouble> = fc.oneof(
  { weight: 2, arbitrary: fc.record({ ...onMembers, what: is('severed') }) },
  fc.record({ ...onMembers, what: is('agentDown', 'kept', 'untagged') }),
  service.map((each): Trouble => ({ ...each, how: 'unclearStop' })),
  fc.record({ at, what: is('discovery'), lastsMs: seconds(120) }),
  fc.record({ at, what: is('pause'), lastsMs: seconds(60), isTimed: is(true) }),
  fault,
);
