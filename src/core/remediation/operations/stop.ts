/** The graceful stop of a member, for a restart, a replacement or a handover. Each of those decides what follows it. */

import { COMMAND_EXPIRY_MS } from '../../facts/operation.ts';
import type { Action, PlanContext } from '../../model/actions.ts';
import { type InstanceRef, targetOf } from '../../model/observed/identity.ts';
import type { Eviction } from '../../model/stored/eviction.ts';
import { commandResult, describeFailure } from '../host-commands.ts';

export const stopAction = ({ policy, observation }: PlanContext, member: InstanceRef, fence: number): Action => ({
  kind: 'stop',
  target: targetOf(member),
  fence,
  notAfterMs: observation.nowMs + COMMAND_EXPIRY_MS,
  stopMs: policy.stopDeadlineMs,
});

/** The status of a stop whose member has not ended yet. */
export const stopStatusOf = (
  tick: PlanContext,
  { commandId, phaseSinceMs }: { readonly commandId: string | null; readonly phaseSinceMs: number },
): 'unsent' | 'pending' | 'failed' | 'overdue' => {
  if (commandResult(tick, commandId)?.status === 'failed') return 'failed';
  if (tick.observation.nowMs >= phaseSinceMs + tick.policy.stopDeadlineMs + COMMAND_EXPIRY_MS) return 'overdue';
  return commandId === null ? 'unsent' : 'pending';
};

/** The exit code of a host whose process still runs at the stop's deadline (infra/host/stop-member.sh). */
export const STILL_RUNNING = 20;

/** For the record of the eviction that follows: why the stop failed, unless it only took too long. */
export const stopFailureOf = (tick: PlanContext, commandId: string | null): Pick<Eviction, 'stopFailure'> => {
  const result = commandResult(tick, commandId);
  return result?.status === 'failed' && result.exitCode !== STILL_RUNNING
    ? { stopFailure: describeFailure(result) }
    : {};
};
