/** A copy that outlasts its deadline: awaited while it advances, but within a bound if users wait. */
import { describe, expect, it } from 'vitest';
import { event, FAULTS, paused } from '../stories/faults.ts';
import { actionsOf, endingOf, play, rollbackReasonsOf } from '../stories/play.ts';
import { ALL_CRASH, DROPS_HUNG, FOR_GOOD, minutesIn, ON_BLUE, ON_GREEN, switchover, TWO_HANG } from './common.ts';

const MINUTE_MS = 60_000;
const copyDeadlineMs = MINUTE_MS;

describe('a planned switchover', () => {
  it('waits for a copy that advances', async () => {
    const fleet = { policy: { copyDeadlineMs }, replication: { copyMs: 3 * MINUTE_MS } };
    const played = await play(7, fleet, [switchover(0)]);
    expect([minutesIn(played, 'copy'), endingOf(played)]).toEqual([3, ON_GREEN]);
  });

  it.each([
    ['without a pause', 3, []],
    ['and a pause stops that clock', 5, [paused(180, 120)]],
  ])('is rolled back when the copy stalls, %s', async (_name, minutes, troubles) => {
    const replication = { copyMs: 9 * MINUTE_MS, stallsAfterMs: 2 * MINUTE_MS };
    const played = await play(9, { policy: { copyDeadlineMs }, replication }, [switchover(0), ...troubles]);
    expect(rollbackReasonsOf(played)).toEqual(['the sessions were not copied after 60 s without progress']);
    expect([minutesIn(played, 'copy'), endingOf(played)]).toEqual([minutes, ON_BLUE]);
  });

  it('still waits for the rest of a long copy when quorum is lost', async () => {
    const fleet = { policy: { copyDeadlineMs: 2 * MINUTE_MS }, replication: { copyMs: 4 * MINUTE_MS } };
    const played = await play(8, fleet, [switchover(0), FAULTS.crash(2, 200), FAULTS.crash(3, 200)]);
    expect([minutesIn(played, 'copy'), endingOf(played).active]).toEqual([4, 'green']);
  });
});

describe('a failover after a loss of quorum waits no longer than the deadline, even for a copy that advances', () => {
  const fleet = { ...DROPS_HUNG, policy: { copyDeadlineMs }, replication: { copyMs: 9 * MINUTE_MS } };

  it('and switches if requests fail', async () => {
    const played = await play(5, fleet, [
      ...TWO_HANG,
      { ...FOR_GOOD, what: 'application', seenBy: 'everyone', side: 'blue' },
    ]);
    expect([minutesIn(played, 'copy'), endingOf(played).active]).toEqual([1, 'green']);
  });

  it('and is rolled back if the remaining member serves', async () => {
    const played = await play(5, fleet, TWO_HANG);
    expect([minutesIn(played, 'copy'), endingOf(played).active]).toEqual([1, 'blue']);
  });
});

it('the successor of a worker gets as long to start as the first worker', async () => {
  const fleet = { policy: { vault: { everyMs: MINUTE_MS, maxAgeMs: 10 * MINUTE_MS } } };
  const rests = event(70, ({ truth }) => Object.assign(truth.sessions.worker!, { diedAtMs: truth.nowMs }));
  const played = await play(7, { ...fleet, replication: { copyMs: 80_000, coldStartMs: 15_000 } }, [
    ...ALL_CRASH,
    rests,
  ]);
  expect(actionsOf(played, 'restore')).toHaveLength(2);
  expect(played.reports.findLast(({ failover }) => failover !== null)?.failover?.because).toContain('100 sessions');
});
