/** What the phases of a quarantine have in common: their input, their result, and the commands to the host. */
import { COMMAND_EXPIRY_MS } from '../../facts/operation.ts';
import type { Action, Member, PlanContext } from '../../model/actions.ts';
import type { CommandStatus } from '../../model/observed/commands.ts';
import { targetOf } from '../../model/observed/identity.ts';
import type { Instance, Inventory } from '../../model/observed/inventory.ts';
import type { OperatorCommandRecord } from '../../model/state.ts';
import type { Fence } from '../../model/stored/eviction.ts';
import type { Quarantine } from '../../model/stored/quarantine.ts';
import { commandResult } from '../host-commands.ts';

export interface Case {
  readonly tick: PlanContext;
  readonly record: Quarantine;
  readonly instance: Instance;
  /** The member's group. */
  readonly inventory: Inventory;
  /** Absent once the instance is in Standby, or its group no longer has the traffic. */
  readonly member: Member | undefined;
}

export interface Progress {
  /** `null`: the quarantine is over. */
  readonly record: Quarantine | null;
  readonly acts?: readonly Action[];
  /** A fence that begins in this tick. */
  readonly fence?: Fence;
  /** How the operator's command has ended. */
  readonly result?: Pick<OperatorCommandRecord, 'status' | 'detail'>;
}

/** SSM reports a result within this time of the command's expiry. */
const RESULT_MS = 5_000;
export const ANSWERED_WITHIN_MS = COMMAND_EXPIRY_MS + RESULT_MS;
/** The interval between attempts that SSM has not accepted. */
const RETRY_MS = 3_000;
/** A host that has not answered for this long can stay away for hours, so it is then asked once a minute. */
const QUICK_RETRIES_MS = 120_000;
const SLOW_RETRY_MS = 60_000;

/** The longest wait for AWS before a person is paged. */
export const OVERDUE_MS = 600_000;

export const withBreach = (record: Quarantine, kind: string, atMs: number): Quarantine => ({
  ...record,
  breach: { kind, atMs },
});

/** The host's answer to the last command, if it has arrived. */
export const answerOf = ({ tick, record }: Case): Extract<CommandStatus, { status: 'succeeded' | 'failed' }> | null => {
  const result = record.commandId === null ? undefined : commandResult(tick, record.commandId);
  return result?.status === 'succeeded' || result?.status === 'failed' ? result : null;
};

/** Whether the last action has had its time. A host that has refused one is asked no sooner than one that is silent. */
export const isRetryDue = ({ tick, record }: Case): boolean => {
  const { sentAtMs = -Infinity, phaseSinceMs, commandId, failure } = record;
  const everyMs = commandId === null && failure === undefined ? RETRY_MS : ANSWERED_WITHIN_MS;
  return tick.observation.nowMs - sentAtMs >= (sentAtMs - phaseSinceMs < QUICK_RETRIES_MS ? everyMs : SLOW_RETRY_MS);
};

/** The fields that every command to the member's host has. */
export const commandTo = ({ tick, record }: Case) => ({
  target: targetOf(record),
  fence: record.fence,
  notAfterMs: tick.observation.nowMs + COMMAND_EXPIRY_MS,
  ...(record.side !== tick.state.active && { side: record.side }),
});

/** Sends the action, unless the fleet is paused or cannot be observed. */
export const send = ({ tick, record }: Case, act: Action): Progress =>
  tick.holds.length > 0
    ? { record }
    : { record: { ...record, sentAtMs: tick.observation.nowMs, commandId: null }, acts: [act] };
