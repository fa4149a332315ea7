/** A group that is deleted or no longer managed does not keep the other group's processes from being resumed. */
import { expect, it } from 'vitest';
import { ended } from './messages.ts';
import { asks, onceIn, ordered, play } from './play.ts';

it("resumes the new group's processes although the old group is deleted before it is retired", async () => {
  const played = await play({
    happens: (world, store) => {
      ordered(world, store);
      onceIn('drain', { world, store }, () => {
        Object.assign(world, { hides: 'deleted', hidden: 'blue' });
        for (const member of world.staying('blue')) member.terminatedAtMs = world.nowMs;
        Object.assign(world.groups.blue, { min: 0, desired: 0, suspended: [] });
      });
    },
  });
  expect(ended(played)).toEqual({ active: 'green', serving: 3, left: [] });
});

it("resumes the active group's processes although the standby is no longer managed", async () => {
  const { world } = await play({
    happens: (there, store) => {
      ordered(there, store);
      onceIn('copy', { world: there, store }, () => {
        there.disowned = 'green';
        asks(there, store, 'abort');
      });
    },
  });
  expect(world.groups.blue.suspended).toEqual([]);
  expect(world.balancer.routing.preview).toBeNull();
  expect(world.word()?.phase).toBe('ended');
});
