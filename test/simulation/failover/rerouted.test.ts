/** Somebody changes the load balancer during a failover. No group that may have traffic is scaled in, and the failover still ends. */
import { expect, it } from 'vitest';
import { RETAINED_GROUP } from '../../../src/core/model/observed/commands.ts';
import { T0 } from '../../support/core/observations.ts';
import type { Script } from './drive.ts';
import { phasesOf } from './messages.ts';
import { MINUTE_MS, onceIn, ordered, play, rollbackReasons, strike } from './play.ts';

const untilMs = T0 + 25 * MINUTE_MS;

const putBack: Script['happens'] = (world, store) => {
  ordered(world, store);
  onceIn('drain', { world, store }, () => {
    world.balancer.lead({ side: 'blue' }, world.nowMs);
  });
};

it('the old group is retained when the listener is put back after the switch', async () => {
  const played = await play({ untilMs, isBrief: true, happens: putBack });
  expect(played.world.groups.blue.desired).toBe(3);
  expect(played.state).toMatchObject({ failover: null, retained: { side: 'blue' } });
});

it('retire is refused while one tagged rule still forwards to the old group', async () => {
  const played = await play({
    untilMs,
    happens: (world, store) => {
      putBack(world, store);
      world.at(T0 + 22 * MINUTE_MS, () => {
        world.balancer.lead({ side: 'green', isHalf: true }, world.nowMs);
      });
      world.at(T0 + 23 * MINUTE_MS, () => {
        const retire = { id: 'retire', kind: 'replace', instanceId: RETAINED_GROUP } as const;
        store.put('api', { orders: [{ ...retire, by: 'ana', reason: '', atMs: world.nowMs }] });
      });
    },
  });
  expect(played.world.groups.blue.desired).toBe(3);
  expect(played.state.orders.at(-1)).toMatchObject({
    status: 'refused',
    detail: expect.stringContaining('does not route all traffic to the green group'),
  });
});

it('a rollback behind a maintenance page leaves the standby, and the fleet is rebuilt', async () => {
  const played = await play({
    untilMs,
    isBrief: true,
    happens: (world, store) => {
      strike(3, 'dead')(world);
      onceIn('form', { world, store }, () => {
        world.balancer.lead({ side: null }, world.nowMs);
      });
    },
  });
  expect(rollbackReasons(played).at(-1)).toMatch(/green is left as it is: .* not route all traffic/);
  expect(played.world.groups.green.desired).toBe(3);
  expect(phasesOf(played).slice(-3)).toEqual(['replace', 'form', 'settle']);
});
