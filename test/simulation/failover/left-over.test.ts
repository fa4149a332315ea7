/**
 * Sessions that a rolled-back failover copied do not reach the cluster of the next failover, because the members that
 * hold them are gone.
 */
import { describe, expect, it } from 'vitest';
import type { GroupColor } from '../../../src/core/model/observed/identity.ts';
import type { FailoverPhase } from '../../../src/core/model/stored/failover.ts';
import { command, event, inPhase, once } from '../stories/faults.ts';
import { actionsOf, endingOf, play, rollbackReasonsOf } from '../stories/play.ts';
import type { Played } from '../world/drive.ts';
import type { Trouble } from '../world/faults.ts';

const switchover = command('move');
const ABORT = command('abort')(0);

/** An operator sets the size of a group by hand. */
const resized = (atS: number, side: GroupColor, desired: number, min = 0): Trouble =>
  event(atS, ({ truth }) => truth.groups[side].scale(min, desired, truth.nowMs));

/** Injects the faults when the failover that has reached this phase is over. */
const afterFailover = (phase: FailoverPhase, ...troubles: readonly Trouble[]): Trouble =>
  inPhase(
    phase,
    once(({ state }) => state?.failover === null, ...troubles),
  );

/** The standby's instances that were launched only after its first three were gone. */
const successorsOf = ({ truth }: Played): readonly string[] => {
  const { all } = truth.groups.green;
  const goneAtMs = Math.max(...all.slice(0, 3).map(({ terminatedAtMs }) => terminatedAtMs));
  return all.filter(({ launchedAtMs }) => launchedAtMs >= goneAtMs).map(({ instanceId }) => instanceId);
};
const SUCCESSORS = ['i-104', 'i-105', 'i-106'];

it.each<FailoverPhase>(['form', 'level'])(
  'launches no instance until those of a failover that was aborted in %s are gone',
  async (phase) => {
    const counts = { lagMs: 60_000 };
    const catchesUp = event(0, () => Object.assign(counts, { lagMs: 200 }));
    const played = await play(6, { drainMs: 30_000, replication: { counts } }, [
      switchover(0),
      inPhase(phase, ABORT),
      afterFailover('undo', catchesUp, switchover(0)),
    ]);
    expect(successorsOf(played)).toEqual(SUCCESSORS);
    expect(endingOf(played)).toEqual({ active: 'green', serving: 3, left: [] });
  },
);

it('reports an instance that takes too long to leave', async () => {
  const played = await play(3, { drainMs: 30_000, standby: { nodes: 3 }, policy: { launchDeadlineMs: 10_000 } }, [
    resized(0, 'green', 0),
    switchover(1),
  ]);
  expect(rollbackReasonsOf(played)).toEqual([
    '0 of 3 instances run after 10 s: i-101 from an earlier failover has not terminated yet',
  ]);
});

it.each([
  ['with new instances if sessions were copied to it', 'level', SUCCESSORS],
  ['with its own instances if no session was copied to it', 'form', []],
] as const)('restores a running standby to its previous size, %s', async (_, phase, successors) => {
  const played = await play(4, { policy: { lagMaxMs: 0 } }, [
    resized(0, 'green', 3, 2),
    switchover(0),
    inPhase(phase, ABORT),
  ]);
  expect(played.state).toMatchObject({ active: 'blue', failover: null });
  expect(played.truth.groups.green).toMatchObject({ min: 2, desired: 3, suspended: [] });
  expect(played.truth.groups.green.all).toHaveLength(3 + successors.length);
  expect(successorsOf(played)).toEqual(successors);
});

describe('with scale-in protection', () => {
  it("the old group's instances are terminated by id", async () => {
    const played = await play(4, { isProtected: true }, [switchover(0)]);
    expect(actionsOf(played, 'dismiss')).toEqual(['dismiss i-1', 'dismiss i-2', 'dismiss i-3']);
    expect(endingOf(played)).toEqual({ active: 'green', serving: 3, left: [] });
  });

  it('a group that was left running is emptied before a failover to it', async () => {
    const played = await play(8, { isProtected: true }, [
      switchover(0),
      afterFailover('retire', resized(0, 'blue', 3), resized(60, 'blue', 0), switchover(60)),
    ]);
    expect(played.truth.staying().map(({ instanceId }) => instanceId)).toEqual(['i-7', 'i-8', 'i-9']);
    expect(endingOf(played)).toEqual({ active: 'blue', serving: 3, left: [] });
  });
});

it('a failover ends once the old instances are gone, although their group waits for a hook', async () => {
  const played = await play(3, { hasEndlessHook: true }, [switchover(0)]);
  expect(endingOf(played)).toEqual({ active: 'green', serving: 3, left: [] });
});
