/** Which rails would hold back an eviction of one node and its replacement, even if none is planned. */

import * as v from 'valibot';
import { blocksOf, type SafetyBlock } from '../core/acts.ts';
import { inFlightOf } from '../core/evictions.ts';
import type { InstanceId } from '../core/observation.ts';
import { blocksDestruction } from '../core/safety/gate.ts';
import { blocksReplacement } from '../core/safety/operator-intent.ts';
import { blocksEviction } from '../core/safety/rules.ts';
import { blocksDroppedMember } from '../core/safety/stale-member.ts';
import type { FleetEvaluation } from '../loop/evaluate-once.ts';

export const Held = v.object({
  rail: v.string(),
  instanceId: v.nullable(v.string()),
  reason: v.string(),
  /** When it ends by itself; `null`: when something changes. */
  untilMs: v.nullable(v.number()),
});

/** Of a node that is on its way out already: what holds its next step. */
export const railsAgainst = (
  { policy, before, observation, stepped }: FleetEvaluation,
  instanceId: InstanceId,
): readonly SafetyBlock[] => {
  const { plan, state, nodes, cluster } = stepped;
  const busy = inFlightOf(before) ?? before.retirement;
  const isLeaving = [...before.evictions, busy].some((each) => each?.instanceId === instanceId);
  if (isLeaving) return blocksOf(plan);
  const context = { policy, state, observation, nodes, cluster };
  const node = nodes.find((each) => each.instanceId === instanceId);
  const gated =
    node?.suspicion == null
      ? []
      : [...blocksDroppedMember(context, node), ...blocksDestruction(context, instanceId)];
  const holds = [
    ...blocksEviction(context, instanceId),
    ...blocksReplacement(context, instanceId),
    ...gated,
  ];
  if (busy === null) return holds;
  const reason = `${busy.instanceId} is being removed`;
  return [{ rail: 'I1', instanceId, reason, untilMs: null }, ...holds];
};
