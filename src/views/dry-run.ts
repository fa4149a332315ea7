/** The result of a command that is not submitted, computed by the code that decides real commands. */
import * as v from 'valibot';
import type { FleetEvaluation } from '../controller/evaluate-once.ts';
import type { OperatorCommand } from '../core/model/observed/commands.ts';
import { type StepResult, step } from '../core/step.ts';
import type { ReportVerdict } from './verdict.ts';

export const DryRunResult = v.object({
  status: v.picklist(['accepted', 'refused', 'unknown']),
  detail: v.string(),
});
export type DryRunResult = v.InferOutput<typeof DryRunResult>;

export const VERDICTS: Readonly<Record<DryRunResult['status'], ReportVerdict>> = {
  accepted: 'fine',
  refused: 'unhealthy',
  unknown: 'unknown',
};

const DRY_RUN_ID = 'dry-run';

export const stepWithCommand = (
  { policy, before, observation }: FleetEvaluation,
  about: Pick<OperatorCommand, 'kind' | 'instanceId'>,
): StepResult => {
  const command = { ...about, id: DRY_RUN_ID, by: 'dry run', reason: 'dry run', atMs: observation.nowMs };
  return step(policy, before, { ...observation, orders: [command] });
};

/**
 * @param undecided the reason to show if the command was neither accepted nor refused, because it would have to wait
 */
export const dryRunResultOf = ({ state }: StepResult, undecided: string): DryRunResult => {
  const record = state.orders.find(({ id }) => id === DRY_RUN_ID);
  if (record === undefined) return { status: 'unknown', detail: `not decided: ${undecided}` };
  return { status: record.status === 'refused' ? 'refused' : 'accepted', detail: record.detail };
};

export const UNDECIDED = 'the command would wait until the cluster can be evaluated, or a short block has ended';

export const dryRunOfMember = (
  evaluation: FleetEvaluation,
  kind: OperatorCommand['kind'],
  instanceId: string,
): DryRunResult => dryRunResultOf(stepWithCommand(evaluation, { kind, instanceId }), UNDECIDED);
