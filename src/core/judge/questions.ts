/** What the next look reads and asks beyond the plain probes of every node: pure, so that a replay asks the same. */

import type { InstanceId, Inventory, Order, Questions, Reading, Target } from '../observation.ts';
import type { SideMemory } from '../side.ts';
import {
  activeSide,
  commandInFlight,
  evictionsOf,
  type FailoverPhase,
  PREPARING_PHASES,
  type State,
} from '../state.ts';
import { isAskingForBackups } from './backups.ts';

/** What a tick must read beyond the side that carries the traffic; nothing of it while all is well. */
export interface MoveNeeds {
  /** The other side's inventory and nodes, the routing, and the courier's report. */
  readonly move: boolean;
  /** One call through the load balancer to the side in preview. */
  readonly preview: boolean;
}

export const moveNeeds = (state: State, orders: readonly Order[]): MoveNeeds => {
  const { failover, orders: decided } = state;
  const { loss, lastTickMs } = activeSide(state);
  const isLost = loss !== null;
  const isRoutingDue = lastTickMs >= (state.summary?.routingDueAtMs ?? Infinity);
  return {
    move:
      failover !== null ||
      state.retained !== undefined ||
      isLost ||
      isRoutingDue ||
      orders.some((each) => isOpen(each, decided)),
    preview: failover !== null && failover.path === 'move' && PREVIEWED.includes(failover.phase),
  };
};

/** From when the rule for verifying may be there until users are. */
const PREVIEWED: readonly FailoverPhase[] = [...PREPARING_PHASES, 'switch'];

/** A person asks for a failover or a move, and it is not decided yet. */
const isOpen = ({ id, instanceId }: Order, decided: State['orders']): boolean =>
  instanceId === null && decided.every((each) => each.id !== id);

/** Ticks are a second apart at most times; observers of one round get the same turn. */
const TURN_MS = 1_000;
/** Peers asked about one node that no observer reaches: one of them may be sick itself. */
const WITNESSES_MAX = 2;
/** Links between members that are checked in one round, in turn. */
const LINKS_AT_ONCE = 3;
/** Links checked at once while users' calls fail although every member works. */
const LINKS_MAX = 20;
/** In larger fleets links are checked on suspicion only: each check needs a connection to one member alone. */
const WATCHED_LINKS_MEMBERS_MAX = 6;

export const questionsFor = (
  state: SideMemory,
  inventory: Reading<Inventory>,
  nowMs: number,
): Questions => {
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
    crossings: [...aboutDoubtful(state, core), ...linksInTurn(state, core, turn)],
    safety: isAskingForBackups(state),
  };
};

/** The look before an act: what it did not answer once more, and two peers. */
export const lastQuestions = (
  state: SideMemory,
  inventory: Reading<Inventory>,
  target: Target,
  nowMs: number,
): Questions => {
  const plain = questionsFor(state, inventory, nowMs);
  const again = state.nodes[target.instanceId]?.canaryPartition ?? null;
  return {
    ...plain,
    confirm: again === null ? {} : { [target.instanceId]: again },
    isLast: true,
    crossings: witnesses(membersOf(state, inventory), target),
    safety: false,
  };
};

/** The core as far as AWS still tells of it, oldest first. */
const membersOf = (state: SideMemory, inventory: Reading<Inventory>): readonly Target[] =>
  state.core.flatMap((id) => {
    const address = inventory.ok
      ? inventory.value.instances.find(({ instanceId }) => instanceId === id)?.address
      : state.nodes[id]?.address;
    return address === undefined || address === '' ? [] : [{ instanceId: id, address }];
  });

/**
 * Peers of every node that an observer did not reach, or that fails for one of them only: the other one may be blind. Of two members the
 * other one is always asked, and so are peers beside another loss: the next eviction does not rest on our word alone.
 */
const aboutDoubtful = (state: SideMemory, core: readonly Target[]): Questions['crossings'] => {
  const failing = Object.entries(state.nodes).filter(
    ([, { streaks }]) => Object.keys(streaks).length > 0,
  );
  const vacant = state.seats.filter(({ instanceId }) => instanceId === null);
  const isAsked = state.seats.length === 2 || failing.length + vacant.length > 1;
  return failing.flatMap(([instanceId, { address, streaks, missingSinceMs }]) => {
    const seen = Object.values(streaks);
    const isDoubtful = isAsked || seen.length === 1 || seen.some(({ reached }) => !reached);
    return isDoubtful && missingSinceMs === null ? witnesses(core, { instanceId, address }) : [];
  });
};

const witnesses = (core: readonly Target[], to: Target): Questions['crossings'] =>
  core
    .filter(({ instanceId }) => instanceId !== to.instanceId)
    .slice(0, WITNESSES_MAX)
    .map((via) => ({ via, to }));

/** A cut between two members hurts users and shows nowhere else. */
const linksInTurn = (
  { symptomsSinceMs, cuts }: SideMemory,
  core: readonly Target[],
  turn: number,
): Questions['crossings'] => {
  const isSuspected = symptomsSinceMs !== null || cuts.length > 0;
  if (!isSuspected && core.length > WATCHED_LINKS_MEMBERS_MAX) return [];
  const ways = core.flatMap((via) =>
    core.filter((to) => to.instanceId !== via.instanceId).map((to) => ({ via, to })),
  );
  const count = isSuspected ? LINKS_MAX : LINKS_AT_ONCE;
  if (ways.length <= count) return ways;
  const first = (turn * count) % ways.length;
  return [...ways, ...ways].slice(first, first + count);
};

interface OpenCommand {
  readonly commandId: string;
  readonly instanceIds: readonly InstanceId[];
}

export const openCommands = ({
  retirement,
  fences,
  asked = [],
  ...state
}: Pick<State, 'evictions' | 'asked' | 'retirement' | 'fences'>): readonly OpenCommand[] => {
  const stopId = retirement?.commandId ?? null;
  return [
    ...evictionsOf(state).flatMap((eviction) => {
      const commandId = commandInFlight(eviction);
      return commandId === null ? [] : [{ commandId, instanceIds: [eviction.instanceId] }];
    }),
    ...(retirement === null || stopId === null
      ? []
      : [{ commandId: stopId, instanceIds: [retirement.instanceId] }]),
    ...asked.flatMap(({ commandId, instanceId }) =>
      commandId === null ? [] : [{ commandId, instanceIds: [instanceId] }],
    ),
    ...ofFences(fences),
  ];
};

const ofFences = (fences: State['fences']): readonly OpenCommand[] => {
  const asked = fences.flatMap(({ hosts }) => hosts.filter(({ status }) => status === 'asked'));
  const ids = [...new Set(asked.flatMap(({ commandId }) => commandId ?? []))];
  return ids.map((commandId) => ({
    commandId,
    instanceIds: asked
      .filter((host) => host.commandId === commandId)
      .map((host) => host.instanceId),
  }));
};
