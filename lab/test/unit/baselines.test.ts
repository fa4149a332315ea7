import { describe, expect, it } from 'vitest';
import { chooseToDetach } from '../../baselines/detach/choose.ts';
import { refusalOf, runOptionsOf } from '../../cli/options.ts';

const inService = (count: number): string[] => Array.from({ length: count }, (_, at) => `i-${at}`);

describe('the function that detaches', () => {
  it.each([
    [3, 1],
    [10, 1],
    [11, 2],
    [40, 4],
  ])('of %i unhealthy instances, detaches %i', (size, taken) => {
    const all = inService(size);
    expect(chooseToDetach({ desired: size, inService: all }, all)).toHaveLength(taken);
  });

  it('detaches only instances that are in service and unhealthy', () => {
    const group = { desired: 3, inService: inService(3) };
    expect(chooseToDetach(group, ['i-9', 'i-2'])).toEqual(['i-2']);
    expect(chooseToDetach(group, [])).toEqual([]);
  });
});

describe('how long a run without Quorate is watched', () => {
  const capS = (name: string, controller: 'off' | 'aws-only', cap?: number): number => {
    const asked = { controller, profile: 'balanced', ssmDelay: 1_500, seed: 1 } as const;
    return runOptionsOf(name, { ...asked, ...(cap === undefined ? {} : { cap }) }, 0).offCapMs / 1_000;
  };

  it('is a minute without a controller, six with AWS, and the given time', () => {
    expect(capS('hung-member', 'off')).toBe(60);
    expect(capS('hung-member', 'aws-only')).toBe(360);
    expect(capS('hung-member', 'aws-only', 20)).toBe(20);
  });

  it("is longer than the incident's heartbeat timeout in scenarios that wait for it", () => {
    expect(capS('the-incident', 'off')).toBeGreaterThan(300);
  });
});

it('--tuned sets a heartbeat timeout of 10 s, unless --heartbeat names another', () => {
  const asked = {
    controller: 'on',
    profile: 'balanced',
    ssmDelay: 1_500,
    seed: 1,
    tuned: true,
  } as const;
  expect(runOptionsOf('long-gc', asked, 0)).toMatchObject({ heartbeatS: 10, isTuned: true });
  expect(runOptionsOf('long-gc', { ...asked, heartbeat: 20 }, 0).heartbeatS).toBe(20);
});

it('a load balancer can check the health of current Hazelcast, but not of 2.6', () => {
  expect(refusalOf('the-incident', 'aws-only-deep')).toMatch(/2\.6 has no health endpoint/);
  expect(refusalOf('the-incident', 'aws-only')).toBeNull();
  expect(refusalOf('hung-member', 'aws-only-deep')).toBeNull();
});
