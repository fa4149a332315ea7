/** The seeded sequence of the scenario `long-life`. */
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { optionsFor, readLabOptions, runOptionsOf } from '../../cli/options.ts';
import { aim } from '../../run/series/aim.ts';
import { type Draw, drawsFrom } from '../../run/series/draws.ts';
import { packageOf } from '../../scenarios/all.ts';
import { longLife } from '../../scenarios/long-life.ts';
import { fleetsFor } from '../../setup/packages.ts';

const { deck = [] } = longLife;
const SIZE = 3;
const SEEDS = Array.from({ length: 50 }, (_, seed) => seed);

const drawn = (seed: number, rounds = 1): readonly Draw[] => {
  const draws = drawsFrom(deck, SIZE, seed);
  return Array.from({ length: rounds * deck.length }, () => draws.next().value ?? expect.unreachable());
};

const namesOf = (draws: readonly Pick<Draw, 'card'>[]): readonly string[] => draws.map(({ card }) => card.fault.name);

it('a seed always gives the same faults and victims, and other seeds give other orders', () => {
  expect(drawn(7, 2)).toEqual(drawn(7, 2));
  expect(new Set(SEEDS.map((seed) => namesOf(drawn(seed)).join())).size).toBe(SEEDS.length);
});

it('each fault is played once before any is played again', () => {
  const all = deck.map(({ fault }) => fault.name).toSorted();
  for (const seed of SEEDS) {
    const names = namesOf(drawn(seed, 2));
    expect([names.slice(0, deck.length).toSorted(), names.slice(deck.length).toSorted()]).toEqual([all, all]);
  }
});

it.each([
  ['master', [0]],
  ['member', [1, 2]],
  [undefined, [0, 1, 2]],
])('a card with the role %s strikes the places %j', (role, places) => {
  const draws = SEEDS.flatMap((seed) => drawn(seed)).filter(({ card }) => card.role === role);
  expect(new Set(draws.map(({ place }) => place))).toEqual(new Set(places));
});

const aimAtLast = (name: string, past: { restarted?: string[]; crashed?: string[]; hasStalled?: boolean }) => {
  const card = deck.find(({ fault }) => fault.name === name) ?? expect.unreachable();
  return aim({ card, place: 2 }, { members: ['a', 'b', 'c'], restarted: [], crashed: [], hasStalled: false, ...past });
};

it('a member that Quorate has restarted before must be replaced, unless a majority hangs', () => {
  expect(aimAtLast('hung-member', { restarted: ['a'] })?.fault.restarts).toBe(true);
  expect(aimAtLast('hung-member', { restarted: ['c'] })?.fault.restarts).toBeUndefined();
  expect(aimAtLast('majority-hang', { restarted: ['c'] })).toMatchObject({
    victims: ['c', 'a'],
    fault: { restarts: true },
  });
});

it('only a crash passes over the members that have crashed recently', () => {
  expect(aimAtLast('hung-member', { crashed: ['c'] })?.victims).toEqual(['c']);
  expect(aimAtLast('killed-member', { crashed: ['c'] })?.victims).toEqual(['a']);
  expect(aimAtLast('killed-member', { crashed: ['a', 'b', 'c'] })).toBeNull();
});

it('only a stall is passed over soon after another', () => {
  expect(aimAtLast('stuck-member', {})?.victims).toEqual(['c']);
  expect(aimAtLast('stuck-member', { hasStalled: true })).toBeNull();
  expect(aimAtLast('hung-member', { hasStalled: true })?.victims).toEqual(['c']);
});

it.each([
  [[], 1_200_000],
  [['--cap', '90'], 90_000],
])('with the options %j, the series lasts %i ms on the recommended set-up', (args, offCapMs) => {
  const options = optionsFor('long-life', readLabOptions(['long-life', ...args]));
  expect(runOptionsOf('long-life', options, 0)).toMatchObject({ offCapMs, isRecommended: true, profile: 'fast' });
});

it('the fleets file differs from the recommended one only in its rate limits', async () => {
  const fleetsOf = async (name: string) => parse(await fleetsFor({ profile: 'fast', ...packageOf(name) }));
  const expected = await fleetsOf('hung-member');
  expected.fleets.api.policy = { fleetKillsMax: 1_000 };
  expect(await fleetsOf('long-life')).toEqual(expected);
});
