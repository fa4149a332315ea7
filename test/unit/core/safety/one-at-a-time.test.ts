/** The cells of the table of rule I1 whose answer depends on the operation's progress, or on its member. */
import { expect, it } from 'vitest';
import { INITIAL_STATE, type State } from '../../../../src/core/model/state.ts';
import type { Eviction, GracefulReplacement } from '../../../../src/core/model/stored/eviction.ts';
import type { Restart } from '../../../../src/core/model/stored/restart.ts';
import { type Work, waitsFor } from '../../../../src/core/safety/one-at-a-time.ts';
import { addressOf, idOf, T0 } from '../../../support/core/observations.ts';

const THIRD = { instanceId: idOf(3), address: addressOf(3), fence: 1, orderId: null, startedAtMs: T0 };
const IN_PHASE = { ...THIRD, phaseSinceMs: T0, commandId: null };

const evicting = (change: Partial<Eviction> = {}): Partial<State> => {
  const times = { failingSinceMs: T0, confirmedAtMs: T0, evictedAtMs: null };
  return { evictions: [{ ...THIRD, ...times, condition: 'Zombie', begunBy: 'tolerance', rungs: [], ...change }] };
};
const restarting = (phase: string, change: Partial<Restart> = {}): Partial<State> => ({
  restarts: [{ ...IN_PHASE, cause: 'degraded', phase, ...change }],
});
const replacing = (phase: GracefulReplacement['phase'], change: Partial<GracefulReplacement> = {}): Partial<State> => ({
  retirement: { ...IN_PHASE, because: '', desired: 3, veterans: [], isAsked: false, phase, ...change },
});

const OUT = evicting({ evictedAtMs: T0, isFinishing: true });
const NOT_SERVING = restarting('rejoined', { servingDueAtMs: T0 });
const FOR_APPLICATION = { remedy: { symptom: 'application', kind: 'restart' } };
const HELPED = { applicationRemedies: { members: [], helped: { step: 'restart', sinceMs: T0 } } };

it.each<[Work, string, Partial<State>, 'all members' | 'that member' | 'other members' | 'no member']>([
  ['remedy', 'a victim that is still in the cluster', evicting(), 'all members'],
  ['remedy', 'a victim that has left', OUT, 'no member'],
  ['remedy', 'a member that is starting', restarting('start'), 'all members'],
  ['remedy', 'a member that has rejoined', NOT_SERVING, 'no member'],
  ['remedy', 'the stop of an application', restarting('stop', FOR_APPLICATION), 'all members'],
  ['remedy', 'the start of an application', restarting('start', FOR_APPLICATION), 'no member'],
  ['remedy', 'a member that waits for its spare', replacing('spare'), 'other members'],
  ['remedy', "a replacement's stop", replacing('stop'), 'all members'],
  ['remedy', "a replacement's rollback", replacing('undo'), 'all members'],
  ['remedy', 'a replaced member that has left', { ...replacing('stop'), ...OUT }, 'that member'],
  ['applicationRestart', 'a member that is starting', { ...restarting('start'), ...HELPED }, 'all members'],
  ['applicationRestart', 'a restart that has not helped yet', NOT_SERVING, 'other members'],
  ['applicationRestart', 'a restart that has helped', { ...NOT_SERVING, ...HELPED }, 'no member'],
  ['applicationRestart', 'a spare whose check has passed', replacing('safe'), 'all members'],
  ['applicationRestart', 'a spare whose check has not', replacing('spare', { awaitsCheck: true }), 'no member'],
  ['applicationRestart', 'a replaced member that has left', { ...replacing('stop'), ...OUT }, 'no member'],
  ['applicationSpare', 'a member that is starting', restarting('start'), 'other members'],
  ['applicationSpare', 'another spare', replacing('spare', { awaitsCheck: true }), 'all members'],
  ['handoverStop', 'a member that waits for its spare', replacing('spare'), 'no member'],
  ['handoverStop', "a replacement's stop", replacing('stop'), 'all members'],
  ['majorityRestart', 'an eviction', evicting(), 'that member'],
  ['evict', 'a victim that has left', OUT, 'that member'],
  ['evict', 'a member that is starting', restarting('start'), 'no member'],
  ['restart', 'a member that has rejoined', NOT_SERVING, 'all members'],
  ['move', 'a victim that has left', OUT, 'no member'],
  ['move', 'the start of an application', restarting('start', FOR_APPLICATION), 'all members'],
])('%s, beside %s', (work, _beside, change, waiting) => {
  const waits = (n: number) => waitsFor({ ...INITIAL_STATE, ...change }, work, idOf(n)) !== undefined;

  expect([waits(3), waits(2)]).toEqual([
    ['all members', 'that member'].includes(waiting),
    ['all members', 'other members'].includes(waiting),
  ]);
});
