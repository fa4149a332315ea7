/** Regression stories from the random search, in which the controller did harm or failed to act. */
import { expect, it } from 'vitest';
import { T0 } from '../../support/core/observations.ts';
import { HEALTHY_FLEET as FLEET } from '../world/fleet.ts';
import { playCured, playHealed, playTempted } from '../world/random-stories.ts';

it('a member starts again before the next invocation takes over its eviction', async () => {
  const { flaws } = await playHealed([
    { ...FLEET, nodes: 3, heartbeatMs: 20_000 },
    [
      { at: T0 + 20_137, what: 'die', when: 'settle' },
      { at: T0 + 69_137, what: 'cut', zone: 'b', lastsMs: 50_000 },
      { at: T0 + 132_137, what: 'rolling', bootMs: 20_000 },
    ],
  ]);
  expect(flaws).toEqual([]);
});

it('a host is gone when the next invocation takes over its eviction', async () => {
  const { flaws } = await playCured([
    { ...FLEET, nodes: 3, heartbeatMs: 300_000 },
    { at: T0 + 83_137, what: 'node', node: 0, fault: { kind: 'hostGone' } },
    [{ at: T0 + 95_137, what: 'die', when: 'commit' }],
  ]);
  expect(flaws).toEqual([]);
});

it('a newcomer joins those beyond a zone that is cut off, and only that zone is seen', async () => {
  const { flaws } = await playHealed([
    { ...FLEET, nodes: 7, heartbeatMs: 300_000 },
    [
      { at: T0 + 101_137, what: 'cut', zone: 'b', lastsMs: 25_000 },
      { at: T0 + 117_137, what: 'blind', observer: 'probe-a', lastsMs: 9_000 },
      { at: T0 + 88_137, what: 'node', node: 0, fault: { kind: 'zombie', goodIn10: 0 } },
    ],
  ]);
  expect(flaws).toEqual([]);
});

it('a newcomer beyond a zone that is cut off was reached before, and nobody is now', async () => {
  const { flaws } = await playHealed([
    { ...FLEET, bootMs: 150_000, nodes: 7, heartbeatMs: 20_000 },
    [
      { at: T0 + 112_137, what: 'cut', zone: 'b', lastsMs: 22_000 },
      { at: T0 + 116_137, what: 'blind', observer: 'probe-a', lastsMs: 18_000 },
      { at: T0 + 20_137, what: 'node', node: 0, fault: { kind: 'zombie', goodIn10: 3 } },
    ],
  ]);
  expect(flaws).toEqual([]);
});

it('an unhealthy member is the last one in the partition that may be the cluster', async () => {
  const { flaws } = await playHealed([
    { ...FLEET, bootMs: 150_000, nodes: 3, heartbeatMs: 20_000 },
    [
      { at: T0 + 160_137, what: 'cut', zone: 'b', lastsMs: 71_000 },
      { at: T0 + 203_137, what: 'node', node: 3, fault: { kind: 'zombie', goodIn10: 4 } },
      { at: T0 + 20_137, what: 'cut', zone: 'a', lastsMs: 28_000 },
    ],
  ]);
  expect(flaws).toEqual([]);
});

it('the load balancer never takes back a member that has rebooted', async () => {
  const reboot = { how: 'reboot', downMs: 40_000, bootMs: 8_000 } as const;
  const { flaws } = await playTempted([
    FLEET,
    [
      { at: T0 + 157_137, what: 'service', nodes: [1], ...reboot },
      { at: T0, what: 'answer', act: 'register', as: 'deferred', times: Infinity },
    ],
  ]);
  expect(flaws).toEqual([]);
});

it('Auto Scaling never accepts the termination of a killed member', async () => {
  const { flaws } = await playTempted([
    FLEET,
    [
      { at: T0 + 49_137, what: 'node', node: 1, fault: { kind: 'hang' } },
      { at: T0, what: 'answer', act: 'replace', as: 'deferred', times: Infinity },
    ],
  ]);
  expect(flaws).toEqual([]);
});
