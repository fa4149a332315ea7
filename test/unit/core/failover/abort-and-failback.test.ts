/** What `quorate abort` does in each phase of a failover, and what a failback does with the sessions. */
import { describe, expect, it } from 'vitest';
import { abort, blocksAbort } from '../../../../src/core/failover/transitions.ts';
import type { ReplicationReport } from '../../../../src/core/model/observed/failover.ts';
import type { State } from '../../../../src/core/model/state.ts';
import { type Failover, toForwardPhase } from '../../../../src/core/model/stored/failover.ts';
import { tickOf } from '../../../../src/core/plan.ts';
import { all, type Change, observed, state } from '../../../support/core/changes.ts';
import { failoverTo } from '../../../support/core/failover.ts';
import { T0 } from '../../../support/core/observations.ts';
import { decide } from '../../../support/core/timeline.ts';

const { situation } = decide({ nodes: {}, untilS: 0, policy: { standby: true, sessions: true } });

/** The state after the command; `null`: it is refused. */
const aborted = (failover: Failover, change: Change = all()): State | null => {
  return blocksAbort(failover).length > 0 ? null : abort(tickOf(change(situation)), failover, 'ana').state;
};
const undoing = (isSwitchAsked: boolean, abortedFor: string | null, change: Partial<Failover> = {}): Failover => ({
  ...failoverTo(change),
  phase: 'undo',
  undoneFor: 'a deadline was missed',
  isSwitchAsked,
  abortedFor,
});

it.each<[string, boolean, Failover]>([
  ['before the traffic switch', true, failoverTo()],
  ['during a rollback', false, undoing(false, null)],
  ['during a rollback in which the traffic may yet move', true, undoing(true, null)],
  ['for a second time in such a rollback', false, undoing(true, 'aborted by bo')],
  ['while only temporary changes are left to revert', false, toForwardPhase(failoverTo(), 'settle')],
])('an abort %s is accepted: %s', (_, isAccepted, failover) => {
  expect(aborted(failover) !== null).toBe(isAccepted);
});

it('an aborted failback retains the group with the uncopied sessions, and a further abort keeps that record', () => {
  const standingBy = { instanceId: 'i-11', address: '10.0.0.11' };
  const retained = { side: 'green', sinceMs: T0, processes: [], untilMs: 0, standingBy } as const;
  const failback = failoverTo({ wasCopied: false, changed: [{ what: 'standby', side: 'green', node: standingBy }] });

  expect(aborted(failback)?.retained).toMatchObject(retained);
  expect(aborted(undoing(true, null, { wasCopied: false }), state({ retained }))?.retained).toEqual(retained);
});

describe('a failback', () => {
  const JOB = { what: 'courier', job: 1 } as const;
  const draining = (change: Partial<Failover>): Failover =>
    toForwardPhase(failoverTo({ from: 'green', to: 'blue', changed: [JOB], ...change }), 'drain');
  const reporting = (change: Partial<ReplicationReport> = {}): Change => {
    const counts = { passes: 1, moved: 500, expired: 0, unreachable: 0, conflicts: 0 };
    const value: ReplicationReport = { ...counts, job: 1, beat: 9, phase: 'level', lagMs: 0, detail: '', ...change };
    const routing = { ok: true, value: { side: 'blue', preview: null } } as const;
    return observed({ move: { other: null, routing, previews: [], courier: { ok: true, value } } });
  };
  const withoutMaps: Change = (each) => ({ ...each, policy: { ...each.policy, sessions: false } });

  it('that fails keeps the original group, which may hold data that nobody has named', () => {
    expect(aborted(draining({}), reporting())?.failover).toMatchObject({ wasCopied: false, changed: [] });
  });

  it.each<[string, string, Failover['changed'], Change]>([
    ['nothing was copied forward', 'copy', [], all()],
    ['the fleet has no session maps', 'verify', [], withoutMaps],
    ['the maps were removed from the fleets file after the copy began', 'copy', [JOB], withoutMaps],
  ])('when %s, begins with the phase %s', (_, phase, changed, change) => {
    expect(aborted(draining({ changed }), change)?.failover).toMatchObject({ phase, to: 'green' });
  });
});
