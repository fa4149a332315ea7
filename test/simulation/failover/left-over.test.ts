/**
 * Sessions that a rolled-back failover copied do not reach the cluster of the next failover, because the members that
 * hold them are gone.
 */
import { describe, expect, it } from 'vitest';
import type { FailoverPhase } from '../../../src/core/model/stored/failover.ts';
import { T0 } from '../../support/core/observations.ts';
import type { MemoryStore } from '../../support/fakes/memory-store.ts';
import { ended } from './messages.ts';
import { asks, FAULT_MS, MINUTE_MS, onceIn, ordered, play, rollbackReasons } from './play.ts';
import { GOING_MS, type Member, type TwoGroups } from './two-groups.ts';

/** The members of the standby group, in launch order and grouped into batches that were launched together. */
const launchBatchesOf = ({ members }: TwoGroups): readonly (readonly Member[])[] => {
  const green = members.filter(({ side }) => side === 'green');
  return [...new Set(green.map(({ launchedAtMs }) => launchedAtMs))].map((atMs) =>
    green.filter(({ launchedAtMs }) => launchedAtMs === atMs),
  );
};

/** Whether all members of the first batch were gone before any member of the second batch was launched. */
const neverMet = (world: TwoGroups): boolean => {
  const [first = [], second = []] = launchBatchesOf(world);
  const goneAtMs = Math.max(...first.map(({ terminatedAtMs }) => terminatedAtMs));
  return second.every(({ launchedAtMs }) => launchedAtMs >= goneAtMs);
};

it.each<FailoverPhase>(['form', 'level'])(
  'launches no instance until those of a failover that was aborted in %s are gone',
  async (phase) => {
    let isOver = false;
    const { world, ...played } = await play({
      // Session replication catches up only in the second failover.
      happens: (there, store) => {
        ordered(there, store);
        const word = there.word.bind(there);
        there.word = () => {
          const said = word();
          return said === null || isOver ? said : { ...said, lagMs: 60_000 };
        };
        onceIn(phase, { world: there, store }, () => {
          asks(there, store, 'abort');
          const again = (): void => {
            isOver = store.row('api').state?.failover === null;
            if (isOver) asks(there, store, 'move', 'move-2');
            else there.at(there.nowMs + 100, again);
          };
          there.at(there.nowMs + 3_000, again);
        });
      },
    });
    const [first = []] = launchBatchesOf(world);
    const askedAtMs = played.state.orders.find(({ id }) => id === 'move-2')!.atMs;
    expect(askedAtMs).toBeGreaterThan(0);
    expect(first).toHaveLength(3);
    expect(neverMet(world)).toBe(true);
    expect(ended({ world, ...played })).toEqual({ active: 'green', serving: 3, left: [] });
  },
);

it('reports an instance that takes too long to leave', async () => {
  const { world, ...played } = await play({
    policy: { launchDeadlineMs: 10_000 },
    happens: (there, store) => {
      Object.assign(there.groups.green, { min: 3, desired: 3 });
      there.at(FAULT_MS, () => {
        Object.assign(there.groups.green, { min: 0, desired: 0 });
      });
      there.at(FAULT_MS + 1_000, () => {
        asks(there, store, 'move');
      });
    },
  });
  expect(GOING_MS).toBeGreaterThan(10_000);
  expect(rollbackReasons({ world, ...played })).toEqual([
    '0 of 3 instances run after 10 s: i-4 from an earlier failover has not terminated yet',
  ]);
});

it.each([
  ['carried to', 'level', 3],
  ['not carried to', 'form', 0],
] as const)('restores a running standby that was %s to its previous size', async (_name, phase, count) => {
  const { world, state } = await play({
    policy: { lagMaxMs: 0 },
    happens: (there, store) => {
      Object.assign(there.groups.green, { min: 2, desired: 3 });
      ordered(there, store);
      onceIn(phase, { world: there, store }, () => {
        asks(there, store, 'abort');
      });
    },
  });
  expect(state).toMatchObject({ active: 'blue', failover: null });
  expect(world.groups.green).toMatchObject({ min: 2, desired: 3, suspended: [] });
  expect(world.staying('green')).toHaveLength(3);
  const [first = [], second = []] = launchBatchesOf(world);
  expect(first).toHaveLength(3);
  expect(second).toHaveLength(count);
  expect(neverMet(world)).toBe(true);
});

describe('with scale-in protection', () => {
  const onceMoved = (there: TwoGroups, store: MemoryStore, happen: () => void): void => {
    const { state } = store.row('api');
    if (state?.active === 'green' && state.failover === null) happen();
    else there.at(there.nowMs + 500, () => onceMoved(there, store, happen));
  };

  it("the old group's instances are terminated by id", async () => {
    const { world, ...played } = await play({ isProtected: true, happens: ordered });
    expect(ended({ world, ...played })).toEqual({ active: 'green', serving: 3, left: [] });
    expect(world.staying('blue')).toEqual([]);
  });

  it('a group that was left running is emptied before a failover to it', async () => {
    const { world, state } = await play({
      isProtected: true,
      untilMs: T0 + 20 * MINUTE_MS,
      happens: (there, store) => {
        ordered(there, store);
        there.at(FAULT_MS + 1_000, () =>
          onceMoved(there, store, () => {
            // An operator scales the old group out by hand, and later sets its size back to 0. Scale-in protection
            // keeps the instances running.
            there.groups.blue.desired = 3;
            there.at(there.nowMs + MINUTE_MS, () => {
              there.groups.blue.desired = 0;
              asks(there, store, 'move', 'move-2');
            });
          }),
        );
      },
    });
    const blue = world.members.filter(({ side }) => side === 'blue');
    expect(state).toMatchObject({ active: 'blue', failover: null });
    expect(blue).toHaveLength(9);
    expect(world.serving()).toEqual(blue.slice(-3));
  });
});

it('a failover ends once the old instances are gone, although their group waits an hour for a hook', async () => {
  const overAtMs: number[] = [];
  const { state } = await play({
    hasHook: true,
    happens: (there, store) => {
      ordered(there, store);
      onceIn('retire', { world: there, store }, () => {
        const look = (): void => {
          if (store.row('api').state?.failover === null) overAtMs.push(there.nowMs);
          else there.at(there.nowMs + 500, look);
        };
        look();
      });
    },
  });
  expect(state).toMatchObject({ active: 'green', failover: null });
  expect(overAtMs[0]).toBeLessThan(FAULT_MS + 5 * MINUTE_MS);
});
