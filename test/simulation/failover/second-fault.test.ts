/** A second fault during a failover: the standby discovers the wrong members, or the replication worker dies. */
import { describe, expect, it } from 'vitest';
import { activeGroupState, withGroupState } from '../../../src/core/model/state.ts';
import { POLICY } from '../../support/core/observations.ts';
import { afterAction, command, event, FAULTS, failingAction, once, processFault } from '../stories/faults.ts';
import { actionsOf, endingOf, play, rollbackReasonsOf, secondOf } from '../stories/play.ts';
import { at } from '../world/faults.ts';
import { BLUE_KEPT, DROPS_HUNG, FULL_COPIES } from './common.ts';

const { hang, crash } = FAULTS;
const TWO_HANG = [hang(2), hang(3)];
const SWITCHOVER = command('move')(0);
const ABORT = command('abort')(0);
const MOVED = { active: 'green', serving: 3, left: [] };
const STAYED = { active: 'blue', serving: 3, left: [] };

it('never switches to a standby that joined the old cluster, and removes its members one by one', async () => {
  const played = await play(25, { standby: { joinsActive: true } }, TWO_HANG);
  expect(rollbackReasonsOf(played)).toEqual([
    expect.stringMatching(/^the standby joined the old cluster .* another cluster name/),
  ]);
  expect([...new Set(actionsOf(played, 'scale', 'switch'))]).toEqual([3, 2, 1, 0].map((n) => `scale green to ${n}`));
  const [first = 0, second = 0, third = 0] = [2, 1, 0].map((size) => secondOf(played, `scale green to ${size}`));
  expect(1_000 * Math.min(second - first, third - second)).toBeGreaterThanOrEqual(played.truth.fleet.resyncMs);
  expect(endingOf(played)).toEqual(STAYED);
});

describe('a replication worker', () => {
  const dies = event(3, ({ truth }) => Object.assign(truth.sessions.worker!, { diedAtMs: truth.nowMs }));

  it('that dies is replaced, and its successor gets only addresses that the members still have', async () => {
    // EC2 reports another address for the instance than the one under which its member has joined.
    const readdressed = event(3, ({ truth: { aws } }) => {
      const read = aws.inventory.bind(aws);
      aws.inventory = (side) => JSON.parse(JSON.stringify(read(side)).replace('10.0.0.101', '10.0.0.99'));
    });
    const played = await play(5, FULL_COPIES, [...TWO_HANG, afterAction('carry', dies, readdressed)]);
    const told = played.acts.flatMap(({ act }) => (act.kind === 'carry' ? [act.to.map(({ address }) => address)] : []));
    expect(told).toEqual([
      ['10.0.0.101', '10.0.0.102', '10.0.0.103'],
      ['10.0.0.102', '10.0.0.103'],
    ]);
    expect(endingOf(played)).toEqual(MOVED);
  });

  it('that was not started is requested again at once', async () => {
    const played = await play(4, FULL_COPIES, [...TWO_HANG, failingAction('carry', 'deferred', 2)]);
    const times = played.acts.filter(({ act }) => act.kind === 'carry').map(({ atMs }) => atMs);
    expect(times).toHaveLength(3);
    expect(times[2]! - times[0]!).toBeLessThan(POLICY.courierSilenceMs);
    expect(endingOf(played)).toEqual(MOVED);
  });

  it('that never reports is named with what it lacks, and a planned switchover is rolled back', async () => {
    const played = await play(4, { replication: { coldStartMs: Infinity }, policy: { copyDeadlineMs: 60_000 } }, [
      SWITCHOVER,
    ]);
    const told = played.reports.map(({ sentence }) => sentence).join('\n');
    expect(told).toMatch(/session replication has not reported for 3\d s: .* gateway endpoint for DynamoDB/);
    expect(rollbackReasonsOf(played)).toEqual([expect.stringMatching(/^the sessions were not copied/)]);
    expect(endingOf(played)).toEqual(STAYED);
  });

  it('that has not started yet is stopped by an abort', async () => {
    const played = await play(4, { replication: { coldStartMs: 8_000 } }, [SWITCHOVER, afterAction('carry', ABORT)]);
    expect(rollbackReasonsOf(played)).toEqual(['aborted by ops: test']);
    expect(actionsOf(played, 'endCarry')).not.toEqual([]);
    expect(endingOf(played)).toEqual(STAYED);
  });

  it('that is silent is stopped by an abort, although its successor was refused', async () => {
    const played = await play(4, {}, [
      SWITCHOVER,
      afterAction('carry', dies, failingAction('carry', 'deferred')),
      once(({ acts }) => acts.filter(({ act }) => act.kind === 'carry').length > 1, ABORT),
    ]);
    expect(rollbackReasonsOf(played)).toEqual(['aborted by ops: test']);
    expect(actionsOf(played, 'endCarry')).not.toEqual([]);
    expect(played.state?.failover).toBeNull();
  });
});

it('replaces an isolated member of the new group instead of routing traffic to it', async () => {
  const isolated = once(({ truth }) => truth.find('i-101')?.hasJoined === true, {
    at: at(),
    what: 'severed',
    nodes: [3],
    lastsMs: Infinity,
  });
  const played = await play(12, { ...FULL_COPIES, standby: { heartbeatMs: 0 } }, [...TWO_HANG, isolated]);
  expect([...new Set(actionsOf(played, 'dismiss', 'switch'))]).toEqual(['dismiss i-101', 'switch green']);
  expect(endingOf(played)).toEqual(MOVED);
});

it('replaces a newcomer that never came up, although the two others are too few to lose one', async () => {
  const played = await play(5, { policy: { startupGraceMs: 40_000 } }, [SWITCHOVER, afterAction('scale', crash(4, 4))]);
  expect(actionsOf(played, 'switch', 'replace')).toEqual(['switch green', 'replace i-101']);
  expect(endingOf(played)).toEqual(MOVED);
});

it('copies the sessions of a member that recovers before the traffic switch', async () => {
  const played = await play(5, DROPS_HUNG, [
    processFault({ kind: 'pause', lastsMs: 45_000 })(1),
    ...TWO_HANG,
    // The standby fails verification until after the member has recovered.
    { at: at(), what: 'application', seenBy: 'probers', side: 'green', lastsMs: 55_000 },
  ]);
  expect(secondOf(played, 'carry')).toBeGreaterThan(45);
  expect(actionsOf(played, 'carry', 'switch')).toEqual(['carry green', 'switch green']);
  expect(endingOf(played)).toEqual(BLUE_KEPT);
});

it("gives the standby the boot time that it needs, regardless of the old group's", async () => {
  const bootedFast = event(-10, ({ store, state }) =>
    store.put('api', { state: withGroupState(state!, 'blue', { boots: Array(5).fill(20_000) }), lease: null }),
  );
  const played = await play(6, { ...FULL_COPIES, standby: { bootMs: 100_000 } }, [bootedFast, ...TWO_HANG]);
  expect(rollbackReasonsOf(played)).toEqual([]);
  expect(endingOf(played)).toEqual(MOVED);
  expect(activeGroupState(played.state!).boots.map((ms) => ms >= 100_000)).toEqual([true, true, true]);
});
