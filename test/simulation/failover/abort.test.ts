/**
 * Tests an operator's `abort` in every failover phase: traffic ends up on the original group, and no temporary change
 * remains.
 */
import { describe, expect, it } from 'vitest';
import type { FailoverPhase } from '../../../src/core/model/stored/failover.ts';
import { afterAction, event, FAULTS, failingAction, inPhase, once } from '../stories/faults.ts';
import { actionsOf, endingOf, play, rollbackReasonsOf } from '../stories/play.ts';
import type { Script } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import {
  ABORTED,
  ALL_CRASH,
  ALL_HANG,
  abort,
  MUTE_STANDBY,
  NO_QUARANTINES,
  ON_BLUE,
  ON_GREEN,
  onceSwitched,
  recovers,
  switchover,
  TWO_HANG,
} from './common.ts';

describe('before the traffic switch', () => {
  it.each<[FailoverPhase, Partial<Script>, Trouble[]]>([
    ['launch', {}, []],
    ['form', {}, []],
    ['copy', {}, []],
    ['level', { policy: { lagMaxMs: 0 } }, []],
    ['verify', {}, [MUTE_STANDBY]],
  ])('keeps traffic on the active group when aborted in %s', async (phase, fleet, troubles) => {
    const played = await play(3, fleet, [...troubles, switchover(0), inPhase(phase, abort(0))]);
    expect(rollbackReasonsOf(played)).toEqual([ABORTED]);
    expect(actionsOf(played, 'switch')).toEqual([]);
    expect(endingOf(played)).toEqual(ON_BLUE);
  });

  it.each<[FailoverPhase, Trouble[], NonNullable<Script['policy']>]>([
    ['isolate', TWO_HANG, NO_QUARANTINES],
    ['restore', ALL_CRASH, { vault: { everyMs: 60_000, maxAgeMs: 600_000 } }],
  ])('does not retry an emergency failover for a while after an abort in %s', async (phase, troubles, policy) => {
    const played = await play(4, { policy }, [...troubles, inPhase(phase, abort(0))]);
    expect(rollbackReasonsOf(played)).toEqual([ABORTED]);
    expect(played.state).toMatchObject({ active: 'blue', failover: null });
    expect(played.state?.failoverAfterMs).toBeGreaterThan(played.truth.nowMs);
  });

  it('still uses the standby when quorum is lost right after an aborted switchover', async () => {
    const crashes = [1, 2, 3].map((member) => FAULTS.crash(member, 5));
    // The standby's first instances are still terminating when it is needed again.
    const fleet = { standby: { drainMs: 30_000 } };
    const played = await play(4, fleet, [switchover(0), inPhase('form', abort(0)), inPhase('undo', ...crashes)]);
    const paths = played.reports.flatMap(({ failover }) => (failover?.begunBy === 'loss' ? [failover.path] : []));
    expect(new Set(paths)).toEqual(new Set(['move']));
    expect(endingOf(played)).toEqual(ON_GREEN);
  });
});

describe('after the traffic switch', () => {
  it('fails back, sessions first, when aborted in drain', async () => {
    const played = await play(3, {}, [switchover(0), inPhase('drain', abort(0))]);
    expect(actionsOf(played, 'carry', 'switch')).toEqual(['carry green', 'switch green', 'carry blue', 'switch blue']);
    expect(played.state?.orders[0]).toMatchObject({ kind: 'move', status: 'refused' });
    expect(endingOf(played)).toEqual(ON_BLUE);
  });

  it.each([
    ['is awaited', 1],
    ['has been given up', 45],
  ])('fails back when aborted while a switch that Quorate cannot see %s', async (_, afterS) => {
    const unreadable: Trouble = { at: at(), what: 'routingError', lastsMs: 60_000 };
    const played = await play(5, {}, [switchover(0), onceSwitched(unreadable, abort(afterS))]);
    expect(rollbackReasonsOf(played)).toContain(ABORTED);
    expect(played.state?.orders[1]).toMatchObject({ kind: 'abort', status: 'done' });
    expect(actionsOf(played, 'carry')).toEqual(['carry green', 'carry blue']);
    expect(endingOf(played)).toEqual(ON_BLUE);
  });

  it('copies the sessions of users who logged in after a total loss', async () => {
    const played = await play(4, {}, [...ALL_HANG, inPhase('drain', recovers('blue', 0), abort(0))]);
    expect(actionsOf(played, 'carry')).toEqual(['carry blue']);
    expect(endingOf(played)).toEqual(ON_BLUE);
  });
});

describe('when the load balancer accepts the switch without applying it', () => {
  const IGNORED = [failingAction('switch', 'useless'), switchover(0)];

  it('does not fail back on an abort', async () => {
    const played = await play(3, {}, [...IGNORED, afterAction('switch', abort(0))]);
    expect(rollbackReasonsOf(played)).toEqual([ABORTED]);
    expect(actionsOf(played, 'carry')).toEqual(['carry green']);
    expect(endingOf(played)).toEqual(ON_BLUE);
  });

  it.each([
    ['before', 3, ON_GREEN],
    ['after', 0, ON_BLUE],
  ])('still serves users if it takes effect late, %s the new group is scaled in', async (_, desired, ending) => {
    const appliedLate = once(
      ({ state, truth }) => state?.failover?.phase === 'undo' && truth.groups.green.desired === desired,
      event(0, ({ truth }) => {
        // From now on the load balancer applies every switch.
        truth.heal();
        truth.perform({ kind: 'switch', side: 'green' });
      }),
    );
    expect(endingOf(await play(4, {}, [...IGNORED, appliedLate]))).toEqual(ending);
  });
});
