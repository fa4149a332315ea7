/** A tick's work must not grow with the square of the members, so equal member lists are held once. */
import { expect, it } from 'vitest';
import { INITIAL_STATE } from '../../../../src/core/model/state.ts';
import * as w from '../../../support/core/observations.ts';

const listsHeldAfter = (scene: w.Scene): number => {
  const { nodes = {} } = w.activeGroupAfter(w.stepAt(INITIAL_STATE, w.T0, scene)) ?? {};
  return new Set(Object.values(nodes).map(({ lastView }) => lastView)).size;
};

it('the controller holds one member list for all members that report the same', () => {
  expect(listsHeldAfter(w.HEALTHY_THREE)).toBe(1);
  expect(listsHeldAfter(w.withVictim(w.works(3), [1, 2]))).toBe(2);
});
