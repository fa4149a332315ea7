/** Which of the load balancer's error counts notify or page. */
import { expect, it } from 'vitest';
import { situationOf } from '../../../../src/core/alerting/problem.ts';
import { problemsOf } from '../../../../src/core/alerting/problems.ts';
import * as w from '../../../support/core/observations.ts';

const { T0 } = w;

/** The level of the problem after these reads. Each read has the errors of successive minutes, and lasts three ticks. */
const levelAfter = (requests: number, ...reads: readonly (readonly number[])[]): string | undefined => {
  const scenes = reads.map((minutes, at) => {
    const value = minutes.map((errors, n) => ({ fromMs: T0 - 60_000 * (5 - n), requests, errors, responseMs: 20 }));
    return {
      fromMs: T0 + 1_000 + 3_000 * at,
      scene: { ...w.HEALTHY_THREE, more: { counts: { ok: true, value } as const } },
    };
  });
  const { state } = w.play(scenes, T0 + 3_000 * reads.length, { state: w.quorate() }).at(-1)!;
  return problemsOf(situationOf(state, null)).find(({ section }) => section === 'load-balancer-errors')?.level;
};

it('fewer than ten errors a minute are no problem, even if most requests of a quiet fleet fail', () => {
  expect(levelAfter(12, [9])).toBeUndefined();
  expect(levelAfter(12, [10])).toBe('page');
});

it('a reported error rate stays reported while the latest minute is high, although one minute alone sends nothing', () => {
  const [lasting, oneMinute, over] = [
    [100, 100, 100],
    [0, 0, 100],
    [100, 0, 0],
  ];

  expect(levelAfter(1_000, lasting, oneMinute)).toBe('notice');
  expect(levelAfter(1_000, oneMinute)).toBe('quiet');
  expect(levelAfter(1_000, lasting, over)).toBeUndefined();
});
