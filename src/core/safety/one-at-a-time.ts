/**
 * One action at a time (I1): the table of the operations in progress that each kind of work waits for. The eviction of
 * a failed member has no row. It waits only for the eviction in flight, and for the phases of a failover that forbid it.
 */

import { blockedBy, type SafetyBlock } from '../model/actions.ts';
import { restartsToAwait } from '../model/application-remedies.ts';
import { finishingOf } from '../model/evictions.ts';
import { type InstanceId, isSame } from '../model/observed/identity.ts';
import { quarantinesOf } from '../model/quarantines.ts';
import { isUnfinished } from '../model/restarts.ts';
import { activeGroupState, type State } from '../model/state.ts';
import { canBeForced } from '../model/stored/failover.ts';
import { type Operation, type OperationKind, operationsOf, type Records } from '../operations.ts';

/** Whether the work waits for this record. `isOwn`: both concern the same member. */
type Cell<Kind extends OperationKind> = (record: Records[Kind], state: State, isOwn: boolean) => boolean;
type Row = { readonly [Kind in OperationKind]: Cell<Kind> };

const always = (): boolean => true;
const never = (): boolean => false;
const ifOwn: Cell<OperationKind> = (_record, _state, isOwn) => isOwn;

const unlessForced: Cell<'failover'> = (failover, state) =>
  !canBeForced(
    failover,
    quarantinesOf(state).some(({ phase }) => phase === 'asked'),
  );

/** Once the victim has left the cluster, only the termination of its instance remains. That can take minutes. */
const untilOut: Cell<'eviction'> = ({ evictedAtMs }) => evictedAtMs === null;
const inFlight: Cell<'eviction'> = ({ isFinishing }) => isFinishing !== true;
const inFlightOrOwn: Cell<'eviction'> = ({ isFinishing }, _state, isOwn) => isFinishing !== true || isOwn;

const untilServing: Cell<'restart'> = (restart, state) => restartsToAwait(state).includes(restart);
const untilRejoined: Cell<'restart'> = (restart, state) => isUnfinished(restart) && untilServing(restart, state, false);
/** The first member that is cured gets all requests, and may become a healthy target only once the next one helps. */
const untilHelped: Cell<'restart'> = (restart, { applicationRemedies }, isOwn) =>
  isUnfinished(restart) || (!isOwn && applicationRemedies?.helped === undefined);
const othersUntilHelped: Cell<'restart'> = (restart, state, isOwn) => !isOwn && untilHelped(restart, state, isOwn);

const whileStopping: Cell<'replacement'> = ({ phase }) => phase === 'stop';
/** A member that stalls its peers does not wait for its own spare. */
const unlessOwnSpare: Cell<'replacement'> = (replacement, state, isOwn) =>
  isOwn ? ['stop', 'undo'].includes(replacement.phase) : !finishingOf(state).some(isSame(replacement));
/** A spare whose check has not passed takes no member away, and a member that is being evicted is gone already. */
const onceChecked: Cell<'replacement'> = (replacement, { evictions }) =>
  replacement.awaitsCheck !== true && !evictions.some(isSame(replacement));
/** Without quorum, a graceful replacement cannot finish. */
const whileQuorate: Cell<'replacement'> = (_replacement, state) => activeGroupState(state).loss === null;

type Cells = [
  Row['failover'],
  Row['eviction'],
  Row['restart'],
  Row['witnessedKill'],
  Row['replacement'],
  Row['handover'],
];

const row = (...cells: Cells): Row => {
  const [failover, eviction, restart, witnessedKill, replacement, handover] = cells;
  return { failover, eviction, restart, witnessedKill, replacement, handover, refreshHold: never };
};

// biome-ignore format: the columns are aligned
const WAITS_FOR = {
  //                      failover      eviction       restart            hostKill replacement     handover
  witnessedKill:      row(always,       untilOut,      never,             always,  always,         always),
  majorityRestart:    row(always,       ifOwn,         never,             never,   never,          never),
  remedy:             row(always,       untilOut,      untilRejoined,     never,   unlessOwnSpare, always),
  applicationRestart: row(always,       untilOut,      untilHelped,       never,   onceChecked,    always),
  applicationSpare:   row(always,       untilOut,      othersUntilHelped, never,   always,         always),
  replacement:        row(never,        always,        untilRejoined,     never,   always,         always),
  replacementStep:    row(never,        never,         untilRejoined,     never,   never,          always),
  handoverStop:       row(never,        untilOut,      untilRejoined,     never,   whileStopping,  never),
  // The commands of operators. `move` is a planned switchover.
  evict:              row(always,       inFlightOrOwn, never,             never,   always,         never),
  replace:            row(always,       inFlightOrOwn, untilServing,      never,   always,         never),
  restart:            row(always,       inFlightOrOwn, untilServing,      never,   always,         never),
  failover:           row(unlessForced, never,         never,             never,   whileQuorate,   never),
  move:               row(always,       inFlight,      always,            never,   whileQuorate,   never),
  retire:             row(always,       never,         never,             never,   never,          never),
};

export type Work = keyof typeof WAITS_FOR;

/** The most disruptive operation that the work on this member must wait for. */
export const waitsFor = (state: State, work: Work, instanceId: InstanceId | null = null): Operation | undefined => {
  const holds = <Kind extends OperationKind>(kind: Kind, record: Records[Kind], isOwn: boolean): boolean =>
    WAITS_FOR[work][kind](record, state, isOwn);
  return operationsOf(state).find((each) => holds(each.kind, each.record, each.instanceId === instanceId));
};

/** The block with which a command is refused that would have to wait. */
export const blocksWhileBusy = (state: State, work: Work, instanceId: InstanceId | null): readonly SafetyBlock[] => {
  const busy = waitsFor(state, work, instanceId);
  if (busy === undefined) return [];
  const what =
    busy.kind === 'failover' ? 'a failover is under way' : `${busy.instanceId} is being removed or restarted`;
  return [blockedBy('I1', `${what}: try again when that is done`, instanceId)];
};
