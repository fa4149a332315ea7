/**
 * Carries out the remedy for a degraded member that stalls its peers (degraded-choice.ts), with the operations that exist anyway:
 *
 *   drain -> stop -> start          a restart (restart.ts). It is called off if the choice changes during the drain.
 *             |-> replace           an eviction's last step, if a restart cannot help
 *             '-> kill -> either    an eviction, if the stop hangs
 *   kill -> replace                 an eviction at once, for a network fault. No stop would hand the data over in time.
 */

import { SHORT_DRAIN_MS } from '../../diagnosis/short-waits.ts';
import { blockedPlan, idlePlan, type PlanAndState, type PlanContext, withBlocks } from '../../model/actions.ts';
import { isSame } from '../../model/observed/identity.ts';
import { unfinishedRestarts, withoutRestart, withRestart } from '../../model/restarts.ts';
import type { State } from '../../model/state.ts';
import type { Restart } from '../../model/stored/restart.ts';
import { describeDegradation } from '../../model/symptoms.ts';
import { waitsFor } from '../../safety/one-at-a-time.ts';
import { blocksFor } from '../../safety/permit.ts';
import { withTriedRemedy } from '../../safety/tried-remedies.ts';
import { trackRestarts } from '../deregistered.ts';
import { blocksRemedy, type Choice, chooseRemedy } from '../triggers/degraded-member.ts';
import { beginEviction, beginEvictionAfterStop } from './eviction.ts';
import { evictionAfterStop } from './restart.ts';
import { newRestart } from './restart-begin.ts';

/** @param otherwise gives the plan if no remedy begins */
export const planDegraded = (tick: PlanContext, otherwise: (tick: PlanContext) => PlanAndState): PlanAndState => {
  const choice = chooseRemedy(tick);
  const isDue = choice !== null && waitsFor(tick.state, 'remedy', choice.node.instanceId) === undefined;
  const blocks = isDue ? blocksRemedy(tick, choice) : [];
  if (isDue && blocks.length === 0 && failsNow(tick, choice)) return begin(tick, choice);
  const planned = otherwise(tick);
  return { ...planned, plan: withBlocks(planned.plan, blocks) };
};

const begin = (tick: PlanContext, choice: Choice): PlanAndState => {
  const { state, observation } = tick;
  const { node, kind } = choice;
  const { retirement } = state;
  const because = describeDegradation(node.degraded);
  if (node.degraded.isNetworkFault)
    return beginEviction({ ...tick, state: recorded(tick, choice) }, node, {
      begunBy: 'retirement',
      orderId: null,
      because,
    });
  if (retirement !== null && isSame(node)(retirement)) {
    const stopping = { ...retirement, phase: 'stop', phaseSinceMs: observation.nowMs, isAsked: false } as const;
    const fence = state.fence + 1;
    return idlePlan(tick, {
      ...recorded(tick, { node, kind: 'replacement' }),
      fence,
      retirement: { ...stopping, fence },
    });
  }
  const fence = state.fence + 1;
  const restart = newRestart(tick, node, { fence, cause: 'degraded', phase: 'drain', orderId: null });
  const remedy = { kind, symptom: node.degraded.symptom, because };
  const draining = trackRestarts({ ...tick, state: withRestart({ ...state, fence }, { ...restart, remedy }) });
  return idlePlan(tick, draining.state);
};

const recorded = (tick: PlanContext, { node: { instanceId, degraded }, kind }: Choice): State =>
  withTriedRemedy(tick, { instanceId, symptom: degraded.symptom, kind });

/** Ends a degraded member's drain: with its stop if the same choice is still made and permitted, and otherwise without. */
export const reviewDrain = (given: PlanContext): PlanContext => {
  const restart = unfinishedRestarts(given.state).find(
    ({ remedy, phase }) => remedy !== undefined && phase === 'drain',
  );
  if (restart?.remedy === undefined) return given;
  const tick = { ...given, state: withoutRestart(given.state, restart) };
  const choice = chooseRemedy(tick);
  if (choice === null || !isSame(restart)(choice.node)) return tick;
  if (waitsFor(tick.state, 'remedy', restart.instanceId) !== undefined) return tick;
  if (blocksRemedy(tick, choice).length > 0) return tick;
  if (choice.node.degraded.isNetworkFault) return tick;
  if (!isDrainOver(tick, restart, choice) || !failsNow(tick, choice)) return given;
  const { node } = choice;
  // This restart's record has taken the place of the earlier one that called for a replacement.
  const kind = restart.remedy.kind === 'replacement' ? 'replacement' : choice.kind;
  const remedy = { kind, symptom: node.degraded.symptom, because: describeDegradation(node.degraded) };
  // The host refuses a fencing token that is older than that of a conditional kill during the drain.
  const fence = tick.state.fence + 1;
  const stopping = { ...restart, remedy, fence, phase: 'stop', phaseSinceMs: tick.observation.nowMs };
  return { ...tick, state: withRestart({ ...recorded(tick, { node, kind }), fence }, stopping) };
};

/** Waiting for the member's open requests would fail more of them on its peers. */
const isDrainOver = ({ policy, state, observation }: PlanContext, restart: Restart, { node }: Choice): boolean => {
  const outAtMs = state.aside.find(isSame(node))?.outAtMs ?? restart.phaseSinceMs;
  return observation.nowMs >= outAtMs + Math.min(SHORT_DRAIN_MS, policy.drainMs);
};

/** The final check: this very round shows the symptom, unless that comes and goes. */
const failsNow = ({ observation }: PlanContext, { node: { degraded } }: Choice): boolean =>
  degraded.symptom === 'silence' || degraded.seenAtMs === observation.nowMs;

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
  return holds.length > 0 ? blockedPlan(given, given.state, holds) : beginEviction(tick, node, how);
};
