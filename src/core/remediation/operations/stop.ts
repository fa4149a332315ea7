/** The graceful stop of a member, for a restart, a replacement or a handover. Each of those decides what follows it. */

import { COMMAND_EXPIRY_MS } from '../../facts/operation.ts';
import type { Action, PlanContext } from '../../model/actions.ts';
import { type InstanceRef, targetOf } from '../../model/observed/identity.ts';
import { commandResult } from '../host-commands.ts';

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
