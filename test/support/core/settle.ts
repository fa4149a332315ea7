/** Records the outcome of one plan, for tests of a single transition. Behaviour over time is tested in stories. */
import type { Action, ActionOutcome } from '../../../src/core/model/actions.ts';
import type { State } from '../../../src/core/model/state.ts';
import { recordOutcome } from '../../../src/core/record-outcome.ts';
import { type Decision, instanceOf, POLICY } from './observations.ts';

const HOST_COMMANDS: readonly Action['kind'][] = ['kill', 'stop', 'start', 'fence', 'lift'];

/**
 * Returns the state after the plan's calls. Each call succeeds at once, unless `outcomes` says otherwise for its kind.
 * The id of a command to a host is its kind, such as `kill`.
 */
export const settle = (
  { plan, state, nowMs }: Decision,
  outcomes: Partial<Record<Action['kind'], Partial<ActionOutcome>>> = {},
): State => {
  if (plan.kind !== 'act') throw new Error(`a plan of kind ${plan.kind} has no outcome`);
  const outcomeOf = (act: Action): ActionOutcome => ({
    kind: act.kind,
    instanceId: instanceOf(act),
    fence: 'fence' in act ? act.fence : null,
    hosts: 'hosts' in act ? act.hosts : [],
    startedAtMs: nowMs,
    finishedAtMs: nowMs,
    outcome: 'done',
    detail: '',
    commandId: HOST_COMMANDS.includes(act.kind) ? act.kind : null,
    ...outcomes[act.kind],
  });
  const acted = { kind: 'acted', confirmed: plan.lastLook, outcomes: plan.acts.map(outcomeOf) } as const;
  return recordOutcome(POLICY, state, acted, nowMs);
};
