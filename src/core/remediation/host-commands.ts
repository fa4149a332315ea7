/** Helpers for the operations that send a command to a host through SSM. */

import type { PlanContext } from '../model/actions.ts';
import type { Observation } from '../model/observation.ts';
import type { CommandStatus } from '../model/observed/commands.ts';

export const commandResult = (
  { observation }: PlanContext,
  commandId: string | null,
): Observation['commands'][number] | undefined => observation.commands.find((each) => each.commandId === commandId);

/** The exit code of a host that received a command after its deadline (infra/host/command-guard.sh). */
export const TOO_LATE = 11;

/** Why a command failed, for people. The state row stores this, so its length is bounded. */
export const describeFailure = ({ detail, exitCode }: Extract<CommandStatus, { status: 'failed' }>): string =>
  `${detail.slice(0, 120)}${exitCode === TOO_LATE ? " (check the host's clock and its SSM agent)" : ''}`;

/** The exit codes of infra/host/quarantine-member.sh. */
export const QUARANTINE_EXITS = {
  /** The process may be suspended, but the host could not verify the quarantine. */
  unverified: 20,
  /** Something had resumed the process, and the host has suspended it again. */
  resumed: 30,
  /** The process has ended. */
  ended: 31,
  /** The process runs, and a person has ended its quarantine on the host. */
  lifted: 32,
} as const;
