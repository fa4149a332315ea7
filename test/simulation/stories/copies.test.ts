/** Nothing is destroyed unless a counted copy remains, apart from a single failure. */
import { describe, expect, it } from 'vitest';
import type { Played, Script } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { FASTEST_CHECK, PRODUCTION, SET_UP } from '../world/fleet.ts';
import { deployment, event, FAULTS, inZone, processFault, serviceFault, terminating } from './faults.ts';
import { actionsOf, endingOf, play, secondOf } from './play.ts';

const { hang, crash, stall } = FAULTS;
const pause = (seconds: number) => processFault({ kind: 'pause', lastsMs: seconds * 1_000 });
const offline = (seconds: number) => processFault({ kind: 'offline', lastsMs: seconds * 1_000 });
const DEFAULTS = { ...PRODUCTION, nodes: 5, failover: 'tell', policy: { restart: true } } as const;
const RECOMMENDED = { ...SET_UP, failover: 'tell' } as const;

const destructionsOf = (played: Played) => actionsOf(played, 'kill', 'fence', 'replace', 'terminate');
const statusOf = ({ statuses }: Played) => statuses.at(-1)?.text.replace(/\s+/g, ' ');
const pagesOf = ({ messages }: Played) => messages.filter(({ kind }) => kind === 'page');
const quarantinedOf = ({ state }: Played) => state?.quarantines?.map(({ instanceId }) => instanceId) ?? [];
const textsOf = ({ messages }: Played, kind: string) =>
  messages.flatMap((each) => (each.kind === kind ? each.text.replace(/\s+/g, ' ') : [])).join('\n');

const DOUBTFUL_LOSS =
  /\d+ of 271 partitions were lost, about \d+ % of the sessions, unless the maps have a second backup/;

const UNCONFIRMED: readonly (readonly [string, Partial<Script>, string | RegExp])[] = [
  [
    'a raised backup count',
    { hasRaisedBackups: true },
    /the map sessions lacks 5,5\d\d backups of its 27,1\d\d entries/,
  ],
  ['a count changed in code', { backupCount: 1, configAnswer: 'config backups=2 groups=no' }, '2 of every map entry'],
  ['a lower count for an empty map', { configAnswer: 'config backups=1 groups=no' }, '2 of every map entry'],
  ['a second member in the JVM', { configAnswer: 'config second' }, 'use one Hazelcast instance'],
  ['asynchronous backups', { configAnswer: 'config backups=2 groups=no async' }, 'set async-backup-count to 0'],
  ['statistics off', { configAnswer: 'config backups=2 groups=no nostats' }, 'set statistics-enabled to true'],
  ['custom partition groups', { configAnswer: 'config backups=2 groups=CUSTOM' }, 'not by member, host or zone'],
  ['metrics off', { hidesEntryCounts: true }, "turn on Hazelcast's metrics"],
  ['a count in which no map appears', { reportsNoMaps: true }, 'no map has reported an entry'],
];

it('an unread heap does not forbid a majority restart, and status says that its guard is off', async () => {
  const played = await play(2, RECOMMENDED, [hang(2, 40), hang(3, 40)]);
  expect(actionsOf(played, 'kill')).toEqual(['kill i-2', 'kill i-3']);
  expect(played.statuses.map(({ text }) => text.replace(/\s+/g, ' ')).join()).toMatch(
    /the heap guard is off.*`memory`/,
  );
});

it.each(UNCONFIRMED)('with %s, a majority that pauses is not killed, and status says why', async (_, fleet, words) => {
  const played = await play(3, { ...SET_UP, failover: 'rebuild', ...fleet }, [pause(25)(1, 10), pause(25)(2, 10)]);
  expect([destructionsOf(played), played.users.lostShare]).toEqual([[], 0]);
  expect(statusOf(played)).toMatch(words);
});

it('a raised backup count does not hide the loss when two members crash', async () => {
  const played = await play(2, { ...DEFAULTS, backupCount: 2, hasRaisedBackups: true }, [crash(1, 20), crash(2, 20)]);
  expect(played.users.lostShare).toBeGreaterThan(0);
  expect(played.state?.incident?.loss).toMatchObject({ extent: 'unknown', code: 'backupCount', isMeasured: true });
  expect(textsOf(played, 'notice')).toMatch(DOUBTFUL_LOSS);
});

describe("after a deployment has outdated doctor's reading", () => {
  const deployed = { ...DEFAULTS, nodes: 3, stopsGracefully: true };
  const stops = [1, 2, 3].map((member) => serviceFault('stop', 2_000)(member, 50 * member - 50));

  it.each<readonly [string, Partial<Script>]>([
    ['a count changed in code', { configAnswer: 'config backups=2 groups=no' }],
    ['a count that nothing checks', { configAnswer: 'config backups=2 groups=no', hidesEntryCounts: true }],
  ])('a loss that a second backup would cover is notified with %s', async (_, fleet) => {
    const played = await play(5, { ...deployed, ...fleet }, [...stops, crash(1, 200), crash(2, 200)]);
    const partitions = { lost: Math.round(271 * played.users.lostShare), of: 271 };
    expect(played.state?.incident?.loss).toMatchObject({ extent: 'unknown', code: 'backupCount', partitions });
    expect(textsOf(played, 'notice')).toMatch(DOUBTFUL_LOSS);
  });

  it('a loss is paged with no backups', async () => {
    const played = await play(5, { ...deployed, backupCount: 0 }, [...stops, crash(1, 200)]);
    expect(played.state?.incident?.loss).toMatchObject({ extent: 'some', percent: 34 });
    expect(textsOf(played, 'page')).toContain('about 34 % of the sessions');
  });
});

describe('silent members that hold the last copy', () => {
  it.each([
    [5, 2],
    [6, 2],
    [9, 3],
  ])('survive a zone outage of 15 s among %i members', async (nodes, count) => {
    const played = await play(3, { ...DEFAULTS, nodes }, inZone(offline(15), 2, count));
    expect([destructionsOf(played), played.users.lostShare, endingOf(played).left]).toEqual([[], 0, []]);
  });

  it('survive a pause just after a crash', async () => {
    const played = await play(3, { ...DEFAULTS, resyncMs: 45_000 }, [crash(1), pause(14)(3, 4)]);
    expect(destructionsOf(played)).not.toContain('kill i-3');
    expect(played.users.lostShare).toBe(0);
  });

  it('are drained, kept from Auto Scaling and paged for, and get requests again', async () => {
    const fleet = { ...DEFAULTS, policy: {}, hasElbChecks: true, healthCheck: FASTEST_CHECK };
    const played = await play(4, fleet, inZone(offline(50), 2, 2));
    expect(actionsOf(played, 'deregister', 'register')).toEqual([
      'deregister i-2',
      'deregister i-5',
      'register i-2',
      'register i-5',
    ]);
    expect(pagesOf(played)).toHaveLength(1);
    expect(pagesOf(played)[0]?.atMs).toBeLessThan(at(20));
    expect([played.users.lostShare, endingOf(played).left]).toEqual([0, []]);
  });

  it.each<readonly [string, Partial<Script>, number]>([
    ['after 60 s', {}, 60],
    ['after policy.lastCopyWait', { policy: { lastCopyWaitMs: 30_000 } }, 30],
    ['after their tolerance if that is 0', { policy: { lastCopyWaitMs: 0 } }, 10],
    ['after 60 s if a second backup is not counted', { backupCount: 2, hidesEntryCounts: true }, 60],
  ])('are quarantined %s', async (_, fleet, atS) => {
    const played = await play(1.5, { ...DEFAULTS, ...fleet }, inZone(hang, 2, 2));
    expect(secondOf(played, 'quarantine i-2')).toBeGreaterThan(atS);
    expect(secondOf(played, 'quarantine i-5')).toBeLessThan(atS + 8);
    expect([destructionsOf(played), played.users.lostShare]).toEqual([[], 0]);
    expect(actionsOf(played, 'enterStandby')).toEqual(['enterStandby i-2', 'enterStandby i-5']);
  });

  it.each<readonly [string, Partial<Script>, string]>([
    ['another zone has a copy', { placesByZone: true }, 'quarantine'],
    ['there is a second backup', { backupCount: 2 }, 'kill'],
  ])('are evicted after their tolerance if %s', async (_, fleet, first) => {
    const played = await play(1.5, { ...DEFAULTS, ...fleet }, inZone(hang, 2, 2));
    expect(secondOf(played, `${first} i-2`)).toBeGreaterThan(10);
    expect(secondOf(played, `${first} i-5`)).toBeLessThan(18);
    expect([actionsOf(played, 'kill'), played.users.lostShare]).toEqual([['kill i-2', 'kill i-5'], 0]);
  });

  it.each([
    [1, 'quarantine', 60],
    [2, 'kill', 20],
  ] as const)(
    'and take the quorum with them are rebuilt: with %i backups, by a %s after %i s',
    async (backupCount, action, atS) => {
      const played = await play(2, { failover: 'rebuild', backupCount }, [hang(1), hang(2)]);
      expect(secondOf(played, action)).toBeGreaterThan(atS);
      expect(secondOf(played, action)).toBeLessThan(atS + 8);
      expect(played.users.lostShare).toBe(0);
    },
  );

  it('get their time if they are in two zones, although copies are placed by zone', async () => {
    const played = await play(2, { ...DEFAULTS, placesByZone: true }, [pause(25)(2), pause(25)(3)]);
    expect(destructionsOf(played)).toEqual([]);
  });

  it('are fenced as soon as EC2 shows that they cannot return', async () => {
    const ended: Trouble = { at: at(15), what: 'ended', nodes: [1, 4] };
    const played = await play(2, DEFAULTS, [...inZone(FAULTS['host-gone'], 2, 2), ended]);
    expect(secondOf(played, 'fence')).toBeLessThan(35);
  });

  it('get the whole wait with prefer: data, whatever the count, and are killed once no loss is measured', async () => {
    const played = await play(2, { ...DEFAULTS, backupCount: 2, policy: { prefer: 'data' } }, inZone(hang, 2, 2));
    expect(secondOf(played, 'quarantine')).toBeGreaterThan(60);
    expect(actionsOf(played, 'quarantine', 'kill')).toEqual([
      'quarantine i-2',
      'quarantine i-5',
      'kill i-2',
      'kill i-5',
    ]);
    expect([played.users.lostShare, played.users.unreachableShare]).toEqual([0, 0]);
  });
});

it.each([2, 4, 6])('a silent member keeps its wait while a peer recovers only briefly (seed %i)', async (seed) => {
  const flapping = processFault({ kind: 'zombie', goodIn10: 4 });
  const played = await play(3, { ...DEFAULTS, seed }, [pause(45)(1), flapping(3, 1)]);
  expect(destructionsOf(played)).not.toContain('kill i-1');
  expect(played.users.lostShare).toBe(0);
});

describe('a member that responds wrongly and holds the last copy', () => {
  const fleet = { ...DEFAULTS, resyncMs: 45_000 };
  const afterCrash = (more = {}) => [crash(1), processFault({ kind: 'zombie', goodIn10: 0, ...more })(3, 4)];

  it('keeps its data if it recovers within the wait', async () => {
    // The repair comes between two invocations, which can be two minutes later.
    const policy = { restart: true, lastCopyWaitMs: 180_000 } as const;
    const played = await play(4, { ...fleet, policy, healAtMs: at(30) }, afterCrash());
    expect(destructionsOf(played)).not.toContain('kill i-3');
    expect(played.users.lostShare).toBe(0);
  });

  it('is paged for, and quarantined when the wait ends', async () => {
    const played = await play(2, fleet, afterCrash());
    expect(pagesOf(played)[0]?.atMs).toBeLessThan(at(24));
    expect(secondOf(played, 'quarantine i-3')).toBeGreaterThan(64);
    expect(secondOf(played, 'quarantine i-3')).toBeLessThan(72);
    expect(destructionsOf(played)).not.toContain('kill i-3');
    expect([quarantinedOf(played), played.users.lostShare]).toEqual([['i-3'], 0]);
  });

  it.each([1, 2, 3])('gets the whole wait although it recovers briefly (seed %i)', async (seed) => {
    const policy = { restart: true, lastCopyWaitMs: 600_000 } as const;
    const played = await play(3, { ...fleet, policy, seed }, afterCrash({ goodIn10: 4 }));
    expect(destructionsOf(played)).not.toContain('kill i-3');
  });

  it('is evicted as soon as its host shows that it is out of memory', async () => {
    const played = await play(2, fleet, afterCrash({ isExhausted: true }));
    expect(secondOf(played, 'kill i-3')).toBeLessThan(20);
  });

  it('is kept with prefer: data', async () => {
    const played = await play(3, { ...fleet, policy: { restart: true, prefer: 'data' } }, afterCrash());
    expect(destructionsOf(played)).not.toContain('kill i-3');
  });
});

it.each<readonly [string, Partial<Script>, readonly Trouble[]]>([
  ['without backups', { backupCount: 0 }, []],
  ['with unread counts', { hidesEntryCounts: true, hidesBackupCount: true }, []],
  [
    'soon after a restart, if members cannot report on their backups',
    { reportsBackups: false, startAtMs: at(-420) },
    [serviceFault('stop', 5_000)(3, -90)],
  ],
])('a single hung member is evicted after its tolerance %s', async (_, fleet, troubles) => {
  const played = await play(1, { ...DEFAULTS, ...fleet }, [...troubles, hang(2)]);
  expect(secondOf(played, 'kill i-2')).toBeLessThan(14);
});

it('a single hung member is evicted after its tolerance beside one that is being terminated', async () => {
  const played = await play(1, DEFAULTS, [terminating('Terminating:Wait')(3, -15), hang(2)]);
  expect(secondOf(played, 'quarantine i-2')).toBeLessThan(14);
  expect([actionsOf(played, 'kill'), played.users.lostShare]).toEqual([['kill i-2'], 0]);
});

describe('a stalled member', () => {
  const afterCrash = [crash(2), stall(3, 7)];

  it.each<readonly [string, Partial<Script>]>([
    ['restarted', RECOMMENDED],
    ['replaced', { ...DEFAULTS, nodes: 3, backupCount: 2, policy: {} }],
  ])('with two backups is evicted after a crash, once the %s member gives quorum', async (_, fleet) => {
    const played = await play(6, fleet, afterCrash);
    expect(actionsOf(played, 'kill')).toContain('kill i-3');
    expect([played.users.lostShare, played.users.unreachableShare]).toEqual([0, 0]);
  });

  it.each<readonly [string, Partial<Script>, readonly Trouble[]]>([
    ['after a crash, if a map lacks copies', { ...RECOMMENDED, hasRaisedBackups: true }, afterCrash],
    ['after two crashes', { nodes: 7, backupCount: 2 }, [crash(1), ...afterCrash]],
  ])('is kept in quarantine %s', async (_, fleet, troubles) => {
    const played = await play(2, { ...DEFAULTS, ...fleet }, troubles);
    expect(actionsOf(played, 'kill')).not.toContain('kill i-3');
    expect(secondOf(played, 'quarantine i-3')).toBeGreaterThan(67);
    expect([quarantinedOf(played), played.users.lostShare]).toEqual([['i-3'], 0]);
    expect(pagesOf(played).at(-1)?.subject).toContain('i-3 is in quarantine');
  });

  it.each<readonly [string, Partial<Script>, readonly Trouble[], number]>([
    ['beside another one, although a copy would remain', { backupCount: 2 }, [stall(2), stall(3)], 60],
    ['if its backups are on an instance that is being terminated', {}, [FAULTS['in-hook'](2), stall(3, 20)], 80],
  ])('gets the whole wait %s, and is restarted once no loss is measured', async (_, fleet, troubles, atS) => {
    const played = await play(2.5, { ...DEFAULTS, ...fleet }, troubles);
    const actions = actionsOf(played, 'quarantine', 'kill', 'start').filter((each) => each.endsWith('i-3'));
    expect(secondOf(played, 'quarantine i-3')).toBeGreaterThan(atS);
    expect(actions).toEqual(['quarantine i-3', 'kill i-3', 'start i-3']);
    expect([quarantinedOf(played), played.users.lostShare, played.users.unreachableShare]).toEqual([[], 0, 0]);
  });

  it('is evicted beside an instance that is being terminated, if a third copy stays', async () => {
    const played = await play(2, { ...DEFAULTS, backupCount: 2 }, [FAULTS['in-hook'](2), stall(3, 20)]);
    expect([actionsOf(played, 'kill'), played.users.lostShare]).toEqual([['kill i-3'], 0]);
  });
});

describe('members that are stopped some seconds apart', () => {
  const stops = [serviceFault('stop', 5_000)(2), serviceFault('stop', 5_000)(3, 7), event(110, () => {})];

  it('cause no page if the counts show that they handed their data over', async () => {
    const played = await play(4, { ...DEFAULTS, stopsGracefully: true }, stops);
    expect([played.users.lostShare, pagesOf(played), played.state?.incident?.loss]).toEqual([0, [], undefined]);
  });

  it.each<readonly [string, Partial<Script>]>([
    ['the counts show a loss', {}],
    ['there are no counts', { hidesEntryCounts: true }],
    ['new backups take too long for a count', { resyncMs: 600_000 }],
  ])('page if %s', async (_, fleet) => {
    const played = await play(2, { ...DEFAULTS, ...fleet }, stops);
    expect(played.users.lostShare).toBeGreaterThan(0);
    expect(played.state?.incident?.loss?.extent).toBe('some');
  });

  it('page within 3 minutes without a count if they were deregistered first', async () => {
    const halves = deployment('deregistering', { isByHalves: true, drainMs: 20_000 });
    const played = await play(3.6, { ...DEFAULTS, resyncMs: 600_000 }, [halves, event(210, () => {})]);
    expect(played.users.lostShare).toBeGreaterThan(0);
    expect(played.state?.incident?.loss?.extent).toBe('some');
  });
});
