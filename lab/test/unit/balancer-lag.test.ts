import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { BalancerSpec } from '../../run/interfaces.ts';
import { afterCheck, UNCHECKED } from '../../traffic/balancer/health.ts';
import { createLag } from '../../traffic/balancer/lag.ts';

const LAG_MS = 5_000;
const healthCheck = {
  port: null,
  path: '/',
  intervalMs: 1,
  timeoutMs: 1,
  healthyThreshold: 2,
  unhealthyThreshold: 2,
};

const specOf = (draining: readonly string[], ids: readonly string[] = ['a', 'b']): BalancerSpec => ({
  rules: [],
  targetGroups: [
    {
      arn: 'g',
      targets: ids.map((instanceId) => ({ instanceId, address: instanceId, port: 80 })),
      draining,
      healthCheck,
      stickinessMs: null,
    },
  ],
});

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it('gives each deregistered target its own lag', () => {
  const onLagOver = vi.fn();
  const lag = createLag(LAG_MS, onLagOver);
  lag.note(specOf([]));
  lag.note(specOf(['a']));
  vi.advanceTimersByTime(3_000);
  const both = specOf(['a', 'b']);
  lag.note(both);
  expect(lag.asKnown(both)).toEqual(specOf([]));
  vi.advanceTimersByTime(2_000);
  expect(lag.asKnown(both)).toEqual(specOf(['a']));
  vi.advanceTimersByTime(3_000);
  expect(lag.asKnown(both)).toEqual(both);
  expect(onLagOver).toHaveBeenCalledTimes(2);
});

it('delays no other change', () => {
  const lag = createLag(LAG_MS, () => {});
  lag.note(specOf([]));
  const rules = [{ priority: null, header: null, forward: [] }];
  const changed = { ...specOf(['a'], ['a', 'c']), rules };
  expect(lag.note(changed)).toEqual([]);
  expect(lag.asKnown(changed)).toEqual({ ...specOf([], ['a', 'c']), rules });
});

it('names a target that is registered again, and starts its next lag anew', () => {
  const lag = createLag(LAG_MS, () => {});
  lag.note(specOf([]));
  lag.note(specOf(['a']));
  vi.advanceTimersByTime(4_000);
  expect(lag.note(specOf([]))).toEqual(['g a a:80']);
  lag.note(specOf(['a']));
  vi.advanceTimersByTime(4_000);
  expect(lag.asKnown(specOf(['a']))).toEqual(specOf([]));
});

it('changes nothing without a lag', () => {
  const lag = createLag(0, () => {});
  lag.note(specOf([]));
  lag.note(specOf(['a']));
  expect(lag.asKnown(specOf(['a']))).toEqual(specOf(['a']));
});

it('holds a returned target back until it is healthy or unhealthy', () => {
  const failedOnce = afterCheck({ ...UNCHECKED, isHeldBack: true }, 'Target.Timeout', healthCheck);
  expect(failedOnce.isHeldBack).toBe(true);
  expect(afterCheck(failedOnce, 'pass', healthCheck).isHeldBack).toBeUndefined();
  expect(afterCheck(failedOnce, 'Target.Timeout', healthCheck).isHeldBack).toBeUndefined();
});
