import { describe, expect, it } from 'vitest';
import type { LifecycleState } from '../../aws/autoscaling/group.ts';
import { readUserData, writeUserData } from '../../hosts/user-data.ts';
import { flipsOf } from '../../measure/flips.ts';
import { createDepartures } from '../../run/stage/departures.ts';
import { type FailoverStage, leftovers } from '../../scenarios/standby.ts';
import { createBackOff } from '../../traffic/clients/back-off.ts';
import type { Call } from '../../traffic/clients/call.ts';

const call = (servedBy: string | null, startMs: number, durationMs = 10): Call => ({
  startMs,
  durationMs,
  user: 1,
  kind: 'read',
  result: 200,
  failed: false,
  servedBy,
});
const sideOf = (address: string): string | null => ({ b1: 'blue', b2: 'blue', g1: 'green' })[address] ?? null;

describe('the number of traffic switches', () => {
  it('is zero while one group serves users, whichever member responds', () => {
    expect(flipsOf([call('b1', 0), call('b2', 20), call(null, 40), call('b1', 60)], sideOf)).toBe(0);
    expect(flipsOf([], sideOf)).toBe(0);
  });

  it('is one for a switch, even with requests in flight', () => {
    const calls = [call('b1', 0), call('b2', 10, 50), call('g1', 20), call('b1', 25), call('g1', 70)];
    expect(flipsOf(calls, sideOf)).toBe(1);
  });

  it('counts every change for users who alternate', () => {
    const calls = ['b1', 'g1', 'b1', 'g1'].map((server, at) => call(server, at * 20));
    expect(flipsOf(calls, sideOf)).toBe(3);
  });

  it('ignores failed requests', () => {
    expect(flipsOf([call('b1', 0), { ...call('g1', 20), failed: true }], sideOf)).toBe(0);
  });
});

describe('who left the lists', () => {
  const GROUPS = new Map([
    ['a', 'blue'],
    ['b', 'blue'],
    ['c', 'blue'],
  ]);
  const started = () => {
    let nowMs = 0;
    const departures = createDepartures(() => nowMs);
    const whole = ['a', 'b', 'c'];
    departures.note(new Map(whole.map((each) => [each, whole])), GROUPS);
    return {
      departures,
      note: (atMs: number, lists: Record<string, readonly string[] | null>, groups = GROUPS) => {
        nowMs = atMs;
        departures.note(new Map(Object.entries(lists)), groups);
      },
    };
  };

  it('is a member that another member of its group no longer lists, from then on', () => {
    const { departures, note } = started();
    note(10, { a: ['a', 'b'], b: ['a', 'b'], c: null });
    note(20, { a: ['a', 'b'], b: ['a', 'b'], c: null });
    expect([departures.of('a'), departures.of('c'), departures.of('x')]).toEqual([null, 10, null]);
  });

  it('is not the last remaining member, nor one that the other group never listed', () => {
    const { departures, note } = started();
    note(10, { a: ['a'], b: null, c: null });
    const both = new Map([...GROUPS, ['g', 'green']]);
    note(20, { a: ['a'], b: null, c: null, g: ['g'] }, both);
    expect(departures.of('a')).toBeNull();
    expect(departures.of('b')).toBe(10);
  });

  it('is every host that is off, once any member answers', () => {
    const { departures, note } = started();
    note(10, {}, new Map());
    expect(departures.of('a')).toBeNull();
    note(20, { g: ['g'] }, new Map([['g', 'green']]));
    expect(departures.of('a')).toBe(20);
  });

  it('is not a member that comes back', () => {
    const { departures, note } = started();
    note(10, { a: ['a', 'b'], b: ['a', 'b'], c: null });
    note(20, { a: ['a', 'b', 'c'], b: ['a', 'b', 'c'], c: ['a', 'b', 'c'] });
    expect(departures.of('c')).toBeNull();
  });
});

describe('a client that is logged out', () => {
  it('backs off longer each time, never retries at once, and resets after a success', () => {
    const least = createBackOff(() => 0);
    const rests = Array.from({ length: 6 }, () => least.nextMs());
    expect(rests).toEqual([500, 1_000, 2_000, 4_000, 5_000, 5_000]);
    least.end();
    expect(least.nextMs()).toBe(500);
    expect(createBackOff(() => 1).nextMs()).toBe(1_000);
  });
});

describe('user data', () => {
  it('has one variable per line', () => {
    const variables = { CLUSTER_NAME: 'api-green', BOOT_DELAY_MS: '80000', EMPTY: '' };
    expect(readUserData(writeUserData(variables))).toEqual(variables);
    expect(readUserData('')).toEqual({});
    expect(() => readUserData('#!/bin/bash')).toThrow('#!/bin/bash is no variable');
  });
});

describe('what a failover leaves behind', () => {
  const group = (
    name: string,
    size: number,
    suspended: readonly string[] = [],
    lifecycle: LifecycleState = 'InService',
  ) => ({
    name,
    desired: lifecycle === 'InService' ? size : 0,
    min: lifecycle === 'InService' ? size : 0,
    targetGroupArns: new Set([`${name}-targets`]),
    members: new Map(Array.from({ length: size }, (_, at) => [`i-${at}`, { lifecycle }])),
    suspended: new Map(suspended.map((process) => [process, 'somebody'])),
  });
  const sides = (
    groups: readonly ReturnType<typeof group>[],
    users: string | null,
    header: { name: string; value: string } | null = null,
    leads = users,
  ): FailoverStage => ({
    region: {
      rules: () => [{ priority: 1, header, forward: [{ targetGroupArn: `${leads}-targets`, weight: 1 }] }],
      scaling: { groups: new Map(groups.map((each) => [each.name, each])) },
    },
    routing: { now: () => users },
  });

  it('is nothing when one group has the traffic, and the other is empty or draining', () => {
    const draining = [group('api-servers', 3, [], 'Terminating'), group('api-green', 3)];
    expect(leftovers(sides(draining, 'api-green'))).toEqual([]);
    expect(leftovers(sides([group('api-servers', 3)], 'api-servers'))).toEqual([]);
    const both = [group('api-servers', 0), group('api-green', 3)];
    expect(leftovers(sides(both, 'api-green'))).toEqual([]);
  });

  it('is anything that still runs, is suspended, or routes traffic', () => {
    const both = [group('api-servers', 3, ['AZRebalance']), group('api-green', 3)];
    expect(leftovers(sides(both, 'api-green', { name: 'x-quorate-preview', value: 'api' }, 'api-servers'))).toEqual([
      'api-servers still has 3, and wants 3',
      'api-servers: AZRebalance still suspended',
      'the rule for verifying is still there',
      'a rule still leads to api-servers',
    ]);
    expect(leftovers(sides(both, null))).toContain('users are sent to more than one side, or to none');
  });
});

it('detects the departure of two isolated members that still list each other', () => {
  const all = ['a', 'b', 'c', 'd', 'e'];
  const left = all.slice(0, 3);
  const groups = new Map(all.map((address) => [address, 'blue']));
  const departures = createDepartures(() => 7);
  departures.note(new Map(all.map((address) => [address, all])), groups);
  departures.note(new Map(all.map((each) => [each, left.includes(each) ? left : all])), groups);
  expect(all.map((each) => departures.of(each))).toEqual([null, null, null, 7, 7]);
});
