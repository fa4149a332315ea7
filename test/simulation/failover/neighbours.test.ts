/**
 * A deploy replaces the controller in the middle of any operation, and a rollback restores the first version. Each
 * version resumes from the other's row in every phase, with the same result as a single version.
 */
import { beforeAll, describe, expect, inject, it } from 'vitest';
import { runLoop } from '../../../src/controller/loop.ts';
import type { State } from '../../../src/core/model/state.ts';
import { T0 } from '../../support/core/observations.ts';
import type { Script } from './drive.ts';
import { hasFirstVersion, watchOfFirstVersion, watchOfPreviousVersion } from './first-version.ts';
import { ended } from './messages.ts';
import { asks, MINUTE_MS, onceIn, ordered, play, strike } from './play.ts';

const STORIES: readonly (readonly [string, string, Partial<Script>])[] = [
  ['a lost majority', 'launch form copy switch drain retire', { happens: strike(2, 'hung') }],
  ['a planned move', 'launch form copy switch drain retire', { happens: ordered }],
  [
    'a total loss',
    'restore switch',
    {
      happens: strike(3, 'dead'),
      vault: 'whole',
      policy: { vault: { everyMs: MINUTE_MS, maxAgeMs: 60 * MINUTE_MS } },
    },
  ],
  ['a rebuilding', 'replace form settle', { happens: strike(3, 'dead'), policy: { standby: false } }],
  ['a side that does not answer', 'verify undo', { isMute: true, happens: strike(2, 'hung') }],
  [
    'a way back',
    'copy drain retire',
    {
      happens: (world, store) => {
        ordered(world, store);
        onceIn('drain', { world, store }, () => asks(world, store, 'abort'));
      },
    },
  ],
  [
    'an abort',
    'undo drain',
    {
      happens: (world, store) => {
        ordered(world, store);
        onceIn('switch', { world, store }, () => asks(world, store, 'abort'));
      },
    },
  ],
];

const HANDOVERS = STORIES.flatMap(([name, phases, story]) =>
  phases.split(' ').map((phase) => [name, phase, story] as const),
);

describe.skipIf(!hasFirstVersion)('this version and earlier ones', () => {
  let first: typeof runLoop;
  let previous: typeof runLoop;
  beforeAll(async () => {
    first = await watchOfFirstVersion(inject('scratch'));
    previous = await watchOfPreviousVersion(inject('scratch'));
  });

  /** Runs the story with a version change in each direction: once as a deploy and once as a rollback. */
  const relayed = async (story: Partial<Script>, endsAt: (state: State) => boolean, other = first) => {
    const ends: unknown[] = [];
    for (const watchers of [[other, runLoop] as const, [runLoop, other] as const]) {
      const relay = { watchers, endsAt };
      const played = await play({ untilMs: T0 + 25 * MINUTE_MS, isBrief: true, ...story, relay });
      const { left, serving } = ended(played);
      ends.push({ left, serving, isHandedOver: played.isHandedOver });
    }
    return ends;
  };
  const well = { left: [], serving: 3, isHandedOver: true };

  it.each(HANDOVERS)('complete %s that the other version left in %s', async (_, phase, story) => {
    const ends = await relayed(story, ({ failover }) => failover?.phase === phase);
    expect(ends).toEqual([well, well]);
  });

  it.each([0, 1, 2, 3])('complete an eviction that the other version left after %i steps', async (count) => {
    const isThere = ({ evictions }: State): boolean => (evictions[0]?.rungs.length ?? -1) >= count;
    const story = { happens: strike(1, 'hung') };
    expect(await relayed(story, isThere)).toEqual([well, well]);
    expect(await relayed(story, isThere, previous)).toEqual([well, well]);
  });

  it('complete an eviction that the other version left while it was finishing', async () => {
    const isThere = ({ evictions }: State): boolean => evictions[0]?.isFinishing === true;
    expect(await relayed({ happens: strike(1, 'hung') }, isThere, previous)).toEqual([well, well]);
  });
});
