/** Members that may hold a last copy are quarantined, and nothing that Quorate does by itself destroys an entry. */
import { describe, expect, it } from 'vitest';
import { judge } from '../search/findings.ts';
import { ordinaryStory, type Settings } from '../search/stories.ts';
import type { Played } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { FASTEST_CHECK } from '../world/fleet.ts';
import { release } from '../world/quarantine.ts';
import {
  afterAction,
  command,
  event,
  FAULTS,
  failingAction,
  once,
  paused,
  processFault,
  terminating,
  threadFault,
} from './faults.ts';
import { actionsOf, secondOf } from './play.ts';

const { hang, crash, stall } = FAULTS;
const pause = (seconds: number) => processFault({ kind: 'pause', lastsMs: seconds * 1_000 });
const TWO_PAUSE = [pause(150)(2, 1), pause(150)(3, 1)];
const RESTARTS = { policy: { restart: true } } as const;
const ENDING = ['kill', 'stop', 'replace', 'terminate'] as const;

const play = async (minutes: number, fleet: Settings, ...troubles: readonly Trouble[]) => {
  const { script } = ordinaryStory('', { placesByZone: false, ...RESTARTS, ...fleet }, troubles);
  const { played, comparison } = await judge({ ...script, untilMs: at(60 * minutes) });
  expect([played.wrongs, played.breaches]).toEqual([[], []]);
  return Object.assign(played, { comparison });
};
const servingIn = ({ truth }: Played) => truth.staying().filter((node) => truth.isGood(node)).length;
const phasesIn = ({ state }: Played) =>
  (state?.quarantines ?? [])
    .filter(({ phase }) => phase !== 'terminate')
    .map((each) => `${each.instanceId} ${each.phase}`);
const pagesOf = ({ messages }: Played) => messages.filter(({ kind }) => kind === 'page').map(({ subject }) => subject);
const quarantinePageOf = ({ messages }: Played) =>
  messages.find(({ briefing }) => briefing.problem?.section === 'quarantine')?.text;
const onMember = (atS: number, member: number, change: 'resume' | 'end') =>
  event(atS, ({ truth }) => {
    const node = truth.nodes[member - 1]!;
    if (change === 'resume') release(node, truth.nowMs);
    else truth.groups.blue.killFromOutside(node, truth.nowMs);
  });

describe('members that fail together', () => {
  it.each<[string, Settings, readonly Trouble[]]>([
    ['two of three pause', {}, TWO_PAUSE],
    ['two of three pause, with prefer: data', { policy: { restart: true, prefer: 'data' } }, TWO_PAUSE],
    ['two of five pause, and are never dropped', { nodes: 5, heartbeatMs: 300_000 }, TWO_PAUSE],
    ['one is stalled, and one pauses', {}, [stall(2, 1), pause(150)(3, 1)]],
    ['two hang beside ELB health checks', { hasElbChecks: true, healthCheck: FASTEST_CHECK }, [hang(2, 1), hang(3, 1)]],
  ])('are quarantined after their wait, and get successors: %s', async (_, fleet, troubles) => {
    const played = await play(6, fleet, ...troubles);
    expect(phasesIn(played).toSorted()).toEqual(['i-2 held', 'i-3 held']);
    expect(secondOf(played, 'quarantine')).toBeGreaterThan(60);
    expect(secondOf(played, 'enterStandby')).toBeLessThan(80);
    expect([actionsOf(played, ...ENDING), servingIn(played)]).toEqual([[], fleet.nodes ?? 3]);
    expect(played.comparison?.destroysMore).toBe(false);
    expect(pagesOf(played).filter((subject) => subject.includes('are in quarantine; about'))).toHaveLength(1);
    expect(played.messages.at(-1)).toMatchObject({
      kind: 'closing',
      text: expect.stringContaining('still in quarantine'),
    });
  });

  it('are left alone if they return within their wait', async () => {
    const played = await play(3, {}, pause(50)(2, 1), pause(50)(3, 1));
    expect([actionsOf(played, 'quarantine', ...ENDING), played.users.lostShare]).toEqual([[], 0]);
  });

  it('are not quarantined while no member is healthy', async () => {
    const played = await play(3, {}, ...[1, 2, 3].map((member) => pause(100)(member, 1)));
    expect(actionsOf(played, 'quarantine', ...ENDING)).toEqual([]);
  });

  it('get no successor if their hosts cannot quarantine them', async () => {
    const played = await play(3, { cannotQuarantine: true }, hang(2, 1), hang(3, 1));
    expect(actionsOf(played, 'enterStandby', ...ENDING)).toEqual([]);
    expect(pagesOf(played)).toContainEqual(expect.stringContaining('is not confirmed'));
  });

  it('are fenced while their hosts take no commands, and get successors only afterwards', async () => {
    const silent: Trouble = { at: at(0), what: 'agentDown', nodes: [1, 4], lastsMs: 180_000 };
    const played = await play(6, { nodes: 5, heartbeatMs: 300_000 }, silent, hang(2, 1), hang(5, 1));
    expect([...new Set(actionsOf(played, 'fence', ...ENDING))]).toEqual(['fence i-2', 'fence i-5']);
    expect(secondOf(played, 'enterStandby')).toBeGreaterThan(180);
    expect(servingIn(played)).toBe(5);
  });

  it('lose no more than without Quorate if Auto Scaling is terminating one of them', async () => {
    const leaves = { ...terminating('Terminating')(2, 30), lastsMs: 90_000 } as Trouble;
    const fleet = { hasElbChecks: true, healthCheck: FASTEST_CHECK, drainMs: 30_000 };
    const played = await play(4, fleet, processFault({ kind: 'zombie', goodIn10: 0 })(3, 29), leaves);
    expect(played.comparison?.losesMore).toBe(false);
  });

  it('are quarantined by a rebuild, which ends none of them', async () => {
    const played = await play(6, { failover: 'rebuild' }, hang(2, 1), hang(3, 1));
    expect([actionsOf(played, ...ENDING), phasesIn(played).length, servingIn(played)]).toEqual([[], 2, 3]);
  });

  it('page with both choices during a rebuild', async () => {
    const played = await play(3, { failover: 'rebuild' }, ...TWO_PAUSE);
    expect(quarantinePageOf(played)).toMatch(/quorate evict .*quorate release /s);
  });

  it('page with their own share if the survivor stalls while it takes their partitions over', async () => {
    const promoting = afterAction('quarantine', threadFault({ lastsMs: 4_000 })(1, 2));
    const played = await play(4, { failover: 'rebuild' }, ...TWO_PAUSE, promoting);
    expect(quarantinePageOf(played)).toMatch(/expected loss: about 33 %/);
    expect(played.messages.filter(({ text }) => text.includes('every session'))).toEqual([]);
  });

  it('stay in the old group of a failover, and are killed before that is retired', async () => {
    const played = await play(8, { failover: 'standby' }, hang(2, 1), hang(3, 1), command('retire')(300));
    expect(actionsOf(played, 'enterStandby', 'kill', 'scale').slice(-3)).toEqual([
      'kill i-2',
      'kill i-3',
      'scale blue to 0',
    ]);
    expect([actionsOf(played, 'enterStandby'), phasesIn(played)]).toEqual([[], []]);
  });

  it('get no successor in a group that is being retired, although one host answers later', async () => {
    const late: Trouble = { at: at(295), what: 'agentDown', nodes: [2], lastsMs: 15_000 };
    const played = await play(13, { failover: 'standby' }, hang(2, 1), hang(3, 1), late, command('retire')(300));
    expect(actionsOf(played, 'replace', 'scale').slice(0, 2)).toEqual(['scale green to 3', 'scale blue to 0']);
    expect([phasesIn(played), played.state?.retained]).toEqual([[], undefined]);
  });
});

describe('a quarantine', () => {
  it('ends with a kill and a termination after evict', async () => {
    const played = await play(6, { drainMs: 60_000 }, ...TWO_PAUSE, command('evict')(240, 2));
    expect([actionsOf(played, ...ENDING), phasesIn(played)]).toEqual([['kill i-2', 'replace i-2'], ['i-3 held']]);
    expect(servingIn(played)).toBe(3);
  });

  it('is not terminated while its instance drains for Standby, which Auto Scaling would refuse', async () => {
    const played = await play(9, { drainMs: 300_000 }, ...TWO_PAUSE, command('evict')(200, 2));
    expect([actionsOf(played, ...ENDING), phasesIn(played)]).toEqual([['kill i-2', 'replace i-2'], ['i-3 held']]);
    expect(secondOf(played, 'replace')).toBeGreaterThan(300);
  });

  it('ends with a merge and a graceful stop after release, which brings the entries back', async () => {
    const played = await play(10, {}, ...TWO_PAUSE, command('release')(240, 2));
    expect(actionsOf(played, 'release', ...ENDING)).toEqual(['release i-2', 'stop i-2', 'replace i-2']);
    expect([played.users.lostShare, phasesIn(played)]).toEqual([0, ['i-3 held']]);
  });

  it('is not released before the successors serve', async () => {
    const played = await play(2, {}, ...TWO_PAUSE, command('release')(75, 2));
    expect([actionsOf(played, 'release'), played.state?.orders.at(-1)?.status]).toEqual([[], 'refused']);
  });

  it.each<[string, readonly Trouble[]]>([
    ['its host refuses', [...TWO_PAUSE, failingAction('release')]],
    ['its member never merges', [hang(2, 1), hang(3, 1)]],
  ])('begins again if a release fails because %s', async (_, troubles) => {
    const played = await play(16, {}, ...troubles, command('release')(240, 2));
    expect([actionsOf(played, ...ENDING), phasesIn(played).toSorted()]).toEqual([[], ['i-2 held', 'i-3 held']]);
    expect([played.truth.nodes[1]?.quarantine === null, played.state?.orders.at(-1)?.status]).toEqual([
      false,
      'refused',
    ]);
  });

  it.each([
    ['resume', ['i-2 held', 'i-3 held']],
    ['end', ['i-3 held']],
  ] as const)('pages if something else does this to the process: %s', async (change, phases) => {
    const played = await play(10, {}, ...TWO_PAUSE, onMember(300, 2, change));
    expect(pagesOf(played).filter((subject) => subject.includes('the quarantine of i-2 was broken'))).toHaveLength(1);
    expect([phasesIn(played).toSorted(), servingIn(played)]).toEqual([phases, 3]);
  });
});

describe('a quarantine that goes wrong', () => {
  const inPhase = (phase: string, trouble: Trouble) =>
    once(({ state }) => state?.quarantines?.some((each) => each.phase === phase && each.isSetAside) === true, trouble);

  it('is kept if its member recovers while a command is on its way whose answer was lost', async () => {
    const lost = failingAction('quarantine', 'lost');
    const played = await play(3, { ssmMs: [6_000, 6_000] }, pause(62)(2, 1), pause(62)(3, 1), lost);
    expect(played.users.destroyedShare).toBe(0);
    expect(played.truth.nodes.filter((node) => node.quarantine !== null).length).toBe(phasesIn(played).length);
  });

  it.each<[string, number, readonly Trouble[]]>([
    ['Standby is refused', 12, [failingAction('enterStandby')]],
    ['its host takes no renewal', 11, [{ at: at(220), what: 'agentDown', nodes: [1], lastsMs: 900_000 }]],
    ['the termination is refused', 15, [command('evict')(220, 2), failingAction('replace')]],
  ])('pages once if %s', async (_, minutes, troubles) => {
    const played = await play(minutes, {}, ...TWO_PAUSE, ...troubles);
    expect(pagesOf(played).filter((subject) => subject.includes('is stuck'))).toHaveLength(1);
    expect(played.queries.findLast(({ act }) => 'isRenewal' in act)?.atMs).toBeGreaterThan(at(60 * minutes - 70));
  });

  it('does not kill a released member that cannot be stopped', async () => {
    const played = await play(10, {}, ...TWO_PAUSE, command('release')(240, 2), failingAction('stop'));
    expect([actionsOf(played, 'kill', 'replace'), phasesIn(played).toSorted()]).toEqual([[], ['i-2 held', 'i-3 held']]);
  });

  it('removes the instance if the process ends after a failed release', async () => {
    const failed = [command('release')(240, 2), failingAction('release'), inPhase('asked', onMember(0, 2, 'end'))];
    const played = await play(9, {}, ...TWO_PAUSE, ...failed);
    expect([actionsOf(played, 'replace'), phasesIn(played)]).toEqual([['replace i-2'], ['i-3 held']]);
  });
});

describe('a single failure with one backup', () => {
  const SLOW_BACKUPS = { resyncMs: 45_000 };

  it('is quarantined first, and killed once backups are in sync', async () => {
    const played = await play(3, SLOW_BACKUPS, hang(2, 1));
    expect(actionsOf(played, 'quarantine', 'start', 'enterStandby', ...ENDING)).toEqual([
      'quarantine i-2',
      'kill i-2',
      'start i-2',
    ]);
    expect(secondOf(played, 'kill')! - secondOf(played, 'quarantine')!).toBeGreaterThan(45);
    expect([pagesOf(played), servingIn(played)]).toEqual([[], 3]);
  });

  it('does not wait longer for backups because it was stalled', async () => {
    const played = await play(2, {}, stall(2, 1));
    expect(actionsOf(played, 'quarantine', 'start', ...ENDING)).toEqual(['quarantine i-2', 'kill i-2', 'start i-2']);
  });

  it('keeps its entries if another member crashes meanwhile, which is started again', async () => {
    const played = await play(6, SLOW_BACKUPS, pause(15)(2, 1), crash(3, 26));
    expect([played.users.destroyedShare, phasesIn(played)]).toEqual([0, ['i-2 held']]);
    expect([actionsOf(played, 'start', ...ENDING), servingIn(played)]).toEqual([['start i-3'], 3]);
  });

  it.each<[string, Settings, readonly Trouble[]]>([
    ['is lost', {}, [failingAction('quarantine', 'lost')]],
    ['comes late', { ssmReportMs: 9_000 }, []],
  ])("keeps them too if the host's answer %s", async (_, fleet, troubles) => {
    const settings = { ...SLOW_BACKUPS, policy: {}, ...fleet };
    const played = await play(3, settings, pause(15)(2, 1), crash(3, 35), ...troubles);
    expect(actionsOf(played, ...ENDING).filter((each) => each.endsWith('i-2'))).toEqual([]);
    expect(played.users.destroyedShare).toBe(0);
  });

  it('is killed after all if another member only pauses meanwhile', async () => {
    const played = await play(4, SLOW_BACKUPS, hang(2, 1), pause(15)(3, 20));
    expect([actionsOf(played, 'start', ...ENDING), phasesIn(played)]).toEqual([['kill i-2', 'start i-2'], []]);
  });

  it('is started again although SSM throttles its kill', async () => {
    const played = await play(2, {}, hang(2, 1), failingAction('kill', 'deferred', 2));
    expect(actionsOf(played, 'start', ...ENDING)).toEqual(['kill i-2', 'kill i-2', 'kill i-2', 'start i-2']);
  });

  it('is killed at once on a command', async () => {
    const played = await play(2, SLOW_BACKUPS, hang(2, 1), command('evict')(20, 2));
    expect(secondOf(played, 'kill')).toBeLessThan(25);
  });

  it('is killed when a pause ends', async () => {
    const played = await play(4, {}, hang(2, 1), afterAction('quarantine', paused(0, 60)));
    expect([actionsOf(played, 'start', ...ENDING), servingIn(played)]).toEqual([['kill i-2', 'start i-2'], 3]);
  });

  it.each<[string, Settings, readonly string[]]>([
    ['its host cannot quarantine it', { cannotQuarantine: true }, ['quarantine i-2', 'kill i-2']],
    ['there are two backups', { backupCount: 2 }, ['kill i-2']],
    ['the members do not report on backups', { reportsBackups: false }, ['kill i-2']],
    ['the fleet has two members', { nodes: 2 }, ['kill i-2']],
  ])('is killed without waiting for backups if %s', async (_, fleet, actions) => {
    const played = await play(2, { ...SLOW_BACKUPS, ...fleet }, hang(2, 1));
    expect(actionsOf(played, 'quarantine', 'kill')).toEqual(actions);
    expect(secondOf(played, 'kill')).toBeLessThan(20);
  });
});
