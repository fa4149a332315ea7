/** What an operator is told, and can do, when Quorate cannot act. */
import { describe, expect, it } from 'vitest';
import { shadowScoreOf } from '../../../src/cli/inspect/incidents.ts';
import { StoreUnavailable } from '../../../src/controller/errors.ts';
import { pastIncidentsOf } from '../../../src/core/model/past-remedies.ts';
import { drive, type Played, type Script } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { PRODUCTION } from '../world/fleet.ts';
import { command, FAULTS, paused, processFault, terminating } from './faults.ts';
import { actionsOf, play } from './play.ts';
import { story } from './story.ts';

const { hang, crash } = FAULTS;
const [evict, failover] = [command('evict'), command('failover')];

const fleetWith = (policy: Script['policy'] = {}, more: Partial<Script> = {}): Partial<Script> => ({
  ...PRODUCTION,
  heartbeatMs: 60_000,
  placesByZone: false,
  bootMs: 30_000,
  resyncMs: 3_000,
  failover: 'tell',
  policy: { restart: true, ...policy },
  ...more,
});

const textsOf = ({ messages }: Played, fromS = 0) =>
  messages.filter(({ atMs }) => atMs >= at(fromS)).map(({ subject, text }) => `${subject}\n${text}`);
const firstPageOf = ({ messages }: Played) => messages.find(({ kind }) => kind === 'page')!;
const statusAt = ({ statuses }: Played, atS: number) =>
  statuses.findLast(({ atMs }) => atMs <= at(atS))!.text.replace(/\s+/g, ' ');

describe('the rate limit', () => {
  const ONE_KILL = fleetWith({ fleetKillsMax: 1 });

  it('is announced once it is spent, promises no eviction, and lets the operator evict', async () => {
    const played = await play(4, ONE_KILL, [hang(1), hang(2, 100), evict(130, 2)]);
    expect(textsOf(played).filter((text) => text.includes('the rate limit is spent'))).toHaveLength(1);
    expect(statusAt(played, 99)).toMatch(/not armed rate limit \(I9\).*for 5\d min more/);
    const [notice, page] = textsOf(played, 100);
    expect(notice).toMatch(/will not evict i-2[\s\S]*quorate evict --fleet api i-2/);
    expect(page).toMatch(/^api needs you.*\nYou: .*\n.*evict.*\nIf nobody acts: in 5\d min Quorate would evict i-2/);
    expect(played.state!.orders).toMatchObject([{ status: 'accepted' }]);
    expect(actionsOf(played, 'kill')).toEqual(['kill i-1', 'kill i-2']);
  });

  it('leaves each page a way out when a second member hangs', async () => {
    const { messages } = await play(5.2, ONE_KILL, [hang(2), hang(2, 200), hang(3, 235)]);
    const pages = messages.filter(({ kind }) => kind === 'page').map(({ text }) => text);
    expect(pages.length).toBeGreaterThan(2);
    for (const page of pages) expect(page).toMatch(/quorate (evict|failover) --fleet api/);
  });

  it('is not used up by a command', async () => {
    const played = await play(4, ONE_KILL, [evict(0, 1), hang(2, 100)]);
    expect(actionsOf(played, 'kill')).toEqual(['kill i-1', 'kill i-2']);
    expect(pastIncidentsOf(played.state!)).toHaveLength(1);
  });

  it('of 0 refuses a command, which is not suggested but is on record', async () => {
    const played = await play(1, fleetWith({ fleetKillsMax: 0 }), [hang(2), evict(30, 2)]);
    expect(textsOf(played).join()).not.toMatch(/quorate evict.*--reason/);
    expect(played.state!.actionLog!.entries).toMatchObject([
      { action: 'request', target: 'i-2', result: 'refused', detail: expect.stringContaining('rate limit (I9)') },
    ]);
  });

  it('does not hide that the member is kept', async () => {
    const kept: Trouble = { what: 'kept', at: at(80), nodes: [1], lastsMs: 600_000 };
    const page = firstPageOf(await play(2.5, ONE_KILL, [hang(1), kept, hang(2, 100)]));
    expect(page.subject).toContain('it is kept');
    expect(page.briefing.step?.command).toBe('keep i-2 --end');
  });
});

it('refuses a failover that would do nothing', async () => {
  const played = await play(0.9, fleetWith({}, { nodes: 5 }), [hang(2), hang(3), failover(20)]);
  expect(played.state!.orders).toMatchObject([{ status: 'refused', detail: expect.stringContaining('has quorum') }]);
});

describe('what follows if nobody acts', () => {
  it.each<[string, Partial<Script>, readonly Trouble[], RegExp, string]>([
    ['two of three hang', fleetWith(), [hang(2), hang(3)], /quarantines i-2, i-3.*about 33 %/, 'quarantine'],
    ['the wait is shorter', fleetWith({ lastCopyWaitMs: 40_000 }), [hang(2), hang(3)], /quarantines/, 'quarantine'],
    ['two of five hang', fleetWith({}, { nodes: 5 }), [hang(2), hang(3)], /quarantines i-2, i-3/, 'quarantine'],
    ['a failover is allowed', fleetWith({}, { failover: 'standby' }), [hang(2), hang(3)], /would fail over/, 'scale'],
    [
      'a pause ends',
      fleetWith(),
      [{ ...paused(0, 45), isTimed: true } as Trouble, hang(2)],
      /would evict i-2/,
      'quarantine',
    ],
  ])('is what Quorate then does when %s', async (...[, fleet, troubles, words, action]) => {
    const played = await play(1.3, fleet, troubles);
    const { atMs, text } = firstPageOf(played);
    const [, inS, forecast] = /^If nobody acts: in (\d+) s (.*)/m.exec(text) ?? [];
    expect(forecast).toMatch(words);
    const doneAtMs = played.acts.find(({ act }) => act.kind === action)!.atMs;
    expect(Math.abs(doneAtMs - atMs - 1_000 * Number(inS))).toBeLessThan(3_000);
  });

  it('is nothing in shadow mode, until Hazelcast drops the members', async () => {
    const { text } = firstPageOf(await play(0.7, fleetWith({ mode: 'shadow' }), [hang(2), hang(3)]));
    expect(text).toMatch(/If nobody acts: Quorate takes no action.*Hazelcast drops i-2, i-3.*about 33 %/);
  });

  it('is left out once the operator has started a rebuild', async () => {
    const played = await play(0.7, fleetWith(), [hang(2), hang(3), failover(30)]);
    const texts = textsOf(played, 30).join();
    expect(texts).toContain('rebuilding the cluster in place');
    expect(texts).not.toContain('If nobody acts');
  });
});

describe('a security group that keeps the probers from the member ports', () => {
  const blocked = (nodes?: readonly number[]): Trouble => ({
    what: 'memberPortBlocked',
    at: at(0),
    lastsMs: 60_000,
    ...(nodes && { nodes }),
  });

  it.each([[[0, 1, 2]], [[1, 2]]])('of %j makes Quorate blind, and teaches it no tolerance', async (nodes) => {
    const played = await play(2, fleetWith({}, { failover: 'standby' }), [blocked(nodes)]);
    expect(textsOf(played)[0]).toMatch(/cannot see the cluster[\s\S]*security group/);
    expect(`${textsOf(played).join()}${statusAt(played, 45)}`).not.toMatch(
      /requests are failing|wait or fail|failover/,
    );
    expect(actionsOf(played)).toEqual([]);
    expect(played.state!.silences!.longest).toEqual([]);
  });

  it('of one member teaches no tolerance either, unlike a pause', async () => {
    const pause = processFault({ kind: 'pause', lastsMs: 8_000 })(3, 80);
    const played = await play(2.5, fleetWith(), [blocked([1]), pause]);
    expect(played.state!.silences!.longest).toMatchObject([{ instanceId: 'i-3' }]);
  });
});

it('blames no discovery for a member that starts beside a hung master', async () => {
  const apart: Trouble = { what: 'discovery', at: at(20), lastsMs: 60_000 };
  const { script } = story('', 1.4, fleetWith(), [FAULTS.stall(2), paused(22, 65), hang(1, 22), apart]);
  const texts = textsOf(await drive(script)).join();
  expect(texts).toContain('i-2 started apart from the cluster');
  expect(texts).not.toMatch(/discovery|join settings/);
});

it.each(['crash', 'hang'] as const)('blames discovery for a lone successor, and not the %s before', async (fault) => {
  const apart: Trouble = { what: 'discovery', at: at(), lastsMs: Infinity };
  const { script } = story('', 3, fleetWith({}, { policy: {} }), [FAULTS[fault](2), apart]);
  const texts = textsOf(await drive(script)).join();
  expect(texts).toMatch(/i-4 did not find the cluster.*discovery errors/s);
  expect(texts).not.toContain('may have kept it from joining');
});

it.each([8, 20])('shadow mode counts a member that Auto Scaling takes after %i s, as its message does', async (atS) => {
  const taken = { ...terminating('Terminating')(2, atS), lastsMs: 10_000 };
  const played = await play(2, fleetWith({ mode: 'shadow' }), [hang(2), taken]);
  expect(textsOf(played).join()).toContain('would evict i-2');
  expect(shadowScoreOf([played.state!.incident!], played.truth.nowMs).replaced).toBe(1);
});

it('calls no fleet new while its state table is unavailable', async () => {
  const adapt: Script['adapt'] = (deps, { truth, store }) => {
    const register = store.register.bind(store);
    store.register = async (...given) => {
      if (truth.nowMs > at(80)) throw new StoreUnavailable('timeout');
      return await register(...given);
    };
    return deps;
  };
  const { reports } = await drive(story('', 1.7, fleetWith({}, { adapt, quietFromMs: at(120) }), []).script);
  const reasons = reports.filter(({ atMs }) => atMs > at(0)).map(({ cluster }) => cluster.because);
  expect(reasons).toContain('its stored state is unavailable: timeout');
  expect(reasons).not.toContain('no member has been stable yet');
});

it('calls no member without peers cut off from them', async () => {
  const unread: readonly Trouble[] = [
    { what: 'lossy', observer: 'probe-b', node: 0, as: 'hung', at: at(5), lastsMs: 1e6 },
    { what: 'targetsBlocked', at: at(5), lastsMs: 1e6 },
  ];
  const played = await drive(story('', 0.6, fleetWith({}, { policy: {} }), [crash(2), crash(3), ...unread]).script);
  expect(textsOf(played)).not.toEqual([]);
  expect(textsOf(played).join()).not.toContain('cut off from other members');
});
