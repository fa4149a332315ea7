/**
 * Tests faults that only resemble a lost cluster while automatic failover is on (`failover: act`). The whole controller
 * loop runs against a simulated Auto Scaling and load balancer.
 */
import { describe, expect, it } from 'vitest';
import { RETAINED_GROUP } from '../../../src/core/model/observed/commands.ts';
import { T0 } from '../../support/core/observations.ts';
import type { MemoryStore } from '../../support/fakes/memory-store.ts';
import type { Played, Script } from './drive.ts';
import { asks, FAULT_MS, MINUTE_MS, onceIn, ordered, play, strike } from './play.ts';
import type { Member, TwoGroups } from './two-groups.ts';

const NO_STANDBY = { standby: false, sessions: false };

const playFor = async (minutes: number, script: Partial<Script>): Promise<Played> =>
  await play({ untilMs: T0 + minutes * MINUTE_MS, isBrief: false, ...script });

/** Members of the original cluster that were killed or terminated, by Quorate or by Auto Scaling. */
const destroyed = ({ world }: Played, size = 3): readonly number[] =>
  world.members
    .filter(({ n, process, terminatedAtMs }) => n <= size && (process === 'dead' || terminatedAtMs < Infinity))
    .map(({ n }) => n);

const timesOf = ({ world }: Played, kind: string): readonly number[] =>
  world.acts.filter(({ act }) => act.kind === kind).map(({ atMs }) => atMs - FAULT_MS);

const becomes = (world: TwoGroups, afterS: number, process: Member['process'], ...ns: number[]): void =>
  world.at(FAULT_MS + afterS * 1_000, () => {
    for (const member of world.members) if (ns.includes(member.n)) member.process = process;
  });

const retires = (world: TwoGroups, store: MemoryStore): void => {
  const order = {
    id: 'retire',
    kind: 'replace',
    instanceId: RETAINED_GROUP,
    by: 'ana',
    reason: 'done',
    atMs: world.nowMs,
  } as const;
  store.put('api', { orders: [order] });
};

describe('15 minutes under health checks of type ELB', () => {
  const databaseDown = (world: TwoGroups): void =>
    world.at(FAULT_MS, () => {
      world.isDatabaseDown = true;
    });

  it.each([
    ['a stall of all members', strike(3, 'stalled')],
    ['a database that is down', databaseDown],
  ])('of %s cost no member, and operators are paged and reminded', async (_, happens) => {
    const played = await playFor(17, { happens, isCheckedByBalancer: true, policy: NO_STANDBY });

    expect(destroyed(played)).toEqual([]);
    expect(played.reports.every(({ failover }) => failover === null)).toBe(true);
    expect(timesOf(played, 'unsuspend')).toEqual([]);
    // Each `suspend` schedules an automatic resume of the health checks 10 min later. Quorate repeats the action every
    // 4 min to postpone that resume.
    expect(timesOf(played, 'suspend')).toHaveLength(5);
    const moments = played.reports.flatMap(({ message }) => message?.moment ?? []);
    expect(moments).toEqual(expect.arrayContaining(['person', 'reminder']));
  });

  it('of a stall cost no member while Quorate is paused', async () => {
    const happens: Script['happens'] = (world, store) => {
      strike(3, 'stalled')(world);
      const pause = { by: 'ana', reason: 'looks', atMs: FAULT_MS, untilMs: null };
      world.at(FAULT_MS + 30_000, () => store.put('api', { pause }));
    };
    const played = await playFor(7, { happens, isCheckedByBalancer: true, policy: NO_STANDBY });
    expect(timesOf(played, 'suspend')).toHaveLength(2);
  });
});

describe('a stalled cluster with a standby', () => {
  it('is left alone when the stall ends within 5 min', async () => {
    const happens = (world: TwoGroups): void => {
      strike(3, 'stalled')(world);
      becomes(world, 60, 'good', 1, 2, 3);
    };
    const played = await playFor(7, { happens });
    expect(played.world.acts).toEqual([]);
    expect(played.reports.at(-1)?.cluster.condition).toBe('Quorate');
    expect(played.reports.map(({ sentence }) => sentence).join()).toContain('all members respond and all are waiting');
  });

  it.each([2, 3])('of %i members fails over after 5 min, and the old group runs until it is retired', async (count) => {
    const seen: unknown[] = [];
    const happens: Script['happens'] = (world, store) => {
      strike(count, 'stalled')(world);
      world.at(T0 + 10 * MINUTE_MS, () => {
        const { failover, retained } = store.row('api').state!;
        seen.push(failover, retained?.side, world.staying('blue').length, [...world.groups.blue.suspended].sort());
        retires(world, store);
      });
    };
    const played = await playFor(12, { happens, unreachable: 40, isCheckedByBalancer: true });

    expect(timesOf(played, 'scale')[0]).toBeGreaterThanOrEqual(5 * MINUTE_MS);
    expect(timesOf(played, 'kill')).toEqual([]);
    expect(seen).toEqual([null, 'blue', 3, ['AZRebalance', 'HealthCheck', 'ReplaceUnhealthy']]);
    expect(played.world.serving().map(({ side }) => side)).toEqual(['green', 'green', 'green']);
    expect(played.world.groups.blue).toMatchObject({ desired: 0, suspended: [] });
    expect(played.state.retained).toBeUndefined();
    expect(played.state.orders).toMatchObject([{ id: 'retire', status: 'done' }]);
  });

  it('is not rebuilt when the standby fails verification', async () => {
    const played = await playFor(11, { happens: strike(3, 'stalled'), isMute: true });
    expect(played.reports.some(({ failover }) => failover?.phase === 'undo')).toBe(true);
    expect([destroyed(played), played.state.failover]).toEqual([[], null]);
  });
});

describe('a failover that ends under health checks of type ELB hands no member to Auto Scaling', () => {
  it.each<[string, (world: TwoGroups) => void]>([
    ['stalls', (world) => becomes(world, 0, 'stalled', 1, 2, 3)],
    ['loses its database', (world) => Object.assign(world, { isDatabaseDown: true })],
  ])('when it is rolled back, and the old group %s meanwhile', async (_, fault) => {
    const happens: Script['happens'] = (world, store) => {
      ordered(world, store);
      world.at(FAULT_MS + 5_000, () => fault(world));
    };
    const played = await playFor(9, { happens, isCheckedByBalancer: true, isMute: true });
    expect([destroyed(played), played.state.failover]).toEqual([[], null]);
  });

  it('when the new group stalls while the old one is retired', async () => {
    const happens: Script['happens'] = (world, store) => {
      ordered(world, store);
      onceIn('retire', { world, store }, () => becomes(world, 0, 'stalled', 4, 5, 6));
    };
    expect(destroyed(await playFor(4, { happens, isCheckedByBalancer: true }), 6)).toEqual([1, 2, 3]);
  });
});

it('an abort whose move back fails retains the stalled group', async () => {
  const happens: Script['happens'] = (world, store) => {
    strike(3, 'stalled')(world);
    onceIn('drain', { world, store }, () => asks(world, store, 'abort'));
  };
  const played = await playFor(8, {
    happens,
    unreachable: 40,
    isCheckedByBalancer: true,
    policy: { stallFailoverMs: 20_000 },
  });
  expect([destroyed(played), played.state.retained?.side, played.state.failover]).toEqual([[], 'blue', null]);
});

describe('the retained group', () => {
  const policy = { stallFailoverMs: 20_000 };
  const retainedAnd = async (then: Script['happens']): Promise<Played> =>
    await playFor(6, {
      policy,
      unreachable: 40,
      happens: (world, store) => {
        strike(2, 'stalled')(world);
        world.at(T0 + 4 * MINUTE_MS, () => then(world, store));
      },
    });

  it('does not keep the new group from being protected', async () => {
    const played = await retainedAnd((world) => becomes(world, 0, 'hung', 4));
    expect(played.world.members.filter(({ process }) => process === 'dead').map(({ n }) => n)).toEqual([4]);
  });

  it('is no standby, however the new group fails', async () => {
    const played = await retainedAnd((world) => becomes(world, 0, 'dead', 4, 5, 6));
    expect(destroyed(played)).toEqual([]);
    expect(played.world.balancer.routing.side).toBe('green');
  });

  it('is forgotten when an operator scales it to zero', async () => {
    const played = await retainedAnd((world) => Object.assign(world.groups.blue, { min: 0, desired: 0 }));
    expect([played.state.retained, played.world.groups.blue.suspended]).toEqual([undefined, []]);
  });

  it('cannot be retired when there is none', async () => {
    const played = await playFor(1, {
      happens: (world, store) => world.at(FAULT_MS, () => retires(world, store)),
    });
    expect(played.state.orders).toMatchObject([{ status: 'refused' }]);
    expect(played.world.acts).toEqual([]);
  });
});

it("an operator's failover rebuilds a stalled cluster", async () => {
  const happens: Script['happens'] = (world, store) => {
    strike(3, 'stalled')(world);
    world.at(FAULT_MS + 30_000, () => asks(world, store, 'failover'));
  };
  const played = await play({ happens, policy: NO_STANDBY });
  expect(destroyed(played)).toEqual([1, 2, 3]);
  expect(played.reports.find(({ failover }) => failover)?.failover?.expected).toContain('every session');
});

it('a rebuild replaces the members that hang, and spares the one that is stalled', async () => {
  const happens = (world: TwoGroups): void => {
    becomes(world, 0, 'hung', 1, 2);
    becomes(world, 0, 'stalled', 3);
  };
  expect(destroyed(await playFor(3, { happens, policy: NO_STANDBY }))).toEqual([1, 2]);
});

describe('hosts that reboot', () => {
  const reboots =
    (...ns: number[]) =>
    (world: TwoGroups): void => {
      becomes(world, 0, 'starting', ...ns);
      becomes(world, 3, 'rebooting', ...ns);
      becomes(world, 60, 'starting', ...ns);
      becomes(world, 120, 'good', ...ns);
    };

  it.each([
    ['two of three, with a standby', [2, 3], {}],
    ['two of three', [2, 3], NO_STANDBY],
    ['all, with a standby', [1, 2, 3], {}],
    ['all', [1, 2, 3], NO_STANDBY],
  ])('get their startup grace: %s', async (_, ns, policy) => {
    const played = await playFor(4, { happens: reboots(...ns), policy, isCheckedByBalancer: true });
    expect(destroyed(played)).toEqual([]);
    expect(played.reports.every(({ failover }) => failover === null)).toBe(true);
  });

  it('get it too when their ports were never seen closed', async () => {
    const happens = (world: TwoGroups): void => {
      becomes(world, 0, 'rebooting', 1, 2, 3);
      becomes(world, 90, 'good', 1, 2, 3);
    };
    expect(destroyed(await playFor(3, { happens, policy: NO_STANDBY }))).toEqual([]);
  });

  it('are not given up because the last member pauses for 2 s', async () => {
    const happens = (world: TwoGroups): void => {
      becomes(world, 0, 'rebooting', 2, 3);
      becomes(world, 50, 'hung', 1);
      becomes(world, 52, 'good', 1);
      becomes(world, 90, 'good', 2, 3);
    };
    expect((await playFor(3, { happens })).reports.every(({ failover }) => failover === null)).toBe(true);
  });

  it('are replaced when they do not come back within it', async () => {
    const played = await playFor(8, { happens: strike(3, 'rebooting'), policy: NO_STANDBY });
    expect(destroyed(played)).toEqual([1, 2, 3]);
    expect(timesOf(played, 'replace')[0]).toBeGreaterThanOrEqual(5 * MINUTE_MS);
  });
});

describe('a fleet of two in which one member restarts', () => {
  const pausesFor = async (seconds: number): Promise<Played> =>
    await playFor(3, {
      size: 2,
      policy: NO_STANDBY,
      happens: (world) => {
        // The load balancer reports every registered target as healthy. Only Quorate's own deregistration could
        // therefore be mistaken for independent confirmation of a fault.
        world.balancer.isBlind = true;
        becomes(world, 0, 'starting', 2);
        becomes(world, 40, 'hung', 1);
        becomes(world, 40 + seconds, 'good', 1);
        becomes(world, 100, 'good', 2);
      },
    });

  it.each([2, 40])('is not rebuilt when the other pauses for %i s', async (seconds) => {
    const played = await pausesFor(seconds);
    expect(played.world.acts.map(({ act }) => act.kind)).toEqual(['deregister', 'register']);
  });
});
