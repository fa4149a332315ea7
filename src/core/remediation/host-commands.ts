/** Helpers for the operations that send a command to a host through SSM. */
import type { PlanContext } from '../model/actions.ts';
import type { Observation } from '../model/observation.ts';

export const commandResult = (
  { observation }: PlanContext,
  commandId: string | null,
): Observation['commands'][number] | undefined => observation.commands.find((each) => each.commandId === commandId);
