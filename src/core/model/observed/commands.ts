/** The results of SSM commands, and operators' commands and pauses. */
import * as v from 'valibot';
import type { DataOf } from '../stored/fields.ts';
import { InstanceId } from './identity.ts';

/** The status of an SSM command. */
export type CommandStatus =
  | { readonly status: 'pending' }
  | { readonly status: 'succeeded'; readonly detail: string }
  /** The host refused or failed. `detail` is the last output line of the script in infra/host. */
  | { readonly status: 'failed'; readonly detail: string; readonly exitCode?: number }
  | { readonly status: 'unknown'; readonly detail: string };

/** The status of one SSM command on one host. */
export type CommandResult = CommandStatus & {
  readonly commandId: string;
  readonly instanceId: InstanceId;
};

/**
 * The kinds of operator command. `failover` switches to the standby group, or rebuilds the cluster in place, without
 * waiting for the tolerance. `move` is a planned switchover of a healthy cluster, which kills no member. `abort` rolls
 * back the failover or switchover in progress. `retire` shuts down the group that a failover has kept running.
 * `release` lets a quarantined member merge.
 */
export const OperatorCommandKind = v.picklist([
  'evict',
  'replace',
  'restart',
  'failover',
  'move',
  'abort',
  'retire',
  'release',
]);

/** An operator's command. The loop checks it against the safety rules, and decides it once for each `id`. */
export const OperatorCommand = v.looseObject({
  /** The request id, which is the idempotency key. */
  id: v.string(),
  kind: OperatorCommandKind,
  /** `null`: the command applies to the whole fleet. */
  instanceId: v.nullable(InstanceId),
  by: v.string(),
  reason: v.string(),
  atMs: v.number(),
  /** A restart is refused if the member has failed meanwhile, instead of killing it. */
  onlyIfHealthy: v.exactOptional(v.literal(true)),
  /** A failover may go on although the named session maps are empty and others are not. */
  allowsEmptyMaps: v.exactOptional(v.literal(true)),
});
export type OperatorCommand = DataOf<typeof OperatorCommand>;

const OnePause = v.looseObject({
  by: v.string(),
  reason: v.string(),
  atMs: v.number(),
  untilMs: v.nullable(v.number()),
  /** A CI job set this pause (`quorate pause`), so any other CI job may lift it. */
  isCi: v.exactOptional(v.literal(true)),
});

/** An operator's pause. It blocks actions until it is lifted or `untilMs` has passed. */
export interface Pause extends DataOf<typeof OnePause> {
  /**
   * Further pauses that were set by other operators or for other reasons. None of them ends later than the enclosing
   * pause (api/pause-list.ts).
   */
  readonly others?: readonly Pause[];
}
export const Pause: v.GenericSchema<unknown, Pause> = v.looseObject({
  ...OnePause.entries,
  others: v.exactOptional(v.array(v.lazy(() => Pause))),
});
