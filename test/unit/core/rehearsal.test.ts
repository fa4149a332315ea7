/** Tests that a rehearsed failure is labelled as a rehearsal, but is otherwise handled like a real failure. */
import { expect, it } from 'vitest';
import { isRehearsal } from '../../../src/core/alerting/incident.ts';
import { tellPeople } from '../../../src/core/alerting/notifications.ts';
import { writeMessage } from '../../../src/views/message.ts';
import { actionKindsOf, hung, instance, play, quorate, T0, withVictim } from '../../support/core/observations.ts';

const played = (rehearsed: number) => {
  const instances = [1, 2, 3].map((n) => instance(n, n === rehearsed ? { isRehearsed: true } : {}));
  const scene = { ...withVictim(hung), instances };
  return play([{ fromMs: T0 + 1_000, scene }], T0 + 20_000, { state: quorate() });
};

it('labels the incident only if the failing member is the rehearsed one, and decides the same', () => {
  const [rehearsed, real] = [played(3), played(1)];

  expect([rehearsed, real].map((each) => isRehearsal(each.at(-1)!.state.incident!))).toEqual([true, false]);
  expect(rehearsed.map(({ plan }) => actionKindsOf(plan))).toEqual(real.map(({ plan }) => actionKindsOf(plan)));
});

it('labels the first message too, which is sent while the member is within its tolerance', () => {
  const firstSubjectOf = (rehearsed: number) => {
    const [first] = played(rehearsed).flatMap(({ state }) => tellPeople(state, null).message ?? []);
    return writeMessage({ fleet: 'api' }, first!, '').subject;
  };

  expect([3, 1].map(firstSubjectOf)).toEqual([
    'api: requests are failing: i-3 has not answered (rehearsal)',
    'api: requests are failing: i-3 has not answered',
  ]);
});
