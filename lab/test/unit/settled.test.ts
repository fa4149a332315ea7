import { expect, it } from 'vitest';
import { isSettled, watchCalm } from '../../run/settled.ts';
import type { Stage } from '../../run/stage/stage.ts';
import type { Cast, Scenario } from '../../scenarios/scenario.ts';
import type { Call } from '../../traffic/clients/call.ts';

it('a failed request or an unsettled fleet restarts the wait', () => {
  const calls: Call[] = [];
  let holds = true;
  const isCalm = watchCalm(() => holds, calls, 60);
  expect([isCalm(0), isCalm(59)]).toEqual([false, false]);
  calls.push({ failed: true } as Call);
  expect([isCalm(60), isCalm(61), isCalm(120)]).toEqual([false, false, false]);
  holds = false;
  expect(isCalm(121)).toBe(false);
  holds = true;
  expect([isCalm(122), isCalm(182)]).toEqual([false, true]);
});

/** One member serves, and the victim is at another address. */
const stageWith = (victimsList: string[] | null, goneAtMs: number | null): Stage =>
  ({
    truth: {
      lists: () =>
        new Map([
          ['a', ['a']],
          ['victim', victimsList],
        ]),
      cluster: () => ['a'],
      firstGoneAtMs: () => goneAtMs,
    },
    balancer: { health: () => [{ state: 'healthy', targetGroupArn: 't' }] },
    routing: { now: () => 'g' },
    region: {
      usersGo: () => ['t'],
      instances: { all: () => [{ id: 'i', address: 'a' }] },
      scaling: {
        groups: new Map([['g', { members: new Map([['i', { lifecycle: 'InService' }]]) }]]),
      },
    },
  }) as unknown as Stage;

it.each([
  ['the victim is silent', null, 1, true],
  ['the victim runs alone, and may merge', ['victim'], 1, false],
  ['a slow fault has not struck', null, null, false],
])('settled, when %s', (_, list, goneAtMs, expected) => {
  const cast = { victims: [{ address: 'victim' }] } as unknown as Cast;
  expect(isSettled(stageWith(list, goneAtMs), { latentMs: 1 } as Scenario, cast, 1)).toBe(expected);
});
