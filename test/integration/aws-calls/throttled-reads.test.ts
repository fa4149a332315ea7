/** What the controller sends to AWS after it was throttled. tools/bench/scripts/throttling.ts measures the effect. */
import { DescribeTargetHealthCommand } from '@aws-sdk/client-elastic-load-balancing-v2';
import { expect, it, onTestFinished, vi } from 'vitest';
import { createInventory } from '../../../src/aws/inventory/inventory.ts';
import { InventoryCache } from '../../../src/controller/inventory-cache.ts';
import { observe } from '../../../src/controller/observe.ts';
import type { Deps } from '../../../src/controller/ports.ts';
import { readAgain } from '../../../src/controller/preconditions.ts';
import { INITIAL_STATE, withGroupState } from '../../../src/core/model/state.ts';
import { useWire } from '../../support/aws/use-wire.ts';
import { A, FLEET, goodAnswers, healthXml, KILL } from '../../support/aws/wire-fleet.ts';
import { xmlError } from '../../support/aws/wire-server.ts';
import { stateWith } from '../../support/region/states.ts';

const { clients, wire, answer } = useWire(goodAnswers);
const SUSPECT = withGroupState(INITIAL_STATE, 'blue', { nodes: stateWith(1).sides.green.nodes });

it.each([
  ['throttling', xmlError('Throttling', 'Rate exceeded'), 500],
  ['a server error', xmlError('ServiceUnavailable', 'Try again', 503), 50],
])('limits the backoff after %s', async (_, error, longestMs) => {
  const random = vi.spyOn(Math, 'random').mockReturnValue(1);
  onTestFinished(() => random.mockRestore());
  answer({ DescribeTargetHealth: [error, healthXml({})] });

  const { $metadata } = await clients().retried.balancing.send(
    new DescribeTargetHealthCommand({ TargetGroupArn: 'a' }),
  );

  // This is the delay that the SDK chose, not a measured time.
  expect($metadata).toMatchObject({ attempts: 2, totalRetryDelay: longestMs });
});

it('leaves throttled target health unread for a while, except in a failover or a query, and still checks actions', async () => {
  let nowMs = 1_000_000;
  const clock = { nowMs: () => nowMs, sleep: async () => {} };
  const inventory = createInventory({ fleet: FLEET, clock, clients: clients() });
  const deps = { clock, inventory, move: null, observers: [] } as unknown as Deps;
  const cache = new InventoryCache();
  const context = { fleet: FLEET.name, policy: FLEET.policy, deps, dueAtMs: 0, pause: null, orders: [], cache };
  const sent = (): readonly string[] =>
    wire()
      .calls.splice(0)
      .map(({ action }) => action);
  const targetAfter = async (ms: number, more = {}): Promise<string | undefined> => {
    nowMs += ms;
    cache.acted();
    const seen = (await observe({ ...context, ...more }, SUSPECT)).inventory;
    return seen.ok ? seen.value.instances[0]?.target : seen.error;
  };
  // The SDK's own retry succeeds, so the caller sees no error.
  answer({ DescribeTargetHealth: [xmlError('Throttling', 'Rate exceeded'), healthXml({ [A]: 'unhealthy' })] });
  expect(await targetAfter(0)).toBe('unhealthy');
  answer({ DescribeTargetHealth: healthXml({ [A]: 'unhealthy' }) });
  sent();

  expect(await targetAfter(3_000)).toBe('unread');
  expect(sent()).not.toContain('DescribeTargetHealth');

  expect((await readAgain(context, SUSPECT, [KILL])).sides.blue.ok).toBe(true);
  const checks = sent();
  expect(checks).toEqual(expect.arrayContaining(['DescribeAutoScalingGroups', 'DescribeInstances']));
  expect(checks).not.toContain('DescribeTargetHealth');

  expect(await targetAfter(0, { needs: { move: true, preview: false } })).toBe('unhealthy');
  expect(await targetAfter(0, { isSingleLook: true })).toBe('unhealthy');
  expect(await targetAfter(0)).toBe('unread');
  expect(await targetAfter(9_000)).toBe('unhealthy');
});
