/** The safety rules that would block the eviction and replacement of a member, even if none is planned. */

import { isDeepStrictEqual } from 'node:util';
import * as v from 'valibot';
import type { FleetEvaluation } from '../controller/evaluate-once.ts';
import { withAcceptedOverrides } from '../core/commands.ts';
import { withFacts } from '../core/derived/assess.ts';
import { blocksOf, type SafetyBlock } from '../core/model/actions.ts';
import type { Diagnosis } from '../core/model/diagnosis.ts';
import { inFlightOf } from '../core/model/evictions.ts';
import type { InstanceId } from '../core/model/observed/identity.ts';
import { isRestarting } from '../core/model/restarts.ts';
import type { State } from '../core/model/state.ts';
import { tickOf } from '../core/plan.ts';
import { blocksReplacement } from '../core/safety/operator-intent.ts';
import { blocksFor, blocksRemoval } from '../core/safety/permit.ts';

export const BlockJson = v.object({
  rail: v.string(),
  instanceId: v.nullable(v.string()),
  reason: v.string(),
  /** When the block expires. `null`: it lasts until something changes. */
  untilMs: v.nullable(v.number()),
  /** `name` is the command that overrides the rule. `cause` repeats `reason`, for the CLI of the previous release. */
  override: v.exactOptional(v.object({ name: v.string(), cause: v.exactOptional(v.string()) })),
  /** Identifies a special cause, such as `syncing`: backups are getting back in sync. */
  code: v.exactOptional(v.string()),
});

/**
 * Returns the safety rules that would block evicting and replacing the member. If the member is already being removed,
 * returns the blocks on the next step of that removal.
 */
export const blocksAgainstMember = (
  { policy, before, observation, decision }: FleetEvaluation,
  instanceId: InstanceId,
): readonly SafetyBlock[] => {
  const { plan, state, nodes, cluster } = decision;
  const busy = inFlightOf(before) ?? before.retirement;
  const isLeaving = [...before.evictions, busy].some((each) => each?.instanceId === instanceId);
  if (isLeaving) return blocksOf(plan);
  const assessment = withFacts({ policy, state, observation, nodes, cluster });
  const isSuspect = assessment.facts.members.get(instanceId)?.suspicion != null;
  const blocks = [
    ...(isSuspect
      ? blocksFor(assessment, { kind: 'kill', purpose: 'eviction', instanceId })
      : blocksRemoval(assessment, instanceId)),
    ...blocksReplacement(assessment, instanceId),
  ].filter((block, at, all) => all.findIndex((each) => isDeepStrictEqual(each, block)) === at);
  const own = withAcceptedOverrides(tickOf(assessment), blocks);
  if (busy === null) return own;
  const reason = `${busy.instanceId} is being removed`;
  return [{ rail: 'I1', instanceId, reason, untilMs: null }, ...own];
};

/** Quorate leaves a healthy member alone, and one that it is restarting. */
export const isRemovalWanted = (
  { decision }: FleetEvaluation,
  { instanceId, condition, suspicion }: Diagnosis,
): boolean =>
  !isRestarting(decision.state, instanceId) &&
  (suspicion === null ? ['Impaired', 'Retiring'].includes(condition) : !NEVER_EVICTED.includes(condition));

const NEVER_EVICTED: readonly string[] = ['Starting', 'Unreachable', 'Unknown'];

/** The evaluated state without the operations that the evaluation only plans, because nothing performs them. */
export const storedStateOf = ({ decision: { learnt, state } }: FleetEvaluation): State => ({
  ...learnt,
  ...(state.summary && { summary: state.summary }),
  ...(state.incident && { incident: state.incident }),
});
