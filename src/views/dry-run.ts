/** The result of a command that is not submitted, computed by the code that decides real commands. */
import * as v from 'valibot';
import type { FleetEvaluation } from '../controller/evaluate-once.ts';
import type { OperatorCommand } from '../core/model/observed/commands.ts';
import { type StepResult, step } from '../core/step.ts';
import type { Verdict } from './verdict.ts';

export const Answer = v.object({
  status: v.picklist(['accepted', 'refused', 'unknown']),
  detail: v.string(),
});
export type Answer = v.InferOutput<typeof Answer>;

export const VERDICTS: Readonly<Record<Answer['status'], Verdict>> = {
  accepted: 'fine',
  refused: 'unhealthy',
  unknown: 'unknown',
};

const ID = 'dry-run';

export const stepWithCommand = (
  { policy, before, observation }: FleetEvaluation,
  about: Pick<OperatorCommand, 'kind' | 'instanceId' | 'member'>,
): StepResult => {
  const order = { ...about, id: ID, by: 'dry run', reason: 'dry run', atMs: observation.nowMs };
  return step(policy, before, { ...observation, orders: [order] });
};

/** @param undecided why a command of this kind may have to wait */
export const answerIn = ({ state }: StepResult, undecided: string): Answer => {
  const record = state.orders.find(({ id }) => id === ID);
  if (record === undefined) return { status: 'unknown', detail: `not decided: ${undecided}` };
  return { status: record.status === 'refused' ? 'refused' : 'accepted', detail: record.detail };
};
