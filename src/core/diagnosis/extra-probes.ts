/**
 * Decides what the next tick reads and asks in addition to the basic probes of every member. The functions are pure, so
 * a replay asks the same questions.
 */

import type { OperatorCommand } from '../model/observed/commands.ts';
import type { Fallible } from '../model/observed/fallible.ts';
import type { InstanceId, InstanceRef } from '../model/observed/identity.ts';
import type { Inventory } from '../model/observed/inventory.ts';
import type { ExtraProbes } from '../model/observed/probes.ts';
import { activeGroupState, type State } from '../model/state.ts';
import { type FailoverPhase, PREPARING_PHASES } from '../model/stored/failover.ts';
import type { GroupState } from '../model/stored/group.ts';
import { operationsOf } from '../operations.ts';
import type { Policy } from '../policy.ts';
import { isAskingForBackups } from './backups.ts';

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
      isLost ||
      isRoutingDue ||
      orders.some((each) => isPendingFailoverCommand(each, decided)),
    preview: failover !== null && failover.path === 'move' && PREVIEW_PHASES.includes(failover.phase),
  };
};

/** The phases in which the listener rule for verification may exist, up to the traffic switch. */
const PREVIEW_PHASES: readonly FailoverPhase[] = [...PREPARING_PHASES, 'switch'];

/** An operator has requested a failover or switchover, and the command is not decided yet. */
const isPendingFailoverCommand = ({ id, instanceId }: OperatorCommand, decided: State['orders']): boolean =>
  instanceId === null && decided.every((each) => each.id !== id);

/**
 * Checks that rotate through samples advance by one step (`turn`) in this time, which is the shortest usual tick
 * interval. All probers of one round get the same `turn`.
 */
const TURN_MS = 1_000;
/** Two peers are asked about a suspect member, because one of them may be unhealthy itself. */
const PEERS_ASKED_MAX = 2;
/** The number of links between members that are checked in one round, in rotation. */
const LINKS_AT_ONCE = 3;
/** The number of links checked in one round while a link is broken, or requests fail although all members are healthy. */
const LINKS_MAX = 20;
/**
 * The largest cluster in which links between members are checked routinely. In larger ones they are checked only when a
 * broken link is suspected, because each check needs a dedicated connection to one member.
 */
const WATCHED_LINKS_MEMBERS_MAX = 6;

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
    crossings: [
      ...peerChecksForSuspects(state, core),
      ...rotatingLinkChecks(state, core, turn, witnessedToleranceMs === undefined ? LINKS_AT_ONCE : LINKS_MAX),
    ],
    safety: isAskingForBackups(state),
  };
};

/** The questions for the final check before an action: repeat the unanswered canary read, and ask two peers. */
export const finalCheckQuestions = (
  state: GroupState,
  inventory: Fallible<Inventory>,
  target: InstanceRef,
  nowMs: number,
): ExtraProbes => {
  const plain = questionsFor(state, inventory, nowMs);
  const again = state.nodes[target.instanceId]?.canaryPartition ?? null;
  return {
    ...plain,
    confirm: again === null ? {} : { [target.instanceId]: again },
    isLast: true,
    crossings: peerChecksFor(membersOf(state, inventory), target),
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

/**
 * Peer checks for each member that a prober did not reach, or that fails for only one prober (the other may be blind).
 * Peers are always asked in a fleet of two, and when another member is failing or missing, so that the next eviction
 * does not rest on Quorate's own probes alone.
 */
const peerChecksForSuspects = (state: GroupState, core: readonly InstanceRef[]): ExtraProbes['crossings'] => {
  const failing = Object.entries(state.nodes).filter(([, { streaks }]) => Object.keys(streaks).length > 0);
  const vacant = state.seats.filter(({ instanceId }) => instanceId === null);
  const isAsked = state.seats.length === 2 || failing.length + vacant.length > 1;
  return failing.flatMap(([instanceId, { address, streaks, missingSinceMs }]) => {
    const seen = Object.values(streaks);
    const isDoubtful = isAsked || seen.length === 1 || seen.some(({ reached }) => !reached);
    return isDoubtful && missingSinceMs === null ? peerChecksFor(core, { instanceId, address }) : [];
  });
};

const peerChecksFor = (core: readonly InstanceRef[], to: InstanceRef): ExtraProbes['crossings'] =>
  core
    .filter(({ instanceId }) => instanceId !== to.instanceId)
    .slice(0, PEERS_ASKED_MAX)
    .map((via) => ({ via, to }));

/**
 * Chooses which links between members to check in this round, in rotation. A broken link makes requests fail, and no
 * other probe detects it.
 */
const rotatingLinkChecks = (
  { symptomsSinceMs, cuts }: GroupState,
  core: readonly InstanceRef[],
  turn: number,
  usualCount: number,
): ExtraProbes['crossings'] => {
  const isSuspected = symptomsSinceMs !== null || cuts.length > 0;
  if (!isSuspected && core.length > WATCHED_LINKS_MEMBERS_MAX) return [];
  const links = core.flatMap((via) => core.filter((to) => to.instanceId !== via.instanceId).map((to) => ({ via, to })));
  const count = isSuspected ? LINKS_MAX : usualCount;
  if (links.length <= count) return links;
  const first = (turn * count) % links.length;
  return [...links, ...links].slice(first, first + count);
};

interface OpenCommand {
  readonly commandId: string;
  readonly instanceIds: readonly InstanceId[];
}

export const openCommands = (state: State): readonly OpenCommand[] => [
  ...[...operationsOf(state), ...(state.asked ?? [])].flatMap(({ commandId, instanceId }) =>
    commandId === null || instanceId === null ? [] : [{ commandId, instanceIds: [instanceId] }],
  ),
  ...openFenceCommands(state.fences),
];

const openFenceCommands = (fences: State['fences']): readonly OpenCommand[] => {
  const asked = fences.flatMap(({ hosts }) => hosts.filter(({ status }) => status === 'asked'));
  const ids = [...new Set(asked.flatMap(({ commandId }) => commandId ?? []))];
  return ids.map((commandId) => ({
    commandId,
    instanceIds: asked.filter((host) => host.commandId === commandId).map((host) => host.instanceId),
  }));
};
