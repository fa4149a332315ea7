/** Hosts must look for a member on the port where the probers last reached it, or they would act on another process or on none. */
import type { Action } from '../core/model/actions.ts';
import { activeGroupState, type State } from '../core/model/state.ts';

export const withReachedPort = <T extends Action>(act: T, state: State): T => {
  if (act.kind !== 'kill' && act.kind !== 'stop' && act.kind !== 'start' && act.kind !== 'ask') return act;
  const answered = activeGroupState(state).nodes[act.target.instanceId]?.answered;
  const isReached = answered?.health === true || answered?.client === true;
  return isReached ? { ...act, port: answered.port ?? 0 } : act;
};
