/** Both probers lose packets to one healthy member at random. The member must not be evicted. */

import { expect, it } from 'vitest';
import type { PlanOutcome } from '../../../src/core/model/actions.ts';
import { inFlightOf } from '../../../src/core/model/evictions.ts';
import { activeGroupState } from '../../../src/core/model/state.ts';
import { recordOutcome } from '../../../src/core/record-outcome.ts';
import * as w from '../../support/core/observations.ts';
import type { Round } from '../../support/members/evaluated.ts';
import { lastLook, step } from '../../support/members/evaluated.ts';

const { T0, POLICY, withVictim } = w;
const HOUR_S = 3_600;
const HOURS = 5;
const LOST_SHARE = 0.25;

/** The Mulberry32 generator: pseudo-random numbers from 0 to 1, reproducible from the seed. */
const seededRandom = (seed: number) => {
  let a = seed;
  return (): number => {
    a = (a + 0x6d2b79f5) | 0;
    let t = Math.imul(a ^ (a >>> 15), 1 | a);
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
    return ((t ^ (t >>> 14)) >>> 0) / 2 ** 32;
  };
};

/** @returns whether the member is evicted within an hour of one probe round a second */
const isEvicted = (seed: number): boolean => {
  const random = seededRandom(seed);
  const probeRounds = (): readonly Round[] =>
    ['probe-a', 'probe-b'].map((name) => {
      const responses = random() < LOST_SHARE ? w.hung : w.works(1, 2, 3);
      return w.round(name, withVictim(responses).sights);
    });
  let state = w.quorate();
  for (let s = 1; s <= HOUR_S; s += 1) {
    const nowMs = T0 + s * 1_000;
    const scene = { ...w.HEALTHY_THREE, more: { rounds: probeRounds() } };
    const decision = step(POLICY, state, w.observationAt(nowMs, scene));
    state = decision.state;
    if (decision.plan.kind !== 'act' || inFlightOf(state) === null) continue;
    const verdict = lastLook(activeGroupState(state), inFlightOf(state)!, probeRounds());
    if (verdict === 'fails') return true;
    const more = { reason: verdict, untouched: true };
    const outcome: PlanOutcome =
      verdict === 'works' ? { kind: 'stoodDown', ...more } : { kind: 'prevented', rail: 'I2', ...more };
    state = recordOutcome(POLICY, state, outcome, nowMs);
  }
  return false;
};

it('evicts no member when each prober loses a quarter of its probes', () => {
  const evicted = Array.from({ length: HOURS }, (_, n) => isEvicted((n + 1) * 7_919));
  expect(evicted.filter(Boolean)).toEqual([]);
});
