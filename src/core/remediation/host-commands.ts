/** Helpers for the operations that send a command to a host through SSM. */
import type { PlanContext } from '../model/actions.ts';
import type { Observation } from '../model/observation.ts';

/** A host refuses a command that is older than this. SSM dispatches a command and reports its result in 3 s; a busy host takes longer. */
export const COMMAND_EXPIRY_MS = 15_000;

export const commandResult = (
  { observation }: PlanContext,
  commandId: string | null,
): Observation['commands'][number] | undefined => observation.commands.find((each) => each.commandId === commandId);
