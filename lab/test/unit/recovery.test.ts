import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import type { Stage } from '../../run/stage/stage.ts';
import { watchTruth } from '../../run/stage/truth.ts';
import { isRecovered, type RecoveryWatch } from '../../run/watch-recovery.ts';
import { findScenario } from '../../scenarios/all.ts';

const FAULT_AT_MS = 1_000;

/** A fleet of one member, on which Quorate has not acted. */
const stageWith = (refusedAtMs: number | null, state: string) =>
  ({
    truth: { cluster: () => ['a'], refusedAtMs: () => refusedAtMs },
    balancer: { health: () => [{ state, targetGroupArn: 't' }] },
    routing: { now: () => 'g' },
    region: {
      journal: { find: () => [] },
      usersGo: () => ['t'],
      instances: { all: () => [{ id: 'i', address: 'a' }] },
      scaling: { groups: new Map([['g', { members: new Map([['i', { lifecycle: 'InService' }]]) }]]) },
    },
  }) as unknown as Stage;

it.each([
  ['systemd has restarted the victim', FAULT_AT_MS + 1, 'healthy', true],
  ['the restarted victim fails its health check', FAULT_AT_MS + 1, 'unhealthy', false],
  ['the victim has not exited yet', null, 'healthy', false],
  ['the port was closed only during the first boot', FAULT_AT_MS - 1, 'healthy', false],
])('recovered, when %s', (_, refusedAtMs, state, expected) => {
  const victims = [{ instanceId: 'i', address: 'a' }];
  const watch = { victims, restarts: true, isPassing: false, faultAtMs: FAULT_AT_MS, lastsMs: 0, size: 1 };
  expect(isRecovered(stageWith(refusedAtMs, state), watch as unknown as RecoveryWatch)).toBe(expected);
});

it.each(['metaspace-zombie', 'killed-member', 'total-loss-restart'])(
  '%s ends with a restart, and does not clear by itself, when systemd restarts members',
  (name) => {
    const scenario = findScenario(name, { isRecommended: true });
    expect([scenario?.restarts, scenario?.passes]).toEqual([true, undefined]);
  },
);

it('a closed port is a refusal, and a hung member is not', async () => {
  const address = '127.0.0.1';
  const hung = createServer().listen(0, address);
  await once(hung, 'listening');
  const truth = watchTruth(() => [{ address, group: null }], (hung.address() as AddressInfo).port);
  onTestFinished(() => truth.stop());
  await expect.poll(() => truth.lists().get(address), { timeout: 10_000 }).toBeNull();
  expect(truth.refusedAtMs(address)).toBeNull();
  hung.close().closeAllConnections();
  await expect.poll(() => truth.refusedAtMs(address), { timeout: 10_000 }).not.toBeNull();
});
