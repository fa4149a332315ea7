/** Whether requests are said to fail at a member that fails its probes while its peers reach it. */
import { expect, it } from 'vitest';
import type { ProbeResponses } from '../../../../src/prober/evaluate/responses.ts';
import * as w from '../../../support/core/observations.ts';

const HEALTHY = w.works(1, 2, 3);

it.each<[string, readonly string[], ProbeResponses, ProbeResponses]>([
  ['wrong answers to both probers fail requests', ['faulty i-3'], w.zombie, w.zombie],
  ['wrong answers to one prober do not', [], w.zombie, HEALTHY],
  ['silence towards both probers does not', [], w.hung, w.hung],
])('although peers reach the member, %s', (_, expected, toA, toB) => {
  const crossings = [1, 2].map((via) => w.crossing(via, 3, 'ok'));
  const rounds = [w.round('probe-a', w.withVictim(toA).sights), w.round('probe-b', w.withVictim(toB).sights)];
  const scene = { ...w.HEALTHY_THREE, more: { rounds: rounds.map((round) => ({ ...round, crossings })) } };

  const { signs = [] } = w.stepAt(w.quorate(), w.T0 + 1_000, scene).state.summary ?? {};

  expect(signs.map(({ kind, instanceIds }) => `${kind} ${instanceIds.join()}`)).toEqual(expected);
});
