import { expect, it } from 'vitest';
import { instance, play, quorate, T0, vanished, works } from '../../support/core/observations.ts';

it('counts the failing applications of the others once they have dropped an unreachable member', () => {
  const application = { answer: 'wrong', cause: 'status', detail: 'HTTP 500', tookMs: 10 } as const;
  const failing = (...lists: number[]) => ({ ...works(...lists), application });
  const all = { 1: failing(1, 2, 3), 2: failing(1, 2, 3), 3: failing(1, 2, 3) };
  const dropped = { 1: failing(1, 2), 2: failing(1, 2), 3: vanished };
  const instances = [instance(1), instance(2), instance(3, { ec2State: 'terminated', target: 'unknown' })];
  const endMs = T0 + 3_000;
  const steps = play(
    [
      { fromMs: T0 + 1_000, scene: { sights: all } },
      { fromMs: endMs, scene: { sights: dropped, instances } },
    ],
    endMs,
    { state: quorate() },
  );
  expect(steps.at(-1)?.state.summary?.outage?.failing).toMatchObject({ atMs: endMs, share: 1 });
});
