/**
 * Adds to a host command the port on which the probers last reached the member. The host finds the member's process by
 * its port, so with a different port it would act on another process or on none.
 */
import type { Action } from '../core/model/actions.ts';
import { activeGroupState, type State } from '../core/model/state.ts';

export const withReachedPort = <T extends Action>(action: T, state: State): T => {
  if (!['kill', 'stop', 'start', 'ask', 'quarantine'].includes(action.kind) || !('target' in action)) return action;
  const answered = activeGroupState(state).nodes[action.target.instanceId]?.answered;
  const isReached = answered?.health === true || answered?.client === true;
  return isReached ? { ...action, port: answered.port ?? 0 } : action;
};
