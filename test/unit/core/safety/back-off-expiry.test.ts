/** For how long an instance counts as waiting in back-off (I16), which lets other evictions go first. */
import { expect, it } from 'vitest';
import { INITIAL_STATE } from '../../../../src/core/model/state.ts';
import { isBackingOff, withoutOldAttempts } from '../../../../src/core/safety/back-off.ts';
import { T0 } from '../../../support/core/observations.ts';

it('an instance stops waiting in back-off 30 s after its refused action was last planned, although the refusal is remembered', () => {
  const action = { kind: 'deregister', subject: 'i-3', variant: '', instanceId: 'i-3' };
  const attempts = [{ ...action, count: 12, triedAtMs: T0, plannedAtMs: T0, refusal: 'AccessDenied' }];
  const state = withoutOldAttempts({ ...INITIAL_STATE, attempts }, T0 + 30_000);

  expect(state.attempts).toHaveLength(1);
  expect(isBackingOff(state, 'i-3', T0 + 29_000)).toBe(true);
  expect(isBackingOff(state, 'i-3', T0 + 30_000)).toBe(false);
});
