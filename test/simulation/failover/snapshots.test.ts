/**
 * A total loss of a fleet with session snapshots: what is stored before, what is reported, and what is restored when no
 * member is left.
 */
import { describe, expect, it } from 'vitest';
import type { Action } from '../../../src/core/model/actions.ts';
import { DEFAULT_POLICY } from '../../../src/core/policy.ts';
import { POLICY, T0 } from '../../support/core/observations.ts';
import { drive, type Played, type Script } from './drive.ts';
import { ended, phasesOf } from './messages.ts';
import { asks } from './play.ts';

const MINUTE_MS = 60_000;
const FAULT_MS = T0 + 4 * MINUTE_MS;
const VAULT = { everyMs: MINUTE_MS, maxAgeMs: 10 * MINUTE_MS };

const die: Script['happens'] = (world) => {
  world.at(FAULT_MS, () => {
    for (const member of world.staying('blue')) member.process = 'dead';
  });
};

const play = async (script: Partial<Script> = {}): Promise<Played> =>
  await drive({
    untilMs: T0 + 15 * MINUTE_MS,
    isBrief: true,
    happens: die,
    ...script,
    policy: { vault: VAULT, ...script.policy },
  });

const timesOf = ({ world }: Played, kind: Action['kind']): readonly number[] =>
  world.acts.filter(({ act }) => act.kind === kind).map(({ atMs }) => atMs);

/** What the failover reported at its start and at its end. */
const reportedBy = ({ reports }: Played): { expected: string; because: string } => {
  const told = reports.flatMap(({ failover }) => failover ?? []);
  return { expected: told[0]?.expected ?? '', because: told.at(-1)?.because ?? '' };
};

describe('a fleet with snapshots', () => {
  it('takes snapshots while it is healthy, and none after the fault', async () => {
    const played = await play();
    const times = timesOf(played, 'keep').filter((atMs) => atMs < FAULT_MS + MINUTE_MS);
    expect(times.length).toBeGreaterThanOrEqual(3);
    expect(times.every((atMs) => atMs <= FAULT_MS)).toBe(true);
    const gaps = times.slice(1).map((atMs, n) => atMs - (times[n] ?? 0));
    expect(Math.min(...gaps)).toBeGreaterThanOrEqual(VAULT.everyMs);
    expect(Math.max(...gaps)).toBeLessThan(VAULT.everyMs + 5_000);
  });

  it('takes none in shadow mode, while paused, or from a degraded cluster', async () => {
    const quiet = { untilMs: T0 + 5 * MINUTE_MS, happens: () => undefined };
    expect(timesOf(await play({ ...quiet, policy: { mode: 'shadow' } }), 'keep')).toEqual([]);
    const pause = { by: 'ana', reason: 'a test', atMs: T0, untilMs: null };
    const paused = await play({ ...quiet, happens: (_, store) => store.put('api', { pause }) });
    expect(timesOf(paused, 'keep')).toEqual([]);
    const happens: Script['happens'] = (world) => {
      for (const member of world.members.slice(0, 2)) member.process = 'hung';
    };
    const sick = await play({ ...quiet, happens, policy: { failover: 'tell' } });
    expect(timesOf(sick, 'keep')).toEqual([]);
  });

  it('retries in a minute when none was taken', async () => {
    const played = await play({
      untilMs: T0 + 5 * MINUTE_MS,
      happens: (world) => {
        Object.defineProperty(world, 'vault', { get: () => null, set: () => {} });
      },
      policy: { vault: { everyMs: 60 * MINUTE_MS, maxAgeMs: 120 * MINUTE_MS } },
    });
    expect(timesOf(played, 'keep').length).toBeGreaterThanOrEqual(4);
    expect(timesOf(played, 'keep').length).toBeLessThanOrEqual(6);
  });

  it('restores its latest snapshot when no member is left, and reports its age', async () => {
    const played = await play();
    // Verification is already complete when the snapshot has been restored.
    const path = ['launch', 'form', 'restore', 'switch', 'drain', 'retire'];
    expect(phasesOf(played)).toEqual(path);
    expect(timesOf(played, 'restore')).toHaveLength(1);
    expect(timesOf(played, 'carry')).toEqual([]);
    const { expected, because } = reportedBy(played);
    expect(expected).toMatch(
      /^writes since the latest snapshot, which is [\d.]+ s old; users who logged out since then are logged in again$/,
    );
    expect(because).toMatch(/snapshot: 100 sessions restored/);
    expect(ended(played)).toEqual({ active: 'green', serving: 3, left: [] });
  });

  it('retries the restore at once when no worker was started', async () => {
    const asked = timesOf(await play({ carriesRefused: 2 }), 'restore');
    expect(asked).toHaveLength(3);
    expect(asked[2]! - asked[0]!).toBeLessThan(POLICY.courierSilenceMs);
  });

  it('starts another restore worker when the first one dies, because no member can be read', async () => {
    const played = await play({
      happens: (world, store) => {
        die(world, store);
        const stop = (): void => {
          const isThere = store.row('api').state?.failover?.phase === 'drain';
          if (isThere && world.courier !== null) world.courier.diedAtMs = world.nowMs;
          else world.at(world.nowMs + 100, stop);
        };
        world.at(FAULT_MS, stop);
      },
    });
    expect(timesOf(played, 'restore')).toHaveLength(2);
    expect(timesOf(played, 'carry')).toEqual([]);
    expect(ended(played)).toEqual({ active: 'green', serving: 3, left: [] });
  });

  it.each(['absent', 'unreadable'] as const)(
    'asks no member that is gone when it is %s, however long the new side is verified',
    async (vault) => {
      const played = await play({ vault, isMute: true });
      expect(phasesOf(played)).toContain('verify');
      expect(timesOf(played, 'carry')).toEqual([]);
      expect(timesOf(played, 'restore').length > 1).toBe(vault === 'unreadable');
    },
  );

  it('discards the restored sessions on a rollback: users who logged out meanwhile are not logged in again on the old group', async () => {
    const played = await play({
      happens: (world, store) => {
        die(world, store);
        const abort = (): void => {
          const isThere = store.row('api').state?.failover?.phase === 'drain';
          if (isThere) asks(world, store, 'abort');
          else world.at(world.nowMs + 1_000, abort);
        };
        world.at(FAULT_MS, abort);
      },
    });
    const back = played.reports.flatMap(({ failover }) => (failover?.to === 'blue' ? [failover.undoes] : []));
    const restored = played.world.acts.flatMap(({ act }) => (act.kind === 'restore' ? [act.job] : []));
    expect(new Set(back)).toEqual(new Set(restored));
  });

  it.each([
    ['absent', /snapshot: 0 sessions restored, it is absent/, 3_000],
    ['unreadable', /snapshot: 0 sessions restored, it is unreadable/, 20_000],
  ] as const)('continues without a snapshot that is %s, and reports it', async (vault, told, withinMs) => {
    const played = await play({ vault });
    expect(reportedBy(played).because).toMatch(told);
    const inRestore = played.reports.filter(({ failover }) => failover?.phase === 'restore');
    const tookMs = (inRestore.at(-1)?.atMs ?? 0) - (inRestore[0]?.atMs ?? 0);
    expect(tookMs).toBeLessThan(withinMs);
    expect(ended(played)).toEqual({ active: 'green', serving: 3, left: [] });
  });

  it('continues without a worker that never reports', async () => {
    const happens: Script['happens'] = (world, store) => {
      die(world, store);
      world.word = () => null;
    };
    const played = await play({ happens });
    expect(reportedBy(played).because).toContain('the snapshot was not restored in time');
    const { active, serving } = ended(played);
    expect({ active, serving }).toEqual({ active: 'green', serving: 3 });
  });

  it('reports beforehand that its snapshot is too old', async () => {
    const happens: Script['happens'] = (world, store) => {
      die(world, store);
      const word = { takenAtMs: T0 - 20 * MINUTE_MS, entries: 9, bytes: 9, tookMs: 1, error: null };
      Object.defineProperty(world, 'vault', { get: () => word, set: () => {} });
    };
    const { expected } = reportedBy(await play({ happens }));
    expect(expected).toMatch(/^every session: .*latest snapshot is [\d.]+ min old: more than the 10 min/);
  });

  it('copies the sessions of the readable members as usual', async () => {
    const happens: Script['happens'] = (world) => {
      world.at(FAULT_MS, () => {
        for (const member of world.staying('blue').slice(-2)) member.process = 'hung';
      });
    };
    const played = await play({ happens });
    expect(phasesOf(played)).toContain('copy');
    expect(timesOf(played, 'restore')).toEqual([]);
  });
});

describe('a fleet without snapshots', () => {
  it('takes none, and has nothing to restore', async () => {
    const played = await play({ policy: { vault: DEFAULT_POLICY.vault } });
    expect(DEFAULT_POLICY.vault).toBeNull();
    expect([...timesOf(played, 'keep'), ...timesOf(played, 'restore')]).toEqual([]);
    expect(phasesOf(played)).not.toContain('restore');
    expect(reportedBy(played).expected).toBe('every session: no member that holds one is left');
  });
});
