/**
 * Tests a network partition that only looks like a loss of quorum. One prober's zone is cut off, and the other prober
 * times out or reaches only an unhealthy member.
 */
import { expect, it } from 'vitest';
import type { Fallible } from '../../../src/core/model/observed/fallible.ts';
import type { Inventory } from '../../../src/core/model/observed/inventory.ts';
import * as w from '../../support/core/observations.ts';
import type { Round } from '../../support/members/evaluated.ts';
import { FAULT_MS, MINUTE_MS, play } from './play.ts';
import type { TwoGroups } from './two-groups.ts';

const HERE = w.idOf(1);

/**
 * Isolates the zone that holds the first member and the second prober. The load balancer's health checks also run from
 * that zone.
 */
const cutOff = (world: TwoGroups, isBlind: boolean): void => {
  const round = world.round.bind(world);
  const inventory = world.inventory.bind(world);
  world.round = (observer, ids): Round => {
    const seen = round(observer, ids);
    if (!('sights' in seen)) return seen;
    if (observer === 'probe-a') {
      const beyond = ids.map((id) => [id, id === w.idOf(3) ? w.zombie : w.vanished]);
      return isBlind ? { observer, failed: 'timed out' } : { ...seen, sights: Object.fromEntries(beyond) };
    }
    const sights = Object.entries(seen.sights).map(([id, sight]) => [id, id === HERE ? sight : w.vanished]);
    const crossings = ids.filter((id) => id !== HERE).map((to) => ({ via: HERE, to, answer: 'silent' as const }));
    return { ...seen, sights: Object.fromEntries(sights), crossings };
  };
  world.inventory = (side): Fallible<Inventory> => {
    const read = inventory(side);
    if (!read.ok) return read;
    const instances = read.value.instances.map((each) =>
      each.instanceId === HERE ? each : { ...each, target: 'unhealthy' as const },
    );
    return { ok: true, value: { ...read.value, instances } };
  };
};

it.each([
  { standby: true, isBlind: true },
  { standby: false, isBlind: true },
  { standby: true, isBlind: false },
  { standby: false, isBlind: false },
])('harms no member (%o)', async ({ standby, isBlind }) => {
  const { world, reports } = await play({
    untilMs: FAULT_MS + 5 * MINUTE_MS,
    policy: { failover: 'act', standby },
    happens: (there) => there.at(FAULT_MS, () => cutOff(there, isBlind)),
  });
  expect(world.acts).toEqual([]);
  expect(reports.at(-1)?.sentence).toMatch(/only one prober reaches the healthy members, all in .,/);
});
