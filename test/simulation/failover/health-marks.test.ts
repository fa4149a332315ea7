/**
 * How Auto Scaling's health checks, resumed minutes after a failover, treat a cluster that took longer to boot than
 * their grace period.
 */
import { describe, expect, it } from 'vitest';
import { event, failingAction, inPhase } from '../stories/faults.ts';
import { actionsOf, endingOf, play } from '../stories/play.ts';
import type { Played } from '../world/drive.ts';
import { FASTEST_CHECK } from '../world/fleet.ts';
import { ALL_CRASH, abort, FOR_GOOD, ON_BLUE, switchover } from './common.ts';

const MARKED = event(0, ({ truth }) => {
  for (const node of truth.staying()) node.isMarkedUnhealthy = true;
});

const inServiceOf = ({ truth }: Played) => truth.staying().map(({ instanceId }) => instanceId);

describe('a cluster that was rebuilt in place and booted slowly', () => {
  const SLOW = {
    failover: 'rebuild',
    hasElbChecks: true,
    healthCheck: FASTEST_CHECK,
    bootMs: 90_000,
    graceMs: 60_000,
    calmMs: 120_000,
  } as const;
  const REBUILT = ['i-4', 'i-5', 'i-6'];

  it('survives when the health checks resume, and has no mark to clear', async () => {
    const played = await play(10, SLOW, ALL_CRASH);
    expect(actionsOf(played, 'markHealthy')).toEqual([]);
    expect(inServiceOf(played)).toEqual(REBUILT);
    expect(endingOf(played)).toEqual(ON_BLUE);
  });

  it('survives although its members were marked before the health checks were suspended', async () => {
    const played = await play(10, SLOW, [...ALL_CRASH, inPhase('form', MARKED)]);
    expect(actionsOf(played, 'markHealthy')).toEqual(REBUILT.map((id) => `markHealthy ${id}`));
    expect(inServiceOf(played)).toEqual(REBUILT);
    expect(endingOf(played)).toEqual(ON_BLUE);
  });

  it('survives although it cannot be read: the load balancer finds its members healthy', async () => {
    const played = await play(15, SLOW, [
      ...ALL_CRASH,
      inPhase('form', MARKED, { ...FOR_GOOD, what: 'membersUnreadable' }),
    ]);
    expect(played.state?.failover).toBeNull();
    expect(played.truth.aws.suspended()).toEqual([]);
    expect(inServiceOf(played)).toEqual(REBUILT);
  });

  it('survives although its marks cannot be cleared: replacement stays suspended, and that is reported', async () => {
    const played = await play(28, { ...SLOW, calmMs: Infinity }, [
      failingAction('markHealthy'),
      ...ALL_CRASH,
      inPhase('form', MARKED),
    ]);
    expect(inServiceOf(played)).toEqual(REBUILT);
    expect(endingOf(played)).toEqual({ ...ON_BLUE, left: ['processes are suspended'] });
    expect(played.truth.aws.suspended()).toContain('ReplaceUnhealthy');
    // Quorate must keep postponing the scheduled resume, which would otherwise turn `ReplaceUnhealthy` back on.
    expect(played.state?.still?.untilMs).toBeGreaterThan(played.truth.nowMs);
    const outcomes = played.reports.flatMap(({ outcome }) => (outcome?.kind === 'acted' ? outcome.outcomes : []));
    expect(outcomes).toContainEqual(expect.objectContaining({ kind: 'markHealthy', outcome: 'failed' }));
  });
});

it('spares members that failed and recovered during a failover that is aborted', async () => {
  const played = await play(3, {}, [switchover(0), inPhase('form', MARKED, abort(0))]);
  expect(inServiceOf(played)).toEqual(['i-1', 'i-2', 'i-3']);
  expect(endingOf(played)).toEqual(ON_BLUE);
});
