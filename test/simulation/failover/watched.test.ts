/** Members of the group that receives traffic fail during a failover, before and after the switch. */
import { describe, expect, it } from 'vitest';
import type { FailoverPhase } from '../../../src/core/model/stored/failover.ts';
import { idOf, POLICY } from '../../support/core/observations.ts';
import type { Script } from './drive.ts';
import { ended, phasesOf } from './messages.ts';
import { FAULT_MS, MINUTE_MS, onceIn, onceSwitched, ordered, play, rollbackReasons, strike } from './play.ts';

describe('while the old group drains', () => {
  const hangs = async () =>
    await play({
      untilMs: FAULT_MS + 15 * MINUTE_MS,
      policy: { drainMs: 2 * MINUTE_MS },
      happens: (world) => {
        strike(2, 'hung')(world);
        onceSwitched(world, () => {
          world.staying('green')[0]!.process = 'hung';
          // The replication worker dies at the same moment.
          world.courier!.diedAtMs = world.nowMs;
        });
      },
    });

  it('evicts a hung member of the new group', async () => {
    const played = await hangs();
    const { reports, world } = played;
    const evicted = reports.find(({ inFlight }) => inFlight !== null);
    expect(evicted?.inFlight?.instanceId).toBe(idOf(4));
    expect(evicted?.failover?.phase).toBe('drain');
    const landed = reports.find(({ failover }) => failover?.phase === 'drain')!;
    const tolerancesMs = 2 * POLICY.silenceToleranceMs;
    expect(evicted!.atMs - landed.atMs).toBeLessThan(tolerancesMs);
    expect(world.acts.filter(({ act }) => act.kind === 'kill').length).toBeGreaterThan(0);
    expect(ended(played)).toEqual({ active: 'green', serving: 3, left: [] });
  });

  it('starts another replication worker alongside the eviction', async () => {
    const { world } = await hangs();
    expect(world.acts.filter(({ act }) => act.kind === 'carry')).toHaveLength(2);
  });
});

describe('a planned switchover of a healthy cluster', () => {
  const falls = async (
    count: number,
    process: 'hung' | 'dead',
    { phase = 'form', ...story }: Partial<Script> & { readonly phase?: FailoverPhase } = {},
  ) =>
    await play({
      ...story,
      happens: (world, store) => {
        ordered(world, store);
        story.happens?.(world, store);
        onceIn(phase, { world, store }, () => {
          for (const member of world.staying('blue').slice(-count)) member.process = process;
        });
      },
    });

  it.each<[FailoverPhase, Partial<Script>]>([
    ['form', {}],
    ['level', { policy: { lagMaxMs: 0 } }],
    ['verify', { isMute: true }],
  ])('is cancelled in %s when a member fails, which is evicted at once', async (phase, story) => {
    const played = await falls(1, 'hung', { ...story, phase });
    expect(rollbackReasons(played)).toEqual([
      'i-3 is Zombie and is evicted first: try again when the cluster has recovered',
    ]);
    const { acts } = played.world;
    const killed = acts.flatMap(({ act }) => (act.kind === 'kill' ? [act.target.instanceId] : []));
    expect(killed).toEqual([idOf(3)]);
    expect(acts.some(({ act }) => act.kind === 'switch')).toBe(false);
    const evicting = played.reports.find(({ inFlight }) => inFlight !== null);
    expect(evicting?.failover?.phase).toBe('undo');
    expect(ended(played)).toEqual({ active: 'blue', serving: 3, left: [] });
  });

  it('becomes an emergency failover when quorum is lost', async () => {
    const played = await falls(2, 'hung', { phase: 'copy', unreachable: 5 });
    expect(rollbackReasons(played)).toEqual([]);
    expect(phasesOf(played)).toContain('isolate');
    expect(played.reports.map(({ sentence }) => sentence).join()).toMatch(
      /asked for by ana: a test; since then QuorumLost: /,
    );
    // The old group is retained, because five sessions could not be read and its surviving member may hold their
    // backups.
    expect(ended(played)).toMatchObject({ active: 'green', serving: 3 });
    expect(played.state.retained?.side).toBe('blue');
  });

  it('does not wait for session replication when no member can be read', async () => {
    const happens: Script['happens'] = (world) => {
      world.word = () => null;
    };
    const played = await falls(3, 'dead', { phase: 'copy', happens });
    const at = played.reports.find(({ failover }) => failover?.phase === 'switch')?.atMs;
    expect(at! - FAULT_MS).toBeLessThan(2 * MINUTE_MS);
    expect(played.state.active).toBe('green');
  });

  it('leaves no session behind that cannot be read', async () => {
    const played = await play({ happens: ordered, unreachable: 5 });
    expect(rollbackReasons(played)).toEqual(['session replication did not catch up in time']);
    expect(ended(played)).toEqual({ active: 'blue', serving: 3, left: [] });
  });
});

describe('a failover that cannot read the remaining member, after the others were dropped', () => {
  /** @returns how long after the copy began the traffic was switched */
  const switchedAfterMs = async (unreadMs: number, isFailing = false): Promise<number> => {
    const { world } = await play({
      happens: (there) => {
        strike(2, 'hung')(there);
        there.at(FAULT_MS, () => {
          there.isDatabaseDown = isFailing;
        });
        const word = there.word.bind(there);
        there.word = () => {
          const report = word();
          const isUnread = there.nowMs < (there.courier?.startedAtMs ?? 0) + unreadMs;
          return report && { ...report, unreachable: isUnread ? 56 : 0 };
        };
      },
    });
    const atMs = (kind: string): number => world.acts.find(({ act }) => act.kind === kind)!.atMs;
    return atMs('switch') - atMs('carry');
  };

  it('switches when its sessions have been read', async () => {
    const afterMs = await switchedAfterMs(MINUTE_MS);
    expect(afterMs).toBeGreaterThan(MINUTE_MS);
    expect(afterMs).toBeLessThan(POLICY.levelDeadlineMs);
  });

  it('does not wait while requests fail on that member', async () => {
    expect(await switchedAfterMs(Infinity, true)).toBeLessThan(MINUTE_MS);
  });

  it('switches without them at the deadline', async () => {
    const afterMs = await switchedAfterMs(Infinity);
    expect(afterMs).toBeGreaterThan(POLICY.levelDeadlineMs);
    expect(afterMs).toBeLessThan(POLICY.levelDeadlineMs + MINUTE_MS);
  });
});
