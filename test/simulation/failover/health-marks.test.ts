/**
 * How Auto Scaling's health checks, resumed minutes after a failover, treat a cluster that took longer to boot than
 * their grace period.
 */
import { describe, expect, it } from 'vitest';
import { T0 } from '../../support/core/observations.ts';
import { ended } from './messages.ts';
import { asks, FAULT_MS, MINUTE_MS, onceIn, play, strike } from './play.ts';
import type { Story } from './story.ts';

/** Members take 90 s to boot, which is longer than Auto Scaling's health check grace period of one minute. */
const SLOW: Story = { isCheckedByBalancer: true, bootMs: 90_000 };
const IN_PLACE = { failover: 'act', standby: false } as const;

describe('a cluster that was rebuilt in place and booted slowly', () => {
  it('survives when the health checks resume', async () => {
    const played = await play({
      ...SLOW,
      untilMs: T0 + 30 * MINUTE_MS,
      isBrief: false,
      policy: IN_PLACE,
      happens: strike(3, 'dead'),
    });
    const serving = played.world.serving().map(({ n }) => n);
    expect(ended(played)).toEqual({ active: 'blue', serving: 3, left: [] });
    expect(played.world.members.slice(-3).map(({ n }) => n)).toEqual(serving);
    // No member was ever marked unhealthy, so Quorate had no mark to clear.
    expect(played.world.acts.some(({ act }) => act.kind === 'markHealthy')).toBe(false);
  });

  it('survives although its members were marked before the health checks were suspended', async () => {
    const { world, ...played } = await play({
      ...SLOW,
      untilMs: T0 + 30 * MINUTE_MS,
      isBrief: false,
      policy: IN_PLACE,
      happens: (there, store) => {
        strike(3, 'dead')(there);
        onceIn('form', { world: there, store }, () => {
          for (const member of there.staying('blue')) member.isMarkedUnhealthy = true;
        });
      },
    });
    expect(ended({ world, ...played })).toEqual({ active: 'blue', serving: 3, left: [] });
    expect(world.members.slice(-3).every(({ isMarkedUnhealthy }) => !isMarkedUnhealthy)).toBe(true);
    const marked = world.acts.flatMap(({ act }) => (act.kind === 'markHealthy' ? [act.node.instanceId] : []));
    expect(new Set(marked)).toEqual(new Set(world.serving().map(({ n }) => `i-${n}`)));
  });

  it('survives although it cannot be read: the load balancer finds its members healthy', async () => {
    const { world, state } = await play({
      ...SLOW,
      cannotBeRead: 'blue',
      untilMs: T0 + 30 * MINUTE_MS,
      isBrief: false,
      policy: IN_PLACE,
      happens: (there, store) => {
        strike(3, 'dead')(there);
        onceIn('form', { world: there, store }, () => {
          for (const member of there.staying('blue')) member.isMarkedUnhealthy = true;
        });
      },
    });
    expect(state.failover).toBeNull();
    expect(world.groups.blue.suspended).toEqual([]);
    expect(world.serving()).toEqual(world.members.slice(-3));
    // The six members are the three that died and their three replacements.
    expect(world.members).toHaveLength(6);
  });

  it('survives although its marks cannot be cleared: replacement stays suspended, and that is reported', async () => {
    const { world, state, reports } = await play({
      ...SLOW,
      isMarkingDenied: true,
      untilMs: T0 + 40 * MINUTE_MS,
      isBrief: false,
      policy: IN_PLACE,
      happens: (there, store) => {
        strike(3, 'dead')(there);
        onceIn('form', { world: there, store }, () => {
          for (const member of there.staying('blue')) member.isMarkedUnhealthy = true;
        });
      },
    });
    expect(state).toMatchObject({ failover: null, sides: { blue: { cluster: 'Quorate' } } });
    expect(world.serving()).toHaveLength(3);
    expect(world.groups.blue.suspended).toContain('ReplaceUnhealthy');
    // Quorate must keep postponing the scheduled resume, which would otherwise turn `ReplaceUnhealthy` back on.
    expect(state?.still?.untilMs).toBeGreaterThan(world.nowMs);
    expect(reports.flatMap(({ outcome }) => (outcome?.kind === 'acted' ? outcome.outcomes : []))).toContainEqual(
      expect.objectContaining({ kind: 'markHealthy', outcome: 'failed' }),
    );
  });
});

it('spares members that failed and recovered during a failover that is aborted', async () => {
  const played = await play({
    untilMs: T0 + 20 * MINUTE_MS,
    isBrief: false,
    happens: (world, store) => {
      world.at(FAULT_MS, () => asks(world, store, 'move'));
      onceIn('form', { world, store }, () => {
        for (const member of world.staying('blue')) member.isMarkedUnhealthy = true;
        asks(world, store, 'abort');
      });
    },
  });
  expect(ended(played)).toEqual({ active: 'blue', serving: 3, left: [] });
  expect(played.world.serving().map(({ n }) => n)).toEqual([1, 2, 3]);
});
