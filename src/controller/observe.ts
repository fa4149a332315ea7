/**
 * All reads of one tick. Every read has a deadline, and a failure is returned as data: a failed probe round, an
 * inventory error, an unknown command status.
 */

import { impactOf } from '../core/alerting/impact.ts';
import {
  failoverReadsFor,
  openCommands,
  questionsFor,
  type RequiredFailoverReads,
} from '../core/diagnosis/extra-probes.ts';
import { awaitsRepeat } from '../core/facts/serving.ts';
import { followedIn, withFollowedGroup } from '../core/group-by-tag.ts';
import type { FailoverObservation, Observation } from '../core/model/observation.ts';
import type { CommandResult } from '../core/model/observed/commands.ts';
import type { Preview } from '../core/model/observed/failover.ts';
import type { Fallible } from '../core/model/observed/fallible.ts';
import { type GroupColor, oppositeGroup } from '../core/model/observed/identity.ts';
import { INVENTORY_MAX_AGE_MS, type Inventory } from '../core/model/observed/inventory.ts';
import type { Round } from '../core/model/observed/probes.ts';
import { withoutQuarantined } from '../core/model/quarantines.ts';
import { activeGroupState, type State } from '../core/model/state.ts';
import type { FailoverPhase } from '../core/model/stored/failover.ts';
import { GONE_AFTER_MS, type GroupState } from '../core/model/stored/group.ts';
import { operationsOf } from '../core/operations.ts';
import { type ObserveContext, targetsOf } from './inventory-cache.ts';
import type { FailoverReader } from './ports.ts';

/**
 * The maximum age of the cached inventory while a member is suspect or an operation is in progress. AWS's data then
 * serves as evidence, so it must be fresh.
 */
const INVENTORY_SUSPECT_AGE_MS = 3_000;
/**
 * The maximum age of the new group's cached inventory while a failover waits only for its targets to become healthy.
 */
const INVENTORY_VERIFY_AGE_MS = 1_000;
const COMMAND_DEADLINE_MS = 1_000;
/**
 * If the probe round took at least this long, SSM commands that were pending at its start are read again in the same
 * tick.
 */
const COMMAND_AGE_MS = 250;
/**
 * The deadline for reading the session snapshot report. It is short, because the report is a single row and changes
 * only every few minutes.
 */
const SNAPSHOT_REPORT_DEADLINE_MS = 1_000;

export const observe = async (context: ObserveContext, stored: State): Promise<Observation> => {
  const { deps, dueAtMs, pause, orders, cache, policy } = context;
  const needs = context.needs ?? failoverReadsFor(stored, orders);
  const reader = needs.move ? deps.move : null;
  const maxAgeMs = needsFreshInventory(stored) ? INVENTORY_SUSPECT_AGE_MS : INVENTORY_MAX_AGE_MS;
  const isVerifying = stored.failover !== null && VERIFYING.includes(stored.failover.phase);
  const otherMaxAgeMs = isVerifying ? INVENTORY_VERIFY_AGE_MS : maxAgeMs;
  const followed = followedIn(stored);
  // A failover's reads are never left out: a standby group that is not read can turn a failover into a rebuild.
  const purpose = needs.move || context.isSingleLook === true ? undefined : ('watch' as const);
  const groupToRead = (side: GroupColor) => ({ side, nodes: stored.sides[side].nodes, followed, purpose });
  const begunAtMs = deps.clock.nowMs();
  const [inventory, other] = await Promise.all([
    cache.inventory(context, groupToRead(stored.active), maxAgeMs),
    reader === null ? null : cache.inventory(context, groupToRead(oppositeGroup(stored.active)), otherMaxAgeMs),
    context.counts?.ask(deps, stored),
  ]);
  const state = withFollowedGroup(stored, inventory);
  const startedAtMs = deps.clock.nowMs();
  const questions = questionsFor(activeGroupState(state), inventory, startedAtMs, policy);
  const { probeDeadlineMs } = policy;
  const [rounds, firstResults, move, vault] = await Promise.all([
    cache.look(context, state.active, targetsOf(withoutQuarantined(inventory, state), activeGroupState(state)), {
      probeDeadlineMs,
      questions,
      before: activeGroupState(state),
      hosts: state.asked,
    }),
    readCommands(context, state),
    reader === null || other === null
      ? null
      : readForFailover(context, state, { reader, needs, inventory: other, startedAtMs }),
    policy.vault === null || deps.move === null
      ? null
      : deps.move.vault(AbortSignal.timeout(SNAPSHOT_REPORT_DEADLINE_MS)),
  ]);
  // A host may have answered while the probe round waited for an unresponsive member.
  const isOld = deps.clock.nowMs() - startedAtMs >= COMMAND_AGE_MS;
  const isAwaited = isOld && firstResults.some(({ status }) => status === 'pending');
  const commands = isAwaited ? await readCommands(context, state) : firstResults;
  return {
    // The tick's due time is moved forward by the duration of the inventory read, so that a slow read does not make the
    // tick count as late. The probes run after that read, so their results are still fresh.
    dueAtMs: dueAtMs + startedAtMs - begunAtMs,
    startedAtMs,
    nowMs: deps.clock.nowMs(),
    inventory,
    rounds,
    rechecks: [],
    ...context.rechecks?.(),
    commands,
    pause,
    orders,
    move,
    vault,
    ...context.counts?.take(deps),
  };
};

const VERIFYING: readonly FailoverPhase[] = ['verify', 'switch'];

const needsFreshInventory = (state: State): boolean =>
  // Every operation needs a fresh inventory except a witnessed kill. The member's host decides on that kill, so nothing
  // that AWS reports can change it.
  operationsOf(state).some(({ kind }) => kind !== 'witnessedKill') ||
  state.aside.some(({ isEarly }) => isEarly) ||
  activeGroupState(state).loss !== null ||
  hasSuspectMember(activeGroupState(state)) ||
  // Whether a failing check hurts users depends on whether its target gets traffic now.
  Object.values(activeGroupState(state).nodes).some((each) => each.checkFailure !== undefined || awaitsRepeat(each)) ||
  // The inventory is also refreshed while an `unrouted` impact is waiting to be reported, so that nobody is paged on a
  // single reading of the target health.
  activeGroupState(state).lastTickMs < (impactOf(state.summary, 'unrouted')?.notifyAtMs ?? 0);

const hasSuspectMember = ({ nodes, lastTickMs }: GroupState): boolean =>
  Object.values(nodes).some(
    ({ failingSinceMs, missingSinceMs, strayingSinceMs, condition }) =>
      failingSinceMs !== null ||
      strayingSinceMs !== null ||
      condition === 'Ghost' ||
      // A missing instance is suspect only for a limited time. One that stays missing for longer was detached from the
      // group.
      (missingSinceMs !== null && lastTickMs - missingSinceMs < 2 * GONE_AFTER_MS),
  );

const readCommands = async ({ deps }: ObserveContext, state: State): Promise<readonly CommandResult[]> => {
  const open = openCommands(state);
  if (open.length === 0) return [];
  const signal = AbortSignal.timeout(COMMAND_DEADLINE_MS);
  const results = open.map(async (command) => await deps.actuator.commandResults(command, signal));
  return (await Promise.all(results)).flat();
};

/**
 * The rest of this file covers the reads for a failover: the other group's members, the routing, and the session
 * replication report. None of them is read while the fleet is healthy.
 */

/** The deadline for reading the load balancer's routing, the same as for the inventory. */
const ROUTING_DEADLINE_MS = 5_000;
/** The deadline for reading the session replication report, which is a single row. */
const REPLICATION_REPORT_DEADLINE_MS = 2_000;
/**
 * How long past the verification request's deadline the loop waits for a prober. The prober adapter's own margin is
 * shorter.
 */
const PREVIEW_MARGIN_MS = 4_000;

interface FailoverReads {
  readonly reader: FailoverReader;
  readonly needs: RequiredFailoverReads;
  /** The other group's inventory, as read in this tick. */
  readonly inventory: Fallible<Inventory>;
  readonly startedAtMs: number;
}

const readForFailover = async (
  context: ObserveContext,
  state: State,
  { reader, needs, inventory, startedAtMs }: FailoverReads,
): Promise<FailoverObservation> => {
  const [rounds, routing, courier, previews] = await Promise.all([
    probeOtherGroup(context, state, inventory, startedAtMs),
    reader.routing(AbortSignal.timeout(ROUTING_DEADLINE_MS)),
    reader.courier(AbortSignal.timeout(REPLICATION_REPORT_DEADLINE_MS)),
    needs.preview ? callPreview(context) : [],
  ]);
  return { other: { inventory, rounds }, routing, previews, courier };
};

/** Probes the other group's members in the same way as the active group's. */
const probeOtherGroup = async (
  { cache, policy, ...context }: ObserveContext,
  state: State,
  inventory: Fallible<Inventory>,
  startedAtMs: number,
): Promise<readonly Round[]> => {
  const side = oppositeGroup(state.active);
  const otherGroup = state.sides[side];
  const targets = targetsOf(withoutQuarantined(inventory, state), otherGroup);
  // A round without members would only repeat the probers' self-test.
  if (targets.length === 0) return [];
  const questions = questionsFor(otherGroup, inventory, startedAtMs);
  return await cache.look({ ...context, cache, policy }, side, targets, {
    probeDeadlineMs: policy.probeDeadlineMs,
    questions,
    before: otherGroup,
  });
};

const callPreview = async ({ fleet, deps, cache, policy }: ObserveContext): Promise<readonly Preview[]> => {
  const deadlineMs = policy.probeDeadlineMs;
  const balancerAddresses = cache.balancerAddresses();
  if (balancerAddresses === null) {
    const detail = "the load balancer's addresses are not known this time";
    return deps.observers.map(({ name }) => ({ observer: name, answer: 'silent', detail }));
  }
  const request = { fleet, balancerAddresses, deadlineMs };
  const signal = AbortSignal.timeout(deadlineMs + PREVIEW_MARGIN_MS);
  return await Promise.all(deps.observers.map(async (prober) => await prober.preview(request, signal)));
};
