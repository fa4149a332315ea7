/**
 * Tests the rechecks that distinguish a CPU-starved process from an unresponsive one. A late response counts only for
 * the process that sent it.
 */
import { expect, it } from 'vitest';
import { answersRechecks } from '../../../../src/core/diagnosis/late-responses.ts';
import { knownOf } from '../../../../src/core/diagnosis/process.ts';
import { toEvaluatedRound } from '../../../../src/prober/evaluate/results.ts';
import {
  activeGroupAfter,
  hung,
  idOf,
  killed,
  play,
  quorate,
  round,
  T0,
  withVictim,
  works,
} from '../../../support/core/observations.ts';

const answer = toEvaluatedRound(round('probe-a', { 3: works(1, 2, 3) }), knownOf({ nodes: {} }, T0));
const late = { ...withVictim(hung), more: { rechecks: [answer] } };

it.each([
  ['count while the process runs', hung, true],
  ['are forgotten when it has ended, so that its successor has the startup grace', killed, false],
])('late answers %s', (_, between, expected) => {
  const scenes = [late, withVictim(between), withVictim(hung)].map((scene, index) => ({
    fromMs: T0 + 1_000 + index * 2_000,
    scene,
  }));
  const steps = play(scenes, T0 + 6_000, { state: quorate() });
  expect(answersRechecks(activeGroupAfter(steps.at(-1))!.nodes[idOf(3)]!)).toBe(expected);
});
