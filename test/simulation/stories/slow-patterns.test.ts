/** Faults that no single probe round shows: a shutdown that does not end, and exits over hours. */
import { describe, expect, it } from 'vitest';
import { T0 } from '../../support/core/observations.ts';
import { drive, type Played, type Script } from '../world/drive.ts';
import type { Trouble } from '../world/faults.ts';
import { SET_UP } from '../world/fleet.ts';
import { command, FAULTS, outsideKill } from './faults.ts';
import { actionsOf, secondOf } from './play.ts';
import { story } from './story.ts';

const textOf = ({ messages }: Played): string => messages.map(({ subject, text }) => `${subject}\n${text}`).join('\n');

const play = async (minutes: number, fleet: Partial<Script>, troubles: readonly Trouble[] = []): Promise<Played> => {
  const script = { failover: 'tell', ...SET_UP, ...fleet, quietFromMs: T0 + minutes * 60_000 } as const;
  return await drive(story('patterns', minutes, script, troubles).script);
};

describe('a member that is shutting down', () => {
  /** The simulator has no such state, so the responses of these members' first processes are changed. */
  const passive = (
    ownedAt: (second: number) => number | undefined,
    clusterState = 'ACTIVE',
    members = [2],
  ): Partial<Script> => ({
    adapt: (deps, { truth }) => {
      const round = truth.probes.round.bind(truth.probes);
      truth.probes.round = (...asked) => {
        const result = round(...asked);
        if (truth.nowMs < T0 || !('sights' in result)) return result;
        const owned = ownedAt((truth.nowMs - T0) / 1_000);
        const changed = members.flatMap((n) => {
          const sight = result.sights[`i-${n}`];
          if (truth.groups.blue.all[n - 1]!.spawnedAtMs >= T0 || sight?.health.answer !== 'ok') return [];
          const health = { ...sight.health, value: { ...sight.health.value, nodeState: 'PASSIVE', clusterState } };
          return [[`i-${n}`, { ...sight, health, canary: { ...sight.canary, ...(owned !== undefined && { owned }) } }]];
        });
        return { ...result, sights: { ...result.sights, ...Object.fromEntries(changed) } };
      };
      return deps;
    },
  });

  it('keeps its traffic if all others are shutting down too', async () => {
    expect(
      actionsOf(
        await play(
          3,
          passive(() => 90, 'ACTIVE', [1, 2, 3]),
        ),
      ),
    ).toEqual([]);
  });

  it('gets no more time for a short pause', async () => {
    const played = await play(
      3,
      passive(() => 90),
      [{ ...FAULTS.gc(2, 100), fault: { kind: 'pause', lastsMs: 2_500 } } as Trouble],
    );

    expect(secondOf(played, 'kill i-2')).toBeLessThan(130);
  });

  it.each(['restart', 'replace'] as const)('is not killed by the command %s', async (kind) => {
    const played = await play(
      1,
      passive((second) => 90 - Math.floor(second)),
      [command(kind)(20, 2)],
    );

    expect(actionsOf(played)).toEqual(['deregister i-2']);
    expect(JSON.stringify(played.state?.orders)).toContain('is shutting down');
  });

  it('is drained, and restarted once it has made no progress for a whole stop', async () => {
    const played = await play(
      6,
      passive((second) => 90 - Math.min(30, Math.floor(second))),
    );

    expect(secondOf(played, 'deregister i-2')).toBeLessThan(10);
    expect(secondOf(played, 'kill i-2')).toBeCloseTo(150, -1);
    expect(actionsOf(played, 'start', 'register')).toEqual(['start i-2', 'register i-2']);
    expect(played.users.lostShare).toBe(0);
  });

  it('is only drained while its partitions move, however slowly', async () => {
    const played = await play(
      8,
      passive((second) => 90 - Math.floor(second / 100)),
    );

    expect([actionsOf(played), played.messages]).toEqual([['deregister i-2'], []]);
    expect(played.state?.summary?.because).toBe('2 of 3 members healthy (quorum: 2); 1 shutting down');
  });

  it('is left to an operator if nothing counts its partitions', async () => {
    const played = await play(
      5,
      passive(() => undefined),
    );

    expect(actionsOf(played)).toEqual(['deregister i-2']);
    expect(textOf(played)).toMatch(/i-2 .*has been shutting down for over 120 s.*quorate evict/s);
  });

  it('is evicted by the command that this notification prints', async () => {
    const played = await play(
      4,
      passive(() => undefined),
      [command('evict')(200, 2)],
    );

    expect(secondOf(played, 'kill i-2')).toBeCloseTo(202, -1);
  });

  it('is not killed beside a member that hangs', async () => {
    const played = await play(
      4,
      passive(() => 90),
      [FAULTS.hang(3, 115)],
    );

    expect(actionsOf(played, 'kill')).toEqual(['kill i-3']);
  });

  it.each(['PASSIVE', 'IN_TRANSITION'])('is not confused with one in the cluster state %s', async (state) => {
    expect(
      actionsOf(
        await play(
          3,
          passive(() => 90, state),
        ),
      ),
    ).toEqual([]);
  });
});

describe('exits that are minutes apart', () => {
  const kills = async (members: readonly number[]): Promise<Played> =>
    await play(
      8 * members.length,
      { skipsCalmTicks: true },
      members.map((n, at) => outsideKill(n, 480 * at)),
    );

  it('get one notification with their number and their signal', async () => {
    const played = await kills([2, 2, 2, 2]);

    expect(played.messages).toHaveLength(1);
    expect(textOf(played)).toMatch(/repeated exits of i-2.*3 times within a day: 3 \(SIGKILL\).*out-of-memory killer/s);
    expect(textOf(played)).toContain('a reminder every 24 h');
  });

  it('count across the fleet', async () => {
    expect(textOf(await kills([1, 2, 3]))).toContain('repeated exits of i-1, i-2');
  });

  it('are no pattern if there are only two', async () => {
    expect((await kills([2, 2])).messages).toEqual([]);
  });
});
