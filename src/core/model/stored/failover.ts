/** The stored records of a failover, of session snapshots, and of the group that a failover retains. */
import * as v from 'valibot';
import { SnapshotReport } from '../observed/failover.ts';
import { GroupColor, InstanceId, InstanceRef } from '../observed/identity.ts';
import { type DataOf, Integer, Ms, OptionalTrue } from './fields.ts';
import { ReplicationHeartbeat } from './replication-heartbeat.ts';

/** The phases in which the new group has its instances and the old group still has the traffic. */
export const PREPARING_PHASES = ['form', 'copy', 'isolate', 'level', 'restore', 'verify'] as const;

/**
 * The phases of a failover, in order.
 * - `launch`: the new group gets instances.
 * - `form`: they form their own cluster.
 * - `copy`: all sessions are replicated once.
 * - `isolate`: unhealthy old members are killed, so that the backups of their data become readable.
 * - `level`: replication catches up.
 * - `restore`: a snapshot is restored, instead of `copy`, `isolate` and `level`.
 * - `verify`: the new group answers a test request.
 * - `switch`: traffic moves.
 * - `drain`: the old group finishes its requests.
 * - `retire`: the old group is shut down.
 * - `settle`: temporary changes are reverted.
 *
 * A rebuild in place uses only `replace`, `form` and `settle`. The rollback has its own phase, `undo`.
 */
const FORWARD_PHASES = ['launch', 'replace', ...PREPARING_PHASES, 'switch', 'drain', 'retire', 'settle'] as const;
export type ForwardPhase = (typeof FORWARD_PHASES)[number];
export const FAILOVER_PHASES = [...FORWARD_PHASES, 'undo'] as const;
export type FailoverPhase = (typeof FAILOVER_PHASES)[number];

export const PHASES_BEFORE_SWITCH: readonly FailoverPhase[] = ['launch', ...PREPARING_PHASES];

/** In these phases a working group serves the traffic. Evictions there take priority over the failover's steps. */
export const PHASES_ALLOWING_EVICTION: readonly FailoverPhase[] = ['drain', 'retire', 'settle', 'undo'];

/** Whether the failover is in its last phases, in which it only removes the old group or reverts its own changes. */
export const isEnding = ({ phase }: Pick<Failover, 'phase'>): boolean =>
  phase === 'retire' || phase === 'settle' || phase === 'undo';

/** One change that a failover made, with the earlier value. It is removed once the revert has been observed. */
const FailoverChange = v.variant('what', [
  v.looseObject({
    what: v.literal('processes'),
    side: GroupColor,
    processes: v.array(v.string()),
    /**
     * When an EventBridge schedule resumes the processes, unless Quorate does so earlier. The field is absent for
     * earlier versions, which create no such schedule in a failover.
     */
    untilMs: v.exactOptional(Ms),
    scheduleMisses: v.exactOptional(Integer),
  }),
  v.looseObject({
    what: v.literal('size'),
    side: GroupColor,
    min: v.number(),
    desired: v.number(),
    /** The group's members hold outdated sessions, so all of them are replaced. */
    isStale: OptionalTrue,
  }),
  /** The instance was in Standby for a graceful replacement when traffic left, so scaling down does not remove it. */
  v.looseObject({ what: v.literal('standby'), side: GroupColor, node: InstanceRef }),
  v.looseObject({ what: v.literal('preview'), side: GroupColor }),
  v.looseObject({
    what: v.literal('courier'),
    job: v.number(),
    /** The job restores a snapshot, because no member of the old group was readable. */
    isRestoring: OptionalTrue,
    /**
     * Quorate has written the request to end into the job's row in the state table, so a job that has not started yet
     * never will.
     */
    isToldToEnd: OptionalTrue,
  }),
]);
export type FailoverChange = DataOf<typeof FailoverChange>;

const inEveryPhase = {
  /** The failover's fencing token, which is also the id of its session replication job. */
  fence: Integer,
  /**
   * In a failback, the id of the replication job to reverse. The changes made in the new group since that job are
   * copied back.
   */
  undoes: v.optional(v.nullable(v.number()), null),
  path: v.picklist(['move', 'rebuild']),
  because: v.string(),
  /** The expected session loss, reported before any action. */
  expected: v.string(),
  /** The figure in `expected`. Absent: it has none. */
  expectedPercent: v.exactOptional(v.number()),
  begunBy: v.picklist(['loss', 'order']),
  /** A planned switchover. It becomes a failover if the cluster loses quorum. */
  isPlanned: v.optional(v.boolean(), false),
  orderId: v.nullable(v.string()),
  /** An operator gave the command `failover`, which overrides the gate for destructive actions (safety/gate.ts). */
  isForced: v.exactOptional(v.boolean()),
  /** Present in a failback after an `abort`. With `false`, the original group is kept if the failback fails. */
  wasCopied: v.exactOptional(v.boolean()),
  /** The operator confirmed that the named maps may be empty while other maps are not. */
  allowsEmptyMaps: OptionalTrue,
  /** What was wrong with the session copy before the switch (failover/copy-problems.ts). */
  copyProblem: v.exactOptional(v.string()),
  from: GroupColor,
  /** Equal to `from` in a rebuild. */
  to: GroupColor,
  /** The number of members of the new cluster. */
  size: v.number(),
  startedAtMs: Ms,
  phaseSinceMs: Ms,
  /** The changes that this failover has made, oldest first. They are reverted in reverse order. */
  changed: v.array(FailoverChange),
  /** The last new heartbeat of the session replication job, and when it was seen. */
  courier: v.nullable(ReplicationHeartbeat),
  /** When the kill of the old group's unhealthy members was last requested; 0: never. */
  isolatedAtMs: v.optional(Ms, 0),
  /** Why AWS refused to create the verification rule, or to switch the traffic. A refused change is not retried. */
  refused: v.exactOptional(
    v.looseObject({ preview: v.exactOptional(v.string()), switch: v.exactOptional(v.string()) }),
  ),
  /** Members that Quorate had deregistered when their group lost the traffic. A failback registers them again. */
  deregistered: v.exactOptional(v.array(InstanceRef)),
  /**
   * The members of the old group that may hold entries, as last seen before the switch: the healthy ones, and the others
   * that may hold entries which those lack (failover/holdings.ts).
   */
  oldMembers: v.exactOptional(v.looseObject({ healthy: v.array(InstanceId), uncopied: v.array(InstanceId) })),
};

/**
 * The state machine of a failover to the other group (path `move`) or of a rebuild in place. It is stored in the
 * fleet's state row, so that a later invocation can resume it after a crash (state-store rule, I6) and every change is
 * reverted (cleanup invariant, I8).
 */
export const Failover = v.variant('phase', [
  v.looseObject({ ...inEveryPhase, phase: v.picklist(FORWARD_PHASES) }),
  v.looseObject({
    ...inEveryPhase,
    phase: v.literal('undo'),
    undoneFor: v.nullable(v.string(), 'the reason was not kept'),
    /** The standby did not cause the rollback, so it may be tried again. */
    isStandbyFit: OptionalTrue,
    /**
     * The reason for an operator's `abort` that arrived before the traffic switch was confirmed. If traffic did move,
     * Quorate fails back. The value is `null` if there was no such command.
     */
    abortedFor: v.optional(v.nullable(v.string()), null),
    /** The switch was already requested, so only the load balancer's state shows where the traffic goes. */
    isSwitchAsked: v.optional(v.boolean(), false),
  }),
]);
export type Failover = DataOf<typeof Failover>;
type Undoing = Extract<Failover, { phase: 'undo' }>;

/** Whether Quorate has decided on the failover, and no operator has confirmed it. */
export const isAutomatic = ({ begunBy, isForced }: Failover): boolean => begunBy === 'loss' && isForced !== true;

/**
 * Whether the command `failover` can take over the failover in progress.
 *
 * @param awaitsHost a host has not confirmed its member's quarantine, so a rebuild can launch no successor
 */
export const canBeForced = (failover: Failover, awaitsHost: boolean): boolean =>
  isAutomatic(failover) &&
  (failover.path === 'move'
    ? PHASES_BEFORE_SWITCH.includes(failover.phase)
    : awaitsHost && ['replace', 'form'].includes(failover.phase));

/** Why the failover is being rolled back; `null` if it is not. */
export const reasonToUndo = (failover: Failover): string | null =>
  failover.phase === 'undo' ? failover.undoneFor : null;

/** Moves a failover into a forward phase, and drops the fields of a rollback. */
export const toForwardPhase = (
  failover: Omit<Failover, 'phase'> & Partial<Omit<Undoing, 'phase'>>,
  phase: ForwardPhase,
): Failover => {
  const { undoneFor: _why, isStandbyFit: _fit, abortedFor: _by, isSwitchAsked: _, ...rest } = failover;
  return { ...rest, phase };
};

export const SnapshotState = v.looseObject({
  /** When a snapshot was last requested; 0: never. `word` is the last snapshot report. */
  askedAtMs: Ms,
  word: v.nullable(SnapshotReport),
});
export type SnapshotState = DataOf<typeof SnapshotState>;

/** The previous group, left running after a failover because it may hold data that the new one lacks (failover/retained.ts). */
export const Retained = v.looseObject({
  side: GroupColor,
  sinceMs: Ms,
  /** What the group may hold, for display. */
  holds: v.exactOptional(v.string()),
  /** How many of its instances run, as last read. */
  instances: v.exactOptional(v.number()),
  /** The Auto Scaling processes that Quorate keeps suspended there. */
  processes: v.array(v.string()),
  /** When a schedule resumes those processes, unless Quorate postpones it. */
  untilMs: Ms,
  scheduleMisses: v.exactOptional(Integer),
  /**
   * An instance that was in Auto Scaling's Standby state for a graceful replacement. Scaling the group to zero does not
   * remove it.
   */
  standingBy: v.exactOptional(InstanceRef),
  /** The command that retires the group. Absent: none was given. */
  retiring: v.exactOptional(v.looseObject({ orderId: v.string(), sinceMs: Ms })),
});
export type Retained = DataOf<typeof Retained>;

/** An earlier version did not store what the group holds. */
export const describeRetained = ({ side, holds = 'sessions that were not copied' }: Retained): string =>
  `the ${side} group is kept, because it may hold ${holds}`;
