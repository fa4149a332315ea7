/**
 * A loss of quorum, from the first symptom to the last restored setting: the whole controller against two simulated
 * groups.
 */
import { describe, expect, it } from 'vitest';
import { idOf, POLICY, T0 } from '../../support/core/observations.ts';
import type { Script } from './drive.ts';
import { ended, phasesOf } from './messages.ts';
import { asks, FAULT_MS, MINUTE_MS, play, rollbackReasons, strike } from './play.ts';

describe('when two of three hang', () => {
  it('fails over to the standby with the sessions, and reverts all temporary changes', async () => {
    const played = await play({ happens: strike(2, 'hung') });
    // There is no `isolate` phase, because the unhealthy members were killed at the start. There is no `verify` phase,
    // because verification completes before the first copy pass ends.
    expect(phasesOf(played)).toEqual(['launch', 'form', 'copy', 'switch', 'drain', 'retire']);
    expect(ended(played)).toEqual({ active: 'green', serving: 3, left: [] });
  });

  it('reports how long it waits for quorum to return, and what session replication has copied', async () => {
    const { reports } = await play({ happens: strike(2, 'hung') });
    const told = reports.map(({ sentence }) => sentence).join('\n');
    expect(told).toMatch(
      /blocked by insufficient evidence \(I2\): quorum lost; a failover is needed unless it recovers \(expected loss: about 33 % .*\), 9 s more\./,
    );
    expect(told).toMatch(/draining the old group.*; session replication has copied \d+00 sessions\.\n/);
  });

  it('takes no action on the evidence of its own probers alone', async () => {
    const played = await play({
      happens: (world) => {
        world.balancer.isBlind = true;
        strike(2, 'hung')(world);
      },
    });
    expect(played.world.acts).toEqual([]);
    expect(played.reports.at(-1)?.sentence).toMatch(/\(I2\): only the probers see the loss of quorum/);
  });

  it('has the load balancer check the new group only once that can be healthy', async () => {
    const { world } = await play({ happens: strike(2, 'hung'), bootMs: 60_000 });
    const asked = world.acts.find(({ act }) => act.kind === 'preview')!;
    const up = world.staying('green').map(({ launchedAtMs, bootMs }) => launchedAtMs + bootMs);
    expect(asked.atMs).toBeGreaterThan(Math.max(...up));
    expect(world.balancer.routing.side).toBe('green');
  });

  it('begins at once when the loss is confirmed, and makes its first changes in the same tick', async () => {
    const { reports, world } = await play({ happens: strike(2, 'hung') });
    const lost = reports.find(({ cluster }) => cluster.condition === 'QuorumLost')!;
    const [first] = world.acts;
    expect(first!.atMs - lost.atMs).toBeLessThan(POLICY.confirmMs + 200);
    expect(reports.find(({ failover }) => failover !== null)?.plan.kind).toBe('act');
  });

  it('observes its own changes, and requests none twice', async () => {
    const { world } = await play({ happens: strike(2, 'hung') });
    // The request to end session replication is repeated until the worker reports that it has ended.
    const asked = world.acts.flatMap(({ act }) =>
      'side' in act && act.kind !== 'endCarry' ? [`${act.kind} ${act.side}`] : [],
    );
    expect(asked).toEqual([...new Set(asked)]);
  });

  it('announces the traffic switch beforehand', async () => {
    const { world, reports } = await play({ happens: strike(2, 'hung') });
    const told = reports.find(({ failover }) => failover?.phase === 'switch')!;
    const gone = world.acts.find(({ act }) => act.kind === 'switch')!;
    expect(told.plan.kind).toBe('watch');
    expect(gone.atMs).toBeGreaterThan(told.atMs);
  });

  it('kills the unhealthy members at once when mitigation is preferred, otherwise after the first pass', async () => {
    const killedIn = async (prefer: 'data' | 'mitigation') => {
      const { reports } = await play({ happens: strike(2, 'hung'), policy: { prefer } });
      const killing = reports.find(({ plan }) => plan.kind === 'act' && plan.acts.some(({ kind }) => kind === 'kill'));
      return killing?.failover?.phase;
    };
    expect(await killedIn('mitigation')).toBe('launch');
    expect(await killedIn('data')).toBe('isolate');
  });

  it('does not fail over when they recover in time', async () => {
    const played = await play({
      policy: { prefer: 'data' },
      happens: (world) => {
        strike(2, 'hung')(world);
        world.at(FAULT_MS + 35_000, () => {
          for (const member of world.staying('blue')) member.process = 'good';
        });
      },
    });
    expect(rollbackReasons(played)).toEqual(['the old cluster has recovered']);
    expect(ended(played)).toEqual({ active: 'blue', serving: 3, left: [] });
  });

  it('is rebuilt in place without a standby, and keeps the healthy member', async () => {
    const policy = { standby: false };
    const played = await play({ happens: strike(2, 'hung'), policy });
    expect(phasesOf(played)).toEqual(['replace', 'form', 'settle']);
    expect(ended(played)).toEqual({ active: 'blue', serving: 3, left: [] });
    expect(played.world.staying('blue').map(({ n }) => n)).toContain(1);
  });

  it('only reports the failover that it would start, if the fleets file says so', async () => {
    const { world, reports } = await play({
      happens: strike(2, 'hung'),
      policy: { failover: 'tell' },
    });
    expect(world.acts).toEqual([]);
    expect(reports.at(-1)?.sentence).toMatch(
      /\(I5\): a failover needs your approval.* \(expected loss: about 33 % of the sessions/,
    );
  });

  it('does nothing while paused or in shadow mode', async () => {
    const shadow = await play({ happens: strike(2, 'hung'), policy: { mode: 'shadow' } });
    expect(shadow.world.acts).toEqual([]);
    const paused = await play({
      happens: (world, store) => {
        strike(2, 'hung')(world);
        store.put('api', { pause: { by: 'ana', reason: 'x', atMs: T0, untilMs: null } });
      },
    });
    expect(paused.world.acts).toEqual([]);
  });
});

describe('when all are gone', () => {
  it('fails over to the standby without session replication', async () => {
    const played = await play({ happens: strike(3, 'dead') });
    expect(phasesOf(played)).toEqual(['launch', 'form', 'switch', 'drain', 'retire']);
    expect(played.world.courier).toBeNull();
    expect(ended(played)).toEqual({ active: 'green', serving: 3, left: [] });
  });

  it.each<[string, Partial<Script>, RegExp]>([
    ['there is no capacity', { capacity: 1 }, /^1 of 3 instances run after 300 s/],
    ['its members find no others', { cannotForm: true }, /^the standby cluster does not form: its 3 members/],
    ['they do not start', { cannotStart: true }, /^the standby cluster does not form: 0 of 3 .* after 300 s/],
    [
      'its members cannot be read',
      { cannotBeRead: 'green' },
      /^the standby cluster does not form: 0 of 3 .* after 300 s: .* is HEALTH_CHECK on\?/,
    ],
    ['it does not answer', { isMute: true }, /does not answer through the load balancer: 503/],
  ])('is rebuilt in place when the standby is no help: %s', async (_name, story, why) => {
    const untilMs = T0 + 25 * MINUTE_MS;
    const played = await play({ happens: strike(3, 'dead'), untilMs, ...story });
    expect(rollbackReasons(played)).toEqual([expect.stringMatching(why)]);
    expect(phasesOf(played).slice(-3)).toEqual(['replace', 'form', 'settle']);
    expect(ended(played)).toEqual({ active: 'blue', serving: 3, left: [] });
  });
});

describe('once the switch was requested', () => {
  it('continues with the new group when the load balancer accepted the switch and was unreadable for a while', async () => {
    const played = await play({
      happens: (world) => {
        strike(2, 'hung')(world);
        const hide = (): void => {
          const isThere = world.balancer.routing.side === 'green';
          if (isThere) world.hidesRoutingUntilMs = world.nowMs + 60_000;
          else world.at(world.nowMs + 500, hide);
        };
        world.at(FAULT_MS, hide);
      },
    });
    expect(rollbackReasons(played)).toEqual([]);
    expect(ended(played)).toEqual({ active: 'green', serving: 3, left: [] });
  });
});

it('delays a rebuild while the standby or the routing is briefly unreadable', async () => {
  const played = await play({
    happens: (world) => {
      strike(3, 'dead')(world);
      world.at(FAULT_MS, () => {
        world.hidesRoutingUntilMs = FAULT_MS + 25_000;
      });
    },
  });
  expect(played.world.acts.some(({ act }) => act.kind === 'replace')).toBe(false);
  expect(ended(played)).toEqual({ active: 'green', serving: 3, left: [] });
});

it('suspends a rebuild while paused', async () => {
  const played = await play({
    policy: { standby: false },
    happens: (world, store) => {
      strike(3, 'dead')(world);
      const pause = (): void => {
        const isThere = store.row('api').state?.failover?.phase === 'replace';
        if (!isThere) world.at(world.nowMs + 200, pause);
        else store.put('api', { pause: { by: 'ana', reason: 'x', atMs: T0, untilMs: null } });
      };
      world.at(FAULT_MS, pause);
    },
  });
  expect(played.world.acts.filter(({ act }) => act.kind === 'replace')).toEqual([]);
});

it('replaces lost members one by one while the remaining ones serve', async () => {
  const played = await play({ size: 5, happens: strike(3, 'dead'), untilMs: T0 + 30 * MINUTE_MS });
  expect(phasesOf(played)).toEqual([]);
  expect(ended(played)).toEqual({ active: 'blue', serving: 5, left: [] });
});

describe('requested by an operator', () => {
  it('switches a healthy cluster over, isolates no member, and answers the command', async () => {
    const played = await play({
      happens: (world, store) => {
        world.at(T0 + 40_000, () => {
          asks(world, store, 'move');
        });
      },
    });
    expect(ended(played)).toEqual({ active: 'green', serving: 3, left: [] });
    expect(played.world.acts.some(({ act }) => act.kind === 'kill')).toBe(false);
    expect(played.state.orders).toMatchObject([{ kind: 'move', status: 'done' }]);
  });

  it.each(['data', 'mitigation'] as const)(
    'killing the unhealthy members in a failover, preferring %s: their sessions become readable',
    async (prefer) => {
      const played = await play({
        policy: { prefer },
        happens: (world, store) => {
          strike(1, 'hung')(world);
          world.at(FAULT_MS + 3_000, () => {
            asks(world, store, 'failover');
          });
        },
      });
      const killed = played.world.acts.flatMap(({ act }) => (act.kind === 'kill' ? [act.target.instanceId] : []));
      expect(killed).toEqual([idOf(3)]);
      expect(ended(played)).toEqual({ active: 'green', serving: 3, left: [] });
    },
  );
});
