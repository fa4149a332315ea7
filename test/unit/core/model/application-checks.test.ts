/** How the probers' application checks are combined. */
import { expect, it } from 'vitest';
import { failingApplications, passedApplicationCheck } from '../../../../src/core/model/observed/probes.ts';
import { INITIAL_STATE } from '../../../../src/core/model/state.ts';
import * as w from '../../../support/core/observations.ts';
import { judged, type Round } from '../../../support/members/evaluated.ts';

const PASSES = w.works(1, 2);
const FAILS = { ...PASSES, application: w.REFUSED };

it.each<[string, string[], Round]>([
  ['agrees', ['i-1'], w.round('probe-b', { 1: FAILS, 2: PASSES })],
  ['disagrees', [], w.round('probe-b', { 1: PASSES, 2: PASSES })],
  ['did not probe that member', ['i-1'], w.round('probe-b', { 2: PASSES })],
])('when a check fails for one prober and the other %s, the failing applications are %j', (_, expected, other) => {
  const scene = { sights: {}, more: { rounds: [w.round('probe-a', { 1: FAILS, 2: PASSES }), other] } };

  expect(failingApplications(judged(INITIAL_STATE, w.observationAt(w.T0, scene)).rounds)).toEqual(expected);
});

it('the checks of a prober that failed its self-test are ignored', () => {
  const scene = { sights: {}, more: { rounds: [{ ...w.round('probe-a', { 1: w.vanished }), sighted: false }] } };

  expect(failingApplications(judged(INITIAL_STATE, w.observationAt(w.T0, scene)).rounds)).toEqual([]);
});

it('a fleet without an application check never counts as having passed one', () => {
  const hasPassedIn = (tookMs: number) =>
    passedApplicationCheck({ application: { answer: 'ok', value: null, tookMs } });

  expect(hasPassedIn(4)).toBe(true);
  expect(hasPassedIn(0)).toBe(false);
});
