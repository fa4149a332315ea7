/** The list of operator commands as the stores keep it: bounded, oldest first, with each id at most once. */
import type { OperatorCommand } from '../core/model/observed/commands.ts';

/** A command is dropped after this long. The decision about it is kept in the state. */
const RETENTION_MS = 3_600_000;
const RETAINED_MAX = 20;

/** @returns the list with the command added, or `null` if its id is already in the list. */
export const withQueuedCommand = (
  commands: readonly OperatorCommand[],
  command: OperatorCommand,
): readonly OperatorCommand[] | null =>
  commands.some(({ id }) => id === command.id)
    ? null
    : [...commands.filter(({ atMs }) => command.atMs - atMs < RETENTION_MS), command].slice(-RETAINED_MAX);
