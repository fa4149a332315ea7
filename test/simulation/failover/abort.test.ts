/**
 * Tests an operator's `abort` in every failover phase: traffic ends up on the original group, and no temporary change
 * remains.
 */
import { describe, expect, it } from 'vitest';
import type { FailoverPhase } from '../../../src/core/model/stored/failover.ts';
import { T0 } from '../../support/core/observations.ts';
import type { Balancer } from './balancer.ts';
import type { Played, Script } from './drive.ts';
import { ended } from './messages.ts';
import { asks, onceIn, onceSwitched, ordered, play, rollbackReasons, strike } from './play.ts';
import type { TwoGroups } from './two-groups.ts';

const BACK = { active: 'blue', serving: 3, left: [] };

const abortedIn = async (phase: FailoverPhase, story: Partial<Script> = {}): Promise<Played> =>
  await play({
    ...story,
    happens: (world, store) => {
      (story.happens ?? ordered)(world, store);
      onceIn(phase, { world, store }, () => {
        asks(world, store, 'abort');
      });
    },
  });

describe('before the traffic switch', () => {
  it.each<[FailoverPhase, Partial<Script>]>([
    ['launch', {}],
    ['form', {}],
    ['copy', {}],
    ['level', { policy: { lagMaxMs: 0 } }],
    ['verify', { isMute: true }],
  ])('keeps traffic on the active group when aborted in %s', async (phase, story) => {
    const played = await abortedIn(phase, story);
    expect(rollbackReasons(played)).toEqual(['aborted by ana: a test']);
    expect(played.world.acts.some(({ act }) => act.kind === 'switch')).toBe(false);
    expect(ended(played)).toEqual(BACK);
  });

  it.each<[FailoverPhase, Script['happens'], Script['policy']]>([
    ['isolate', strike(2, 'hung'), { prefer: 'data' }],
    ['restore', strike(3, 'dead'), { vault: { everyMs: 60_000, maxAgeMs: 600_000 } }],
  ])('does not retry an emergency failover for a while after an abort in %s', async (phase, happens, policy = {}) => {
    const played = await abortedIn(phase, { happens, policy, untilMs: T0 + 5 * 60_000 });
    expect(rollbackReasons(played)).toEqual(['aborted by ana: a test']);
    expect(played.state).toMatchObject({ active: 'blue', failover: null });
    expect(played.state.failoverAfterMs).toBeGreaterThan(played.world.nowMs);
  });
});

it('fails over to the standby when quorum is lost right after an aborted switchover, because the standby was not at fault', async () => {
  const { reports, ...played } = await abortedIn('form', {
    happens: (world, store) => {
      ordered(world, store);
      onceIn('undo', { world, store }, () => {
        world.at(world.nowMs + 5_000, () => {
          for (const member of world.staying('blue')) member.process = 'dead';
        });
      });
    },
  });
  const rescues = reports.flatMap(({ failover }) => (failover?.begunBy === 'loss' ? [failover.path] : []));
  expect(new Set(rescues)).toEqual(new Set(['move']));
  expect(ended({ reports, ...played })).toEqual({ ...BACK, active: 'green' });
});

/**
 * Makes the load balancer accept a traffic switch without applying it.
 * @returns the original function, which really switches traffic
 */
const withoutSwitch = ({ balancer }: TwoGroups): Balancer['lead'] => {
  const lead = balancer.lead.bind(balancer);
  balancer.lead = (routing, nowMs) => (routing.side === 'green' ? 'done' : lead(routing, nowMs));
  return lead;
};

describe('after the traffic switch', () => {
  const carriesOf = ({ world }: Played): readonly string[] =>
    world.acts.flatMap(({ act }) => (act.kind === 'carry' ? [act.side] : []));

  it('fails back, sessions first, when aborted in drain', async () => {
    const played = await abortedIn('drain');
    expect(carriesOf(played)).toEqual(['green', 'blue']);
    expect(played.state.orders[0]).toMatchObject({ kind: 'move', status: 'refused' });
    expect(ended(played)).toEqual(BACK);
  });

  it.each([
    ['is asked for', 1_000],
    ['has been given up', 45_000],
  ])('fails back when aborted while the switch %s and was applied', async (_name, afterMs) => {
    const played = await play({
      happens: (world, store) => {
        ordered(world, store);
        onceSwitched(world, () => {
          // The routing is unreadable for a minute, so the controller cannot see that traffic has switched.
          world.hidesRoutingUntilMs = world.nowMs + 60_000;
          world.at(world.nowMs + afterMs, () => {
            asks(world, store, 'abort');
          });
        });
      },
    });
    expect(rollbackReasons(played)).toContain('aborted by ana: a test');
    expect(played.state.orders[1]).toMatchObject({ kind: 'abort', status: 'done' });
    expect(carriesOf(played)).toEqual(['green', 'blue']);
    expect(ended(played)).toEqual(BACK);
  });

  it('copies the sessions of users who logged in after a total loss', async () => {
    const played = await play({
      happens: (world, store) => {
        strike(3, 'hung')(world);
        onceIn('drain', { world, store }, () => {
          for (const member of world.staying('blue')) member.process = 'good';
          asks(world, store, 'abort');
        });
      },
    });
    expect(carriesOf(played)).toEqual(['blue']);
    expect(ended(played)).toEqual(BACK);
  });

  it.each([
    ['before', 0, 'green'],
    ['after', 1_300, 'blue'],
  ] as const)(
    'still serves users when the switch takes effect late, %s the new group is scaled in',
    async (_name, lateMs, active) => {
      const played = await play({
        happens: (world, store) => {
          ordered(world, store);
          const lead = withoutSwitch(world);
          onceIn('undo', { world, store }, () => {
            world.at(world.nowMs + lateMs, () => lead({ side: 'green' }, world.nowMs));
          });
        },
      });
      expect(ended(played)).toEqual({ active, serving: 3, left: [] });
    },
  );

  it('does not fail back when the load balancer reports that traffic had not switched', async () => {
    const played = await play({
      happens: (world, store) => {
        ordered(world, store);
        withoutSwitch(world);
        onceIn('switch', { world, store }, () => {
          asks(world, store, 'abort');
        });
      },
    });
    expect(rollbackReasons(played)).toEqual(['aborted by ana: a test']);
    expect(carriesOf(played)).toEqual(['green']);
    expect(ended(played)).toEqual(BACK);
  });
});
