/** What Quorate says that departures have cost, compared with what they have cost. */
import { describe, expect, it } from 'vitest';
import { judge, lossPagesOf } from '../search/findings.ts';
import { ordinaryStory, type Settings, wideStory } from '../search/stories.ts';
import type { Played } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { FAULTS, processFault, serviceFault, threadFault } from './faults.ts';
import { actionsOf } from './play.ts';

const play = async (minutes: number, fleet: Settings, ...troubles: readonly Trouble[]) => {
  const { script } = ordinaryStory('', { placesByZone: false, ...fleet }, troubles);
  const { played } = await judge({ ...script, untilMs: at(60 * minutes) });
  expect([played.wrongs, played.breaches]).toEqual([[], []]);
  return played;
};
const lostPartitionsOf = ({ users }: Played) => Math.round(271 * (users.lostShares.at(-1)?.share ?? 0));
const twoCrashes = [FAULTS.crash(2, 20), FAULTS.crash(3, 21)];
const pause = (lastsMs: number) => processFault({ kind: 'pause', lastsMs });
const blind = (observer: string, atS: number): Trouble => ({ at: at(atS), what: 'blind', observer, lastsMs: 6_000 });

describe('a loss is measured, and pages once within seconds', () => {
  it.each<[string, Settings, readonly Trouble[]]>([
    ['two of five crash', { nodes: 5 }, twoCrashes],
    ['in shadow mode', { nodes: 5, policy: { mode: 'shadow' } }, twoCrashes],
    ['one prober gets a new sandbox', { nodes: 5 }, [...twoCrashes, blind('probe-a', 17)]],
    ['the cluster drops two of three', { heartbeatMs: 20_000 }, [FAULTS.hang(2, 5), FAULTS.hang(3, 5)]],
    [
      'Quorate has not seen the first of two crashes',
      { resyncMs: 90_000, restartsAlways: true, startAtMs: at(30) },
      [FAULTS.crash(2, 10), FAULTS.crash(3, 50)],
    ],
  ])('if %s', async (_, fleet, troubles) => {
    const played = await play(2, fleet, ...troubles);
    const [page] = lossPagesOf(played);
    expect(page?.text).toContain(`: ${lostPartitionsOf(played)} of 271 partitions were lost, about `);
    expect(page!.atMs - played.users.lostShares.at(-1)!.atMs).toBeLessThan(8_000);
    expect(played.messages.filter(({ briefing }) => briefing.problem?.topic === 'sessions').length).toBeLessThan(2);
    expect(played.reports.at(-1)?.lostPartitions).toBe(lostPartitionsOf(played));
  });
});

it('a loss that comes with the loss of quorum is part of that page', async () => {
  const played = await play(2, {}, ...twoCrashes);
  expect(played.messages.filter(({ kind }) => kind === 'page')).toMatchObject([
    { subject: 'api needs you: quorum lost; about 33 % of the sessions were lost' },
  ]);
});

describe('a loss that is not measured is called an estimate', () => {
  it.each<[string, Settings, readonly Trouble[]]>([
    ['the members have no listeners', { reportsBackups: false }, []],
    ['both probers begin too late', {}, [blind('probe-a', 17), blind('probe-b', 17)]],
  ])('if %s', async (_, fleet, troubles) => {
    const played = await play(2, { nodes: 5, ...fleet }, ...twoCrashes, ...troubles);
    expect(lossPagesOf(played)[0]?.text).toContain('about 10 % of the sessions were lost: an estimate, because');
    expect(played.reports.at(-1)?.lostPartitions).toBeUndefined();
  });
});

it.each<[string, Settings, readonly Trouble[]]>([
  ['one member crashes', {}, [FAULTS.crash(2, 20)]],
  ['two crash beside two backups', { nodes: 5, backupCount: 2 }, twoCrashes],
  [
    'two stop gracefully at once',
    { nodes: 5, stopsGracefully: true },
    [2, 3].map((n) => serviceFault('stop', 5_000)(n, 20)),
  ],
  [
    'a member runs apart, and has lost partitions itself',
    { heartbeatMs: 9_000, policy: { mode: 'shadow' } },
    [pause(15_000)(2, 5)],
  ],
])('no partition is lost if %s', async (_, fleet, troubles) => {
  const played = await play(1, fleet, ...troubles);
  expect([played.reports.at(-1)?.lostPartitions, played.state?.incident?.loss?.percent]).toEqual([0, undefined]);
});

it('no partition is lost if two backups are placed by zone, and a zone leaves together with a second member', async () => {
  const fleet = { nodes: 5, backupCount: 2, placesByZone: true, resyncMs: 45_000, policy: { prefer: 'data' } } as const;
  const played = await play(2, fleet, FAULTS.hang(2, 5), FAULTS.hang(3, 5));
  expect([lossPagesOf(played), played.reports.at(-1)?.lostPartitions]).toEqual([[], 0]);
});

it('an estimate counts the zones of the members whose instances have left the group', async () => {
  const fleet = { backupCount: 2, placesByZone: true, reportsBackups: false } as const;
  const played = await play(2, fleet, FAULTS.hang(2, 5), FAULTS.hang(3, 5));
  expect([lossPagesOf(played), played.users.loggedOutShare]).toEqual([[], 0]);
});

it('a loss that a second backup would cover gets a notification while the backup count is unknown', async () => {
  const restart = serviceFault('restart', 0);
  const played = await play(2, { backupCount: 2, hidesBackupCount: true }, restart(2, 30), restart(3, 30));
  const message = played.messages.find(({ briefing }) => briefing.data?.ifOneBackup);
  expect(lossPagesOf(played)).toEqual([]);
  expect(message).toMatchObject({
    kind: 'notice',
    text: expect.stringContaining('unless the maps have a second backup'),
  });
});

it('the closing message says that the members have merged back', async () => {
  const fleet = { nodes: 5, heartbeatMs: 9_000, policy: { mode: 'shadow' } } as const;
  const played = await play(3, fleet, pause(30_000)(2, 5), pause(30_000)(3, 5));
  expect(played.messages.at(-1)).toMatchObject({ kind: 'closing', text: expect.stringContaining('has merged back') });
});

describe('two members that the cluster has dropped', () => {
  // Among 18 members, the second shares a partition with every other but one.
  const [SPARE, SHARING] = [13, 3];
  const fleet = { nodes: 18, heartbeatMs: 9_000, policy: { prefer: 'data' } } as const;
  const hangs = (other: number) => [FAULTS.hang(2, 70), FAULTS.hang(other, 70)];

  it.each<[string, boolean, Settings, number]>([
    ['no partition was lost', true, {}, SPARE],
    ['that is so, but the copies are unconfirmed', false, { hidesEntryCounts: true }, SPARE],
    ['a partition was lost', false, {}, SHARING],
  ])('are evicted without a wait if %s: %s', async (_, isEvicted, more, other) => {
    const played = await play(2, { ...fleet, ...more }, ...hangs(other));
    expect(lostPartitionsOf(played) > 0).toBe(other === SHARING);
    expect(actionsOf(played, 'kill').length).toBe(isEvicted ? 2 : 0);
  });
});

it.each(
  [
    wideStory(
      'events that the probers forget between rare ticks leave the loss unmeasured',
      {
        nodes: 19,
        bootMs: 30_000,
        resyncMs: 2_000,
        isRestOff: true,
        ticksRarely: true,
        heartbeatMs: 58_837,
        seed: 181_887_967,
      },
      [FAULTS.stall(8, 44), FAULTS.stall(9, 48), { at: at(56), what: 'routingError', lastsMs: 300_000 }],
    ),
    wideStory(
      'a member that wakes with its old list reports no loss for the cluster',
      { heartbeatMs: 10_045, resyncMs: 45_000, policy: { prefer: 'data', restart: true }, seed: 317_643_364 },
      [pause(11_398)(1, 240)],
    ),
    wideStory(
      'a harmless departure that is noticed last does not hide a total loss',
      {
        nodes: 2,
        bootMs: 30_000,
        heartbeatMs: 21_468,
        restartsAlways: true,
        isUnitDisabled: true,
        policy: { prefer: 'data' },
        profile: 'fast',
        seed: 1_017_638_632,
      },
      [
        { at: at(72), what: 'patching', everyMs: 240_000 },
        { at: at(105), what: 'service', nodes: [1], how: 'unclearStop', downMs: 40_000, bootMs: 30_000 },
      ],
    ),
    wideStory(
      'the closing message states a loss that was found as the incident ended',
      {
        nodes: 7,
        hasElbChecks: true,
        backupCount: 2,
        healthCheck: { intervalMs: 5_000, healthyCount: 2, unhealthyCount: 2 },
        isRestOff: true,
        policy: { prefer: 'data' },
        placesByZone: true,
        zones: 2,
        startAtMs: at(90),
        repairsAfterMs: 30_000,
        heartbeatMs: 57_674,
        mergeMs: 50_000,
        ticksRarely: true,
        seed: 591_735_251,
      },
      [
        threadFault({ on: 'all', isPartial: true, staggerMs: 40_000, lastsMs: 60_000 })(9, 35),
        { at: at(197), what: 'rolling', bootMs: 20_000 },
      ],
    ),
  ].map(({ name, script }) => [name, script] as const),
)('%s', async (_, script) => {
  expect((await judge(script)).played.breaches).toEqual([]);
});
