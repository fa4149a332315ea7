/**
 * A total loss of a fleet with session snapshots: what is stored before, what is reported, and what is restored when no
 * member is left.
 */
import { describe, expect, it } from 'vitest';
import type { Action } from '../../../src/core/model/actions.ts';
import { DEFAULT_POLICY } from '../../../src/core/policy.ts';
import { POLICY } from '../../support/core/observations.ts';
import { event, FAULTS, failingAction, inPhase, paused } from '../stories/faults.ts';
import { actionsOf, endingOf, phasesOf, play } from '../stories/play.ts';
import type { Played } from '../world/drive.ts';
import { at } from '../world/faults.ts';
import { ALL_CRASH, abort, MUTE_STANDBY, minutesIn, ON_GREEN, TWO_HANG } from './common.ts';

const MINUTE_MS = 60_000;
const vault = { everyMs: MINUTE_MS, maxAgeMs: 10 * MINUTE_MS };
const FLEET = { policy: { vault } };

const timesOf = ({ acts }: Played, kind: Action['kind']): readonly number[] =>
  acts.filter(({ act }) => act.kind === kind).map(({ atMs }) => atMs);

const failoversOf = ({ reports }: Played) => reports.flatMap(({ failover }) => failover ?? []);

describe('taking snapshots', () => {
  it('takes one a minute while the fleet is healthy, and none after the fault', async () => {
    const crashes = [1, 2, 3].map((member) => FAULTS.crash(member, 150));
    const times = timesOf(await play(4, { policy: { vault, failover: 'tell' } }, crashes), 'keep');
    const gaps = times.slice(1).map((atMs, n) => atMs - times[n]!);
    expect(times).toHaveLength(3);
    expect(times.at(-1)).toBeLessThan(at(150));
    expect(Math.min(...gaps)).toBeGreaterThanOrEqual(vault.everyMs);
    expect(Math.max(...gaps)).toBeLessThan(vault.everyMs + 5_000);
  });

  it.each([
    ['in shadow mode', { mode: 'shadow' }, []],
    ['while paused', {}, [paused(-30, Infinity)]],
    ['from a degraded cluster', { failover: 'tell' }, TWO_HANG],
  ] as const)('takes none %s', async (_, policy, troubles) => {
    const played = await play(2, { startAtMs: at(1), calmMs: Infinity, policy: { vault, ...policy } }, troubles);
    expect(actionsOf(played, 'keep')).toEqual([]);
  });

  it('retries an hourly snapshot every minute while none is taken', async () => {
    const policy = { vault: { everyMs: 60 * MINUTE_MS, maxAgeMs: 120 * MINUTE_MS } };
    const played = await play(4, { policy, startAtMs: at(), calmMs: Infinity }, [failingAction('keep', 'useless')]);
    expect(actionsOf(played, 'keep')).toHaveLength(4);
  });
});

describe('a total loss of a fleet with snapshots', () => {
  it('restores the latest snapshot, and reports its age', async () => {
    const played = await play(3, FLEET, ALL_CRASH);
    // Verification is already complete when the snapshot has been restored.
    expect(phasesOf(played)).toEqual(['launch', 'form', 'restore', 'switch', 'drain', 'retire']);
    expect(actionsOf(played, 'restore', 'carry')).toEqual(['restore green']);
    expect(failoversOf(played)[0]?.expected).toMatch(
      /^the sessions, changes and logouts since the snapshot [\d.]+ s ago$/,
    );
    expect(failoversOf(played).at(-1)?.because).toMatch(/snapshot: 100 sessions restored/);
    expect(endingOf(played)).toEqual(ON_GREEN);
  });

  it('never says that all sessions were lost while the snapshot can restore them', async () => {
    const played = await play(3, FLEET, ALL_CRASH);
    const texts = [...played.messages, ...played.statuses].map(({ text }) => text.replaceAll(/\s+/g, ' ')).join();
    expect(texts).toContain('can restore the others');
    expect(texts).not.toContain('all sessions were lost');
  });

  it('pages that all sessions were lost once nobody has restored the snapshot in time', async () => {
    const policy = { vault: { ...vault, maxAgeMs: 2 * MINUTE_MS }, failover: 'tell' } as const;
    const { messages } = await play(3, { policy }, ALL_CRASH);
    const page = messages.find(({ subject }) => subject.endsWith('needs you: quorum lost; all sessions were lost'));
    expect(page?.atMs).toBeGreaterThan(at(60));
  });

  it('retries the restore at once when no worker was started', async () => {
    const times = timesOf(await play(3, FLEET, [failingAction('restore', 'deferred', 2), ...ALL_CRASH]), 'restore');
    expect(times).toHaveLength(3);
    expect(times[2]! - times[0]!).toBeLessThan(POLICY.courierSilenceMs);
  });

  it('starts another restore worker when the first one dies, because no member can be read', async () => {
    const workerDies = event(0, ({ truth }) => Object.assign(truth.sessions.worker!, { diedAtMs: truth.nowMs }));
    const played = await play(4, FLEET, [...ALL_CRASH, inPhase('drain', workerDies)]);
    expect(actionsOf(played, 'restore', 'carry')).toEqual(['restore green', 'restore green']);
    expect(endingOf(played)).toEqual(ON_GREEN);
  });

  it.each(['absent', 'unreadable'] as const)(
    'reads no crashed member when the snapshot is %s, however long verification takes',
    async (snapshot) => {
      const played = await play(4, { ...FLEET, replication: { snapshot } }, [MUTE_STANDBY, ...ALL_CRASH]);
      expect(phasesOf(played)).toContain('verify');
      expect(actionsOf(played, 'carry')).toEqual([]);
      expect(actionsOf(played, 'restore').length > 1).toBe(snapshot === 'unreadable');
    },
  );

  it('discards the restored sessions on a failback, so that users who logged out stay logged out', async () => {
    const played = await play(3, FLEET, [...ALL_CRASH, inPhase('drain', abort(0))]);
    const undone = failoversOf(played).flatMap(({ to, undoes }) => (to === 'blue' ? [undoes] : []));
    const restored = played.acts.flatMap(({ act }) => (act.kind === 'restore' ? [act.job] : []));
    expect([...new Set(undone)]).toEqual(restored);
  });

  it.each([
    ['absent', 3_000],
    ['unreadable', 20_000],
  ] as const)('continues without a snapshot that is %s, and reports it', async (snapshot, withinMs) => {
    const played = await play(4, { ...FLEET, replication: { snapshot } }, ALL_CRASH);
    const restoring = played.reports.filter(({ failover }) => failover?.phase === 'restore');
    expect(restoring.at(-1)!.atMs - restoring[0]!.atMs).toBeLessThan(withinMs);
    expect(failoversOf(played).at(-1)?.because).toContain(`snapshot: 0 sessions restored, it is ${snapshot}`);
    expect(endingOf(played)).toEqual(ON_GREEN);
  });

  it.each([
    ['awaits a restore that advances', { copyMs: 4 * MINUTE_MS }, 4],
    ['repeats a restore that fails late', { copyMs: 90_000, failsOnceAfterMs: 25_000 }, 2],
    ['gives up a restore that stalls', { copyMs: 9 * MINUTE_MS, stallsAfterMs: MINUTE_MS }, 3],
    ['gives up a restore at the deadline of a copy', { copyMs: 9 * MINUTE_MS }, 5],
  ])('%s', async (_name, replication, minutes) => {
    const played = await play(8, { policy: { vault, copyDeadlineMs: 5 * MINUTE_MS }, replication }, ALL_CRASH);
    expect([minutesIn(played, 'restore'), endingOf(played).active]).toEqual([minutes, 'green']);
  });

  it('continues without a worker that never reports', async () => {
    const played = await play(8, { ...FLEET, replication: { coldStartMs: Infinity } }, ALL_CRASH);
    expect(failoversOf(played).at(-1)?.because).toContain('the snapshot was not restored in time');
    expect(endingOf(played)).toMatchObject({ active: 'green', serving: 3 });
  });

  it('reports beforehand that the snapshot is too old', async () => {
    const aged = event(1, ({ truth }) => Object.assign(truth.sessions.snapshot!, { takenAtMs: at(-20 * 60) }));
    const played = await play(3, FLEET, [...ALL_CRASH, aged]);
    expect(failoversOf(played)[0]?.expected).toMatch(
      /^every session: .*latest snapshot is [\d.]+ min old: more than the 10 min/,
    );
  });
});

it('a fleet with snapshots copies the sessions of its readable members as usual', async () => {
  expect(actionsOf(await play(3, FLEET, TWO_HANG), 'restore', 'carry')).toEqual(['carry green']);
});

it('by default a fleet takes no snapshots, and has nothing to restore', async () => {
  const played = await play(3, { policy: { vault: DEFAULT_POLICY.vault } }, ALL_CRASH);
  expect(actionsOf(played, 'keep', 'restore')).toEqual([]);
  expect(failoversOf(played)[0]?.expected).toBe('every session: no member that holds one is left');
});
