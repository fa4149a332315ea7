/**
 * Stories found by random search, each named after the property that must hold in it. In those of `STORIES`, operators
 * repair everything after 11 minutes.
 */

import { T0 } from '../../support/core/observations.ts';
import { curableStory, ordinaryStory, wideStory } from '../search/stories.ts';
import type { Trouble } from '../world/faults.ts';
import { at } from '../world/faults.ts';
import { DEFAULT_CHECK, FASTEST_CHECK, type Fleet, HEALTHY_FLEET } from '../world/fleet.ts';
import { NEVER } from '../world/node.ts';
import { temptedScript } from '../world/random-stories.ts';
import { FAULTS, inZone, processFault, serviceFault, threadFault } from './faults.ts';
import type { Story } from './story.ts';

const STRAIN = { what: 'strain', node: 1, isPartial: false, staggerMs: 0, lastsMs: NEVER } as const;

const STORIES: readonly (readonly [string, Partial<Fleet>, readonly Trouble[]])[] = [
  [
    'an island that is briefly all that answers has no backups in the cluster',
    { nodes: 3, bootMs: 5_000, heartbeatMs: 10_000, resyncMs: 45_000, failover: 'standby' },
    [
      { at: at(158), what: 'cut', zone: 'b', lastsMs: 77_000 },
      { at: at(164), what: 'console', node: 1 },
      { at: at(234), what: 'node', node: 1, fault: { kind: 'pause', lastsMs: 2_000 } },
    ],
  ],
  [
    'a member that served alone during a cut is not killed as an island',
    { nodes: 4, bootMs: 5_000, heartbeatMs: 20_000, resyncMs: 12_000, failover: 'rebuild' },
    [
      { at: at(23), what: 'scaleIn', node: 2 },
      { at: at(93), what: 'node', node: 3, fault: { kind: 'pause', lastsMs: 25_000 } },
      { at: at(237), what: 'cut', zone: 'c', lastsMs: 42_000 },
    ],
  ],
  [
    'a member that was stalled from the start stays responsive when one prober fails',
    { nodes: 9, bootMs: 150_000, heartbeatMs: 300_000, startAtMs: T0 + 90_000 },
    [
      { ...STRAIN, at: at(23), on: 'member', node: 0, delayMs: NEVER, isPartial: true },
      { at: at(123), what: 'node', node: 4, fault: { kind: 'hostGone' } },
      { at: at(151), what: 'lossy', observer: 'probe-b', node: 0, as: 'zombie', lastsMs: 36_000 },
    ],
  ],
  [
    'a group is not retired while AWS omits a member of it',
    { nodes: 1, bootMs: 30_000, failover: 'standby' },
    [
      { at: at(100), what: 'node', node: 0, fault: { kind: 'pause', lastsMs: 25_000 } },
      { at: at(101), what: 'leftOut', node: 0, lastsMs: 120_000 },
    ],
  ],
  [
    'a refused action backs off although the member recovers in between',
    { nodes: 1, bootMs: 5_000, resyncMs: 2_000, seed: 1557880502, failover: 'rebuild' },
    [
      { at: at(26), what: 'node', node: 3, fault: { kind: 'zombie', goodIn10: 3 } },
      { at: T0, what: 'answer', act: 'replace', as: 'deferred', times: NEVER },
    ],
  ],
  [
    'one of two that stalls after a split is not killed',
    { nodes: 2, bootMs: 30_000, heartbeatMs: 10_000, resyncMs: 45_000, failover: 'tell' },
    [
      { at: at(72), what: 'cut', zone: 'b', lastsMs: 58_000 },
      { ...STRAIN, at: at(136), on: 'partition', node: 5, delayMs: NEVER, lastsMs: 60_000 },
    ],
  ],
  [
    'a member that is rebooted after a long stall has its whole grace',
    { nodes: 1, bootMs: 150_000, heartbeatMs: 20_000, failover: 'rebuild' },
    [
      { ...STRAIN, at: at(21), on: 'member', delayMs: NEVER, isPartial: true },
      { at: at(233), what: 'service', nodes: [1], how: 'reboot', downMs: 10_000, bootMs: 100_000 },
    ],
  ],
  [
    'a stall is reported although its tolerance starts again',
    { nodes: 2, heartbeatMs: 300_000 },
    [
      { at: at(236), what: 'lossy', observer: 'probe-b', node: 1, as: 'hung', lastsMs: 32_000 },
      { ...STRAIN, at: at(236), on: 'member', delayMs: NEVER, isPartial: true },
    ],
  ],
  [
    'a stall that spreads is reported without waiting for the page about quorum',
    { nodes: 7, heartbeatMs: 300_000, reportsBackups: false },
    [
      { ...STRAIN, at: at(23), on: 'member', delayMs: NEVER },
      {
        ...STRAIN,
        at: at(27),
        on: 'all',
        node: 3,
        delayMs: NEVER,
        staggerMs: 8_000,
        lastsMs: 60_000,
      },
    ],
  ],
  [
    'a partial stall that only one prober can see is reported',
    { nodes: 3, reportsBackups: false },
    [
      { ...STRAIN, at: at(64), on: 'member', delayMs: NEVER, isPartial: true },
      { at: at(67), what: 'blind', observer: 'probe-b', lastsMs: 70_000 },
    ],
  ],
  [
    'slow members that look stalled in every other tick are reported',
    { nodes: 3, ticksRarely: true },
    [{ ...STRAIN, at: at(216), on: 'all', delayMs: 3_000 }],
  ],
  [
    'failovers that a flapping member cancels back off',
    { nodes: 1, bootMs: 30_000, heartbeatMs: 10_000, seed: 1_855_646_448, failover: 'standby' },
    [{ at: at(130), what: 'node', node: 0, fault: { kind: 'zombie', goodIn10: 4 } }],
  ],
  [
    'failing requests on the only member that has served are reported',
    { nodes: 2, bootMs: 150_000, heartbeatMs: 10_000, failover: 'tell' },
    [
      { at: at(83), what: 'detach', node: 5 },
      { ...STRAIN, at: at(234), on: 'all', node: 0, delayMs: 3_000, staggerMs: 2_000 },
    ],
  ],
  [
    'requests that only miss the probe deadline are reported as slow',
    { nodes: 3 },
    [{ ...STRAIN, at: at(34), on: 'all', delayMs: 1_200, staggerMs: 2_000, lastsMs: 90_000 }],
  ],
  [
    'one of two that stalls behind a network cut is reported without waiting for the page',
    { nodes: 2, heartbeatMs: 300_000 },
    [
      { ...STRAIN, at: at(235), on: 'partition', node: 0, delayMs: NEVER, isPartial: true },
      { at: at(240), what: 'cut', zone: 'b', lastsMs: 73_000 },
    ],
  ],
  [
    'the stale list of a peer that wakes does not end the grace of rebooting members',
    { nodes: 7, bootMs: 30_000, heartbeatMs: 20_000, resyncMs: 45_000 },
    [
      { at: at(146), what: 'blind', observer: 'probe-b', lastsMs: 26_000 },
      { at: at(153), what: 'service', nodes: [3, 2], how: 'reboot', downMs: 40_000, bootMs: 8_000 },
      { at: at(155), what: 'node', node: 6, fault: { kind: 'pause', lastsMs: 12_000 } },
    ],
  ],
  [
    'slow members that look stalled at rare ticks are reported as slow',
    { nodes: 7, ticksRarely: true },
    [
      { ...STRAIN, at: at(65), on: 'member', node: 3, delayMs: 1_200 },
      { ...STRAIN, at: at(158), on: 'member', node: 7, delayMs: 1_200 },
    ],
  ],
  [
    'a pause does not hide requests that were failing before it',
    { nodes: 6 },
    [
      { ...STRAIN, at: at(107), on: 'all', delayMs: 3_000 },
      { at: at(130), what: 'node', node: 1, fault: { kind: 'pause', lastsMs: 11_785 } },
    ],
  ],
  [
    'a member that is seen for the first time does not end a loss of quorum',
    { nodes: 3, bootMs: 5_000, heartbeatMs: 10_000, startAtMs: T0 + 90_000 },
    [
      { at: at(73), what: 'leftOut', node: 2, lastsMs: 60_000 },
      { at: at(119), what: 'service', nodes: [0, 1], how: 'stop', downMs: 90_000, bootMs: 30_000 },
    ],
  ],
  [
    'a split is reported at the second of two rare ticks',
    { nodes: 3, bootMs: 150_000, heartbeatMs: 10_000, ticksRarely: true },
    [
      { at: at(142), what: 'cut', zone: 'b', lastsMs: 85_000 },
      { at: at(168), what: 'console', node: 2 },
    ],
  ],
  [
    'a stalled member with a long tolerance does not hide failing requests',
    { nodes: 5, ticksRarely: true },
    [
      { ...STRAIN, at: at(201), on: 'member', delayMs: NEVER },
      { ...STRAIN, at: at(205), on: 'all', delayMs: 1_200 },
    ],
  ],
  [
    'a rare tick without an inventory does not turn slow requests into failing ones',
    { nodes: 3, ticksRarely: true },
    [
      { ...STRAIN, at: at(145), on: 'all', delayMs: 1_200, staggerMs: 2_000 },
      { at: at(177), what: 'inventoryError', lastsMs: 5_000 },
    ],
  ],
  [
    'a reboot at a rare tick does not hide failing requests',
    { nodes: 7, bootMs: 30_000, heartbeatMs: 300_000, ticksRarely: true },
    [
      { at: at(209), what: 'service', nodes: [0], how: 'reboot', downMs: 40_000, bootMs: 3_000 },
      { ...STRAIN, at: at(236), on: 'member', node: 3, delayMs: NEVER },
      { ...STRAIN, at: at(239), on: 'partition', node: 5, delayMs: NEVER },
    ],
  ],
  [
    'an old group whose member has a new uuid and its old data is not retired',
    { nodes: 1, bootMs: 5_000, heartbeatMs: 10_000, resyncMs: 45_000, failover: 'standby' },
    [
      { ...STRAIN, at: at(25), on: 'member', node: 0, delayMs: NEVER, isPartial: true },
      { at: at(39), what: 'node', node: 0, fault: { kind: 'pause', lastsMs: 25_000 } },
    ],
  ],
  [
    'a second eviction waits while the first victim answers again',
    {
      nodes: 6,
      bootMs: 30_000,
      heartbeatMs: 20_000,
      resyncMs: 2_000,
      seed: 1_091_043_185,
      policy: { lastCopyWaitMs: 0 },
    },
    [
      { at: at(86), what: 'node', node: 4, fault: { kind: 'pause', lastsMs: 12_000 } },
      { at: at(89), what: 'node', node: 0, fault: { kind: 'pause', lastsMs: 11_866 } },
    ],
  ],
  [
    'a member that is past its tolerance at only one rare tick is reported',
    { nodes: 2, heartbeatMs: 300_000, seed: 755_650_752, ticksRarely: true },
    [{ at: at(211), what: 'node', node: 0, fault: { kind: 'zombie', goodIn10: 3 } }],
  ],
  [
    'a stall that spreads just before its message does not start the delay again',
    { nodes: 2, heartbeatMs: 300_000, seed: 248_145_844 },
    [
      {
        ...STRAIN,
        at: at(104),
        on: 'all',
        node: 0,
        delayMs: NEVER,
        isPartial: true,
        staggerMs: 40_000,
      },
      { at: at(109), what: 'blind', observer: 'probe-a', lastsMs: 45_000 },
    ],
  ],
  [
    'late replies of other partitions do not hide a stall on every member',
    { nodes: 8, bootMs: 5_000, heartbeatMs: 20_000, startAtMs: T0 + 90_000 },
    [
      { ...STRAIN, at: at(32), on: 'all', delayMs: 3_000, staggerMs: 2_000 },
      { ...STRAIN, at: at(43), on: 'all', delayMs: NEVER, isPartial: true, staggerMs: 40_000 },
    ],
  ],
  [
    'a slow member with a stalled partition does not count towards quorum',
    { nodes: 4, bootMs: 5_000, heartbeatMs: 20_000, resyncMs: 45_000, reportsBackups: false },
    [
      { ...STRAIN, at: at(124), on: 'member', node: 0, delayMs: NEVER, isPartial: true },
      { at: at(138), what: 'node', node: 3, fault: { kind: 'hang' } },
      { ...STRAIN, at: at(139), on: 'all', delayMs: 1_200 },
    ],
  ],
  [
    'short gaps between the forms of an outage do not start its delay again',
    { nodes: 9, bootMs: 150_000, heartbeatMs: 10_000, resyncMs: 12_000, seed: 1_349_529_702 },
    [
      { at: at(60), what: 'cut', zone: 'a', lastsMs: 16_000 },
      { ...STRAIN, at: at(74), on: 'member', node: 8, delayMs: NEVER },
    ],
  ],
  [
    'requests that fail on members that their peers have dropped are reported',
    { nodes: 6, bootMs: 150_000, heartbeatMs: 10_000, resyncMs: 12_000 },
    [
      { at: at(21), what: 'cut', zone: 'a', lastsMs: 13_000 },
      {
        ...STRAIN,
        at: at(25),
        on: 'all',
        node: 0,
        delayMs: NEVER,
        isPartial: true,
        staggerMs: 40_000,
      },
    ],
  ],
  [
    'a member that has just rejoined does not hide an island from a rare tick',
    { nodes: 4, bootMs: 30_000, heartbeatMs: 20_000, startAtMs: T0 - 310_000, ticksRarely: true },
    [
      { at: at(60), what: 'node', node: 3, fault: { kind: 'hang' } },
      { at: at(63), what: 'service', nodes: [0], how: 'reboot', downMs: 90_000, bootMs: 3_000 },
      { at: at(93), what: 'cut', zone: 'a', lastsMs: 23_000 },
    ],
  ],
  [
    'a zone that is cut off causes one notification and one page, and no kill',
    { nodes: 7 },
    [{ at: at(60), what: 'cut', zone: 'a', lastsMs: 68_000 }],
  ],
  [
    'a member that joined before the others left may hold sessions, however long ago that was',
    {
      nodes: 3,
      bootMs: 5_000,
      heartbeatMs: 300_000,
      resyncMs: 12_000,
      seed: 26,
      failover: 'tell',
      policy: { lastCopyWaitMs: 0 },
    },
    [
      { ...STRAIN, at: at(103), on: 'member', node: 2, delayMs: NEVER, lastsMs: 40_000 },
      { at: at(139), what: 'node', node: 3, fault: { kind: 'zombie', goodIn10: 4 } },
      { at: at(139), what: 'answer', act: 'replace', as: 'failed', times: 1 },
      { at: at(173), what: 'service', nodes: [1, 0, 7], how: 'stop', downMs: 10_000, bootMs: 30_000 },
      { at: at(194), what: 'node', node: 7, fault: { kind: 'hostGone' } },
      { at: at(218), what: 'leftOut', node: 4, lastsMs: 60_000 },
    ],
  ],
  [
    'a complete copy of a new, empty cluster does not deny the loss',
    { nodes: 2, bootMs: 30_000, heartbeatMs: 20_000, resyncMs: 12_000, failover: 'standby' },
    [
      { at: at(182), what: 'node', node: 1, fault: { kind: 'zombie', goodIn10: 0 } },
      { at: at(202), what: 'service', nodes: [1], how: 'reboot', downMs: 90_000, bootMs: 100_000 },
    ],
  ],
  [
    'newcomers that never met lose nothing beside a member that stays',
    { nodes: 2, bootMs: 5_000, heartbeatMs: 10_000, resyncMs: 300_000, policy: { restart: true } },
    [
      { at: at(121), what: 'node', node: 1, fault: { kind: 'zombie', goodIn10: 0 } },
      { at: at(238), what: 'node', node: 5, fault: { kind: 'zombie', goodIn10: 0 } },
      { at: at(262), what: 'service', nodes: [5], how: 'stop', downMs: 40_000, bootMs: 30_000 },
    ],
  ],
];

export const FOUND: readonly Story[] = [
  ...STORIES.map(([name, fleet, troubles]) => ({
    name: fleet.ticksRarely ? `${name}, rare ticks` : name,
    script: temptedScript([{ ...HEALTHY_FLEET, ...fleet }, troubles]),
  })),
  // Paste the stories that `npm run test:search` prints here.
  ordinaryStory('a patch window costs no session if the unit is enabled', { hasElbChecks: true }, [
    { at: at(8), what: 'patching', everyMs: 120_000 },
  ]),
  wideStory(
    'a host that is gone is evicted once the others that are left reach each other',
    { nodes: 6, backupCount: 2, bootMs: 150_000 },
    [
      { at: at(15), what: 'console', node: 0 },
      { at: at(37), what: 'node', node: 1, fault: { kind: 'hostGone' } },
      { at: at(40), what: 'severed', nodes: [4], lastsMs: 20_000 },
    ],
  ),
  wideStory(
    'a new instance that an operator starts late gets its grace',
    { bootMs: 520_000, graceMs: 900_000, repairsAfterMs: 30_000 },
    [
      { at: at(20), what: 'badLaunch', as: 'userDataFails' },
      { at: at(197), what: 'severed', nodes: [1], lastsMs: 20_000 },
    ],
  ),
  wideStory('a member that reaches no peer does not count towards quorum', {}, [
    { at: at(20), what: 'severed', nodes: [2], lastsMs: 20_000 },
    { at: at(22), what: 'cut', zone: 'c', lastsMs: 48_000 },
  ]),
  wideStory('a member whose fence is being lifted gets its grace', { nodes: 10, hasElbChecks: true }, [
    { at: at(20), what: 'scalingSuspended', lastsMs: 360_000 },
    { at: at(41), what: 'instanceStop', nodes: [4, 5], lastsMs: 300_000 },
  ]),
  wideStory('the backups on a spare that is being terminated are not relied on', { nodes: 6, bootMs: 5_000 }, [
    { at: at(20), what: 'command', kind: 'replace', node: 5 },
    { at: at(30), what: 'kept', nodes: [5], lastsMs: 90_000 },
    FAULTS.slow(6, 49),
  ]),
  wideStory(
    'the last of two members is kept until a new one has its backups',
    { nodes: 2, policy: { prefer: 'data' }, profile: 'fast' },
    [processFault({ kind: 'pause', lastsMs: 12_000 })(2, 228), processFault({ kind: 'zombie', goodIn10: 3 })(1, 238)],
  ),
  wideStory(
    'a loss counts for backup sync before its second member list',
    { nodes: 5, policy: { prefer: 'data' }, ssmMs: [6_000, 6_000], ticksRarely: true },
    [
      processFault({ kind: 'zombie', goodIn10: 0, isExhausted: true })(4, 20),
      processFault({ kind: 'zombie', goodIn10: 0, isExhausted: true })(3, 124),
    ],
  ),
  ordinaryStory(
    'a member in a crash loop stays out although another is down',
    { nodes: 6, hasElbChecks: true, resyncMs: 45_000, healthCheck: FASTEST_CHECK, profile: 'fast' },
    [
      processFault({ kind: 'crashLoop', upMs: -5_000 })(1, 15),
      processFault({ kind: 'crashLoop', upMs: 40_000 })(2, 26),
    ],
  ),
  wideStory('a fenced instance that is started again rejoins if it cannot be replaced', { nodes: 5, profile: 'fast' }, [
    FAULTS['host-gone'](1, 20),
    { at: at(146), what: 'scalingSuspended', lastsMs: 360_000 },
    { at: at(175), what: 'instanceStop', nodes: [0, 1, 2], lastsMs: 20_000 },
  ]),
  wideStory(
    'a member is not started on an instance that Auto Scaling has marked for replacement',
    { nodes: 2, bootMs: 5_000, isUnitDisabled: true },
    [
      { at: at(20), what: 'scalingSuspended', lastsMs: 360_000 },
      { at: at(21), what: 'instanceStop', nodes: [1], lastsMs: 300_000 },
    ],
  ),
  wideStory('one link-cut among 21 members is found in rotation', { nodes: 21 }, [FAULTS['link-cut'](2, 20)]),
  wideStory('a link-cut among 30 members waits for its turn', { nodes: 30 }, [
    { at: at(20), what: 'link', nodes: [1, 17], lastsMs: 60_000 },
  ]),
  wideStory(
    'three of five reboot together',
    { nodes: 5, resyncMs: 2_000 },
    [2, 3, 5].map((member) => serviceFault('reboot', 10_000, 100_000)(member, 20)),
  ),
  wideStory('only a member outside the group survives', { backupCount: 2, outsider: 'peer' }, [
    FAULTS.crash(4, 20),
    FAULTS.crash(1, 21),
    FAULTS.crash(2, 22),
  ]),
  wideStory(
    'Auto Scaling terminates three hung members',
    { nodes: 5, hasElbChecks: true, backupCount: 2, healthCheck: DEFAULT_CHECK },
    [FAULTS.hang(3, 20), FAULTS.hang(4, 21), FAULTS.hang(5, 22)],
  ),
  wideStory('lost sessions are paged among 17 members', { nodes: 17, bootMs: 5_000 }, [
    FAULTS.crash(4, 20),
    FAULTS.crash(5, 20),
  ]),
  wideStory(
    'members that vanish with the master are fenced together',
    { nodes: 7, drainMs: 30_000, backupCount: 2 },
    inZone(FAULTS['host-gone'], 1, 2, 20),
  ),
  ordinaryStory(
    'Auto Scaling does not get a drained member that only pauses',
    {
      nodes: 4,
      hasElbChecks: true,
      resyncMs: 45_000,
      healthCheck: DEFAULT_CHECK,
      drainMs: 30_000,
      policy: { restart: true },
    },
    [{ at: at(28), what: 'deregistered', nodes: [3] }, processFault({ kind: 'pause', lastsMs: 25_000 })(3, 83)],
  ),
  wideStory(
    'unreadable members that serve are not rebuilt when the load balancer is blocked too',
    { nodes: 5, bootMs: 5_000, failover: 'rebuild', profile: 'fast' },
    [
      { at: at(20), what: 'membersUnreadable', lastsMs: 300_000 },
      { at: at(36), what: 'targetsBlocked', lastsMs: 90_000 },
    ],
  ),
  ordinaryStory('a crashed member is replaced beside a stalled one', { hasElbChecks: true, resyncMs: 45_000 }, [
    threadFault({ on: 'member', isPartial: true })(2, 23),
    FAULTS.crash(3, 38),
  ]),
  ordinaryStory(
    'a member that fails on and off is spared while the others reach no peer',
    { healthCheck: FASTEST_CHECK, drainMs: 30_000, policy: { restart: true }, seed: 247228911 },
    [
      processFault({ kind: 'zombie', goodIn10: 4 })(3, 10),
      { at: at(23), what: 'severed', nodes: [0], lastsMs: 65_000 },
    ],
  ),
  wideStory(
    'the loss is paged when the only holder fails on and off until it is terminated',
    { nodes: 1, hasElbChecks: true },
    [{ at: at(20), what: 'node', node: 7, fault: { kind: 'zombie', goodIn10: 3 } }],
  ),
  ordinaryStory('a cut is reported again as soon as a stall has ended', { hasElbChecks: true }, [
    { at: at(7), what: 'link', nodes: [0, 1], lastsMs: 77_000 },
    {
      at: at(24),
      what: 'strain',
      on: 'all',
      node: 1,
      delayMs: Infinity,
      isPartial: true,
      staggerMs: 0,
      lastsMs: 12_000,
    },
  ]),
  ordinaryStory('a partition that answers after users have given up counts among slow members', {}, [
    {
      at: at(20),
      what: 'strain',
      on: 'partition',
      node: 1,
      delayMs: 3_000,
      isPartial: true,
      staggerMs: 0,
      lastsMs: Infinity,
    },
    { at: at(37), what: 'strain', on: 'all', node: 3, delayMs: 340, isPartial: false, staggerMs: 0, lastsMs: 60_000 },
  ]),
  wideStory(
    'without target health, a booting member may get traffic after a total outage',
    { healthCheck: DEFAULT_CHECK, ssmMs: [5000, 5000], applicationLagMs: 60_000, lacksTargetHealth: true },
    [
      { at: at(20), what: 'agentDown', nodes: [2], lastsMs: 300_000 },
      { at: at(51), what: 'application', seenBy: 'everyone', lastsMs: 90_000 },
      { at: at(58), nodes: [3], lastsMs: 90_000, what: 'severed' },
    ],
  ),
  wideStory(
    'members that stay unreadable across a gap between ticks have not recovered',
    { hasElbChecks: true, policy: { restart: true } },
    [
      {
        at: at(20),
        what: 'strain',
        on: 'member',
        node: 0,
        delayMs: Infinity,
        isPartial: true,
        staggerMs: 0,
        lastsMs: Infinity,
      },
      { at: at(67), what: 'membersUnreadable', lastsMs: 300_000 },
      {
        at: at(109),
        what: 'strain',
        on: 'all',
        node: 8,
        delayMs: Infinity,
        isPartial: false,
        staggerMs: 2_000,
        lastsMs: Infinity,
      },
      { at: at(114), what: 'die', when: 'settle' },
    ],
  ),
  wideStory('a failure that was too brief to count does not delay the notification', { healthCheck: DEFAULT_CHECK }, [
    { at: at(20), what: 'allLinks', lastsMs: 3_000 },
    { at: at(58), what: 'pause', lastsMs: 42_000, isTimed: true },
    { at: at(64), what: 'service', nodes: [8, 8], how: 'restart', downMs: 40_000, bootMs: 30_000 },
  ]),
  wideStory('slow AWS calls do not delay the notification', { nodes: 1, failover: 'standby', hasElbChecks: true }, [
    { at: at(238), what: 'node', node: 8, fault: { kind: 'pause', lastsMs: 25_000 } },
    { at: at(239.805), what: 'unread', read: 'agents', as: 'late', lastsMs: 20_000 },
  ]),
  ordinaryStory(
    'a new target fails requests before the inventory shows it',
    { healthCheck: DEFAULT_CHECK, drainMs: 30_000 },
    [
      { at: at(20), what: 'ended', nodes: [1] },
      { at: at(82), what: 'refresh', everyMs: 180_000 },
    ],
  ),
  wideStory(
    'a restarting member gets requests because its deregistration has failed',
    { healthCheck: DEFAULT_CHECK, policy: { restart: true } },
    [
      { at: at(-0.137), what: 'answer', act: 'deregister', as: 'failed', times: Infinity },
      { at: at(235), nodes: [5], lastsMs: 90_000, what: 'severed' },
    ],
  ),
  wideStory('a vanished host is terminated while the cached inventory still lists it', {}, [
    { at: at(132), node: 4, what: 'node', fault: { kind: 'hostGone' } },
    { at: at(132), node: 4, what: 'console' },
  ]),
  wideStory('a planned termination does not hide blocked targets', { nodes: 4 }, [
    { at: at(20), what: 'scaleIn', node: 3 },
    { at: at(340), what: 'targetsBlocked', lastsMs: 120_000 },
  ]),
  curableStory(
    'a member that is restarted as it returns from Standby is registered again',
    { nodes: 2, hasElbChecks: true, drainMs: 30_000, policy: { restart: true } },
    [
      { at: at(0), what: 'load', level: 0.7, queueMs: 6_000, lastsMs: NEVER },
      {
        at: at(90),
        what: 'application',
        seenBy: 'everyone',
        endsWithProcess: true,
        lastsMs: NEVER,
        awayMs: 600_000,
        reconnects: true,
      },
    ],
  ),
  ordinaryStory('a member responds wrongly while its instance waits to be terminated', {}, [
    FAULTS['in-hook'](2),
    processFault({ kind: 'zombie', goodIn10: 0 })(2, 5),
  ]),
];
