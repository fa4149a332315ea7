/**
 * Two of three members are unhealthy, and one of them responds intermittently, like a JVM in constant full collections
 * (ADR 0011).
 */
import { describe, expect, it } from 'vitest';
import { T0 } from '../../support/core/observations.ts';
import type { Script } from './drive.ts';
import { ended } from './messages.ts';
import { FAULT_MS, MINUTE_MS, play } from './play.ts';
import type { TwoGroups } from './two-groups.ts';

/** One member hangs. Another alternates between hanging and responding, until it is killed or `untilMs`. */
const struck =
  (hungMs: number, wellMs: number, untilMs = Infinity) =>
  (world: TwoGroups): void => {
    const turn = (): void => {
      const [, fickle] = world.members;
      if (fickle === undefined || fickle.process === 'dead') return;
      const isOver = world.nowMs >= untilMs;
      fickle.process = fickle.process === 'good' && !isOver ? 'hung' : 'good';
      if (!isOver) world.at(world.nowMs + (fickle.process === 'hung' ? hungMs : wellMs), turn);
    };
    world.at(FAULT_MS, () => {
      const [, , silent] = world.members;
      if (silent !== undefined) silent.process = 'hung';
      turn();
    });
  };

describe('a quorum that depends on an intermittent member', () => {
  it('is lost nevertheless, and the failover begins in a round that shows the loss', async () => {
    const played = await play({ happens: struck(2_500, 1_700) });
    expect(ended(played)).toEqual({ active: 'green', serving: 3, left: [] });
    const begun = played.reports.find(({ failover }) => failover !== null)!;
    // A member must fail for 10 s, and confirming the loss of quorum takes another 10 s. Only about six rounds in ten
    // count, because the member responds in the others. The limit allows a few more rounds.
    expect(begun.atMs - FAULT_MS).toBeLessThan(50_000);
    expect(begun.cluster.condition).toBe('QuorumLost');
  });

  it('returns when the member responds for long enough, and then the silent member is evicted', async () => {
    const healMs = FAULT_MS + 24_000;
    const played = await play({
      happens: struck(2_500, 1_700, healMs),
      untilMs: T0 + 4 * MINUTE_MS,
    });
    expect(played.reports.every(({ failover }) => failover === null)).toBe(true);
    expect(ended(played)).toEqual({ active: 'blue', serving: 3, left: [] });
  });

  it('is not lost when the member pauses less than half of the time, and the silent member is evicted', async () => {
    const played = await play({ happens: struck(1_200, 6_500), untilMs: T0 + 4 * MINUTE_MS });
    expect(played.reports.every(({ failover }) => failover === null)).toBe(true);
    expect(played.world.members[1]?.terminatedAtMs).toBe(Infinity);
    expect(played.world.members[2]?.terminatedAtMs).toBeLessThan(T0 + 2 * MINUTE_MS);
  });
});

describe('an old group that recovers at the last moment', () => {
  /** All three members hang; `count` of them recover right after the last probe round before the switch. */
  const healedLate = async (count: number, policy: NonNullable<Script['policy']>) => {
    const hang = (world: TwoGroups): void => {
      world.at(FAULT_MS, () => {
        for (const each of world.staying('blue')) each.process = 'hung';
      });
    };
    const lost = await play({ happens: hang, policy });
    const switchMs = lost.world.acts.find(({ act }) => act.kind === 'switch')!.atMs;
    const healMs = lost.reports.filter(({ atMs }) => atMs < switchMs - 200).at(-1)!.atMs + 1;
    return await play({
      policy,
      happens: (world) => {
        hang(world);
        const blue = world.staying('blue').slice(0, count);
        world.at(healMs, () => {
          for (const each of blue) if (each.process === 'hung') each.process = 'good';
        });
      },
    });
  };

  it.each([{ prefer: 'mitigation' }, { prefer: 'data' }] as const)('keeps its traffic: %o', async (policy) => {
    const played = await healedLate(3, policy);
    expect(played.world.acts.map(({ act }) => act.kind)).not.toContain('switch');
    expect(ended(played)).toEqual({ active: 'blue', serving: 3, left: [] });
  });

  it('has its sessions read before the switch if it has no quorum', async () => {
    const { world } = await healedLate(1, {});
    const kinds = world.acts.map(({ act }) => act.kind);
    expect(kinds).toContain('carry');
    expect(kinds.indexOf('carry')).toBeLessThan(kinds.indexOf('switch'));
  });
});
