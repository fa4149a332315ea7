/** The faults of random stories. draw.test.ts checks that every kind of the simulator is among them. */
import fc from 'fast-check';
import { AWS_READS, type Fault, type Trouble } from '../world/faults.ts';
import { DEFAULT_CHECK } from '../world/fleet.ts';
import {
  at,
  fault,
  futility,
  is,
  lastingTrouble,
  node,
  ownTrouble,
  seconds,
  service,
  strain,
  stuckMember,
  temptation,
  trouble,
  untidyTrouble,
} from '../world/random-faults.ts';
import { largeSize, mediumSize } from './draw-fleets.ts';
import { LONG_PAUSE_MS, type Settings } from './stories.ts';

type Troubles = fc.Arbitrary<readonly Trouble[]>;

const one = fc.tuple(node);
const several = fc.array(node, { minLength: 1, maxLength: 3 });
const awhile = is(20_000, 90_000, 300_000);
const weighted = <T>(weight: number, arbitrary: fc.Arbitrary<T>) => ({ weight, arbitrary });

const processFault = (faults: fc.Arbitrary<Fault>): fc.Arbitrary<Trouble> =>
  fc.record({ at, what: is('node'), node, fault: faults });

const crash = processFault(is({ kind: 'kill' }));
const zombie = processFault(is({ kind: 'zombie', goodIn10: 0 }));
const application = fc.record({
  at,
  what: is('application'),
  seenBy: is('everyone', 'everyone', 'users'),
  lastsMs: awhile,
});

const dependencyOutage = fc.record({ at, what: is('application'), seenBy: is('everyone'), lastsMs: is(90_000) });

/** Each read is drawn, and that of the target health most often, because most decisions depend on it. */
const unread = fc.record({
  at,
  what: is('unread'),
  read: fc.oneof(is('targetHealth'), weighted(2, is(...AWS_READS))),
  as: is('throttled', 'late'),
  lastsMs: is(3_000, 20_000, 120_000),
});

const failingApplication = { at, what: is('application'), seenBy: is('everyone') };
const untilRestart = { ...failingApplication, endsWithProcess: is(true), lastsMs: is(Infinity) };
const fullPool = fc.record({ ...untilRestart, nodes: one });
const share = is(0.03, 0.15, 0.3);

/** The members answer, and requests may still fail. */
const partialFault: fc.Arbitrary<Trouble> = fc.oneof(
  weighted(2, fc.record({ at, what: is('packetLoss'), node, share, lastsMs: is(20_000, 90_000, Infinity, Infinity) })),
  fc.record({ at, what: is('lossy'), observer: is('probe-b'), node, as: is('vanished'), share, lastsMs: awhile }),
  fc.record({ at, what: is('link'), nodes: fc.tuple(node, node), lastsMs: is(Infinity) }),
  weighted(2, fullPool),
  // The database fails over, or is down.
  fc.record({ ...untilRestart, answersErrors: is(true) }),
  fc.record({
    ...failingApplication,
    answersErrors: is(true),
    preventsStart: is(true),
    lastsMs: is(90_000, 300_000, 600_000),
  }),
);

/** What every team meets sooner or later. Each fault names at most one member. */
export const ordinaryFault: fc.Arbitrary<Trouble> = fc.oneof(
  weighted(10, fault),
  weighted(6, strain),
  weighted(5, partialFault),
  weighted(
    5,
    processFault(
      fc.oneof(
        is({ kind: 'exit' }, { kind: 'waves', pauseMs: 6_000, everyMs: 15_000 }),
        fc.record({ kind: is('crashLoop'), upMs: is(-5_000, 5_000, 40_000, 180_000) }),
        fc.record({ kind: is('offline'), lastsMs: is(3_000, 6_000, 15_000, 40_000) }),
      ),
    ),
  ),
  weighted(
    3,
    service.map((each) => ({ ...each, nodes: each.nodes.slice(0, 1) })),
  ),
  fc.record({ at, what: is('patching'), everyMs: is(120_000, 240_000) }),
  fc.record({ at, what: is('rolling'), bootMs: is(3_000, 20_000) }),
  fc.record({ at, what: is('refresh'), everyMs: is(180_000) }),
  fc.record({ at, what: is('instanceStop'), nodes: one, lastsMs: awhile }),
  weighted(2, fc.record({ at, what: is('ended', 'spot'), nodes: one })),
  fc.record({ at, what: is('terminating'), node, state: is('Terminating', 'Terminating:Wait'), lastsMs: awhile }),
  fc.record({ at, what: is('cut'), zone: is('a', 'b', 'c'), lastsMs: seconds(90) }),
  fc.record({ at, what: is('link'), nodes: fc.tuple(node, node), lastsMs: seconds(90) }),
  fc.record({ at, what: is('severed'), nodes: one, lastsMs: seconds(90) }),
  fc.record({ at, what: is('allLinks'), lastsMs: is(3_000, 6_000, 8_000) }),
  application,
  fc.oneof(
    fc.record({ at, what: is('targetGroupDetached'), lastsMs: awhile }),
    fc.record({ at, what: is('deregistered'), nodes: one }, { requiredKeys: ['at', 'what'] }),
  ),
  fc.record({ at, what: is('badLaunch'), as: is('stuckHook', 'userDataFails') }),
  fc.record({ at, what: is('slowBackupAnswer', 'agentDown'), nodes: one, lastsMs: is(300_000) }),
  weighted(2, unread),
  fc.oneof(
    fc.record({ at, what: is('lossy'), observer: is('probe-b'), node, as: is('vanished'), lastsMs: seconds(60) }),
    fc.record({ at, what: is('blind'), observer: is('probe-a'), lastsMs: seconds(60) }),
  ),
);

const side = is('blue', 'green');

/** The faults that neither `ordinaryFault` nor the property tests draw. */
const rareFault: fc.Arbitrary<Trouble> = fc.oneof(
  weighted(
    2,
    fc.oneof(
      fc.record({ at, what: is('command'), kind: is('evict', 'replace', 'restart', 'release'), node }),
      fc.record({ at, what: is('command'), kind: is('failover', 'move', 'abort', 'retire') }),
    ),
  ),
  weighted(
    3,
    fc.record({
      at,
      what: is(
        'noCapacity',
        'scalingSuspended',
        'groupUntagged',
        'groupDeleted',
        'groupUnreadable',
        'membersUnreadable',
        'targetsBlocked',
        'applicationPortBlocked',
        'memberPortBlocked',
        'routingError',
      ),
      lastsMs: awhile,
    }),
  ),
  fc.record({ at, what: is('ended', 'spot'), nodes: several }),
  fc.record({
    at,
    what: is('application'),
    seenBy: is('everyone', 'users', 'probers'),
    nodes: several,
    lastsMs: awhile,
  }),
  fc.oneof(
    fc.record({ at, what: is('badRelease', 'refreshRollback') }),
    fc.record({ at, what: is('refresh'), everyMs: is(60_000, 180_000), replacesRootVolume: is(true) }),
    fc.record({ at, what: is('scaleOut'), size: is(3, 5, 7) }),
  ),
  fc.oneof(
    fc.record({ at, what: is('listener'), side, isHalf: is(true) }, { requiredKeys: ['at', 'what', 'side'] }),
    fc.record({ at, what: is('outsider'), fault: is({ kind: 'hang' }, { kind: 'kill' }) }),
  ),
);

const anyFault = fc.oneof(weighted(3, ordinaryFault), weighted(3, trouble), untidyTrouble, weighted(2, rareFault));

/** Moves a fault to a time, and to the member with this number. Further members that it names follow that one. */
export const aimed = (drawn: Trouble, atMs: number, member: number): Trouble =>
  ({
    ...drawn,
    at: atMs,
    ...('node' in drawn && { node: member }),
    ...('nodes' in drawn && { nodes: drawn.nodes?.map((_, index) => member + index) }),
  }) as Trouble;

/** The second fault begins `afterMs` after the first, on the member that is `offset` further. */
const pair = (
  faults: readonly [fc.Arbitrary<Trouble>, fc.Arbitrary<Trouble>],
  afterMs: fc.Arbitrary<number>,
  offset: number,
): Troubles =>
  fc
    .tuple(...faults, afterMs, node)
    .map(([first, second, ms, member]) => [
      aimed(first, first.at, member),
      aimed(second, first.at + ms, member + offset),
    ]);

/** An operator has forbidden the action that the fault calls for. */
const forbidden = pair(
  [
    fc.oneof(
      fc.record({ at, what: is('untagged', 'kept'), nodes: one, lastsMs: is(90_000) }),
      fc.record({ at, what: is('pause', 'pause', 'groupUntagged'), lastsMs: is(90_000) }),
    ),
    lastingTrouble,
  ],
  seconds(20),
  0,
);

/** Several members fail in the same way at the same time, as with a shared leak or a rack. */
const together: Troubles = fc
  .tuple(fc.oneof(crash, fault, stuckMember), node, is(2, 2, 3), is(0, 1_000, 4_000))
  .map(([first, member, count, gapMs]) =>
    Array.from({ length: count }, (_, index) => aimed(first, first.at + index * gapMs, member + index)),
  );

/** One to three members pause for up to six minutes, as in a long collection or on a frozen host, and then go on. */
export const longPauses: Troubles = fc
  .tuple(at, node, is(1, 2, 2, 3), is(0, 1_000, 4_000, 20_000), fc.integer({ min: LONG_PAUSE_MS, max: 360_000 }))
  .map(([atMs, member, count, gapMs, lastsMs]) =>
    Array.from({ length: count }, (_, index) => ({
      at: atMs + index * gapMs,
      what: 'node',
      node: member + index,
      fault: { kind: 'pause', lastsMs },
    })),
  );

interface Situation {
  readonly troubles: readonly Trouble[];
  /** The settings that the fleet must have for the situation to arise. */
  readonly needs?: Settings;
}

const situation = (weight: number, troubles: Troubles, needs: fc.Arbitrary<Settings> = fc.constant({})) =>
  weighted(weight, fc.record({ troubles, needs }));

/** The hosts of one zone vanish, for good or for a while, within a few seconds. */
export const zoneVanishes = (size: fc.Arbitrary<number>): fc.Arbitrary<Situation> =>
  fc
    .tuple(
      size,
      processFault(
        fc.oneof(
          is({ kind: 'hostGone' }),
          fc.record({ kind: is('offline'), lastsMs: is(6_000, 12_000, 15_000, 40_000) }),
        ),
      ),
      is(0, 1, 2),
      is(0, 0, 2_000, 5_000),
    )
    .map(([nodes, first, zone, withinMs]) => {
      const count = Math.ceil((nodes - zone) / 3);
      const atMs = (index: number): number => first.at + Math.round((index * withinMs) / count);
      const troubles = Array.from({ length: count }, (_, index) => aimed(first, atMs(index), zone + 3 * index));
      return { troubles, needs: { nodes } };
    });

/** Independent faults would rarely produce these situations, although the safety rules exist for them. */
const situations: fc.Arbitrary<Situation> = fc.oneof(
  situation(6, temptation),
  situation(6, forbidden),
  situation(5, together),
  // Lists in the state have caps, which only many members reach.
  situation(1, together, fc.record({ nodes: largeSize })),
  weighted(2, zoneVanishes(fc.oneof(weighted(3, mediumSize), largeSize))),
  // A second member fails while the backups of the first are being rebuilt, and quorum holds.
  situation(5, pair([crash, fc.oneof(zombie, stuckMember)], seconds(20), 1), is({ nodes: 5, resyncMs: 45_000 })),
  // Quorate's own view fails while it remediates.
  situation(2, pair([fault, fc.oneof(unread, ownTrouble)], seconds(60), 1)),
  // A read fails while Quorate keeps Auto Scaling from replacing members, which take minutes to pass their health check.
  situation(
    2,
    pair([fc.oneof(fault, weighted(2, dependencyOutage)), unread], seconds(200), 1),
    is({ hasElbChecks: true, healthCheck: DEFAULT_CHECK, lacksTargetHealth: false }),
  ),
  situation(2, futility),
  situation(1, pair([fullPool, fullPool], seconds(360), 1)),
  // Somebody stops several instances, and keeps Auto Scaling from replacing them.
  situation(
    1,
    pair(
      [
        fc.record({ at, what: is('scalingSuspended'), lastsMs: is(360_000) }),
        fc.record({ at, what: is('instanceStop'), nodes: several, lastsMs: awhile }),
      ],
      seconds(30),
      0,
    ),
  ),
);

export const wideFaults: fc.Arbitrary<Situation> = fc.oneof(
  fc.record({ troubles: fc.array(anyFault, { minLength: 1, maxLength: 5 }) }),
  weighted(
    2,
    fc
      .tuple(situations, fc.array(anyFault, { maxLength: 1 }))
      .map(([first, others]) => ({ ...first, troubles: [...first.troubles, ...others] })),
  ),
);
