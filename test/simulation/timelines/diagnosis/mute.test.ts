/**
 * Tests how Quorate tracks whether any canary client is connected. Without a canary, it cannot identify stuck members.
 */
import { describe, expect, it } from 'vitest';
import type { Canary, ProbeResponses } from '../../../../src/prober/evaluate/responses.ts';
import * as w from '../../../support/core/observations.ts';

const { T0 } = w;
const told = (canary: Canary): ProbeResponses => ({ ...w.works(1, 2, 3), canary });
const NONE = told({ answer: 'none', why: 'notConnected' });
const OK = told({ answer: 'ok', partition: 17, tookMs: 3 });
const scene = (first: ProbeResponses, second = first, third = first): w.Scene => ({
  sights: { 1: first, 2: second, 3: third },
});
/** Plays each scene from its start time in seconds, and returns the resulting stored state. */
const mutedAfter = (scenes: readonly (readonly [number, w.Scene])[], untilS: number) =>
  w.activeGroupAfter(
    w
      .play(
        scenes.map(([s, each]) => ({ fromMs: T0 + s * 1_000, scene: each })),
        T0 + untilS * 1_000,
        { state: w.quorate() },
      )
      .at(-1),
  )?.muteSinceMs;

describe('canaries', () => {
  it('are unavailable from the first round in which none was connected', () => {
    expect(
      mutedAfter(
        [
          [1, scene(OK)],
          [4, scene(NONE)],
        ],
        60,
      ),
    ).toBe(T0 + 4_000);
  });

  it('are available again once one is connected, whatever its result', () => {
    const answers: readonly Canary[] = [
      { answer: 'ok', partition: 17, tookMs: 3 },
      { answer: 'silent', partition: 17, forMs: 500 },
      { answer: 'none', why: 'noPartition' },
      { answer: 'none', why: 'resting' },
    ];
    for (const answer of answers) {
      expect(
        mutedAfter(
          [
            [1, scene(NONE)],
            [4, scene(NONE, told(answer))],
          ],
          5,
        ),
      ).toBeNull();
    }
  });

  it('are available when one of two probers is connected', () => {
    const rounds = [w.round('probe-a', { 1: NONE, 2: NONE, 3: NONE }), w.round('probe-b', { 1: NONE, 2: OK, 3: NONE })];
    expect(mutedAfter([[1, { ...scene(NONE), more: { rounds } }]], 5)).toBeNull();
  });

  it('of unresponsive members are no evidence either way', () => {
    const hung: ProbeResponses = { ...w.hung, canary: { answer: 'none', why: 'notConnected' } };
    expect(mutedAfter([[1, scene(OK, OK, hung)]], 5)).toBeNull();
    expect(mutedAfter([[1, scene(hung)]], 5)).toBeNull();
    expect(
      mutedAfter(
        [
          [1, scene(NONE)],
          [4, scene(hung)],
        ],
        5,
      ),
    ).toBe(T0 + 1_000);
  });

  it('that the fleet does not have are not reported as missing', () => {
    expect(mutedAfter([[1, scene(w.works(1, 2, 3))]], 60)).toBeNull();
  });
});
