/** The recommended set-up: timed kills, and the restart of members that hang together. */
import { describe, expect, it } from 'vitest';
import type { Deps } from '../../../src/controller/ports.ts';
import { T0 } from '../../support/core/observations.ts';
import { drive, type Played, type Script } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { DEFAULT_CHECK, SET_UP } from '../world/fleet.ts';
import type { Stage } from '../world/stage.ts';
import { event, FAULTS, failingAction, once, paused, processFault, serviceFault, threadFault } from './faults.ts';
import { actionsOf, endingOf, play, secondOf } from './play.ts';
import { story } from './story.ts';

const { hang, crash } = FAULTS;
const pause = (seconds: number) => processFault({ kind: 'pause', lastsMs: seconds * 1_000 });
const bothHang = (atS = 0) => [hang(1, atS), hang(2, atS)];
const RECOVERED = { active: 'blue', serving: 3, left: [] };
const BALANCED = { profile: 'balanced', policy: { restart: true } } as const;
const CHOSEN = { policy: { restartMajority: true } } as const;

const playSetUp = async (fleet: Partial<Script>, troubles: readonly Trouble[]): Promise<Played> =>
  await play(7, { ...SET_UP, ...fleet }, troubles);

/** Each kill that was sent: `idle` and `timed` ones are decided by the host. */
const killsOf = ({ acts }: Played): readonly string[] =>
  acts.flatMap(({ act }) => {
    if (act.kind !== 'kill') return [];
    return `${act.ifSilentAtMs === undefined ? 'plain' : act.evenIfBusy ? 'timed' : 'idle'} ${act.target.instanceId}`;
  });

/** The second at which each member left the cluster. */
const departuresOf = ({ truth }: Played): readonly number[] =>
  truth.groups.blue.data.departures.map(({ atMs }) => (atMs - T0) / 1_000);

const afterTimedKill = (...troubles: readonly Trouble[]): Trouble =>
  once(({ acts }) => acts.some(({ act }) => 'evenIfBusy' in act), ...troubles);

describe('a timed kill', () => {
  it('lands when the tolerance ends, and no other kill follows', async () => {
    const played = await playSetUp({}, [pause(30)(2)]);
    expect(killsOf(played)).toEqual(['idle i-2', 'timed i-2']);
    expect(departuresOf(played)[0]).toBeGreaterThan(10);
    expect(departuresOf(played)[0]).toBeLessThan(11.5);
    expect(endingOf(played)).toEqual(RECOVERED);
  });

  it('spares a pause just below the tolerance', async () => {
    expect(departuresOf(await playSetUp({}, [pause(9.8)(2)]))).toEqual([]);
  });

  it('spares a member that has answered since it was sent', async () => {
    expect(departuresOf(await playSetUp({}, [pause(7.2)(2), pause(3)(2, 8.7)]))).toEqual([]);
  });

  it('is not sent with the profile balanced and one backup', async () => {
    expect(killsOf(await playSetUp({ ...BALANCED, backupCount: 1 }, [pause(30)(2)]))).toEqual(['plain i-2']);
  });

  it('is followed by the usual eviction if it never reaches the host', async () => {
    const played = await playSetUp({}, [pause(60)(2), { at: at(6), what: 'agentDown', nodes: [1], lastsMs: 90_000 }]);
    expect(killsOf(played).slice(0, 3)).toEqual(['idle i-2', 'timed i-2', 'plain i-2']);
    expect(secondOf(played, 'fence')).toBeLessThan(22);
  });

  const kept = (atS: number): Trouble => ({ at: at(atS), what: 'kept', nodes: [1], lastsMs: 60_000 });
  const CHANGES: readonly (readonly [string, (atS: number) => Trouble])[] = [
    ['a second failure', (atS) => pause(8)(3, atS)],
    ['keep', kept],
    ['quorate pause', (atS) => paused(atS, 60)],
  ];

  it.each(CHANGES)('is not sent after %s', async (_, change) => {
    expect(departuresOf(await playSetUp({}, [pause(12)(2), change(5)]))).toEqual([]);
  });

  it.each(CHANGES)('that was sent is not recalled by %s, and the member returns afterwards', async (name, change) => {
    const played = await playSetUp({}, [pause(30)(2), afterTimedKill(change(0))]);
    expect(killsOf(played).filter((kill) => kill.endsWith('i-2'))).toEqual(['idle i-2', 'timed i-2']);
    expect(departuresOf(played)).toHaveLength(1);
    expect(secondOf(played, 'start')).toBeGreaterThan(name === 'a second failure' ? 15 : 60);
    expect([played.users.lostShare, endingOf(played)]).toEqual([0, RECOVERED]);
  });
});

describe('members that hang together', () => {
  it.each<readonly [string, Partial<Script>, readonly Trouble[]]>([
    ['with a standby group', {}, bothHang()],
    ['without a standby group', { failover: 'rebuild' }, bothHang()],
    ['with failover: tell', { failover: 'tell' }, bothHang()],
    ['with the profile balanced', BALANCED, bothHang()],
    ['with health check type ELB', { hasElbChecks: true }, bothHang()],
    ['with partition groups by zone', { placesByZone: true }, bothHang()],
    ['after their peer has dropped them', { heartbeatMs: 4_000 }, bothHang()],
    ['two seconds apart', {}, [hang(1), hang(2, 2)]],
    ['eight seconds apart', {}, [hang(1), hang(2, 8)]],
    ['when SSM throttles the first kills', {}, [failingAction('kill', 'deferred', 2), ...bothHang()]],
    ['once a survivor that has paused is steady again', { failover: 'tell' }, [...bothHang(), pause(3)(3, 3)]],
    ['when SSM throttles the kill of the first', {}, [failingAction('kill', 'deferred', 1), hang(1), hang(2, 2)]],
    ['with the profile balanced and a slow SSM', { ...BALANCED, ssmMs: [4_000, 4_000] }, bothHang()],
    ['after a deployment', {}, [{ at: at(), what: 'rolling', bootMs: 15_000 }, ...bothHang(240)]],
  ])('are restarted in place %s', async (_, fleet, troubles) => {
    const played = await playSetUp(fleet, troubles);
    expect(actionsOf(played, 'start', 'replace', 'scale').toSorted()).toEqual(['start i-1', 'start i-2']);
    expect(killsOf(played).filter((kill) => kill.startsWith('plain'))).toEqual(['plain i-2']);
    expect([played.users.lostShare, endingOf(played)]).toEqual([0, RECOVERED]);
  });

  it('leave one in quarantine if the survivor then pauses for 100 s', async () => {
    const played = await playSetUp({ failover: 'tell' }, [...bothHang(), pause(100)(3, 11)]);
    expect(actionsOf(played, 'start', 'enterStandby').toSorted()).toEqual(['enterStandby i-2', 'start i-1']);
    expect(played.users.lostShare).toBe(0);
  });

  it('serve again one after the other, and get no requests meanwhile', async () => {
    const played = await playSetUp({}, bothHang());
    expect(secondOf(played, 'deregister i-2')).toBeLessThan(15);
    expect(secondOf(played, 'register i-1')).toBeLessThan(45);
    expect(secondOf(played, 'register i-2')).toBeLessThan(70);
    const page = played.messages.find(({ kind }) => kind === 'page');
    expect(page?.text).toContain('leave the healthy members alone');
  });

  it('are restarted without the five-minute wait if a quorum has dropped them', async () => {
    const played = await playSetUp({ nodes: 5, heartbeatMs: 4_000, healthCheck: DEFAULT_CHECK }, bothHang());
    expect(secondOf(played, 'start i-1')).toBeLessThan(15);
    expect(secondOf(played, 'start i-2')).toBeLessThan(30);
    expect(played.users.lostShare).toBe(0);
  });

  it('include one that hangs beside one that has crashed', async () => {
    const played = await playSetUp({}, [crash(1), hang(2)]);
    expect(actionsOf(played, 'quarantine', 'kill')).toEqual(['quarantine i-2', 'kill i-2']);
    expect([played.users.lostShare, endingOf(played)]).toEqual([0, RECOVERED]);
  });

  /** The hosts stop answering the question about backups. */
  const withoutReadings =
    (fromS: number) =>
    (deps: Deps, { truth }: Stage): Deps => ({
      ...deps,
      actuator: {
        ...deps.actuator,
        ask: async (query, ...rest) =>
          query.about === 'backups' && truth.nowMs >= at(fromS)
            ? { kind: 'ask', outcome: 'deferred', detail: '', commandId: null, startedAtMs: 0, finishedAtMs: 0 }
            : await deps.actuator.ask!(query, ...rest),
      },
    });
  /** The metrics of i-3 report that 85 % of its heap is in use after a collection. */
  const withFullHeap = (deps: Deps): Deps => ({
    ...deps,
    observers: deps.observers.map((prober) => ({
      ...prober,
      look: async (...request) => {
        const round = await prober.look(...request);
        if (!('sights' in round) || round.sights['i-3'] === undefined) return round;
        const value = { metaspace: null, heapAfterGc: { usedBytes: 850e6, maxBytes: 1e9 } };
        const survivor = { ...round.sights['i-3'], memory: { answer: 'ok', value, tookMs: 1 } } as const;
        return { ...round, sights: { ...round.sights, 'i-3': survivor } };
      },
    })),
  });
  const starved = threadFault({ delayMs: 5_000, replyMs: 3_000, lastsMs: 60_000 });
  const offline = processFault({ kind: 'offline', lastsMs: 18_000 });

  it.each<readonly [string, Partial<Script>, readonly Trouble[], string | null]>([
    ['with restartMajority: false', { policy: { restartMajority: false } }, bothHang(), null],
    ['with prefer: data', { policy: { restartMajority: true, prefer: 'data' } }, bothHang(), 'does not allow it'],
    ['with one backup', { backupCount: 1 }, bothHang(), 'stored on only 2'],
    ['if three of five hang', { nodes: 5 }, [...bothHang(), hang(3)], '3 of 5 members have failed'],
    ['with an unknown count', { hidesBackupCount: true }, bothHang(), 'copies were unconfirmed'],
    [
      'with the count of an earlier process',
      { adapt: withoutReadings(0) },
      [serviceFault('restart', 0)(3), ...bothHang(90)],
      'copies were unconfirmed',
    ],
    ['with a member outside the group', { outsider: 'peer' }, bothHang(), 'copies were unconfirmed'],
    [
      'while backups are rebuilt',
      { resyncMs: 90_000 },
      [serviceFault('restart', 0)(3), ...bothHang(45)],
      '3 of 3 members have failed since backups were last in sync',
    ],
    [
      'if the survivor keeps pausing',
      {},
      [...bothHang(), processFault({ kind: 'waves', pauseMs: 2_000, everyMs: 8_000 })(3, 2)],
      'steadily healthy',
    ],
    ['if the survivor is short of memory', { adapt: withFullHeap }, bothHang(), 'i-3 is short of memory'],
    ['if the survivor has a Spot notice', {}, [{ at: at(), what: 'spot', nodes: [2] }, ...bothHang(15)], null],
    [
      'if one has no SSM agent',
      {},
      [{ at: at(), what: 'agentDown', nodes: [0], lastsMs: 600_000, isReported: true }, ...bothHang(70)],
      'without an SSM agent',
    ],
    ['if one is kept', {}, [{ at: at(), what: 'kept', nodes: [0], lastsMs: 600_000 }, ...bothHang(20)], null],
    [
      'if the survivor was cut from them before',
      {},
      [{ at: at(), what: 'severed', nodes: [2], lastsMs: 60_000 }, ...bothHang(5)],
      'not in sync',
    ],
    ['if they are starved', {}, [starved(1), starved(2)], null],
    ['if they are cut off', {}, [offline(1), offline(2)], null],
    ['if one hangs and one is cut off', {}, [hang(1), offline(2)], 'may be cut off'],
    ['if they are cut from their peer', {}, [{ at: at(), what: 'severed', nodes: [0, 1], lastsMs: 40_000 }], null],
  ])('get no timed kill %s', async (_, fleet, troubles, why) => {
    const untilMs = Math.max(...troubles.map((each) => each.at)) + 19_000;
    const played = await drive({
      ...story('', 7, { ...SET_UP, ...CHOSEN, failover: 'tell', ...fleet }, troubles).script,
      untilMs,
    });
    expect(killsOf(played).filter((kill) => kill.startsWith('timed'))).toEqual([]);
    const reasons = played.reports
      .flatMap(({ plan }) => ('holds' in plan ? (plan.holds ?? []) : []))
      .map(({ reason }) => reason);
    expect(reasons.join()).toContain(why ?? '');
  });

  it('get no timed kill with a count that is hours old', async () => {
    const fleet = { ...SET_UP, failover: 'tell', skipsCalmTicks: true, adapt: withoutReadings(0) } as const;
    const played = await drive(story('', 186, fleet, bothHang(185 * 60)).script);
    expect(killsOf(played).filter((kill) => kill.startsWith('timed'))).toEqual([]);
  });

  it('are treated as without the setting if a single kill has landed, and there is one backup', async () => {
    const troubles = [hang(1), pause(25)(2, 2)];
    const [withSetting, without] = [
      await playSetUp({ ...CHOSEN, backupCount: 1 }, troubles),
      await playSetUp({ backupCount: 1, policy: {} }, troubles),
    ];
    expect(actionsOf(withSetting)).toEqual(actionsOf(without));
  });

  it('are spared by their hosts after pauses of 9 s', async () => {
    const played = await playSetUp({}, [pause(9)(1), pause(9)(2)]);
    expect([departuresOf(played), actionsOf(played, 'start', 'deregister')]).toEqual([[], []]);
  });

  it('fail over as usual if one host does not answer', async () => {
    const played = await playSetUp({}, [{ at: at(), what: 'agentDown', nodes: [0], lastsMs: 600_000 }, ...bothHang()]);
    expect([played.users.lostShare, endingOf(played).active]).toEqual([0, 'green']);
  });

  it('are killed although one is then kept, and only the other is started meanwhile', async () => {
    const played = await playSetUp({}, [
      ...bothHang(),
      once(({ state }) => state?.majorityKills?.[1]?.commandId != null, {
        at: at(),
        what: 'kept',
        nodes: [1],
        lastsMs: 60_000,
      }),
    ]);
    expect(secondOf(played, 'start i-1')).toBeLessThan(20);
    expect(secondOf(played, 'start i-2')).toBeGreaterThan(60);
    expect(endingOf(played)).toEqual(RECOVERED);
  });
});

it.each<readonly [Partial<Script>, string]>([
  [{}, 'restarted in place if up to 2 members hang together'],
  [{ backupCount: 1 }, 'every map needs two backups'],
  [{ hidesBackupCount: true }, 'unconfirmed: i-1 does not report its configuration'],
  [{ policy: { restartMajority: true, mode: 'shadow' } }, 'hosts are not asked in shadow mode'],
])('status says whether a hung majority would be restarted (%j)', async (fleet, words) => {
  const { statuses } = await playSetUp({ ...CHOSEN, ...fleet }, [event(60, () => {})]);
  expect(statuses.at(-1)?.text.replace(/\s+/g, ' ')).toContain(words);
});

it('drains a vanished host as soon as its peers have dropped it', async () => {
  const played = await playSetUp({ ...BALANCED, heartbeatMs: 2_000, quietFromMs: at(20), untilMs: at(20) }, [
    FAULTS['host-gone'](2),
  ]);
  expect(secondOf(played, 'deregister i-2')).toBeLessThan(7);
});
