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
  /** Finer than the state: `DeliveryTimedOut`, `ExecutionTimedOut`. */
  details: string;
  startedAtMs: number | null;
  endedAtMs: number | null;
  exitCode: number;
  stdout: string;
  stderr: string;
}

export interface SsmSettings {
  /** From `SendCommand` to the start of the script. */
  dispatchMs: number;
  /** From the end of the script to the moment the result can be read. */
  reportMs: number;
  /** How long `GetCommandInvocation` does not know a new command. */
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
  /** An invocation also never runs if its command has more failures than this on other hosts. */
  readonly errorsAllowed: number;
}
