/**
 * Tests the probe for unserved data with fake timers. test/e2e/hazelcast/unserved.test.ts runs it against real members.
 */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { UnservedData } from '../../../src/core/model/observed/probes.ts';
import type { MemberConnection } from '../../../src/prober/client/connection.ts';
import type { Service } from '../../../src/prober/client/messages.ts';
import { createPool } from '../../../src/prober/client/pool.ts';
import type { ProbeResponses } from '../../../src/prober/evaluate/responses.ts';
import { createUnserved, type ProbedGroup } from '../../../src/prober/unserved/unserved.ts';
import * as w from '../../support/core/observations.ts';
import { fleetAt } from '../../support/members/members.ts';
import { ThreadedMember } from '../../support/members/threaded-member.ts';

const PARTITIONS = 40;
const TICK_MS = 2_500;
const NEVER = new Promise<never>(() => {});

const healthy = (clusterSize: number): ProbeResponses => ({
  ...w.works(),
  health: {
    answer: 'ok',
    value: { nodeState: 'ACTIVE', clusterState: 'ACTIVE', clusterSize },
    tookMs: 1,
  },
  canary: { answer: 'ok', partition: 0, tookMs: 1 },
});

interface Read {
  readonly via: string;
  readonly owner: string;
  readonly partition: number;
}

/**
 * Builds a cluster in which partitions are assigned round-robin and each member's uuid is its host name. Only `a` and
 * `b` are in the Auto Scaling group.
 */
const clusterOf = (hosts: readonly string[]) => {
  const owners = new Map(Array.from({ length: PARTITIONS }, (_, n) => [n, hosts[n % hosts.length] ?? '']));
  const cluster = {
    listed: hosts,
    sights: { 'i-a': healthy(hosts.length), 'i-b': healthy(hosts.length) },
    known: {} as NonNullable<ProbedGroup['known']>,
    serviceOf: (_read: Read): Service | Promise<Service> => 'served',
    reads: [] as Read[],
  };
  const open = async (place: string): Promise<MemberConnection> => {
    const [via = ''] = place.split(':');
    return {
      ...((await new ThreadedMember().open()) as MemberConnection),
      uuid: via,
      layout: () => ({
        members: cluster.listed.map((uuid) => ({ uuid, address: `[${uuid}]:5701` })),
        owners,
        partitionCount: PARTITIONS,
      }),
      serviceOf: async (_map, partition) => {
        const read = { via, partition, owner: owners.get(partition) ?? '' };
        cluster.reads.push(read);
        return await cluster.serviceOf(read);
      },
    };
  };
  const lines = createPool(open, () => performance.now());
  const ask = createUnserved(lines, { cluster: 'dev', map: 'canary' }, fleetAt(5701));
  const nodes = ['a', 'b'].map((address) => ({ instanceId: `i-${address}`, address }));
  const rounds = async (count: number): Promise<readonly (UnservedData | undefined)[]> => {
    const results: (UnservedData | undefined)[] = [];
    while (results.length < count) {
      const result = ask({ nodes, sights: cluster.sights, known: cluster.known });
      await vi.advanceTimersByTimeAsync(TICK_MS);
      results.push(await result);
    }
    return results;
  };
  return Object.assign(cluster, { rounds });
};

const silent =
  (...hosts: readonly string[]) =>
  ({ owner }: Read): Service | Promise<Service> =>
    hosts.includes(owner) ? NEVER : 'served';

const OF_X = { cause: 'outsideOwner', share: 0.25, names: ['x'] };

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

describe('the probe for unserved data', () => {
  it('costs one read a round where the group owns all partitions', async () => {
    const cluster = clusterOf(['a', 'b']);
    expect(await cluster.rounds(3)).toEqual([undefined, undefined, undefined]);
    expect(cluster.reads).toHaveLength(3);
  });

  it("rotates at most eight reads a round through all the outsiders' partitions", async () => {
    const cluster = clusterOf(['a', 'b', ...'s t u v w x y z'.split(' ')]);
    await cluster.rounds(10);
    expect(cluster.reads.length).toBeLessThanOrEqual(80);
    const outside = cluster.reads.filter(({ owner }) => owner > 'b');
    expect(new Set(outside.map(({ partition }) => partition)).size).toBe(32);
  });

  it('reports a silent outsider in every round from the second on, and queues one read a partition', async () => {
    const cluster = clusterOf(['a', 'b', 'x', 'y']);
    cluster.serviceOf = silent('x');
    const [first, ...later] = await cluster.rounds(20);
    expect(first).toBeUndefined();
    expect(later).toEqual(later.map(() => OF_X));
    expect(cluster.reads.filter(({ owner }) => owner === 'x')).toHaveLength(10);
  });

  it('adds up the shares of silent and of lost owners', async () => {
    const cluster = clusterOf(['a', 'b', 'x', 'y', 'z']);
    cluster.listed = ['a', 'b', 'x'];
    cluster.serviceOf = (read) => (read.owner > 'x' ? 'unreachable' : silent('x')(read));
    expect((await cluster.rounds(2))[1]).toEqual({
      cause: 'noOwner',
      share: expect.closeTo(0.6),
      names: [],
    });
  });

  it('keeps its result when the member that it asks hangs, and ends it with the first served read', async () => {
    const cluster = clusterOf(['a', 'b', 'x', 'y']);
    cluster.serviceOf = silent('x');
    await cluster.rounds(2);
    cluster.sights['i-a'] = w.hung;
    expect(await cluster.rounds(1)).toEqual([OF_X]);
    cluster.serviceOf = silent();
    expect(await cluster.rounds(1)).toEqual([undefined]);
  });

  it('does not blame an outsider for the silence of the member that it asked', async () => {
    const cluster = clusterOf(['a', 'b', 'x', 'y']);
    cluster.serviceOf = async () => await NEVER;
    await cluster.rounds(1);
    cluster.sights['i-a'] = {
      ...healthy(4),
      canary: { answer: 'silent', partition: 0, forMs: 900 },
    };
    expect(await cluster.rounds(1)).toEqual([undefined]);
    expect(cluster.reads.at(-1)?.via).toBe('b');
  });

  it('leaves a silent member that is listed by a host name to its own finding', async () => {
    const cluster = clusterOf(['a', 'b.internal']);
    cluster.serviceOf = silent('b.internal');
    cluster.sights['i-b'] = w.hung;
    const answered = { health: true, view: true };
    cluster.known = { 'i-b': { answered, hasWorked: true, processMs: null, listedAs: 'b.internal' } };
    expect(await cluster.rounds(2)).toEqual([undefined, undefined]);
  });

  it('does not take the refusal of a member that has not joined for that of the cluster', async () => {
    const cluster = clusterOf(['a', 'b', 'x']);
    cluster.sights['i-a'] = healthy(1);
    cluster.serviceOf = ({ via }) => (via === 'a' ? 'refused' : 'served');
    expect(await cluster.rounds(2)).toEqual([undefined, undefined]);
  });

  it.each([
    ['refused', { cause: 'refused', share: 1, names: ['default'] }],
    ['unknown', undefined],
  ] as const)('does not call an outsider silent whose reads end as %s', async (service, result) => {
    const cluster = clusterOf(['a', 'b', 'x']);
    cluster.serviceOf = () => service;
    expect(await cluster.rounds(3)).toEqual([undefined, result, result]);
  });
});
