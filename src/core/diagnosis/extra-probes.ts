/**
 * Decides what the next tick reads and asks in addition to the basic probes of every member. The functions are pure, so
 * a replay asks the same questions.
 */

import type { OperatorCommand } from '../model/observed/commands.ts';
import type { Fallible } from '../model/observed/fallible.ts';
import { type InstanceId, type InstanceRef, isSame } from '../model/observed/identity.ts';
import type { Inventory } from '../model/observed/inventory.ts';
import type { ExtraProbes } from '../model/observed/probes.ts';
import { quarantinesOf } from '../model/quarantines.ts';
import { activeGroupState, type State } from '../model/state.ts';
import { type FailoverPhase, PREPARING_PHASES } from '../model/stored/failover.ts';
import type { GroupState } from '../model/stored/group.ts';
import { operationsOf } from '../operations.ts';
import type { Policy } from '../policy.ts';
import { isAskingForBackups } from './backups.ts';
import { isCountDue } from './counted-copies.ts';
import { peerChecksFor, peerChecksOfRound } from './peer-checks.ts';

/** What a tick must read in addition to the active group. */
export interface RequiredFailoverReads {
  /**
   * Whether to read the standby group's inventory and members, the load balancer's routing, and the session replication
   * report.
   */
  readonly move: boolean;
  /** Whether to send one test request through the load balancer to the group that is being verified. */
  readonly preview: boolean;
}

export const failoverReadsFor = (state: State, orders: readonly OperatorCommand[]): RequiredFailoverReads => {
  const { failover, orders: decided } = state;
  const { loss, lastTickMs } = activeGroupState(state);
  const isLost = loss !== null;
  const isRoutingDue = lastTickMs >= (state.summary?.routingDueAtMs ?? Infinity);
  return {
    move:
      failover !== null ||
      state.retained !== undefined ||
      quarantinesOf(state).some(({ side }) => side !== state.active) ||
      isLost ||
      isRoutingDue ||
      orders.some((each) => isPendingFailoverCommand(each, decided)),
    preview: failover !== null && failover.path === 'move' && PREVIEW_PHASES.includes(failover.phase),
  };
};

/** The phases in which the listener rule for verification may exist, up to the traffic switch. */
const PREVIEW_PHASES: readonly FailoverPhase[] = [...PREPARING_PHASES, 'switch'];

/** An operator has requested a failover or switchover, and the command is not decided yet. */
const isPendingFailoverCommand = ({ id, kind, instanceId }: OperatorCommand, decided: State['orders']): boolean =>
  instanceId === null && kind !== 'retire' && decided.every((each) => each.id !== id);

/**
 * Checks that rotate through samples advance by one step (`turn`) in this time, which is the shortest usual tick
 * interval. All probers of one round get the same `turn`.
 */
const TURN_MS = 1_000;

/** @param policy with the profile `fast`, more links are checked, so that the first failed round already has the peers' verdict */
export const questionsFor = (
  state: GroupState,
  inventory: Fallible<Inventory>,
  nowMs: number,
  { witnessedToleranceMs }: Partial<Policy> = {},
): ExtraProbes => {
  const turn = Math.floor(nowMs / TURN_MS);
  const core = membersOf(state, inventory);
  return {
    turn,
    confirm: Object.fromEntries(
      Object.entries(state.nodes).flatMap(([id, { canaryPartition }]) =>
        canaryPartition === null ? [] : [[id, canaryPartition]],
      ),
    ),
    isLast: false,
    crossings: peerChecksOfRound(state, core, { turn, isThorough: witnessedToleranceMs !== undefined }),
    safety: isAskingForBackups(state),
    ...(isCountDue(state, nowMs) && { entries: true }),
  };
};

/** The questions for the final check before an action: repeat the unanswered canary read, and ask two peers. */
export const finalCheckQuestions = (
  state: GroupState,
  inventory: Fallible<Inventory>,
  targets: readonly InstanceRef[],
  nowMs: number,
): ExtraProbes => {
  const { entries: _, ...plain } = questionsFor(state, inventory, nowMs);
  const core = membersOf(state, inventory);
  return {
    ...plain,
    confirm: Object.fromEntries(
      Object.entries(plain.confirm).filter(([instanceId]) => targets.some(isSame({ instanceId }))),
    ),
    isLast: true,
    crossings: targets.flatMap((target) => peerChecksFor(core, target)),
    safety: false,
  };
};

/** The members of the majority partition that still have a known address, oldest first. */
const membersOf = (state: GroupState, inventory: Fallible<Inventory>): readonly InstanceRef[] =>
  state.core.flatMap((id) => {
    const address = inventory.ok
      ? inventory.value.instances.find(({ instanceId }) => instanceId === id)?.address
      : state.nodes[id]?.address;
    return address === undefined || address === '' ? [] : [{ instanceId: id, address }];
  });

interface OpenCommand {
  readonly commandId: string;
  readonly instanceIds: readonly InstanceId[];
}

export const openCommands = (state: State): readonly OpenCommand[] => [
  // Fences come first, because a slow SSM may answer only the first reads of a tick.
  ...openFenceCommands(state.fences),
  ...[...operationsOf(state), ...quarantinesOf(state), ...(state.asked ?? [])].flatMap(({ commandId, instanceId }) =>
    commandId === null || instanceId === null ? [] : [{ commandId, instanceIds: [instanceId] }],
  ),
];

/** One command may serve several fences. */
const openFenceCommands = (fences: State['fences']): readonly OpenCommand[] => {
  const asked = fences.flatMap(({ hosts }) => hosts.filter(({ status }) => status === 'asked'));
  const ids = [...new Set(asked.flatMap(({ commandId }) => commandId ?? []))];
  return ids.map((commandId) => ({
    commandId,
    instanceIds: [...new Set(asked.filter((host) => host.commandId === commandId).map((host) => host.instanceId))],
  }));
};
