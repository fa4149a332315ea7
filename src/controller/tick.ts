/**
 * One tick: observe -> diagnose -> guard -> plan -> commit -> act -> report. The decision is pure (core/step.ts); this
 * file is the only place where side effects are sequenced.
 *
 * Under the state store rule (I6), no action runs unless it was saved to the store first. Just before it runs, Quorate
 * checks again that it holds the lease and may act on the target, and for a new eviction it probes the victim once
 * more.
 */

import { isDeepStrictEqual } from 'node:util';
import { loggedActions, withActionLog, withHostAnswers, withRequests } from '../core/alerting/action-log.ts';
import type { Message } from '../core/alerting/message.ts';
import { tellPeople } from '../core/alerting/notifications.ts';
import { lostPartitionsOf } from '../core/data/lost-partitions.ts';
import { isMeasured } from '../core/data/measurement.ts';
import { finalCheckQuestions } from '../core/diagnosis/extra-probes.ts';
import { finalCheckVerdict } from '../core/diagnosis/final-check.ts';
import { requestsFailingSince } from '../core/diagnosis/request-failures.ts';
import { blocksOf, type HostQuery, type Plan, type PlanOutcome, type SafetyBlock } from '../core/model/actions.ts';
import { checkedTogetherOf, finishingOf, inFlightOf } from '../core/model/evictions.ts';
import type { Observation } from '../core/model/observation.ts';
import { isScaledToZero } from '../core/model/observation.ts';
import { type InstanceId, targetOf } from '../core/model/observed/identity.ts';
import { activeGroupState, type State } from '../core/model/state.ts';
import { confirmedKillsOf } from '../core/model/witnessed-kills.ts';
import type { Policy } from '../core/policy.ts';
import { recordOutcome } from '../core/record-outcome.ts';
import { withQueryCommandIds } from '../core/remediation/host-queries.ts';
import { withAttempts } from '../core/safety/back-off.ts';
import { type StepResult, step } from '../core/step.ts';
import { describeTick } from '../text/tick.ts';
import type { CountsPoller } from './counts-poller.ts';
import { StoreUnavailable } from './errors.ts';
import type { InventoryCache } from './inventory-cache.ts';
import { readLateAnswers } from './late-answers.ts';
import { observe } from './observe.ts';
import { perform } from './perform.ts';
import type { Deps, Lease, TickReport } from './ports.ts';
import { isRestoringAction, readAgain, refusalFor } from './preconditions.ts';
import { withReachedPort } from './reached-port.ts';

/** What the loop keeps between ticks: the row's version and lease as last read or written, and the current state. */
export interface LeasedRow {
  readonly version: number;
  readonly state: State;
  readonly lease: Lease;
  /** When this invocation last wrote the row. */
  readonly savedAtMs: number;
}

export interface TickContext {
  readonly fleet: string;
  readonly policy: Policy;
  readonly deps: Deps;
  readonly cache: InventoryCache;
  readonly rechecks?: () => Pick<Observation, 'rechecks' | 'repeatedChecks'>;
  readonly counts?: CountsPoller;
  /** When this tick was scheduled to begin. */
  readonly dueAtMs: number;
  readonly pause: Observation['pause'];
  readonly orders: Observation['orders'];
}

export interface TickResult {
  /** `null` after a write conflict: the row must be loaded again. */
  readonly leasedRow: LeasedRow | null;
  readonly report: TickReport;
}

/** The duration of a lease. A holder that crashed is replaced after this. */
export const LEASE_MS = 12_000;
/** The lease is renewed at least this often. */
const RENEW_MS = 5_000;
/** A call must finish this long before the lease expires. */
const LEASE_MARGIN_MS = 1_000;
/** The deadline of one store call. A row is a few KB and takes 5-10 ms. Without a response the loop takes no action. */
const STORE_DEADLINE_MS = 2_000;

/** The deadline for sending a host query. It is short, because the next tick waits for this call. */
const HOST_QUERY_DEADLINE_MS = 1_000;

export const tick = async (context: TickContext, leasedRow: LeasedRow): Promise<TickResult> => {
  const { deps, policy } = context;
  const pendingAnswers = readLateAnswers(deps, leasedRow.state);
  const observation = await observe(context, leasedRow.state);
  const decision = step(policy, leasedRow.state, observation);
  const { plan, nodes } = decision;
  const { nowMs, commands, pause, orders } = observation;
  const decided = { before: leasedRow.state, state: decision.state, nodes, observation };
  const lateAnswers = plan.kind === 'act' ? [] : await pendingAnswers;
  const answered = withHostAnswers(withRequests(decided), nowMs, commands, lateAnswers);
  const planned = { ...decided, state: answered };

  // The notification about an action is decided after the action has run. A notification is stored before it is sent, so a
  // write conflict sends none. If the store fails after an action, the notification is sent all the same.
  const next =
    plan.kind === 'act'
      ? { state: withActionLog(answered, loggedActions(planned, plan.acts, null)), message: null }
      : tellPeople(answered, pause, orders);
  const committed = await commit(context, leasedRow, { plan, state: next.state });
  const report = (outcome: PlanOutcome | null, state: State, message: Message | null): TickReport => {
    const ending = { outcome, before: leasedRow.state, message };
    const result = reportOf(context, observation, { ...decision, state }, ending);
    deps.recorder?.record({ policy, before: leasedRow.state, observation, decision, report: result });
    return result;
  };
  if (committed === null) {
    return {
      leasedRow: null,
      report: report(prevented('lease', 'another tick wrote first', true), leasedRow.state, null),
    };
  }
  const pendingQueries = queryHosts(context, committed, decision.questions);
  if (plan.kind !== 'act') {
    const state = withQueryCommandIds(committed.state, await pendingQueries);
    return { leasedRow: { ...committed, state }, report: report(null, state, next.message) };
  }
  const inFlight = inFlightOf(committed.state);
  const isNew = leasedRow.state.evictions.every(({ fence }) => fence !== inFlight?.fence);
  const outcome = await executePlan(context, isNew, committed, plan);
  const state = withQueryCommandIds(committed.state, await pendingQueries);
  const settled = recordOutcome(policy, state, outcome, deps.clock.nowMs());
  const logged = withActionLog(settled, loggedActions(planned, plan.acts, outcome));
  const notified = tellPeople(withAttempts(logged, plan, outcome, nowMs), pause, orders);
  const saved = await saveOutcome(context, committed, notified.state);
  if (saved !== null) return { leasedRow: saved, report: report(outcome, notified.state, notified.message) };
  // The invocation that has taken over continues the committed log, so the history must get the same entries.
  return { leasedRow: null, report: report(outcome, withActionLog(notified.state, committed.state.actionLog), null) };
};

/**
 * Runs a tick while the store is unavailable. It observes and reports, but the state store rule (I6) forbids any
 * action.
 *
 * @returns the report, and the state with what was observed but without what was only planned
 */
export const tickWithoutStore = async (
  context: TickContext,
  before: State,
  reason: string,
): Promise<{ readonly report: TickReport; readonly state: State }> => {
  const observation = await observe(context, before);
  const decision = step(context.policy, before, observation);
  const block: SafetyBlock = { rail: 'I6', instanceId: null, reason, untilMs: null };
  const holds = [...blocksOf(decision.plan), block];
  const { nextCheckAtMs } = decision.plan;
  const state = decision.learnt;
  const plan: Plan = { kind: 'hold', holds, nextCheckAtMs };
  const ending = { outcome: null, before, message: null };
  // Without its stored member slots, a fleet looks new.
  const isUnknown =
    activeGroupState(state).seats.length === 0 && ['Unknown', 'Forming'].includes(decision.cluster.condition);
  const cluster = isUnknown
    ? { ...decision.cluster, because: `its stored state is unavailable: ${reason}` }
    : decision.cluster;
  const report = reportOf(context, observation, { ...decision, state, plan, cluster }, ending);
  context.deps.recorder?.record({ policy: context.policy, before, observation, decision, report });
  return { report, state };
};

/** Saves the state before an action, after a change, and to renew the lease. Otherwise the state stays in memory. */
const commit = async (
  context: TickContext,
  leasedRow: LeasedRow,
  { state, plan }: Pick<StepResult, 'state' | 'plan'>,
): Promise<LeasedRow | null> => {
  const nowMs = context.deps.clock.nowMs();
  const due = nowMs - leasedRow.savedAtMs >= RENEW_MS;
  if (plan.kind !== 'act' && !due && !needsSaving(leasedRow.state, state)) return { ...leasedRow, state };
  return await save(context, leasedRow, state);
};

/** Whether anything changed other than the volatile fields. */
const needsSaving = (before: State, after: State): boolean =>
  !isDeepStrictEqual(withoutVolatileFields(before), withoutVolatileFields(after));

/**
 * Blanks the fields that do not justify a write: the time of the last tick, the heartbeat of session replication, and
 * data that is only reported. After a crash they may be as old as the last lease renewal. Memory trends are not stored
 * in the row.
 */
const withoutVolatileFields = ({ sides, failover, incident, ...state }: State): object => {
  const courier = failover?.courier;
  return {
    ...state,
    summary: null,
    incident: incident && { ...incident, feltMs: 0 },
    sides: [sides.blue, sides.green].map((side) => ({
      ...side,
      lastTickMs: 0,
      nodes: Object.entries(side.nodes).map(([id, node]) => [id, { ...node, filling: null }]),
    })),
    failover: courier
      ? { ...failover, courier: { ...courier, beat: 0, heardAtMs: 0, progress: null, advance: null } }
      : failover,
  };
};

const save = async ({ fleet, deps }: TickContext, leasedRow: LeasedRow, state: State): Promise<LeasedRow | null> => {
  const nowMs = deps.clock.nowMs();
  const lease = { holder: leasedRow.lease.holder, untilMs: nowMs + LEASE_MS };
  const write = { expectedVersion: leasedRow.version, state, lease };
  const saved = await deps.store.save(fleet, write, AbortSignal.timeout(STORE_DEADLINE_MS));
  return saved === 'conflict' ? null : { version: saved.version, state, lease, savedAtMs: nowMs };
};

/**
 * Saves the outcome even if a pause or a successor's registration changed the row meanwhile. While the lease is ours,
 * no other invocation has decided anything, so our state is still current. If the store fails, the outcome stays in
 * memory and the next commit writes it.
 */
const saveOutcome = async (context: TickContext, leasedRow: LeasedRow, state: State): Promise<LeasedRow | null> => {
  try {
    const saved = await save(context, leasedRow, state);
    if (saved !== null) return saved;
    const row = await context.deps.store.load(context.fleet, AbortSignal.timeout(STORE_DEADLINE_MS));
    if (row.lease?.holder !== leasedRow.lease.holder) return null;
    return await save(context, { ...leasedRow, version: row.version }, state);
  } catch (error) {
    if (!(error instanceof StoreUnavailable)) throw error;
    return { ...leasedRow, state, savedAtMs: 0 };
  }
};

const prevented = (
  rail: Extract<PlanOutcome, { kind: 'prevented' }>['rail'],
  reason: string,
  untouched: boolean,
): PlanOutcome => ({ kind: 'prevented', rail, reason, untouched });

const executePlan = async (
  context: TickContext,
  untouched: boolean,
  { lease, state }: LeasedRow,
  plan: Extract<Plan, { kind: 'act' }>,
): Promise<PlanOutcome> => {
  if (plan.acts.length === 0) return { kind: 'acted', confirmed: false, outcomes: [] };
  const [fresh, finalCheck] = await Promise.all([
    readAgain(context, state, plan.acts),
    plan.lastLook ? runFinalCheck(context, state) : [],
  ]);
  const healthy = finalCheck.filter(({ verdict }) => verdict === 'works').map(({ instanceId }) => instanceId);
  if (healthy.length > 0) {
    return finalCheck.length === 1
      ? { kind: 'stoodDown', reason: 'the final check found it healthy', untouched }
      : { kind: 'stoodDown', reason: `the final check found ${healthy.length} of them healthy`, untouched, healthy };
  }
  const isUnclear =
    finalCheck.some(({ verdict }) => verdict === 'unclear') || (plan.lastLook && finalCheck.length === 0);
  const refusal = isUnclear ? UNCLEAR : refusalFor(fresh, state, plan);
  if (refusal !== null && !plan.acts.some(isRestoringAction)) {
    return prevented(refusal.rail, refusal.reason, untouched);
  }
  if (leaseRemainingMs(context, lease) <= 0) {
    return prevented('lease', 'the lease was about to end', untouched);
  }
  const outcomes = await perform(context.deps, state, {
    acts: plan.acts,
    refusal,
    untilMs: lease.untilMs - LEASE_MARGIN_MS,
  });
  context.cache.acted();
  return { kind: 'acted', confirmed: plan.lastLook, outcomes };
};

/**
 * Sends the host queries. They run concurrently with the actions, because a slow query must not delay an action.
 * @returns the SSM command id for each instance
 */
const queryHosts = async (
  { deps: { actuator } }: TickContext,
  { state }: LeasedRow,
  questions: readonly HostQuery[],
): Promise<Readonly<Record<InstanceId, string | null>>> => {
  const asked = questions.map(async (question) => {
    const signal = AbortSignal.timeout(HOST_QUERY_DEADLINE_MS);
    const actionResult = await actuator.ask?.(withReachedPort(question, state), state.active, signal);
    return [question.target.instanceId, actionResult?.commandId ?? null] as const;
  });
  return Object.fromEntries(await Promise.all(asked));
};

const UNCLEAR = { rail: 'I2', reason: 'the final check was inconclusive' } as const;

const leaseRemainingMs = ({ deps }: TickContext, { untilMs }: Lease): number =>
  untilMs - LEASE_MARGIN_MS - deps.clock.nowMs();

/** Probes the victims once more. @returns the verdict on each */
const runFinalCheck = async (
  context: TickContext,
  state: State,
): Promise<readonly { readonly instanceId: InstanceId; readonly verdict: ReturnType<typeof finalCheckVerdict> }[]> => {
  const { cache, policy, deps } = context;
  const group = activeGroupState(state);
  const victims = checkedTogetherOf(state);
  const targets = victims.map(targetOf);
  const questions = finalCheckQuestions(group, cache.known(state.active), targets, deps.clock.nowMs());
  const asked = { probeDeadlineMs: policy.lastLookDeadlineMs, questions, before: group };
  const rounds = await cache.look(context, state.active, targets, asked);
  return victims.map((victim) => ({
    instanceId: victim.instanceId,
    verdict: finalCheckVerdict(group, victim, rounds),
  }));
};

interface TickEnding {
  readonly outcome: PlanOutcome | null;
  readonly before: State;
  readonly message: Message | null;
}

const reportOf = (
  { fleet, policy, deps }: TickContext,
  observation: Observation,
  { state, nodes, cluster, changes, symptoms, plan }: StepResult,
  { outcome, before, message }: TickEnding,
): TickReport => {
  const nowMs = deps.clock.nowMs();
  const courier = observation.move?.courier;
  const carried = courier?.ok === true ? courier.value : null;
  const confirmedKills = confirmedKillsOf(before, state, observation.commands);
  const { measurement } = state.summary ?? {};
  const usersFailMs = requestsFailingSince(activeGroupState(state));
  return {
    fleet,
    atMs: observation.nowMs,
    tookMs: nowMs - observation.startedAtMs,
    mode: policy.mode,
    cluster,
    seats: activeGroupState(state).seats.length,
    nodes,
    changes,
    symptoms,
    inFlightBefore: inFlightOf(before),
    inFlight: inFlightOf(state),
    finishingBefore: finishingOf(before),
    finishing: finishingOf(state),
    ...(state.restarts && { restarts: state.restarts }),
    ...(confirmedKills.length > 0 && { confirmedKills }),
    failoverBefore: before.failover,
    failover: state.failover,
    carried,
    vault: policy.vault === null ? null : state.vault,
    ...(measurement && isMeasured(measurement) && { lostPartitions: lostPartitionsOf(measurement).lost }),
    ...(state.incident && { incident: state.incident }),
    ...(state.actionLog && { actions: state.actionLog.entries }),
    plan,
    ...(before.summary && { heldBefore: before.summary.holds }),
    outcome,
    sentence: describeTick({
      nowMs: observation.nowMs,
      inventory: observation.inventory,
      cluster,
      nodes,
      symptoms,
      state,
      carried,
      plan,
      outcome,
    }),
    ...(usersFailMs !== null && {
      usersFail: {
        sinceMs: usersFailMs,
        isNew: requestsFailingSince(activeGroupState(before)) === null,
      },
    }),
    ...(isScaledToZero(observation) && { isScaledToZero: true }),
    ...(message !== null && { message }),
  };
};
