/** Members of the group that receives traffic fail during a failover, before and after the switch. */
import { describe, expect, it } from 'vitest';
import type { FailoverPhase } from '../../../src/core/model/stored/failover.ts';
import { POLICY } from '../../support/core/observations.ts';
import { afterAction, command, event, FAULTS, inPhase } from '../stories/faults.ts';
import { actionsOf, endingOf, phasesOf, play, rollbackReasonsOf, secondOf } from '../stories/play.ts';
import type { Script } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { DROPS_HUNG, FULL_COPIES } from './common.ts';

const { hang, crash } = FAULTS;
const TWO_HANG = [hang(2), hang(3)];
const SWITCHOVER = command('move')(0);
const FIVE_UNREAD = { replication: { counts: { unreachable: 5 } } };
const ALWAYS = { at: at(), lastsMs: Infinity };

it('evicts a hung member of the new group while the old one drains, and replaces a dead replication worker', async () => {
  const workerDies = event(0, ({ truth }) => Object.assign(truth.sessions.worker!, { diedAtMs: truth.nowMs }));
  const played = await play(8, { ...FULL_COPIES, policy: { drainMs: 120_000 } }, [
    ...TWO_HANG,
    afterAction('switch', hang(4), workerDies),
  ]);
  const evicting = played.reports.find(({ inFlight }) => inFlight !== null);
  expect(evicting).toMatchObject({ inFlight: { instanceId: 'i-101' }, failover: { phase: 'drain' } });
  const afterS = secondOf(played, 'kill i-101')! - secondOf(played, 'switch')!;
  expect(afterS * 1_000).toBeLessThan(2 * POLICY.silenceToleranceMs);
  expect(actionsOf(played, 'carry')).toHaveLength(2);
  expect(endingOf(played)).toEqual({ active: 'green', serving: 3, left: [] });
});

describe('a planned switchover of a healthy cluster', () => {
  it.each<[FailoverPhase, Partial<Script>, Trouble[]]>([
    ['form', { standby: { bootMs: 30_000 } }, []],
    ['level', { policy: { lagMaxMs: 0 } }, []],
    ['verify', {}, [{ ...ALWAYS, what: 'application', seenBy: 'probers', side: 'green' }]],
  ])('is cancelled in %s when a member fails, which is evicted at once', async (phase, fleet, troubles) => {
    const played = await play(6, fleet, [...troubles, SWITCHOVER, inPhase(phase, hang(3))]);
    expect(rollbackReasonsOf(played)).toEqual([
      'i-3 is Zombie and is evicted first: try again when the cluster has recovered',
    ]);
    expect(phasesOf(played).slice(-2)).toEqual([phase, 'undo']);
    expect(actionsOf(played, 'kill', 'switch')).toEqual(['kill i-3']);
    expect(played.reports.find(({ inFlight }) => inFlight !== null)?.failover?.phase).toBe('undo');
    expect(endingOf(played)).toEqual({ active: 'blue', serving: 3, left: [] });
  });

  it('becomes an emergency failover when quorum is lost', async () => {
    const played = await play(6, { ...DROPS_HUNG, ...FIVE_UNREAD }, [SWITCHOVER, inPhase('copy', ...TWO_HANG)]);
    expect(rollbackReasonsOf(played)).toEqual([]);
    expect(phasesOf(played)).toContain('isolate');
    expect(played.reports.map(({ sentence }) => sentence).join()).toContain('by ops: test; since then QuorumLost: ');
    expect(endingOf(played)).toMatchObject({ active: 'green', serving: 3 });
    // The old group is retained, because its surviving member may hold the backups of the five unread sessions.
    expect(played.state?.retained?.side).toBe('blue');
  });

  it('does not wait for session replication when no member can be read', async () => {
    const neverReports = { replication: { coldStartMs: Infinity } };
    const played = await play(4, neverReports, [SWITCHOVER, inPhase('copy', crash(1), crash(2), crash(3))]);
    expect(secondOf(played, 'switch green')).toBeLessThan(60);
    expect(played.state?.active).toBe('green');
  });

  it('leaves no session behind that cannot be read', async () => {
    const played = await play(8, FIVE_UNREAD, [SWITCHOVER]);
    expect(rollbackReasonsOf(played)).toEqual(['session replication did not catch up in time']);
    expect(endingOf(played)).toEqual({ active: 'blue', serving: 3, left: [] });
  });
});

describe('a failover that cannot read the remaining member, after the others were dropped', () => {
  /** @returns how long after the copy began the traffic was switched */
  const switchedAfterMs = async (counts: { unreachable: number }, ...troubles: readonly Trouble[]): Promise<number> => {
    const played = await play(4, { ...DROPS_HUNG, replication: { counts } }, [...TWO_HANG, ...troubles]);
    return 1_000 * (secondOf(played, 'switch')! - secondOf(played, 'carry')!);
  };

  it('switches when its sessions have been read', async () => {
    const counts = { unreachable: 56 };
    const read = event(60, () => Object.assign(counts, { unreachable: 0 }));
    const afterMs = await switchedAfterMs(counts, afterAction('carry', read));
    expect(afterMs).toBeGreaterThan(60_000);
    expect(afterMs).toBeLessThan(POLICY.levelDeadlineMs);
  });

  it('does not wait while requests fail on that member', async () => {
    const failing: Trouble = { ...ALWAYS, what: 'application', seenBy: 'everyone', side: 'blue' };
    expect(await switchedAfterMs({ unreachable: 56 }, failing)).toBeLessThan(60_000);
  });

  it('switches without them at the deadline', async () => {
    const afterMs = await switchedAfterMs({ unreachable: 56 });
    expect(afterMs).toBeGreaterThan(POLICY.levelDeadlineMs);
    expect(afterMs).toBeLessThan(POLICY.levelDeadlineMs + 60_000);
  });
});
