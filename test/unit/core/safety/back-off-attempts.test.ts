/** Which calls count as attempts for the back-off rule (I16), and when attempts are forgotten. */
import { expect, it } from 'vitest';
import type { Action, ActionOutcome } from '../../../../src/core/model/actions.ts';
import { INITIAL_STATE, type State } from '../../../../src/core/model/state.ts';
import { blocksOfBackOff, isBackingOff, withAttempts } from '../../../../src/core/safety/back-off.ts';
import { addressOf, T0 } from '../../../support/core/observations.ts';

const THIRD = { instanceId: 'i-3', address: addressOf(3) };

const ATTEMPT = {
  kind: 'deregister',
  subject: 'i-3',
  variant: '',
  instanceId: 'i-3',
  count: 10,
  triedAtMs: T0,
  plannedAtMs: T0,
  refusal: null,
};
const outcome = (kind: Action['kind'], more: Partial<ActionOutcome> = {}): ActionOutcome => ({
  kind,
  startedAtMs: T0,
  finishedAtMs: T0,
  outcome: 'done',
  detail: '',
  commandId: null,
  instanceId: 'i-3',
  fence: null,
  hosts: [],
  ...more,
});
const attemptsAfter = (
  attempts: NonNullable<State['attempts']>,
  act: Action,
  outcomes: readonly ActionOutcome[],
  lastLook = false,
) => {
  const plan = { kind: 'act', acts: [act], lastLook, reason: '', nextCheckAtMs: T0 } as const;
  return (
    withAttempts({ ...INITIAL_STATE, attempts }, plan, { kind: 'acted', confirmed: true, outcomes }, T0).attempts ?? []
  );
};
const REGISTER = { kind: 'register', target: THIRD } as const;

it.each([
  ['after ten attempts', true, {}],
  ['after nine attempts', false, { count: 9 }],
  ['after ten attempts on another instance', false, { subject: 'i-2', instanceId: 'i-2' }],
])('an instance is in back-off %s: %s', (_, expected, change) => {
  expect(isBackingOff({ ...INITIAL_STATE, attempts: [{ ...ATTEMPT, ...change }] }, 'i-3', T0)).toBe(expected);
});

it.each([
  ['that succeeds is an attempt', [outcome('register')], [null]],
  ['that fails without a message is a refused attempt', [outcome('register', { outcome: 'failed' })], ['failed']],
  [
    'that fails is recorded with its message',
    [outcome('register', { outcome: 'failed', detail: 'denied' })],
    ['denied'],
  ],
  ['that is postponed is no attempt', [outcome('register', { outcome: 'deferred', isPostponed: true })], []],
  ['that was never made is no attempt', [], []],
])('a call %s', (_, outcomes, refusals) => {
  expect(attemptsAfter([], REGISTER, outcomes).map(({ refusal }) => refusal)).toEqual(refusals);
});

it.each([
  ['done', ['register']],
  ['failed', ['deregister', 'register']],
] as const)('after a registration is %s, the attempts at %j are remembered', (result, kinds) => {
  const attempts = attemptsAfter([ATTEMPT], REGISTER, [outcome('register', { outcome: result })]);
  expect(attempts.map(({ kind }) => kind)).toEqual(kinds);
});

it('suspending one process does not reset the back-off for suspending another', () => {
  const earlier = { ...ATTEMPT, kind: 'suspend', subject: 'the blue group', variant: 'AZRebalance', instanceId: null };
  const suspend = { kind: 'suspend', side: 'blue', processes: ['HealthCheck'] } as const;
  expect(attemptsAfter([earlier], suspend, [outcome('suspend')])).toContainEqual(earlier);
});

it.each([true, false])('failed final checks are forgotten only when one has passed: %s', (hasPassed) => {
  const check = { ...ATTEMPT, kind: 'final check' };
  const attempts = attemptsAfter([check], { kind: 'deregister', target: THIRD }, [outcome('deregister')], hasPassed);
  expect(attempts.includes(check)).toBe(!hasPassed);
});

it.each([
  [11_000, 1],
  [12_000, 0],
])('%i ms after an action in back-off was last planned, %i blocks are reported', (ms, count) => {
  expect(blocksOfBackOff({ ...INITIAL_STATE, attempts: [ATTEMPT] }, T0 + ms)).toHaveLength(count);
});

it('a snapshot is never counted as an attempt', () => {
  expect(attemptsAfter([], { kind: 'keep', side: 'blue', nodes: [THIRD] }, [outcome('keep')])).toEqual([]);
});

it('two calls for one action in a tick are one attempt', () => {
  const plan = { kind: 'act', acts: [REGISTER, REGISTER], lastLook: false, reason: '', nextCheckAtMs: T0 } as const;
  const outcomes = [outcome('register'), outcome('register')];
  expect(withAttempts(INITIAL_STATE, plan, { kind: 'acted', confirmed: true, outcomes }, T0).attempts).toMatchObject([
    { count: 1 },
  ]);
});
