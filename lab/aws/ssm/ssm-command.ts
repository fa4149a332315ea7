/** A Run Command request, and its invocation on one host. */
import type { SsmScript } from './ssm-document.ts';

export type CommandState = 'Pending' | 'InProgress' | 'Success' | 'Failed' | 'TimedOut' | 'Cancelled';

export interface Invocation {
  readonly commandId: string;
  readonly instanceId: string;
  readonly document: string;
  readonly comment: string;
  readonly requestedAtMs: number;
  readonly abort: AbortController;
  state: CommandState;
  /** A more detailed status than `state`, such as `DeliveryTimedOut` or `ExecutionTimedOut`. */
  details: string;
  startedAtMs: number | null;
  endedAtMs: number | null;
  exitCode: number;
  stdout: string;
  stderr: string;
}

export interface SsmSettings {
  /** The delay between `SendCommand` and the start of the script. */
  dispatchMs: number;
  /** The delay between the end of the script and the moment its result can be read. */
  reportMs: number;
  /** How long after `SendCommand` the `GetCommandInvocation` call still reports that the invocation does not exist. */
  unknownMs: number;
}

export interface CommandRequest {
  readonly commandId: string;
  readonly instanceId: string;
  readonly document: string;
  readonly comment: string;
  readonly scripts: readonly SsmScript[];
  /** A command that is not delivered within this time never runs. */
  readonly deliveryMs: number;
  /**
   * The command's `MaxErrors` as a count. Once the command has failed on more hosts than this, its remaining
   * invocations never run.
   */
  readonly errorsAllowed: number;
}
