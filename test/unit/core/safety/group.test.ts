/** I10: a group is scaled in only while the load balancer routes all traffic to the other one. */
import { expect, it } from 'vitest';
import type { Assessment } from '../../../../src/core/model/actions.ts';
import { INITIAL_STATE } from '../../../../src/core/model/state.ts';
import type { GroupDestruction } from '../../../../src/core/safety/destruction.ts';
import { blocksGroupWithTraffic } from '../../../../src/core/safety/group.ts';
import { HEALTHY_THREE, observationAt, T0 } from '../../../support/core/observations.ts';

/** The rules that block scaling in a group after a failover to green. */
const blockedBy = (side: string, routing: object): readonly string[] => {
  const observation = observationAt(T0, HEALTHY_THREE);
  const move = { routing, other: { inventory: observation.inventory, rounds: [] } };
  const situation = {
    state: { ...INITIAL_STATE, active: 'green' },
    observation: { ...observation, move },
  };
  const scaleIn = { kind: 'scale', side, desired: 0 } as GroupDestruction;
  return blocksGroupWithTraffic(situation as unknown as Assessment, scaleIn).map(({ rail }) => rail);
};

const routedTo = (side: string | null, more = {}) => ({
  ok: true,
  value: { side, preview: null, ...more },
});

it.each([
  ['all traffic goes to the active group', routedTo('green'), []],
  ['a rule still leads to the old group', routedTo('green', { isHalf: true }), ['I10']],
  ['the traffic was routed back', routedTo('blue'), ['I10']],
  ['the traffic goes to neither group', routedTo(null), ['I10']],
  ['the load balancer cannot be read', { ok: false, error: 'throttled' }, ['I2']],
])('the old group, when %s', (_, routing, expected) => {
  expect(blockedBy('blue', routing)).toEqual(expected);
});

it('the active group is never scaled in', () => {
  expect(blockedBy('green', routedTo('green'))).toEqual(['I10']);
});
