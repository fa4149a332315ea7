/** Stories of untidy production: slow hosts, operators at work, other backup counts, tags and half-finished changes. */
import { DROPS_HUNG, FULL_COPIES } from '../failover/common.ts';
import { at, type Trouble } from '../world/faults.ts';
import { DEFAULT_CHECK, FASTEST_CHECK, PRODUCTION, UNTIDY } from '../world/fleet.ts';
import {
  afterAction,
  command,
  databaseFailover,
  databaseOutage,
  FAULTS,
  inPhase,
  once,
  packetLoss,
  processFault,
  serviceFault,
  threadFault,
} from './faults.ts';
import { type Story, story } from './story.ts';

const { hang, crash, stall, 'host-gone': hostGone } = FAULTS;
const ALWAYS = { at: at(-20), lastsMs: Infinity } as const;
/** The policy that `quorate init` writes. */
export const AS_INIT = { ...PRODUCTION, heartbeatMs: 60_000, failover: 'tell', policy: { restart: true } } as const;
const NO_RESTART = { ...AS_INIT, policy: {} } as const;
const ELB = { ...AS_INIT, hasElbChecks: true } as const;

const afterRejoin = (...troubles: readonly Trouble[]): Trouble =>
  once(({ state }) => state?.restarts?.[0]?.phase === 'rejoined', ...troubles);

const HOSTS: readonly Story[] = [
  ...[500, 5_000, 8_000].map((ms) => story(`hang, SSM takes ${ms} ms`, 4, { ...AS_INIT, ssmMs: [ms, ms] }, [hang(2)])),
  story('hang, the JVM needs 3 s to die', 4, { ...AS_INIT, dyingMs: 3_000 }, [hang(2)]),
  story('the master hangs, SSM takes 5 s', 4, { ...AS_INIT, ssmMs: [5_000, 5_000] }, [hang(1)]),
  ...(['hang', 'crash', 'stall', 'host-gone', 'gc', 'reboot'] as const).map((fault) =>
    story(`${fault}, untidy hosts`, 8, { ...AS_INIT, ...UNTIDY }, [FAULTS[fault](2)]),
  ),
  ...Object.entries({ default: DEFAULT_CHECK, fastest: FASTEST_CHECK }).map(([name, healthCheck]) =>
    story(
      `crash, the port opens 45 s late, ${name} ELB checks`,
      6,
      { ...ELB, healthCheck, applicationLagMs: 45_000, calmMs: 90_000 },
      [crash(2)],
    ),
  ),
  story(
    'crash, the port never opens, ELB checks',
    8,
    { ...ELB, healthCheck: DEFAULT_CHECK, applicationLagMs: 900_000 },
    [crash(2)],
  ),
  story('gc, without cross-zone load balancing', 1, { ...AS_INIT, isZonal: true }, [FAULTS.gc(2)]),
  story('partial stall, ELB checks', 4, { ...ELB, healthCheck: FASTEST_CHECK }, [FAULTS['partial-stall'](2)]),
  story('stall, ELB checks', 4, { ...ELB, healthCheck: FASTEST_CHECK }, [stall(2)]),
  ...[1, 2].map((agent) =>
    story(`host-gone 3, and the fence misses member ${agent}`, 7, AS_INIT, [
      { ...ALWAYS, what: 'agentDown', nodes: [agent - 1] },
      hostGone(3),
    ]),
  ),
  story('the master is gone, and the fence misses a peer', 7, AS_INIT, [
    { ...ALWAYS, what: 'agentDown', nodes: [1] },
    hostGone(1),
  ]),
  story("an eviction whose kill failed continues on an operator's command", 2, { nodes: 5, failover: 'tell' }, [
    { ...ALWAYS, what: 'agentDown', nodes: [2] },
    stall(3),
    afterAction('kill', hang(2)),
    command('evict')(25, 3),
  ]),
  story('hang, and SSM reports its agent offline', 4, AS_INIT, [
    { ...ALWAYS, what: 'agentDown', nodes: [1], isReported: true },
    hang(2),
  ]),
];

const DATA: readonly Story[] = [
  story('hang, no backups', 4, { ...AS_INIT, backupCount: 0 }, [hang(2)]),
  story('spot-two, no backups', 6, { ...AS_INIT, backupCount: 0, nodes: 4 }, [
    { at: at(), what: 'spot', nodes: [1, 2] },
  ]),
  story('two of five crash, two backups', 4, { ...AS_INIT, backupCount: 2, nodes: 5 }, [crash(2), crash(3)]),
  ...[5, 300].map((s) =>
    story(`two hang a minute apart, migration takes ${s} s`, 9, { ...AS_INIT, resyncMs: s * 1_000, nodes: 5 }, [
      hang(2),
      hang(3, 60),
    ]),
  ),
  story('replace gracefully, migration takes 300 s', 15, { ...AS_INIT, resyncMs: 300_000 }, [command('replace')(0, 2)]),
  story(
    'a restarted member is cut from its peers, and another crashes',
    4,
    { ...AS_INIT, nodes: 5, heartbeatMs: 10_000 },
    [hang(2), afterRejoin({ at: at(6), what: 'severed', nodes: [1], lastsMs: Infinity }, crash(3, 9))],
  ),
  story('a member is cut from its peers, and another crashes', 4, { ...AS_INIT, nodes: 5, heartbeatMs: 10_000 }, [
    { at: at(), what: 'severed', nodes: [1], lastsMs: Infinity },
    crash(3, 3),
  ]),
  story('a new member forms its own cluster', 9, NO_RESTART, [{ ...ALWAYS, what: 'discovery' }, hang(2)]),
  story('a restarted member forms its own cluster, and joins later', 5, AS_INIT, [
    { at: at(), what: 'discovery', lastsMs: 120_000 },
    hang(2),
  ]),
];

const forcedStop = serviceFault('stop', 600_000);
const stopsAfterStart = afterAction('start', serviceFault('stop', 600_000)(2, 8));

const OPERATORS: readonly Story[] = [
  story('forced-stop', 3, AS_INIT, [forcedStop(2)]),
  story('forced-stop, without restart', 3, NO_RESTART, [forcedStop(2)]),
  story('a stop that the host cannot tell from a crash', 8, { ...AS_INIT, calmMs: 480_000 }, [
    serviceFault('unclearStop', 600_000)(2),
  ]),
  story('stop of a member that Quorate has just started', 4, AS_INIT, [crash(2), stopsAfterStart]),
  story('stop of a member that Quorate has just started, in a pause', 4, AS_INIT, [
    crash(2),
    stopsAfterStart,
    afterAction('start', { at: at(4), what: 'pause', lastsMs: 60_000 }),
  ]),
  story('hang in a timed pause', 4, {}, [{ at: at(-5), what: 'pause', lastsMs: 60_000, isTimed: true }, hang(2)]),
  ...(['untagged', 'kept'] as const).flatMap((what) => [
    story(`hang, ${what} for a minute`, 4, {}, [{ at: at(-20), what, nodes: [1], lastsMs: 80_000 }, hang(2)]),
    story(`hang, ${what} after the kill`, 3, {}, [hang(2), afterAction('kill', { ...ALWAYS, what, nodes: [1] })]),
    story(`two hang, one ${what}`, 4, FULL_COPIES, [{ ...ALWAYS, what, nodes: [1] }, hang(1), hang(2)]),
  ]),
  story('hang, the group is untagged', 3, {}, [{ ...ALWAYS, what: 'groupUntagged' }, hang(2)]),
];

const switchover = command('move');

const TRAFFIC: readonly Story[] = [
  story('move, switched in two calls', 5, { switchesInTwo: true, policy: { verifyBy: 'nodes' } }, [switchover(0)]),
  story('move, and one listener is put back', 6, {}, [
    switchover(0),
    inPhase('drain', { at: at(), what: 'listener', side: 'blue', isHalf: true }),
  ]),
  story('move, and two old members hang', 3, DROPS_HUNG, [switchover(0), inPhase('copy', hang(2), hang(3))]),
  story('two hang, and two of the unreachable standby', 4, { ...DROPS_HUNG, policy: { verifyBy: 'nodes' } }, [
    { ...ALWAYS, what: 'targetsBlocked', side: 'green' },
    hang(2),
    hang(3),
    afterAction('switch', hang(5, 90), hang(6, 90)),
  ]),
  story('move, and fail back', 9, {}, [switchover(0), switchover(200)]),
  story('move, rolled back: the standby does not start', 12, {}, [
    { at: at(), what: 'badRelease', side: 'green' },
    switchover(1),
  ]),
  story('move, the new group hangs, abort', 4, {}, [
    switchover(0),
    inPhase('drain', hang(4), hang(5), hang(6), command('abort')(60)),
  ]),
  story(
    'all crash, the snapshot is absent',
    3,
    { policy: { vault: { everyMs: 60_000, maxAgeMs: 600_000 } }, replication: { snapshot: 'absent' } },
    [crash(1), crash(2), crash(3)],
  ),
  story('move, default health checks', 12, UNTIDY, [switchover(0)]),
];

/** Incidents from public reports. */
const ORDINARY: readonly Story[] = [
  story('errors-everywhere', 12, { ...AS_INIT, readsMetrics: true, calmMs: 600_000 }, [
    { at: at(), what: 'application', seenBy: 'users', lastsMs: Infinity },
  ]),
  story(
    'update-without-pause',
    8,
    AS_INIT,
    [0, 1, 2].map((node) => ({ at: at(40 * node), what: 'terminating', node, state: 'Terminating', lastsMs: 30_000 })),
  ),
  story('spot-two without capacity', 14, { ...AS_INIT, failover: 'rebuild' }, [
    { ...ALWAYS, what: 'noCapacity' },
    { at: at(), what: 'spot', nodes: [1, 2] },
  ]),
  story(
    'all restart at once',
    4,
    AS_INIT,
    [1, 2, 3].map((member) => serviceFault('restart', 0)(member)),
  ),
  story(
    'all restart between two rare ticks',
    8,
    { ...AS_INIT, ticksRarely: true, calmMs: 120_000 },
    [1, 2, 3].map((member) => serviceFault('restart', 0, 1_000)(member, 120)),
  ),
  story('a security group blocks the load balancer', 4, AS_INIT, [
    { at: at(), what: 'targetsBlocked', lastsMs: Infinity },
  ]),
  story('spot-two without capacity, standby', 15, { ...AS_INIT, failover: 'standby' }, [
    { ...ALWAYS, what: 'noCapacity', side: 'blue' },
    { at: at(), what: 'spot', nodes: [1, 2] },
  ]),
  story('all restart at once, and one is back first', 2, AS_INIT, [
    serviceFault('restart', 0)(1),
    ...[2, 3].map((member) => serviceFault('restart', 0, 30_000)(member)),
  ]),
  story('a rolling restart after a long pause', 3, AS_INIT, [
    FAULTS.gc(1),
    ...[1, 2, 3].map((member) => serviceFault('restart', 0)(member, 30 * member - 18)),
  ]),
  ...Object.entries({ '': { healthCheck: DEFAULT_CHECK }, ', untidy hosts': UNTIDY }).map(([name, fleet]) =>
    story(
      `a rolling restart with 25 s between members${name}`,
      3,
      { ...AS_INIT, ...fleet },
      [1, 2, 3].map((member) => serviceFault('restart', 0)(member, 25 * (member - 1))),
    ),
  ),
  story(
    'a security group blocks the load balancer for 2 min, default checks',
    6,
    { ...AS_INIT, healthCheck: DEFAULT_CHECK },
    [{ at: at(), what: 'targetsBlocked', lastsMs: 120_000 }],
  ),
  story('targets are still unhealthy after a dependency has hung', 5, { ...AS_INIT, healthCheck: DEFAULT_CHECK }, [
    { at: at(), what: 'application', seenBy: 'everyone', lastsMs: 90_000 },
  ]),
  story('errors on one member, behind a green health page', 9, { ...AS_INIT, readsMetrics: true, calmMs: 240_000 }, [
    { at: at(50), what: 'application', seenBy: 'users', nodes: [1], lastsMs: 240_000 },
  ]),
  story(
    'a member hangs, and the load balancer counts the errors later',
    7,
    { ...AS_INIT, readsMetrics: true, calmMs: 360_000 },
    [hang(2)],
  ),
  story(
    'an overload moves from one application to the next, ELB checks',
    4,
    { ...ELB, healthCheck: FASTEST_CHECK },
    [0, 1, 2].map((node) => ({
      at: at(40 * node),
      what: 'application',
      seenBy: 'everyone',
      nodes: [node],
      lastsMs: 150_000 - 40_000 * node,
    })),
  ),
  story('the application fails on two members', 2, { ...AS_INIT, healthCheck: FASTEST_CHECK }, [
    { at: at(), what: 'application', seenBy: 'everyone', nodes: [1, 2], lastsMs: 60_000 },
  ]),
  story('a zone is cut off, and the other prober times out', 1, {}, [
    { at: at(), what: 'cut', zone: 'b', lastsMs: Infinity },
    { at: at(), what: 'blind', observer: 'probe-a', lastsMs: Infinity },
  ]),
  story('a stalled member is restarted, and then stopped', 1, {}, [
    stall(3),
    afterAction('kill', serviceFault('restart', 0, 2_000)(3), serviceFault('stop', 600_000)(3, 9)),
  ]),
  story(
    'each prober loses its probes of a member for 3 s',
    1,
    { calmMs: 40_000 },
    ['probe-a', 'probe-b'].map((observer) => ({
      at: at(10),
      what: 'lossy',
      observer,
      node: 2,
      as: 'hung',
      lastsMs: 3_000,
    })),
  ),
  story('pauses of 1.7 s, and a hang', 3, {}, [
    processFault({ kind: 'waves', pauseMs: 1_700, everyMs: 7_700 })(2),
    hang(3),
  ]),
  story('only new processes reach the database, ELB checks', 7, ELB, [databaseFailover()]),
  story('the database is down for four minutes, ELB checks', 8, ELB, [databaseOutage(0, 240)]),
  story('a host loses packets', 2, AS_INIT, [packetLoss(2, 0.3)]),
  story('an overload spreads, ELB checks', 5, { ...ELB, healthCheck: FASTEST_CHECK }, [
    threadFault({ on: 'all', delayMs: 3_000, staggerMs: 40_000, lastsMs: 200_000 })(1),
  ]),
];

const REFRESHING = { ...AS_INIT, drainMs: 20_000 } as const;
/** The warm-up of these refreshes is shorter than a boot. */
const ROLLING = { at: at(), what: 'refresh', everyMs: 60_000 } as const;
const IN_PLACE = { ...ROLLING, everyMs: 30_000, replacesRootVolume: true } as const;

const REFRESHES: readonly Story[] = [
  story('a refresh rolls back', 9, REFRESHING, [ROLLING, { at: at(200), what: 'refreshRollback' }]),
  story('a halted refresh rolls back', 7, REFRESHING, [
    { at: at(), what: 'badRelease' },
    ROLLING,
    { at: at(120), what: 'refreshRollback' },
  ]),
  story('a refresh replaces root volumes', 12, REFRESHING, [IN_PLACE]),
  story('a refresh of root volumes fails, and rolls back', 9, REFRESHING, [
    { at: at(), what: 'badRelease' },
    IN_PLACE,
    { at: at(240), what: 'refreshRollback' },
  ]),
];

export const UNTIDY_STORIES: readonly Story[] = [
  ...HOSTS,
  ...DATA,
  ...OPERATORS,
  ...TRAFFIC,
  ...ORDINARY,
  ...REFRESHES,
];
