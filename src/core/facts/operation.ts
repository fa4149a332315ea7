/**
 * Decides which of Quorate's own operations owns a member, and how far a kill or a stop has come. Planning changes that,
 * so these facts are functions of the state.
 */

import type { Observation } from '../model/observation.ts';
import { type InstanceId, isSame } from '../model/observed/identity.ts';
import { restartOf } from '../model/restarts.ts';
import type { State } from '../model/state.ts';
import { type Eviction, evictionStepOf } from '../model/stored/eviction.ts';
import { type OperationKind, operationsOf } from '../operations.ts';
import type { Policy } from '../policy.ts';

/** Of several operations, the most disruptive one owns the member. */
export const operationOn = (state: State, instanceId: InstanceId): OperationKind | 'none' =>
  operationsOf(state).find(isSame({ instanceId }))?.kind ?? 'none';

/**
 * `quarantined`: the host holds the process until the kill follows. `unknown`: the kill's deadline has passed, and its
 * host has neither confirmed nor refused it.
 */
export type KillState = 'none' | 'pending' | 'quarantined' | 'done' | 'failed' | 'unknown';

export const killStateOf = (
  eviction: Eviction | undefined,
  { commands, nowMs }: Pick<Observation, 'commands' | 'nowMs'>,
): KillState => {
  const kill = eviction && evictionStepOf(eviction, 'kill');
  if (kill === undefined) return 'none';
  const status = commands.find(({ commandId }) => commandId === kill.commandId)?.status;
  if (kill.outcome === 'done' || status === 'succeeded') return kill.isQuarantine ? 'quarantined' : 'done';
  if (kill.outcome === 'failed' || status === 'failed') return 'failed';
  if (kill.isQuarantine === true && eviction?.wasQuarantined === true) return 'quarantined';
  return nowMs >= kill.deadlineMs ? 'unknown' : 'pending';
};

/** To its peers, a quarantined process is as good as dead. */
export const isTakenDown = (kill: KillState): boolean => kill === 'done' || kill === 'quarantined';

export const isPossiblyKilled = (kill: KillState): boolean => isTakenDown(kill) || kill === 'unknown';

export type Stops = Pick<State, 'handover' | 'retirement' | 'restarts'>;

/** A host refuses a command that is older than this. SSM dispatches a command and reports its result in 3 s; a busy host takes longer. */
export const COMMAND_EXPIRY_MS = 15_000;

/** Whether Quorate is stopping the member for a handover, a replacement or a restart, and the stop is not overdue. */
export const isBeingStopped = (
  { stopDeadlineMs }: Policy,
  stops: Stops,
  instanceId: InstanceId,
  nowMs: number,
): boolean => {
  const { handover, retirement } = stops;
  const restart = restartOf(stops, instanceId);
  return [
    handover?.turn?.instanceId === instanceId ? handover.turn.stop?.atMs : undefined,
    retirement?.instanceId === instanceId && retirement.phase === 'stop' ? retirement.phaseSinceMs : undefined,
    restart?.phase === 'stop' ? restart.phaseSinceMs : undefined,
  ].some((sinceMs = -Infinity) => nowMs < sinceMs + stopDeadlineMs + COMMAND_EXPIRY_MS);
};

export const hasSpareJoined = (state: State, instanceId: InstanceId): boolean =>
  ['hasSpare', 'stopping'].includes(replacementOf(state, instanceId));

/** How far the member's graceful replacement has come. One that is being rolled back counts as none. */
export const replacementOf = (
  { retirement }: State,
  instanceId: InstanceId,
): 'none' | 'awaitsSpare' | 'hasSpare' | 'stopping' => {
  if (retirement?.instanceId !== instanceId || retirement.phase === 'undo') return 'none';
  if (retirement.phase === 'stop') return 'stopping';
  return retirement.phase === 'spare' ? 'awaitsSpare' : 'hasSpare';
};
