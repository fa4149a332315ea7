/**
 * The checks before fleets are removed: a confirmation, an action to wait for, and changes that nothing will roll back
 * afterwards.
 */

import { type Fleet, fleetOn, withFollowed } from '../../config/fleet.ts';
import { confirmedImpacts } from '../../core/alerting/impact.ts';
import type { GroupColor } from '../../core/model/observed/identity.ts';
import { quarantinesOf } from '../../core/model/quarantines.ts';
import type { State } from '../../core/model/state.ts';
import { awaitsOperator, operationsOf } from '../../core/operations.ts';
import { suspensionsOf } from '../../core/remediation/reversible/suspension-records.ts';
import { shell } from '../../core/shell.ts';
import { OPERATION_NAMES, refreshCommands } from '../../text/operations.ts';
import { type FleetStatus, isStale } from '../../views/status.ts';
import { confirm } from '../operate/send-command.ts';
import { commandLine, type GlobalOptions } from '../shared/options.ts';
import type { Session } from '../shared/terminal.ts';

/** A fleet, or only its name if the fleets file no longer has it. */
export type RemovedFleet = Fleet | string;

export const nameOf = (fleet: RemovedFleet): string => (typeof fleet === 'string' ? fleet : fleet.name);

/** Why a deploy may not take these fleets out of the stack; `null`: a flag or the operator has confirmed each. */
export const objectionToRemoval = async (
  removed: readonly string[],
  { remove = [], stage, fleets }: GlobalOptions & { readonly remove?: readonly string[] },
  terminal: Session,
): Promise<string | null> => {
  const unconfirmed = removed.filter((name) => !remove.includes(name));
  const objection = `stage ${stage} would lose the schedule and the alarms of ${unconfirmed.join(', ')}, which ${fleets} lacks. Add what is missing to the file, choose another stage, or confirm with ${shell`--remove ${removed}`}`;
  for (const name of unconfirmed) {
    const what = `remove fleet ${name}, which ${fleets} lacks, from stage ${stage}`;
    const consequence = 'deletes its schedule and its alarms, and leaves it unmonitored';
    if (terminal.ask === null || !(await confirm(what, consequence, { name, options: {}, terminal }))) return objection;
  }
  return null;
};

/** Whether the controller can still complete what it has begun. If not, waiting would be pointless. */
const canComplete = (status: FleetStatus, state: State): boolean => {
  if (isStale(status) || state.summary?.mode === 'shadow') return false;
  // The action cannot complete if Quorate cannot see the Auto Scaling group, or is unsure which group to monitor. The
  // group may have been deleted already, or replaced by several others.
  const isBlind = confirmedImpacts(state.summary?.impacts ?? [], status.nowMs)[0]?.kind === 'blind';
  return !isBlind && state.following?.doubt == null;
};

/**
 * Returns the message with which a removal is refused: the action that is in progress, and how to wait for it.
 * Returns `null` if there is no such action, or if it could never complete.
 * @param next what to do after the wait
 */
export const reasonToWait = (
  status: FleetStatus,
  options: GlobalOptions,
  next: string = `run ${commandLine('pause --all', options)}`,
): string | null => {
  const { fleet, state, pause } = status;
  const [operation] = state === null ? [] : operationsOf(state);
  if (state === null || operation === undefined || !canComplete(status, state)) return null;
  if (awaitsOperator(operation)) {
    const halted = `the instance refresh of fleet ${fleet} is halted, because a new member failed to start. Run one of:`;
    const [cancel, resume] = refreshCommands(operation.record);
    return [halted, 'To keep the old members:', cancel, 'To let it go on, which may lose sessions:', resume].join(
      '\n  ',
    );
  }
  // While an operator has paused Quorate, the action makes no progress, so the advice begins with `quorate resume`.
  const resume = pause === null ? '' : `run ${commandLine(shell`resume --fleet ${fleet}`, options)}, `;
  const wait = `wait until ${commandLine('status', options)} shows none (it names what blocks one), then ${next}`;
  return `${OPERATION_NAMES[operation.kind]} of fleet ${fleet} is under way: ${resume}${wait}`;
};

/** Why a deploy may not remove this fleet yet; `null`: it may. Other commands find only a fleet that the file has. */
export const reasonToKeep = (status: FleetStatus, options: GlobalOptions): string | null => {
  const { fleet, state } = status;
  const next = 'remove the fleet';
  const quarantined = state !== null && canComplete(status, state) ? quarantinesOf(state) : [];
  const ids = quarantined.map(({ instanceId }) => instanceId).join(', ');
  const ofQuarantine = `nothing would end the quarantine of ${ids}: follow ${commandLine('status', options)} until it has ended, then ${next}`;
  const reason = reasonToWait(status, options, next) ?? (ids === '' ? null : ofQuarantine);
  return reason === null ? null : `put fleet ${fleet} back into ${options.fleets} for now, because ${reason}`;
};

/**
 * Lists Quorate's changes that remain after the removal, for the operator to undo. Suspended Auto Scaling processes are
 * among them: the schedule that normally resumes them stops working, because its IAM role is deleted with the stack.
 */
export const leftovers = (fleet: RemovedFleet, state: State | null): readonly string[] => {
  if (state === null) return [];
  const { retained, aside, following } = state;
  const groupOf = (side: GroupColor): string =>
    (typeof fleet === 'string' ? null : fleetOn(withFollowed(fleet, following?.group), side)?.group) ?? 'GROUP';
  return [
    ...new Set(
      operationsOf(state).map(({ kind }) => `${OPERATION_NAMES[kind]} was not completed: check the instances`),
    ),
    ...suspensionsOf(state).map(
      ({ side, processes }) =>
        `Auto Scaling processes are suspended: ${shell`aws autoscaling resume-processes --auto-scaling-group-name ${groupOf(side)} --scaling-processes ${processes}`}`,
    ),
    ...(retained === undefined ? [] : [`the old group ${shell`${groupOf(retained.side)}`} is still running`]),
    ...quarantinesOf(state).map(
      ({ instanceId }) => `${instanceId} is in quarantine: see docs/runbook.md for how to end that without Quorate`,
    ),
    ...aside.map(({ instanceId }) => `${instanceId} is deregistered from its target groups`),
  ].map((text) => `fleet ${nameOf(fleet)}: ${text}`);
};
