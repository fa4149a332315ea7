/**
 * The one list of what Quorate has in progress. Each kind of operation has a stored record and a planner of its own. Code that asks
 * whether anything is in progress reads this list, so that it cannot overlook a kind.
 */

import type { InstanceId } from './model/observed/identity.ts';
import { restartsInProgress } from './model/restarts.ts';
import type { State } from './model/state.ts';
import { type Handover, isHolding, type RefreshHold } from './model/stored/departures.ts';
import { commandInFlight, type Eviction, type GracefulReplacement } from './model/stored/eviction.ts';
import type { Failover } from './model/stored/failover.ts';
import type { Restart, WitnessedKill } from './model/stored/restart.ts';
import { witnessedKillsOf } from './model/witnessed-kills.ts';

export interface Records {
  readonly failover: Failover;
  readonly eviction: Eviction;
  readonly restart: Restart;
  readonly witnessedKill: WitnessedKill;
  readonly replacement: GracefulReplacement;
  readonly handover: Handover;
  readonly refreshHold: RefreshHold;
}

export type OperationKind = keyof Records;

interface OperationOfKind<Kind extends OperationKind> {
  readonly kind: Kind;
  readonly record: Records[Kind];
  /** The member that the operation acts on now; `null`: none, or the whole group. */
  readonly instanceId: InstanceId | null;
  /** The SSM command whose result the operation waits for. */
  readonly commandId: string | null;
}

export type Operation = { [Kind in OperationKind]: OperationOfKind<Kind> }[OperationKind];

const listed = <Kind extends OperationKind>(
  kind: Kind,
  record: Records[Kind] | null | undefined,
  on?: { readonly instanceId?: InstanceId; readonly commandId?: string | null } | null,
): readonly OperationOfKind<Kind>[] =>
  record == null ? [] : [{ kind, record, instanceId: on?.instanceId ?? null, commandId: on?.commandId ?? null }];

/** Lists the operations in progress, with the most disruptive kind first. */
export const operationsOf = (state: State): readonly Operation[] => {
  const { failover, evictions, retirement, handover, refreshHold } = state;
  return [
    ...listed('failover', failover),
    ...evictions.flatMap((each) =>
      listed('eviction', each, { instanceId: each.instanceId, commandId: commandInFlight(each) }),
    ),
    ...restartsInProgress(state).flatMap((each) => listed('restart', each, each)),
    ...witnessedKillsOf(state).flatMap((each) => listed('witnessedKill', each, each)),
    ...listed('replacement', retirement, retirement),
    ...listed('handover', handover, { ...handover?.turn, ...handover?.turn?.stop }),
    ...listed('refreshHold', isHolding(refreshHold) ? refreshHold : null),
  ];
};

const IS_REMEDIATION: Readonly<Record<OperationKind, boolean>> = {
  failover: true,
  eviction: true,
  restart: true,
  replacement: true,
  // The member is still within its tolerance. If its host kills it, the operation becomes an eviction.
  witnessedKill: false,
  // A handover and a refresh hold repair nothing: they accompany a change that AWS makes to a healthy fleet.
  handover: false,
  refreshHold: false,
};

/** The operations that repair or replace members. A fleet with one of them is not reported as fine. */
export const remediationsOf = (state: State): readonly Operation[] =>
  operationsOf(state).filter(({ kind }) => IS_REMEDIATION[kind]);

/** The evicted member has left the cluster, and only the termination of its instance remains. That can take minutes. */
export const awaitsTermination = (operation: Operation): boolean =>
  operation.kind === 'eviction' && operation.record.evictedAtMs !== null;

/** The instance refresh is halted because a new member failed to start. Only an operator can end that. */
export const awaitsOperator = (operation: Operation): operation is OperationOfKind<'refreshHold'> =>
  operation.kind === 'refreshHold' && operation.record.failed.length > 0;
