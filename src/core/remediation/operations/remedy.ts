/**
 * Carries out a `RemedyIntent` with the operations that exist anyway:
 *
 *   drain -> stop -> start          a restart (restart.ts). It is called off if its trigger ends during the drain.
 *             |-> replace           an eviction's last step, if a restart cannot help
 *             '-> kill -> either    an eviction, if the stop hangs
 *   kill -> replace                 an eviction at once, for a network fault. No stop would hand the data over in time.
 */

import { SHORT_DRAIN_MS } from '../../diagnosis/short-waits.ts';
import {
  blockedBy,
  blockedPlan,
  idlePlan,
  type PlanAndState,
  type PlanContext,
  type SafetyBlock,
  type StageResult,
} from '../../model/actions.ts';
import type { RemedyIntent } from '../../model/intent.ts';
import { isSame } from '../../model/observed/identity.ts';
import { unfinishedRestarts, withoutRestart, withRestart } from '../../model/restarts.ts';
import type { State } from '../../model/state.ts';
import { blocksTooManyRemedies } from '../../safety/limits.ts';
import { waitsFor } from '../../safety/one-at-a-time.ts';
import { blocksFor } from '../../safety/permit.ts';
import { blocksMovedSymptom, withTriedRemedy } from '../../safety/tried-remedies.ts';
import { trackRestarts } from '../deregistered.ts';
import { beginEviction, beginEvictionAfterStop } from './eviction.ts';
import { evictionAfterStop } from './restart.ts';
import { newRestart } from './restart-begin.ts';
import { stopFailureOf } from './stop.ts';

export const blocksRemedy = (
  tick: PlanContext,
  { node: { instanceId }, symptom }: RemedyIntent,
): readonly SafetyBlock[] =>
  tick.policy.leavesDegraded === true
    ? [blockedBy('I5', 'policy.failureBudget is off', instanceId)]
    : [
        ...blocksMovedSymptom(tick, instanceId, symptom),
        ...blocksTooManyRemedies(tick, instanceId),
        ...blocksFor(tick, { kind: 'stop', purpose: 'degraded', instanceId }),
      ];

/** @returns only the blocks, if the remedy does not begin */
export const beginRemedy = (tick: PlanContext, intent: RemedyIntent): StageResult => {
  const { node, kind, symptom, because } = intent;
  if (waitsFor(tick.state, 'remedy', node.instanceId) !== undefined) return null;
  const blocks = blocksRemedy(tick, intent);
  if (blocks.length > 0 || intent.isUnconfirmed === true) return { blocks };
  if (intent.isNetworkFault === true)
    return beginEviction({ ...tick, state: recorded(tick, intent) }, node, {
      begunBy: 'retirement',
      orderId: null,
      because,
    });
  const { retirement } = tick.state;
  const fence = tick.state.fence + 1;
  if (retirement !== null && isSame(node)(retirement)) {
    const stopping = { fence, phase: 'stop', phaseSinceMs: tick.observation.nowMs, isAsked: false } as const;
    const state = recorded(tick, { ...intent, kind: 'replacement' });
    return idlePlan(tick, { ...state, fence, retirement: { ...retirement, ...stopping } });
  }
  const restart = newRestart(tick, node, { fence, cause: 'degraded', phase: 'drain', orderId: null });
  const state = withRestart({ ...tick.state, fence }, { ...restart, remedy: { kind, symptom, because } });
  return idlePlan(tick, trackRestarts({ ...tick, state }).state);
};

const recorded = (tick: PlanContext, { node: { instanceId }, symptom, kind }: RemedyIntent): State =>
  withTriedRemedy(tick, { instanceId, symptom, kind });

/** Ends a remedy's drain: with its stop if that is still wanted and permitted, and otherwise without. */
export const reviewDrain = (given: PlanContext, trigger: (tick: PlanContext) => RemedyIntent | null): State => {
  const restart = unfinishedRestarts(given.state).find(
    ({ remedy, phase }) => remedy !== undefined && phase === 'drain',
  );
  if (restart?.remedy === undefined) return given.state;
  const tick = { ...given, state: withoutRestart(given.state, restart) };
  const { policy, state, observation } = tick;
  const intent = trigger(tick);
  if (intent === null || !isSame(restart)(intent.node) || intent.isNetworkFault === true) return state;
  if (waitsFor(state, 'remedy', restart.instanceId) !== undefined || blocksRemedy(tick, intent).length > 0)
    return state;
  // The drain is short, because waiting for the member's open requests would fail more of them on its peers.
  const outAtMs = state.aside.find(isSame(restart))?.outAtMs ?? restart.phaseSinceMs;
  if (observation.nowMs < outAtMs + Math.min(SHORT_DRAIN_MS, policy.drainMs) || intent.isUnconfirmed === true)
    return given.state;
  // This restart's record has taken the place of the earlier one that called for a replacement.
  const kind = restart.remedy.kind === 'replacement' ? 'replacement' : intent.kind;
  const remedy = { kind, symptom: intent.symptom, because: intent.because };
  // The host refuses a fencing token that is older than that of a conditional kill during the drain.
  const fence = state.fence + 1;
  const stopping = { ...restart, remedy, fence, phase: 'stop', phaseSinceMs: observation.nowMs };
  return withRestart({ ...recorded(tick, { ...intent, kind }), fence }, stopping);
};

/** Hands a degraded member over to an eviction, which kills it if its stop hangs, and replaces its instance if that is due. */
export const planAfterStop = (given: PlanContext): PlanAndState | null => {
  const restart = unfinishedRestarts(given.state).find((each) => evictionAfterStop(given, each) !== null);
  const node = restart && given.nodes.find(isSame(restart));
  if (restart === undefined || node === undefined) return null;
  const tick = { ...given, state: withoutRestart(given.state, restart) };
  const isRestart = restart.remedy?.kind !== 'replacement';
  const how = { begunBy: 'retirement', orderId: null, ...(isRestart && { isRestart }) } as const;
  if (evictionAfterStop(given, restart) === 'replace') return beginEvictionAfterStop(tick, node, how);
  const holds = blocksFor(given, { kind: 'kill', purpose: 'degraded', instanceId: node.instanceId });
  return holds.length > 0
    ? blockedPlan(given, given.state, holds)
    : beginEviction(tick, node, { ...how, ...stopFailureOf(tick, restart.commandId) });
};
