/**
 * All reads of one tick. Every read has a deadline, and what cannot be read is data: a failed round,
 * an inventory error, an unknown command.
 */

import { impactOf } from '../core/impact.ts';
import { type MoveNeeds, moveNeeds, openCommands, questionsFor } from '../core/judge/questions.ts';
import {
  type CommandResult,
  type Inventory,
  type MoveSight,
  type Observation,
  otherSide,
  type Preview,
  type Reading,
  type Round,
  type SideName,
} from '../core/observation.ts';
import { GONE_AFTER_MS, type SideMemory } from '../core/side.ts';
import { activeSide, evictionsOf, type FailoverPhase, type State } from '../core/state.ts';
import { type LookContext, targetsOf } from './inventory-cache.ts';
import type { MoveReader } from './ports.ts';

/** The inventory is read this often, and freshly before each act. */
const INVENTORY_MAX_AGE_MS = 15_000;
/** While something is suspect or in flight, AWS serves as a witness, so its data must be fresh. */
const INVENTORY_SUSPECT_AGE_MS = 3_000;
/** While users wait for nothing but the new side's targets to be well. */
const INVENTORY_VERIFY_AGE_MS = 1_000;
const COMMAND_DEADLINE_MS = 1_000;
/** What hosts have not answered is asked for again when it is as old as that. */
const COMMAND_AGE_MS = 250;
/** One row; what it says is of minutes. */
const VAULT_DEADLINE_MS = 1_000;

export const observe = async (context: LookContext, state: State): Promise<Observation> => {
  const { deps, dueAtMs, pause, orders, cache, policy } = context;
  const needs = context.needs ?? moveNeeds(state, orders);
  const reader = needs.move ? deps.move : null;
  const maxAgeMs = isAlert(state) ? INVENTORY_SUSPECT_AGE_MS : INVENTORY_MAX_AGE_MS;
  const isVerifying = state.failover !== null && VERIFYING.includes(state.failover.phase);
  const otherMaxAgeMs = isVerifying ? INVENTORY_VERIFY_AGE_MS : maxAgeMs;
  const seen = (side: SideName) => ({ side, nodes: state.sides[side].nodes });
  const begunAtMs = deps.clock.nowMs();
  const [inventory, other] = await Promise.all([
    cache.inventory(context, seen(state.active), maxAgeMs),
    reader === null ? null : cache.inventory(context, seen(otherSide(state.active)), otherMaxAgeMs),
  ]);
  const startedAtMs = deps.clock.nowMs();
  const questions = questionsFor(activeSide(state), inventory, startedAtMs);
  const { probeDeadlineMs } = policy;
  const [rounds, told, move, vault] = await Promise.all([
    cache.look(context, state.active, targetsOf(inventory, activeSide(state)), {
      probeDeadlineMs,
      questions,
      before: activeSide(state),
    }),
    readCommands(context, state),
    reader === null || other === null
      ? null
      : readMove(context, state, { reader, needs, inventory: other, startedAtMs }),
    policy.vault === null || deps.move === null
      ? null
      : deps.move.vault(AbortSignal.timeout(VAULT_DEADLINE_MS)),
  ]);
  // A host may have answered while a member that does not was waited for.
  const isOld = deps.clock.nowMs() - startedAtMs >= COMMAND_AGE_MS;
  const isAwaited = isOld && told.some(({ status }) => status === 'pending');
  const commands = isAwaited ? await readCommands(context, state) : told;
  return {
    // A slow answer of AWS makes the tick longer, and nothing that is probed after it older.
    dueAtMs: dueAtMs + startedAtMs - begunAtMs,
    startedAtMs,
    nowMs: deps.clock.nowMs(),
    inventory,
    rounds,
    commands,
    pause,
    orders,
    move,
    vault,
  };
};

const VERIFYING: readonly FailoverPhase[] = ['verify', 'switch'];

const isAlert = (state: State): boolean =>
  evictionsOf(state).length > 0 ||
  state.retirement !== null ||
  state.failover !== null ||
  activeSide(state).loss !== null ||
  isSuspecting(activeSide(state)) ||
  // A page must not rest on one reading of the targets.
  activeSide(state).lastTickMs < (impactOf(state.summary, 'unrouted')?.notifyAtMs ?? 0);

const isSuspecting = ({ nodes, lastTickMs }: SideMemory): boolean =>
  Object.values(nodes).some(
    ({ failingSinceMs, missingSinceMs, strayingSinceMs, condition }) =>
      failingSinceMs !== null ||
      strayingSinceMs !== null ||
      condition === 'Ghost' ||
      // One that stays away was detached.
      (missingSinceMs !== null && lastTickMs - missingSinceMs < 2 * GONE_AFTER_MS),
  );

const readCommands = async (
  { deps }: LookContext,
  state: State,
): Promise<readonly CommandResult[]> => {
  const open = openCommands(state);
  if (open.length === 0) return [];
  const signal = AbortSignal.timeout(COMMAND_DEADLINE_MS);
  const results = open.map(async (asked) => await deps.actuator.commandResults(asked, signal));
  return (await Promise.all(results)).flat();
};

/**
 * What a tick reads beyond the side that carries the traffic: the other side's nodes, where users are sent, and the courier's report.
 * Nothing of this is read while all is well.
 */

/** As the inventory has. */
const ROUTING_DEADLINE_MS = 5_000;
/** One row. */
const COURIER_DEADLINE_MS = 2_000;
/** Beyond the call itself; an observer's margin of its own is shorter. */
const PREVIEW_MARGIN_MS = 4_000;

interface MoveQuestions {
  readonly reader: MoveReader;
  readonly needs: MoveNeeds;
  /** Of the other side, as it was read just now. */
  readonly inventory: Reading<Inventory>;
  readonly startedAtMs: number;
}

const readMove = async (
  context: LookContext,
  state: State,
  { reader, needs, inventory, startedAtMs }: MoveQuestions,
): Promise<MoveSight> => {
  const [rounds, routing, courier, previews] = await Promise.all([
    lookAtOther(context, state, inventory, startedAtMs),
    reader.routing(AbortSignal.timeout(ROUTING_DEADLINE_MS)),
    reader.courier(AbortSignal.timeout(COURIER_DEADLINE_MS)),
    needs.preview ? callPreview(context) : [],
  ]);
  return { other: { inventory, rounds }, routing, previews, courier };
};

/** Asked as the fleet's own nodes are, by what is remembered of them. */
const lookAtOther = async (
  { cache, policy, ...context }: LookContext,
  state: State,
  inventory: Reading<Inventory>,
  startedAtMs: number,
): Promise<readonly Round[]> => {
  const side = otherSide(state.active);
  const there = state.sides[side];
  const targets = targetsOf(inventory, there);
  // A round without nodes would only repeat the observers' self-test.
  if (targets.length === 0) return [];
  const questions = questionsFor(there, inventory, startedAtMs);
  return await cache.look({ ...context, cache, policy }, side, targets, {
    probeDeadlineMs: policy.probeDeadlineMs,
    questions,
    before: there,
  });
};

const callPreview = async ({
  fleet,
  deps,
  cache,
  policy,
}: LookContext): Promise<readonly Preview[]> => {
  const deadlineMs = policy.probeDeadlineMs;
  const balancerAddresses = cache.balancerAddresses();
  if (balancerAddresses === null) {
    const detail = "the load balancer's addresses are not known this time";
    return deps.observers.map(({ name }) => ({ observer: name, answer: 'silent', detail }));
  }
  const request = { fleet, balancerAddresses, deadlineMs };
  const signal = AbortSignal.timeout(deadlineMs + PREVIEW_MARGIN_MS);
  return await Promise.all(
    deps.observers.map(async (observer) => await observer.preview(request, signal)),
  );
};
