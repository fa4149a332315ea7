/** The list of restarts, and what the rest of the core asks of it. */
import type { ActionOutcome } from './actions.ts';
import { type InstanceId, isSame } from './observed/identity.ts';
import type { State } from './state.ts';
import type { Restart } from './stored/restart.ts';

type Restarts = Pick<State, 'restarts'>;

export const isUnfinished = ({ phase }: Restart): boolean => phase !== 'rejoined' && phase !== 'failed';

/** The member's restart of the last hour. */
export const restartOf = ({ restarts = [] }: Restarts, instanceId: InstanceId): Restart | undefined =>
  restarts.find(isSame({ instanceId }));

export const unfinishedRestarts = ({ restarts = [] }: Restarts): readonly Restart[] => restarts.filter(isUnfinished);

export const isRestarting = (state: Restarts, instanceId: InstanceId): boolean =>
  unfinishedRestarts(state).some(isSame({ instanceId }));

/**
 * The member is one of several that crashed, and backups have not been in sync since. It must not supply the quorum that kills a survivor,
 * which holds the only copy of what is left.
 */
export const isEmptyAfterCrashes = (state: State, instanceId: InstanceId): boolean => {
  const { backups } = state.sides[state.active];
  const crashed = (state.restarts ?? []).filter(({ cause }) => cause === 'crashed');
  const own = crashed.find(isSame({ instanceId }));
  return (
    own !== undefined &&
    backups?.askingSinceMs != null &&
    backups.members.some(({ address, sinceMs }) => address === own.address && sinceMs < own.startedAtMs) &&
    crashed.some((each) => each !== own && Math.abs(each.startedAtMs - own.startedAtMs) < TOGETHER_MS)
  );
};

/** Hosts that report within this time of each other may have crashed at once. */
const TOGETHER_MS = 30_000;

export const hasRestartFailedSince = (state: Restarts, instanceId: InstanceId, sinceMs: number): boolean => {
  const restart = restartOf(state, instanceId);
  return restart?.phase === 'failed' && restart.phaseSinceMs >= sinceMs;
};

export const withRestarts = (state: State, restarts: readonly Restart[]): State => {
  const { restarts: _, ...rest } = state;
  return restarts.length === 0 ? rest : { ...rest, restarts };
};

export const withRestart = (state: State, restart: Restart): State =>
  withRestarts(state, [...(state.restarts ?? []).filter((each) => !isSame(restart)(each)), restart]);

export const withRestartOutcome = (state: State, outcome: ActionOutcome): State => {
  const restart = restartOf(state, outcome.instanceId ?? '');
  return restart?.phase === outcome.kind ? withRestart(state, { ...restart, commandId: outcome.commandId }) : state;
};
