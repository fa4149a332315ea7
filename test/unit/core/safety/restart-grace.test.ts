/**
 * I15: an instance whose member process is gone keeps its startup grace period while its host reports nothing. The
 * stories in test/simulation/timelines/safety/restart-grace.test.ts test what the reports of hosts change.
 */
import { describe, expect, it } from 'vitest';
import { decide } from '../../../support/core/timeline.ts';

const policy = { startupGraceMs: 60_000 };

describe('a member whose process is gone', () => {
  it('is killed when its grace period ends, and causes no block until then', () => {
    const { kill, steps } = decide({ nodes: { 3: { 1: 'down' } }, policy, untilS: 70 });
    expect(kill).toBe('61 kill i-3');
    expect(steps.filter(({ plan }) => plan.kind === 'hold')).toEqual([]);
  });

  it('has its grace while its host reboots', () => {
    const { acts } = decide({ nodes: { 3: { 1: 'off', 30: 'down', 50: 'healthy' } }, policy, untilS: 70 });
    expect(acts.filter((each) => !each.includes('register'))).toEqual([]);
  });

  it.each([
    ['AWS reports its hardware as failed', { impairments: [{ kind: 'systemStatus', code: 'impaired', atMs: null }] }],
    ['its instance is stopped', { ec2State: 'stopped' }],
  ] as const)('has none when %s', (_, change) => {
    const instance = (s: number, n: number) => (n === 3 && s >= 1 ? change : {});
    expect(decide({ nodes: { 3: { 1: 'off' } }, instance, policy, untilS: 15 }).kill).toBe('11 kill i-3');
  });
});
