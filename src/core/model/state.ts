/** The state of a fleet: everything that Quorate has started, and its members. The parts' schemas are in stored/. */

import * as v from 'valibot';
import { type CommandResult, OperatorCommandKind } from './observed/commands.ts';
import { GroupColor, InstanceId } from './observed/identity.ts';
import { ActionLog, PlannedRestart } from './stored/action-log.ts';
import { ApplicationRemedies } from './stored/application.ts';
import { Attempt, FailedLaunches } from './stored/attempts.ts';
import { TriedRemedy } from './stored/degraded.ts';
import { Handover, RefreshHold } from './stored/departures.ts';
import { type Eviction, Fence, GracefulReplacement, Kill, Remedy } from './stored/eviction.ts';
import { Failover, Retained, SnapshotState } from './stored/failover.ts';
import { type DataOf, Integer, Ms } from './stored/fields.ts';
import { EMPTY_GROUP_STATE, type GroupState } from './stored/group.ts';
import { Incident, NotificationState, Summary } from './stored/history.ts';
import { Crash, Exit, HostRecord } from './stored/host-record.ts';
import { Quarantine } from './stored/quarantine.ts';
import { Restart, Silences, WitnessedKill } from './stored/restart.ts';
import { DeregisteredMember, HealthCheckSuspension } from './stored/reversible-changes.ts';

/** The result of an operator's command, stored under its request id. */
const OperatorCommandRecord = v.looseObject({
  id: v.string(),
  kind: OperatorCommandKind,
  /** `null`: the command applies to the whole fleet. */
  instanceId: v.nullable(InstanceId),
  by: v.string(),
  /** `accepted`: the action has started, and its progress is reported like that of an automatic one. */
  status: v.picklist(['accepted', 'refused', 'done']),
  /** Why the command was refused, or how it ended, for display. */
  detail: v.string(),
  /** Every block that refused the command ends by itself. */
  willPass: v.exactOptional(v.literal(true)),
  atMs: Ms,
});
export type OperatorCommandRecord = DataOf<typeof OperatorCommandRecord>;

/** The stored state of a fleet, apart from its groups: everything that Quorate has started. */
export const StoredFleetState = v.looseObject({
  /** The group that serves the traffic. */
  active: v.optional(GroupColor, 'blue'),
  fence: Integer,
  /** Deregistered members that may recover by themselves. */
  aside: v.optional(v.array(DeregisteredMember), []),
  still: v.optional(v.nullable(HealthCheckSuspension), null),
  asked: v.exactOptional(v.array(HostRecord)),
  /**
   * The silent members that the controller probes again with a long deadline. The field is absent if there are none.
   */
  rechecksDue: v.exactOptional(v.array(InstanceId)),
  kills: v.array(Kill),
  failedLaunches: v.exactOptional(FailedLaunches),
  attempts: v.exactOptional(v.array(Attempt)),
  /** The process exits of the last ten minutes that nobody is known to have requested, oldest first. Absent: none. */
  exits: v.exactOptional(v.array(Exit)),
  /** The last graceful replacement for a crash loop. */
  crashLoopReplacement: v.exactOptional(v.looseObject({ instanceId: InstanceId, atMs: Ms })),
  remedy: v.exactOptional(Remedy),
  /**
   * `remedy` holds the last kill of a responsive member. This field holds the last such kill for the other of the two
   * symptoms, stall and isolation (safety/remedy.ts).
   */
  earlierRemedy: v.exactOptional(Remedy),
  /** The remedies for degraded members that still count, oldest first. Absent: none. */
  triedRemedies: v.exactOptional(v.array(TriedRemedy)),
  applicationRemedies: v.exactOptional(ApplicationRemedies),
  retirement: v.optional(v.nullable(GracefulReplacement), null),
  /** No graceful replacement starts before this time, because the last one could not get a spare. */
  retireAfterMs: v.optional(Ms, 0),
  restarts: v.exactOptional(v.array(Restart)),
  witnessedKill: v.exactOptional(WitnessedKill),
  /** The same records for members that hang together. Earlier versions would take one in `witnessedKill` for an eviction. */
  majorityKills: v.exactOptional(v.array(WitnessedKill)),
  silences: v.exactOptional(Silences),
  crashes: v.exactOptional(v.array(Crash)),
  /**
   * The lowest synchronous backup count of the session maps, and when it was read from the hosts. Absent: it is unknown,
   * or the hosts disagree. `isGraceful`: every member was also found to hand its data over when it stops.
   */
  backupCount: v.exactOptional(v.looseObject({ count: Integer, atMs: Ms, isGraceful: v.exactOptional(v.boolean()) })),
  handover: v.exactOptional(Handover),
  refreshHold: v.exactOptional(RefreshHold),
  /** The members that are suspended on their hosts, because they may hold a last copy. Absent: none. */
  quarantines: v.exactOptional(v.array(Quarantine)),
  fences: v.optional(v.array(Fence), []),
  failover: v.optional(v.nullable(Failover), null),
  retained: v.exactOptional(Retained),
  /** For a fleet that selects its group by tag: the monitored group, and why that may be the wrong one (group-by-tag.ts). */
  following: v.exactOptional(v.looseObject({ group: v.string(), doubt: v.nullable(v.string()) })),
  /** No automatic failover starts before this time, because the last one was rolled back. */
  failoverAfterMs: v.optional(Ms, 0),
  /** How many automatic failovers in a row were rolled back because the cluster recovered, and when the last one was. */
  falseStarts: v.exactOptional(v.looseObject({ count: Integer, atMs: Ms })),
  /**
   * Until this time, a failover rebuilds the cluster in place instead of using the standby group, because the last
   * failover to that group failed.
   */
  standbyAfterMs: v.optional(Ms, 0),
  /** The status of session snapshots; `null`: unknown. */
  vault: v.optional(v.nullable(SnapshotState), null),
  /** The results of operators' recent commands, newest last. */
  orders: v.optional(v.array(OperatorCommandRecord), []),
  /** The result of the last tick, for status. It is absent in rows written by older versions. */
  summary: v.exactOptional(Summary),
  /** The incident that is open, or that ended in the last tick. Absent: none. */
  incident: v.exactOptional(Incident),
  /** Absent until the first action. */
  actionLog: v.exactOptional(ActionLog),
  plannedRestart: v.exactOptional(PlannedRestart),
  /** The notifications sent. Absent while nothing is wrong. */
  told: v.exactOptional(NotificationState),
  /**
   * For each recurring reminder, when it is due next (alerting/reminders.ts). The field is absent if there are no
   * reminders.
   */
  reminders: v.exactOptional(v.record(v.string(), Ms)),
});

export interface State extends DataOf<typeof StoredFleetState> {
  /**
   * The state of the blue and the green group. The state of the group without traffic is kept only during a failover.
   */
  readonly sides: Readonly<Record<GroupColor, GroupState>>;
  /** All unfinished evictions, oldest first. The one in flight is the last. */
  readonly evictions: readonly Eviction[];
}

export const INITIAL_STATE: State = {
  active: 'blue',
  sides: { blue: EMPTY_GROUP_STATE, green: EMPTY_GROUP_STATE },
  fence: 0,
  evictions: [],
  aside: [],
  still: null,
  kills: [],
  retirement: null,
  retireAfterMs: 0,
  fences: [],
  failover: null,
  failoverAfterMs: 0,
  standbyAfterMs: 0,
  orders: [],
  vault: null,
};

/** Records how an accepted command ended. */
export const withCommandResult = (
  orders: State['orders'],
  orderId: string | null,
  end: Pick<OperatorCommandRecord, 'status' | 'detail' | 'atMs'>,
): State['orders'] =>
  orders.map((order) => (order.id === orderId && order.status === 'accepted' ? { ...order, ...end } : order));

export const hostOf = ({ asked = [] }: State, instanceId: InstanceId): HostRecord | undefined =>
  asked.find((each) => each.instanceId === instanceId);

export const activeGroupState = ({ active, sides }: Pick<State, 'active' | 'sides'>): GroupState => sides[active];

/** The first of the targets' addresses that a member of the group lists; `undefined`: none is listed. */
export const listedOn = (
  { nodes }: Pick<GroupState, 'nodes'>,
  targets: readonly { readonly address: string }[],
): string | undefined =>
  [...new Set(Object.values(nodes).map(({ view }) => view ?? []))]
    .flat()
    .find((each) => targets.some(({ address }) => address === each));

/** Updates the stored state of one member of the active group. An unknown member is ignored. */
export const withNode = (
  state: State,
  instanceId: InstanceId,
  change: Partial<GroupState['nodes'][InstanceId]>,
): State => {
  const { nodes } = activeGroupState(state);
  const node = nodes[instanceId];
  return node === undefined
    ? state
    : withGroupState(state, state.active, {
        nodes: { ...nodes, [instanceId]: { ...node, ...change } },
      });
};

export const withGroupState = (state: State, side: GroupColor, change: Partial<GroupState>): State => ({
  ...state,
  sides: { ...state.sides, [side]: { ...state.sides[side], ...change } },
});

/** Makes the probers ask the members whether their backups are in sync. Earlier answers are ignored. */
export const withResync = (state: State, sinceMs: number): State =>
  withGroupState(state, state.active, { resync: { sinceMs, safeRounds: 0 } });

/** The output of the host query for this member, if it succeeded in this tick; otherwise empty. */
export const answerOf = (
  { asked = [] }: Pick<State, 'asked'>,
  results: readonly CommandResult[],
  instanceId: InstanceId,
): string => {
  const host = asked.find((each) => each.instanceId === instanceId);
  const result = results.find(({ commandId }) => commandId === host?.commandId);
  return result?.status === 'succeeded' ? result.detail : '';
};
