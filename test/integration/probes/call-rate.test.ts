/**
 * A failover reads AWS every second, and Elastic Load Balancing throttles per account: a burst of 40 calls, then 10 per
 * second.
 */
import { expect, it } from 'vitest';
import { createFailoverReader } from '../../../src/aws/actions/failover-reader.ts';
import { createInventory } from '../../../src/aws/inventory/inventory.ts';
import { balancerOf } from '../../../src/config/balancer-arn.ts';
import { InventoryCache } from '../../../src/controller/inventory-cache.ts';
import { observe } from '../../../src/controller/observe.ts';
import type { Deps } from '../../../src/controller/ports.ts';
import type { State } from '../../../src/core/model/state.ts';
import { useWire } from '../../support/aws/use-wire.ts';
import { BLUE, GREEN, goodAnswers, SETTINGS } from '../../support/aws/wire-fleet.ts';
import {
  BLUE_GREEN_FLEET,
  blueGreenAnswers,
  groupsXml,
  LISTENER,
  listenersXml,
  rulesXml,
  targetGroupXml,
} from '../../support/aws/wire-standby.ts';
import { stateWith } from '../../support/region/states.ts';

const { clients, wire, answer } = useWire(() => ({ ...goodAnswers(), ...blueGreenAnswers() }));
const BALANCING = /^Describe(Rules|Listeners|Tags|TargetGroups|TargetHealth)$/;
const admin = (arn: string) => arn.replace('targetgroup/', 'targetgroup/admin-');
const INNER = LISTENER.replace('/app/web/', '/app/inner/');

it('30 ticks of a failover use less than half of the API rate limit', async () => {
  answer({
    DescribeAutoScalingGroups: groupsXml([BLUE, admin(BLUE)], [GREEN, admin(GREEN)]),
    DescribeTargetGroups: (input) => {
      const arn = String(input['TargetGroupArns.member.1']);
      const isAdmin = arn.includes('admin-');
      return targetGroupXml(arn, isAdmin ? 9090 : 8080, balancerOf(isAdmin ? INNER : LISTENER));
    },
    DescribeListeners: ({ LoadBalancerArn }) => listenersXml(LoadBalancerArn === balancerOf(INNER) ? INNER : LISTENER),
    DescribeRules: ({ ListenerArn }) => rulesXml({ weights: { [ListenerArn === INNER ? admin(BLUE) : BLUE]: 1 } }),
  });
  let nowMs = 1_000_000;
  const clock = { nowMs: () => nowMs, sleep: async () => {} };
  const parts = { fleet: BLUE_GREEN_FLEET, settings: SETTINGS, clients: clients(), clock };
  const deps = {
    clock,
    inventory: createInventory(parts),
    move: createFailoverReader(parts),
    observers: [],
    actuator: { commandResults: async () => [] },
  } as unknown as Deps;
  const { failover, ...rest } = stateWith(1);
  const state = {
    ...rest,
    evictions: [],
    retirement: null,
    active: 'blue',
    failover: { ...failover, phase: 'verify' },
  } as State;
  const { policy } = BLUE_GREEN_FLEET;
  const cache = new InventoryCache();
  for (let tick = 0; tick < 30; tick += 1) {
    const context = { fleet: 'shop', policy, deps, dueAtMs: nowMs, pause: null, orders: [], cache };
    const { move, inventory } = await observe(context, state);
    expect(inventory.ok && move?.routing.ok).toBe(true);
    nowMs += 1_000;
  }
  const calls = wire().calls.filter(({ action }) => BALANCING.test(action));
  expect(calls.length).toBeLessThan((40 + 30 * 10) / 2);
});
