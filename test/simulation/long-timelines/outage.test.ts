/**
 * Tests outages and session losses that no diagnosis explains. Quorate reports them from the duration of the outage and
 * from membership changes. The tests run the whole controller loop.
 */
import { describe, expect, it } from 'vitest';
import type { UnservedData } from '../../../src/core/model/observed/probes.ts';
import { describeData } from '../../../src/text/impact.ts';
import {
  HEALTHY_THREE,
  hung,
  inSync,
  instance,
  killed,
  NO_ANSWER,
  OK_HEALTH,
  round,
  type Scene,
  works,
} from '../../support/core/observations.ts';
import type { FakeFleet } from '../../support/fakes/fleet.ts';
import { type appliesActions, HUNG, heals, messagesFor, messagesIn, reportsOf } from '../../support/messages.ts';

type MemberResponses = Scene['sights'][number];

const changeSceneTo =
  (scene: Scene) =>
  (fleet: FakeFleet): void => {
    fleet.scene = scene;
  };
const atS = (entries: readonly (readonly [number, Scene])[]) =>
  Object.fromEntries(entries.map(([s, scene]) => [s / 60, changeSceneTo(scene)]));
const cluster = (responsesOf: (...all: number[]) => MemberResponses, ...all: number[]): Scene => ({
  sights: Object.fromEntries(all.map((n) => [n, responsesOf(...all)])),
});
const withUnserved = (scene: Scene, unserved: UnservedData): Scene => ({
  ...scene,
  more: {
    rounds: ['probe-a', 'probe-b'].map((name) => ({ ...round(name, scene.sights), unserved })),
  },
});

describe('the outage clock', () => {
  it('adds up pauses that each stay below the tolerance, and closes only after the last', async () => {
    const waves = Array.from({ length: 10 }, (_, n) => 35 + 15 * n);
    const later = atS([
      [26, HEALTHY_THREE],
      ...waves.flatMap((s) => [[s, HUNG] as const, [s + 6, HEALTHY_THREE] as const]),
    ]);
    const messages = await messagesFor({ scene: HUNG, later, minutes: 5 });

    expect(messages.map(({ moment }) => moment)).toEqual(['begun', 'person', 'over']);
    expect(messages[0]?.afterMs).toBeLessThan(40_000);
    expect(messages[1]?.text).toMatch(/^Users: about 55 % of requests fail or hang, on and off/);
  });

  it('keeps running after an eviction when split-brain protection makes the remaining members refuse reads', async () => {
    const refused = { share: 1, cause: 'refused', names: ['sessions'] } as const;
    const two = { sights: { 1: works(1, 2), 2: works(1, 2), 3: killed } };
    const onAct: typeof appliesActions = (fleet) => (act) => {
      if (act.kind === 'kill') fleet.scene = withUnserved(two, refused);
    };
    const messages = await messagesFor({ scene: HUNG, onAct, minutes: 2 });

    expect(messages.map(({ moment }) => moment)).toEqual(['begun', 'person']);
    expect(messages[1]?.afterMs).toBeLessThan(40_000);
    expect(messages[1]?.text).toContain('Why: the cluster refuses reads of sessions');
    expect(messages[1]?.text).not.toContain('nothing to do');
  });

  it('runs for a hung member of a cluster that was never readable', async () => {
    const garbage = { answer: 'wrong', cause: 'status', detail: '404', tookMs: 1 } as const;
    const unread: MemberResponses = { ...works(), health: garbage, view: garbage };
    const all = { 1: unread, 2: unread, 3: unread };
    const reports = await reportsOf({
      scene: { sights: { ...all, 3: hung } },
      later: { 0: changeSceneTo({ sights: all }) },
      minutes: 2,
    });
    const messages = messagesIn(reports);

    expect(reports.flatMap(({ cluster: { core } }) => core)).toEqual([]);
    expect(messages.map(({ moment }) => moment)).toEqual(['begun', 'person']);
    expect(messages[0]?.afterMs).toBeLessThan(17_000);
    expect(messages[1]?.text).toMatch(/^Users: about 55 % of requests fail or hang/);
  });

  it('pages once for members that stall one after the other, and never claims that users are served', async () => {
    const stalled: MemberResponses = {
      ...works(1, 2, 3),
      health: OK_HEALTH,
      canary: { answer: 'silent', partition: 7, forMs: 6_000 },
      application: NO_ANSWER,
    };
    const upTo = (last: number): Scene => ({
      sights: Object.fromEntries([1, 2, 3].map((n) => [n, n <= last ? stalled : works(1, 2, 3)])),
    });
    const later = atS([
      [22, upTo(2)],
      [24, upTo(3)],
    ]);
    const messages = await messagesFor({ scene: upTo(1), later, minutes: 3 });

    expect(messages.filter(({ moment }) => moment === 'person')).toHaveLength(1);
    expect(messages.map(({ text }) => text).join()).not.toContain('are served');
  });

  it('pages again for a new outage in the same incident', async () => {
    const failing = cluster((...all) => ({ ...works(...all), application: NO_ANSWER }), 1, 2, 3);
    const short = { ...cluster(works, 1, 2), inventory: { desired: 3 } };
    const later = atS([
      [60, short],
      [150, { ...short, sights: { 1: failing.sights[1]!, 2: failing.sights[2]! } }],
    ]);
    const messages = await messagesFor({ scene: failing, later, minutes: 4 });

    expect(messages.filter(({ moment }) => moment === 'person')).toHaveLength(2);
  });
});

it('a terminated member that stays listed for seconds is fenced without a message, if its departure was announced', async () => {
  const peers = { 1: works(1, 2, 3), 2: works(1, 2, 3) };
  const leaving = instance(3, { lifecycle: 'Terminating', target: 'draining' });
  const ghost = withUnserved(
    { sights: peers, inventory: { desired: 3, departed: ['i-3'] } },
    { share: 0.33, cause: 'outsideOwner', names: ['10.0.0.3'] },
  );
  const reports = await reportsOf({
    scene: {
      ...HEALTHY_THREE,
      instances: [instance(1), instance(2), leaving],
      inventory: { desired: 3 },
    },
    later: atS([[80, ghost]]),
    onAct: (fleet) => (act) => {
      if (act.kind === 'fence') fleet.scene = cluster(works, 1, 2);
    },
    minutes: 2,
  });

  expect(reports.some(({ inFlight }) => inFlight?.condition === 'Ghost')).toBe(true);
  expect(reports.map(({ sentence }) => sentence).join()).not.toContain('outside the group');
  expect(messagesIn(reports)).toEqual([]);
});

describe('members that leave', () => {
  const FIVE = [1, 2, 3, 4, 5];
  const without = (responsesOf: typeof works, ...gone: number[]): Scene => {
    const left = FIVE.filter((n) => !gone.includes(n));
    return {
      ...cluster(responsesOf, ...left),
      instances: FIVE.map((n) => instance(n, gone.includes(n) ? { lifecycle: 'Terminating', target: 'draining' } : {})),
      inventory: { desired: left.length },
    };
  };
  const outOfSync = (...all: number[]): MemberResponses => ({
    ...works(...all),
    safe: { answer: 'ok', value: false, tookMs: 1 },
  });
  const scaleIn = (responsesOf: typeof works, apartS: number) =>
    reportsOf({
      scene: cluster(inSync, ...FIVE),
      later: atS([
        [60, apartS === 0 ? without(responsesOf, 4, 5) : without(responsesOf, 5)],
        [60.1 + apartS, without(responsesOf, 4, 5)],
      ]),
      minutes: 3,
    });

  it.each([
    ['together', inSync, 0],
    ['while backups are known to be out of sync', outOfSync, 30],
  ])('%s page with the estimated share', async (_, responsesOf, apartS) => {
    const [page] = messagesIn(await scaleIn(responsesOf, apartS));

    expect(page?.subject).toBe('api needs you: some sessions were probably lost');
    expect(page?.text).toContain('about 10 % with one backup, because 2 of 5 members left');
  });

  it('one after the other with backups in sync lose nothing', async () => {
    const reports = await scaleIn(inSync, 30);

    expect(messagesIn(reports)).toEqual([]);
    expect(reports.map(({ sentence }) => sentence).join()).not.toContain('not checked');
  });

  it('one after the other with unreadable backups are recorded as not checked, without a message', async () => {
    const reports = await scaleIn(works, 30);

    expect(messagesIn(reports)).toEqual([]);
    expect(reports.at(-1)?.sentence).toContain('data not checked: 2 members have left');
  });
});

it('"no loss" is reported only when it is known', async () => {
  const messages = await messagesFor({ scene: HUNG, later: { 1: heals }, policy: { mode: 'shadow' } });

  expect(messages.at(-1)?.text).toContain('Data: no session loss expected');
  expect(describeData({})).toContain('not recorded');
  expect(describeData({ data: 'unchecked' })).toContain('not checked');
});
