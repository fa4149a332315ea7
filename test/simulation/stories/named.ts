/**
 * Stories that the grid does not cover: the remaining actions, operators' commands, other policies, and common outages
 * from public reports.
 */
import { FAST } from '../../../src/core/policy.ts';
import { T0 } from '../../support/core/observations.ts';
import type { Trouble } from '../world/faults.ts';
import { at } from '../world/faults.ts';
import { type Fleet, PRODUCTION } from '../world/fleet.ts';
import {
  command,
  FAULTS,
  failingAction,
  paused,
  processFault,
  serviceFault,
  terminating,
  threadFault,
} from './faults.ts';
import { type Story, story } from './story.ts';

const { hang, crash, stall, poison, 'host-gone': hostGone, 'all-starved': starved } = FAULTS;
const evict = command('evict');
const replace = command('replace');
const failover = command('failover');
const switchover = command('move');
const abort = command('abort');
const retire = command('retire');

const SOON_STALLED = { policy: { stallFailoverMs: 30_000 } };

const COMMANDS: readonly Story[] = [
  story('evict a healthy member', 3, {}, [evict(0, 2)]),
  story('evict a second member at once', 3, {}, [evict(0, 2), evict(1, 3)]),
  story('evict the next owner of a poison call', 4, { nodes: 5 }, [poison(1), evict(90, 2)]),
  story('evict in shadow mode', 2, { policy: { mode: 'shadow' } }, [hang(2), evict(40, 2)]),
  story('evict during a pause', 3, {}, [paused(-5, 70), hang(2), evict(20, 2)]),
  story('replace gracefully (stop)', 8, PRODUCTION, [replace(0, 2)]),
  story('replace, and the stop fails', 6, {}, [replace(0, 2), failingAction('stop', 'failed')]),
  story('replace, and the member hangs', 4, { bootMs: 30_000 }, [replace(0, 2), hang(2, 10)]),
  story('replace, and a peer stalls', 4, { bootMs: 30_000 }, [replace(0, 2), stall(3, 45)]),
  story('replace, and no spare starts', 13, {}, [{ at: at(), what: 'badRelease' }, replace(1, 2)]),
  story('replace, then quorum is lost (dismiss)', 6, { bootMs: 60_000 }, [
    replace(0, 2),
    hang(1, 10),
    hang(3, 10),
    command('failover')(87),
  ]),
  story('move', 9, PRODUCTION, [switchover(0)]),
  story('move, abort before the switch', 4, { bootMs: 30_000 }, [switchover(0), abort(20)]),
  story('move, abort after the switch', 5, {}, [switchover(0), abort(32)]),
  story('move, and an old member hangs', 4, { bootMs: 30_000 }, [switchover(0), hang(2, 10)]),
  story('failover of a healthy cluster', 4, {}, [failover(0)]),
  story('failover: tell waits for the command', 4, { policy: { failover: 'tell' } }, [hang(1), hang(2), failover(60)]),
  story('failover rebuilds a stalled cluster', 4, { failover: 'rebuild' }, [stall(1), stall(2), failover(60)]),
  story('retire a retained group', 6, SOON_STALLED, [stall(1), stall(2), retire(240)]),
  story('retire without a retained group', 1, {}, [retire(0)]),
];

const ACTIONS: readonly Story[] = [
  story('the kill fails (fence)', 3, {}, [hang(2), failingAction('kill', 'failed')]),
  story('kill and fence fail (terminate)', 7, PRODUCTION, [
    hang(2),
    failingAction('kill', 'failed'),
    failingAction('fence', 'failed'),
  ]),
  story('the fence removes nobody (terminate)', 7, PRODUCTION, [hostGone(2), failingAction('fence', 'useless')]),
  story('the successor of a hung member hangs too', 4, {}, [hang(2), hang(4, 90)]),
  story('shadow mode, hang', 2, { policy: { mode: 'shadow' } }, [hang(2)]),
  story('shadow mode, quorum lost', 2, { policy: { mode: 'shadow' } }, [hang(1), hang(2)]),
];

/** Each of these faults runs with every fleet variant in `VARIANTS`. */
const SEVERE: Readonly<Record<string, readonly [nodes: number, ...Trouble[]]>> = {
  hang: [3, hang(2)],
  'two hang': [3, hang(1), hang(2)],
  'all crash': [3, crash(1), crash(2), crash(3)],
  'two stall': [3, stall(1), stall(2)],
  'all starved': [3, starved(1)],
  'two restart': [3, serviceFault('restart', 0)(1), serviceFault('restart', 0)(2)],
  'two of five hang': [5, hang(2), hang(3)],
  'two of five hang 15 s apart': [5, hang(2), hang(3, 15)],
  'two of five are cut off for 30 s': [5, { at: at(), what: 'cut', zone: 'c', lastsMs: 30_000 }],
};

const VARIANTS: Readonly<Record<string, Partial<Fleet>>> = {
  standby: {},
  'prefer: data': { policy: { prefer: 'data' } },
  rebuild: { failover: 'rebuild' },
  'rebuild, ELB checks': { failover: 'rebuild', hasElbChecks: true },
  'standby, ELB checks': { hasElbChecks: true },
  'failover: tell': { failover: 'tell' },
  'tuned heartbeat': { heartbeatMs: 10_000 },
  'no backup reports': { reportsBackups: false },
  'rare ticks': { ticksRarely: true, startAtMs: T0 - 310_000 },
};

const POLICIES: readonly Story[] = Object.entries(SEVERE).flatMap(([name, [nodes, ...troubles]]) =>
  Object.entries(VARIANTS).map(([variant, fleet]) =>
    // A failover from two hung members waits for the heartbeat timeout of five minutes.
    story(`${name}, ${variant}`, fleet.ticksRarely ? 15 : name === 'two hang' ? 7 : 4, { ...fleet, nodes }, troubles),
  ),
);

const allOf = (nodes: number) => Array.from({ length: nodes }, (_, index) => index);
const dutyCycle = processFault({ kind: 'waves', pauseMs: 5_400, everyMs: 6_000 });

const ORDINARY: readonly Story[] = [
  story('repeated-pauses', 10, PRODUCTION, [FAULTS.waves(3)]),
  story('lite-members', 3, { ...PRODUCTION, outsider: 'data' }, [
    { at: at(), what: 'outsider', fault: { kind: 'kill' } },
  ]),
  story('warm-pool', 3, { ...PRODUCTION, outsider: 'peer', heartbeatMs: 60_000 }, [
    { at: at(), what: 'outsider', fault: { kind: 'hang' } },
  ]),
  story('the controller dies before it evicts', 4, {}, [hang(2), { at: at(10), what: 'die', when: 'act' }]),
  story('package-restart', 3, { ...PRODUCTION, nodes: 5 }, [
    serviceFault('restart', 0, 3_000)(4),
    serviceFault('restart', 0, 3_000)(5),
  ]),
  story('spot-two', 6, { ...PRODUCTION, bootMs: 125_000, failover: 'tell' }, [
    { at: at(), what: 'spot', nodes: [1, 2] },
  ]),
  story('failing-refresh', 14, { ...PRODUCTION, drainMs: 20_000, failover: 'tell' }, [
    { at: at(), what: 'badRelease' },
    { at: at(), what: 'refresh', everyMs: 360_000 },
  ]),
  story('a healthy refresh', 8, { ...PRODUCTION, drainMs: 20_000 }, [{ at: at(), what: 'refresh', everyMs: 150_000 }]),
  story('a rolling deploy', 4, PRODUCTION, [
    serviceFault('restart', 0)(1),
    serviceFault('restart', 0)(2, 45),
    serviceFault('restart', 0)(3, 90),
  ]),
  story('a scale-in by one', 2, { nodes: 5 }, [{ at: at(), what: 'scaleIn', node: 4 }]),
  story('a scale-in by two', 2, { nodes: 5 }, [
    { at: at(), what: 'scaleIn', node: 3 },
    { at: at(), what: 'scaleIn', node: 4 },
  ]),
  ...(
    [
      ['', PRODUCTION],
      [', no backup reports', { ...PRODUCTION, ...VARIANTS['no backup reports'] }],
      [', shadow mode', { ...PRODUCTION, policy: { mode: 'shadow' } }],
    ] as const
  ).map(([variant, fleet]) =>
    story(`a scale-in by two with a long drain${variant}`, 7, { ...fleet, nodes: 5 }, [
      { at: at(), what: 'scaleIn', node: 3 },
      { at: at(), what: 'scaleIn', node: 4 },
    ]),
  ),
  story('spot-two beside a retained instance', 6, { ...PRODUCTION, nodes: 5 }, [
    terminating('Terminating:Retained')(5),
    { at: at(), what: 'spot', nodes: [1, 2] },
  ]),
  story('a held refresh, and all stall', 7, { ...PRODUCTION, drainMs: 20_000, failover: 'tell' }, [
    { at: at(), what: 'badRelease' },
    { at: at(), what: 'refresh', everyMs: 120_000 },
    FAULTS['shared-stall'](1, 260),
  ]),
  story(
    'a rolling deploy, rare ticks',
    8,
    VARIANTS['rare ticks']!,
    [0, 45, 90].map((s, n) => serviceFault('restart', 0)(n + 1, s)),
  ),
  story('spot-three', 6, PRODUCTION, [{ at: at(), what: 'spot', nodes: allOf(3) }]),
  story('a link stays cut', 11, PRODUCTION, [{ at: at(), what: 'link', nodes: [1, 2], lastsMs: Infinity }]),
  story('EC2 ends all three', 6, PRODUCTION, [{ at: at(), what: 'ended', nodes: allOf(3) }]),
  story('EC2 ends one during a database outage, ELB checks', 8, { hasElbChecks: true }, [
    threadFault({ on: 'all', delayMs: 3_000 })(1),
    { at: at(30), what: 'ended', nodes: [2] },
  ]),
  story(
    'all run 0.6 s of each 6 s',
    3,
    { failover: 'rebuild' },
    [1, 2, 3].map((n) => dutyCycle(n)),
  ),
  ...(['Terminating', 'Terminating:Wait', 'Terminating:Proceed', 'Terminating:Retained'] as const).map((state) =>
    story(`hang in ${state}`, 3, PRODUCTION, [terminating(state)(2), hang(2, 20)]),
  ),
];

const outOfMetaspace = processFault({ kind: 'zombie', goodIn10: 0, isExhausted: true });

/** test/simulation/stories/permit.test.ts makes assertions on these stories. */
const PERMIT: readonly Story[] = [
  story('retire after the listener was put back', 6, SOON_STALLED, [
    stall(1),
    stall(2),
    { at: at(200), what: 'listener', side: 'blue' },
    retire(240),
  ]),
  story('stopped while the master hangs', 4, { nodes: 5 }, [hang(1), serviceFault('stop', 120_000)(2, 1)]),
  story('starting while the master hangs', 4, { nodes: 5 }, [hang(1), serviceFault('restart', 0, 30_000)(2, 1)]),
  story('starting while the master of three hangs, rebuild', 4, { failover: 'rebuild' }, [
    hang(1),
    serviceFault('restart', 0, 30_000)(2, 1),
  ]),
  story('the launches of a group that starts from 0 fail', 12, { nodes: 0, failover: 'tell' }, [
    { at: at(), what: 'badRelease' },
    { at: at(1), what: 'scaleOut', size: 3 },
  ]),
  story(
    'all out of Metaspace, rebuild',
    4,
    { failover: 'rebuild' },
    [1, 2, 3].map((n) => outOfMetaspace(n)),
  ),
  story('all starved for good, standby', 9, {}, [
    threadFault({ on: 'member', delayMs: 5_000, replyMs: 1_000 })(1),
    threadFault({ on: 'member', delayMs: 5_000, replyMs: 1_000 })(2),
    threadFault({ on: 'member', delayMs: 5_000, replyMs: 1_000 })(3),
  ]),
  story('one starved among healthy peers', 3, {}, [threadFault({ delayMs: 5_000, replyMs: 1_000 })(2)]),
];

const RESTARTING = { ...PRODUCTION, failover: 'rebuild', policy: { restart: true } } as const;
const QUICK = { ...RESTARTING, policy: FAST } as const;
const SOON_DROPPED = { heartbeatMs: 10_000, bootMs: 30_000 };
const CUT = { at: at(), lastsMs: 90_000 };
const restart = command('restart');

/** test/simulation/stories/restart.test.ts makes assertions on these stories. */
const RESTART: readonly Story[] = [
  ...(
    ['hang', 'crash', 'host-gone', 'gc', 'waves', 'stall', 'poison', 'flap', 'stop', 'reboot', 'zone-cut'] as const
  ).flatMap((fault) => [
    story(`restart: ${fault}`, 4, RESTARTING, [FAULTS[fault](2)]),
    story(`fast: ${fault}`, 4, QUICK, [FAULTS[fault](2)]),
  ]),
  story('restart: hang, ELB checks', 4, { ...RESTARTING, hasElbChecks: true }, [hang(2)]),
  ...[5, 10].flatMap((s) =>
    [3, 2].map((nodes) =>
      story(
        `host-gone of ${nodes}, dropped after ${s} s`,
        8,
        { ...RESTARTING, nodes, hasElbChecks: true, heartbeatMs: s * 1_000 },
        [FAULTS['host-gone'](2)],
      ),
    ),
  ),
  ...[[2], [2, 3]].map((gone) =>
    story(
      `host-gone ${gone.join(' and ')}, dropped, without target health`,
      8,
      { ...RESTARTING, failover: 'tell', lacksTargetHealth: true, heartbeatMs: 5_000 },
      gone.map((n) => FAULTS['host-gone'](n)),
    ),
  ),
  story('two dropped, failover', 4, SOON_DROPPED, [hang(1), hang(2), failover(30)]),
  ...(['mitigation', 'data'] as const).map((prefer) =>
    story(`two dropped, the survivor pauses, prefer ${prefer}`, 6, { ...SOON_DROPPED, policy: { prefer } }, [
      hang(1),
      hang(2),
      failover(30),
      processFault({ kind: 'pause', lastsMs: 3_000 })(3, 40),
    ]),
  ),
  story('two cut off while SSM works, the survivor pauses', 5, { ...SOON_DROPPED, bootMs: 90_000 }, [
    ...[0, 1].flatMap((node): Trouble[] => [
      // In the simulation, only a pause makes peers drop a member, so the network cut is modelled as a pause plus
      // packet loss to both probers.
      processFault({ kind: 'pause', lastsMs: CUT.lastsMs })(node + 1),
      { ...CUT, what: 'lossy', observer: 'probe-a', node, as: 'vanished' },
      { ...CUT, what: 'lossy', observer: 'probe-b', node, as: 'vanished' },
    ]),
    failover(30),
    processFault({ kind: 'pause', lastsMs: 3_000 })(3, 40),
  ]),
  story('a drained member wakes as an island', 4, { ...RESTARTING, heartbeatMs: 10_000 }, [
    processFault({ kind: 'pause', lastsMs: 11_500 })(2),
  ]),
  story('a member wakes as an island before it is drained', 4, { ...RESTARTING, heartbeatMs: 3_000 }, [
    processFault({ kind: 'pause', lastsMs: 4_000 })(2),
  ]),
  story('restart: hangs again', 6, RESTARTING, [hang(2), hang(2, 90)]),
  story('restart: the service fails again', 5, RESTARTING, [{ at: at(), what: 'badRelease' }, hang(2)]),
  story('restart: the start is refused', 6, RESTARTING, [hang(2), failingAction('start', 'failed')]),
  story(
    'restart: two crash',
    4,
    RESTARTING,
    [1, 2].map((n) => FAULTS.crash(n)),
  ),
  story(
    'restart: all crash',
    4,
    RESTARTING,
    [1, 2, 3].map((n) => FAULTS.crash(n)),
  ),
  story('restart: all crash, and again', 4, RESTARTING, [
    { at: at(), what: 'badRelease' },
    ...[1, 2, 3].map((n) => FAULTS.crash(n)),
  ]),
  story('restart: two crash while the third hangs', 4, RESTARTING, [hang(1), FAULTS.crash(2), FAULTS.crash(3)]),
  story('restart: two crash, and the survivor pauses', 4, RESTARTING, [
    FAULTS.crash(2),
    FAULTS.crash(3),
    processFault({ kind: 'pause', lastsMs: 25_000 })(1, 14),
  ]),
  story('restart: on command, and the start is refused', 6, PRODUCTION, [
    restart(0, 2),
    failingAction('start', 'failed'),
  ]),
  story('a hang that the rate limit leaves to ELB checks', 4, { hasElbChecks: true, policy: { fleetKillsMax: 0 } }, [
    hang(2),
  ]),
  story('restart: on command', 3, PRODUCTION, [restart(0, 2)]),
  story('restart: a hung member on command', 3, PRODUCTION, [hang(2), restart(5, 2)]),
  story('restart: evict still replaces', 4, RESTARTING, [hang(2), evict(5, 2)]),
  story('fast: a pause of 2 s', 2, QUICK, [processFault({ kind: 'pause', lastsMs: 2_000 })(2)]),
  story('fast: two hang', 4, { ...QUICK, nodes: 5 }, [hang(1), hang(2)]),
  story('fast: hang, no backup reports', 4, { ...QUICK, reportsBackups: false }, [hang(2)]),
];

export const NAMED: readonly Story[] = [...COMMANDS, ...ACTIONS, ...POLICIES, ...ORDINARY, ...PERMIT, ...RESTART];
