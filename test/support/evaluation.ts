/** Evaluates a test scene (a set of probe responses and instances) once, starting from the stored `state`. */

import type { FleetEvaluation } from '../../src/controller/evaluate-once.ts';
import { INITIAL_STATE, type State } from '../../src/core/model/state.ts';
import type { Policy } from '../../src/core/policy.ts';
import { step } from '../../src/core/step.ts';
import { observationAt, POLICY, quorate, type Scene, T0 } from './core/observations.ts';
import { judged } from './members/evaluated.ts';

interface SceneOptions {
  readonly state?: State | null;
  readonly policy?: Policy;
  readonly lease?: FleetEvaluation['row']['lease'];
  readonly nowMs?: number;
}

export const evaluateScene = (scene: Scene, parts: SceneOptions = {}): FleetEvaluation => {
  const { policy = POLICY, nowMs = T0 + 1_000 } = parts;
  const state = parts.state === undefined ? quorate() : parts.state;
  const lease = parts.lease === undefined ? { holder: 'one', untilMs: nowMs + 9_000 } : parts.lease;
  const before = state ?? INITIAL_STATE;
  const observation = judged(before, observationAt(nowMs, scene));
  const { pause, orders } = observation;
  const row = { version: 7, state, lease, watcher: null, pause, orders };
  const decision = step(policy, before, observation);
  return { fleet: 'api', policy, row, before, observation, decision };
};
