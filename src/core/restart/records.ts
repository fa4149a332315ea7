/** The list of restarts, and what the rest of the core asks of it. */
import type { ActionOutcome } from '../acts.ts';
import { type InstanceId, isSame } from '../observed/identity.ts';
import type { State } from '../state.ts';
import type { Restart } from '../stored/restart.ts';

type Restarts = Pick<State, 'restarts'>;

export const isUnfinished = ({ phase }: Restart): boolean =>
  phase !== 'rejoined' && phase !== 'failed';

/** The member's restart of the last hour. */
export const restartOf = (
  { restarts = [] }: Restarts,
  instanceId: InstanceId,
): Restart | undefined => restarts.find(isSame({ instanceId }));

export const unfinishedRestarts = ({ restarts = [] }: Restarts): readonly Restart[] =>
  restarts.filter(isUnfinished);

export const isRestarting = (state: Restarts, instanceId: InstanceId): boolean =>
  unfinishedRestarts(state).some(isSame({ instanceId }));

export const withRestarts = (state: State, restarts: readonly Restart[]): State => {
  const { restarts: _, ...rest } = state;
  return restarts.length === 0 ? rest : { ...rest, restarts };
};

export const withRestart = (state: State, restart: Restart): State =>
  withRestarts(state, [
    ...(state.restarts ?? []).filter((each) => !isSame(restart)(each)),
    restart,
  ]);

export const withRestartOutcome = (state: State, outcome: ActionOutcome): State => {
  const restart = restartOf(state, outcome.instanceId ?? '');
  return restart?.phase === outcome.kind
    ? withRestart(state, { ...restart, commandId: outcome.commandId })
    : state;
};
