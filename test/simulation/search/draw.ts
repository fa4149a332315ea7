/** Draws the stories of a search. The seed and a story's number determine it, whichever thread plays it. */

import { createHash } from 'node:crypto';
import fc from 'fast-check';
import type { Trouble } from '../world/faults.ts';
import { at } from '../world/faults.ts';
import { SET_UP } from '../world/fleet.ts';
import { is, seconds } from '../world/random-faults.ts';
import { curableFailure } from './draw-curable.ts';
import { aimed, longPauses, ordinaryFault, wideFaults, zoneVanishes } from './draw-faults.ts';
import { mediumSize, ordinaryFleet, wideFleet } from './draw-fleets.ts';
import { ordinaryLife } from './draw-life.ts';
import type { RandomStory, Settings } from './stories.ts';

/**
 * The faults of an ordinary story name different members, and only the original ones, so that they strike the same
 * members in the twin.
 */
const memberFaults: fc.Arbitrary<RandomStory> = ordinaryFleet.chain((fleet) => {
  const members = fc.shuffledSubarray([...Array(fleet.nodes).keys()], { minLength: 2, maxLength: 2 });
  const afterMs = fc.oneof(seconds(30), seconds(180));
  return fc
    .tuple(ordinaryFault, ordinaryFault, is(1, 2), members, seconds(30), afterMs)
    .map(([first, second, count, [one, other], startMs, ms]) => {
      const troubles = [aimed(first, at() + startMs, one!), aimed(second, at() + startMs + ms, other!)];
      return { kind: 'ordinary', fleet, troubles: troubles.slice(0, count) };
    });
});

const zoneFault: fc.Arbitrary<RandomStory> = fc
  .tuple(ordinaryFleet, zoneVanishes(mediumSize))
  .map(([fleet, { troubles, needs }]) => ({ kind: 'ordinary', fleet: { ...fleet, ...needs }, troubles }));

const ordinary = fc.oneof({ weight: 9, arbitrary: memberFaults }, { weight: 1, arbitrary: zoneFault });

const wide: fc.Arbitrary<RandomStory> = fc
  .tuple(wideFleet, wideFaults)
  .map(([fleet, { troubles, needs }]) => ({ kind: 'wide', fleet: { ...fleet, ...needs }, troubles }));

const seedOf = (...names: readonly (number | string)[]): number =>
  createHash('sha256').update(names.join(' ')).digest().readUInt32BE() >>> 1;

/** The copy gives every object the usual prototype, which fast-check leaves out now and then. */
const sample = <T>(arbitrary: fc.Arbitrary<T>, seed: number): T =>
  structuredClone(fc.sample(arbitrary, { seed, numRuns: 1, unbiased: true })[0]!);

const inOrder = (troubles: readonly Trouble[]): readonly Trouble[] => troubles.toSorted((a, b) => a.at - b.at);

/**
 * Stories with an even number are ordinary. In every fifth story, the faults meet a fleet that has ordinary life too.
 * About one fleet in four has two zones, one story in 12 has long pauses as its faults, and one ordinary story in 20 has
 * unreadable members.
 */
export const drawStory = (searchSeed: number, number: number): RandomStory => {
  const seed = seedOf(searchSeed, number);
  const { kind, fleet: drawn, troubles: faults } = sample(number % 2 === 0 ? ordinary : wide, seed);
  const fleet = { ...drawn, ...hazelcastTimes(drawn, seed) };
  const troubles = seedOf(seed, 'pauses') % 12 === 0 ? sample(longPauses, seedOf(seed, 'long')) : faults;
  const zones = seedOf(seed, 'zones') % 4 === 0 && !needsThreeZones(troubles) && { zones: 2 as const };
  const story = withMajorityRestart({ kind, fleet: { ...fleet, ...zones, seed }, troubles: inOrder(troubles) }, seed);
  const life = number % 5 === 4 ? sample(ordinaryLife, seedOf(seed, 'life')) : [];
  const isUnreadable = kind === 'ordinary' && seedOf(seed, 'unreadable') % 20 === 0;
  return { ...story, troubles: inOrder([...story.troubles, ...life, ...(isUnreadable ? [UNREADABLE] : [])]) };
};

/**
 * Real members are dropped within a heartbeat of their timeout: after 55 to 65 s with the default. Their masters look for
 * each other every 120 s, and a merge has ended within 180 s.
 */
const hazelcastTimes = ({ heartbeatMs = 60_000 }: Settings, seed: number): Settings => {
  const spreadMs = Math.round(Math.min(5_000, heartbeatMs / 12));
  return {
    heartbeatMs: heartbeatMs - spreadMs + (seedOf(seed, 'drop') % (2 * spreadMs + 1)),
    mergeMs: 12_000 + 1_000 * (seedOf(seed, 'merge') % 169),
  };
};

/** The members close the probers' connections during the other faults, and go on serving their users. */
const UNREADABLE: Trouble = { at: at(), what: 'membersUnreadable', side: 'blue', lastsMs: 300_000 };

/** The faults of a zone's hosts are aimed at every third member. */
const needsThreeZones = (troubles: readonly Trouble[]): boolean =>
  troubles.some((each) => each.what === 'cut' && each.zone === 'c') ||
  troubles.filter((each) => each.what === 'node' && ['hostGone', 'offline'].includes(each.fault.kind)).length > 1;

/**
 * Two settings would be faults: a unit that stays down after a reboot, and ELB health checks during a deployment in
 * place, with which Auto Scaling terminates every server that the deployment takes out of service.
 */
export const drawWithoutFaults = (searchSeed: number, number: number, setUp?: SetUp): RandomStory => {
  const seed = seedOf(searchSeed, number, 'life');
  const [{ isUnitDisabled: _, ...drawn }, life, stopsGracefully] = sample(
    fc.tuple(ordinaryFleet, ordinaryLife, fc.boolean()),
    seed,
  );
  const checks = life.some(({ what }) => what === 'deployment') && { hasElbChecks: false };
  const fleet = { ...drawn, ...checks, stopsGracefully, seed, ...(setUp && SET_UPS[setUp]) };
  return { kind: 'faultless', fleet, troubles: inOrder(life) };
};

export const drawCurable = (searchSeed: number, number: number, setUp?: SetUp): RandomStory => {
  const seed = seedOf(searchSeed, number, 'curable');
  const story = sample(curableFailure, seed);
  return { ...story, fleet: { ...story.fleet, seed, ...(setUp && SET_UPS[setUp]) } };
};

export const SET_UPS = {
  /** docs/tuning.md. */
  recommended: { ...SET_UP, placesByZone: true, stopsGracefully: true, hasElbChecks: false, isUnitDisabled: false },
  /** Hazelcast's defaults, with the policy that `init` writes. */
  defaults: {
    backupCount: 1,
    heartbeatMs: 60_000,
    placesByZone: false,
    stopsGracefully: false,
    isRestOff: true,
    profile: 'balanced',
    policy: { restart: true },
  },
} as const satisfies Record<string, Settings>;

export type SetUp = keyof typeof SET_UPS;

/** An ordinary story with this set-up. The other settings stay as drawn, and every set-up meets the same faults. */
export const drawWithSetUp = (searchSeed: number, number: number, setUp: SetUp): RandomStory => {
  const story = drawStory(searchSeed, 2 * number);
  return { ...story, fleet: { ...story.fleet, ...SET_UPS[setUp] } };
};

/**
 * Turns `restartMajority` on in two of three fleets that allow it. In one of the two, the second fault follows the first
 * within seconds, which is when the setting matters.
 */
const withMajorityRestart = (story: RandomStory, seed: number): RandomStory => {
  const { profile, policy } = story.fleet;
  const isAllowed = (profile === 'fast' || policy?.restart === true) && policy?.prefer !== 'data';
  if (!isAllowed || seed % 3 === 0) return story;
  const fleet = { ...story.fleet, policy: { ...policy, restartMajority: true as const } };
  const [first, second, ...later] = story.troubles;
  if (seed % 3 === 1 || first === undefined || second === undefined) return { ...story, fleet };
  return {
    ...story,
    fleet,
    troubles: [first, { ...second, at: Math.min(second.at, first.at + (seed % 4_000)) }, ...later],
  };
};
