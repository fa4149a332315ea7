/** Helpers that query and update the state's list of member restarts. */
import type { ActionOutcome } from './actions.ts';
import { type InstanceId, isSame } from './observed/identity.ts';
import type { State } from './state.ts';
import type { Restart } from './stored/restart.ts';

type Restarts = Pick<State, 'restarts'>;

export const isUnfinished = ({ phase }: Restart): boolean => phase !== 'rejoined' && phase !== 'failed';

export const hasRestartFailed = (state: Restarts, instanceId: InstanceId): boolean =>
  restartOf(state, instanceId)?.phase === 'failed';

export const isStoppingForRestart = (state: Restarts, instanceId: InstanceId): boolean =>
  restartOf(state, instanceId)?.phase === 'stop';

/** Whether a start of the member has failed, or its new process has not joined since this time. */
export const isStartOverdue = (state: Restarts, instanceId: InstanceId, sinceMs: number): boolean => {
  const { retry, phase, phaseSinceMs = Infinity } = unfinishedRestarts(state).find(isSame({ instanceId })) ?? {};
  return retry !== undefined || (phase === 'join' && phaseSinceMs <= sinceMs);
};

/** An operator has requested the restart of a healthy member. */
export const isPlannedRestart = ({ isPlanned }: Restart): boolean => isPlanned === true;

/** The member's restart record, if it has one. Records are kept for an hour. */
export const restartOf = ({ restarts = [] }: Restarts, instanceId: InstanceId): Restart | undefined =>
  restarts.find(isSame({ instanceId }));

export const unfinishedRestarts = ({ restarts = [] }: Restarts): readonly Restart[] => restarts.filter(isUnfinished);

export const isRestarting = (state: Restarts, instanceId: InstanceId): boolean =>
  unfinishedRestarts(state).some(isSame({ instanceId }));

/**
 * Whether the member was restarted after failing together with others, and backups have not been in sync since. Such a
 * member has no data yet, so it does not count towards quorum. Otherwise it could provide the quorum for killing a
 * survivor, which holds the only copy of the remaining data.
 */
export const isEmptyAfterCrashes = (state: State, instanceId: InstanceId): boolean => {
  const { backups } = state.sides[state.active];
  const crashed = (state.restarts ?? []).filter(
    ({ cause, isOfMajority }) => cause === 'crashed' || cause === 'rebooted' || isOfMajority === true,
  );
  const own = crashed.find(isSame({ instanceId }));
  return (
    own !== undefined &&
    backups?.askingSinceMs != null &&
    backups.members.some(({ address, sinceMs }) => address === own.address && sinceMs < own.startedAtMs) &&
    crashed.some((each) => each !== own && Math.abs(each.startedAtMs - own.startedAtMs) < TOGETHER_MS)
  );
};

/** Two crashes count as simultaneous if their hosts reported them within this time of each other. */
const TOGETHER_MS = 30_000;

/** The restarts whose member has rejoined the cluster, but does not serve requests yet. */
export const restartsAwaitingTarget = ({ restarts = [] }: Restarts): readonly Restart[] =>
  restarts.filter(({ servingDueAtMs }) => servingDueAtMs !== undefined);

/** The restarts that have not ended: their member is down or starting, or does not serve requests yet. */
export const restartsInProgress = (state: Restarts): readonly Restart[] => [
  ...unfinishedRestarts(state),
  ...restartsAwaitingTarget(state),
];

export const withRestarts = (state: State, restarts: readonly Restart[]): State => {
  const { restarts: _, ...rest } = state;
  return restarts.length === 0 ? rest : { ...rest, restarts };
};

export const withRestart = (state: State, restart: Restart): State =>
  withRestarts(state, [...(state.restarts ?? []).filter((each) => !isSame(restart)(each)), restart]);

export const withoutRestart = (state: State, restart: Restart): State =>
  withRestarts(
    state,
    (state.restarts ?? []).filter((each) => !isSame(restart)(each)),
  );

export const withRestartOutcome = (state: State, outcome: ActionOutcome): State => {
  const restart = restartOf(state, outcome.instanceId ?? '');
  return restart?.phase === outcome.kind ? withRestart(state, { ...restart, commandId: outcome.commandId }) : state;
};
