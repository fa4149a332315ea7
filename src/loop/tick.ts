/**
 * One tick: observe -> diagnose -> guard -> plan -> commit -> act -> report. The middle is pure
 * (core/step.ts); this file is the only place where effects are put in order.
 *
 * Nothing is done that was not committed before (I6), and what was committed is never done blindly:
 * lease, ownership and, for a fresh eviction, the victim itself are looked at once more.
 */

import { isDeepStrictEqual } from 'node:util';
import {
  type Act,
  type ActOutcome,
  blocksOf,
  type Hold,
  type Outcome,
  type Performed,
  type Plan,
  type Question,
} from '../core/acts.ts';
import { withCommands } from '../core/evict/ask-hosts.ts';
import { finishingOf, inFlightOf } from '../core/evictions.ts';
import { isScaledToZero } from '../core/impact.ts';
import { lastLook } from '../core/judge/last-look.ts';
import { lastQuestions } from '../core/judge/questions.ts';
import { usersFailSince } from '../core/judge/users.ts';
import type { InstanceId, Observation, SideName, Target } from '../core/observation.ts';
import type { Policy } from '../core/policy.ts';
import { settle } from '../core/settle.ts';
import { activeSide, type State } from '../core/state.ts';
import { type Stepped, step } from '../core/step.ts';
import { tellPeople } from '../report/notifications.ts';
import { describeTick } from '../report/tick-words.ts';
import { StoreUnavailable } from './errors.ts';
import type { InventoryCache } from './inventory-cache.ts';
import { observe } from './observe.ts';
import type { Actuator, Deps, Lease, Message, Report } from './ports.ts';
import { isReleasing, type Refusal, readAgain, refusalFor } from './second-look.ts';

/** What the loop holds between ticks: the row as it was last read or written. */
export interface Held {
  readonly version: number;
  readonly state: State;
  readonly lease: Lease;
  /** When the row was last written by us. */
  readonly savedAtMs: number;
}

export interface TickContext {
  readonly fleet: string;
  readonly policy: Policy;
  readonly deps: Deps;
  readonly cache: InventoryCache;
  /** When this tick was meant to begin. */
  readonly dueAtMs: number;
  readonly pause: Observation['pause'];
  readonly orders: Observation['orders'];
}

export interface Ticked {
  /** `null` after a lost race: the row must be loaded again. */
  readonly held: Held | null;
  readonly report: Report;
}

/** How long a lease lasts; a holder that died is replaced after this. */
export const LEASE_MS = 12_000;
/** The lease is renewed at least this often. */
const RENEW_MS = 5_000;
/** A call must be over this long before the lease ends. */
const LEASE_MARGIN_MS = 1_000;
/** Deadline of one call to the store. A row is a few KB and takes 5-10 ms. Without an answer the loop holds still. */
const STORE_DEADLINE_MS = 2_000;
/** One mutating call. AWS answers in well under a second; a lost reply is `unknown`, not waited for. */
const ACT_DEADLINE_MS = 3_000;
/** The next look waits for it. */
const ASK_DEADLINE_MS = 1_000;

export const tick = async (context: TickContext, held: Held): Promise<Ticked> => {
  const { deps, policy } = context;
  const observation = await observe(context, held.state);
  const stepped = step(policy, held.state, observation);
  const { plan } = stepped;
  const telling = { policy, stepped, observation };
  // What is told of an act is known when it is done. Either way it is stored before it is told: a tick whose write fails tells nothing.
  const next =
    plan.kind === 'act'
      ? { state: stepped.state, message: null }
      : tellPeople(telling, stepped.state);
  const committed = await commit(context, held, { plan, state: next.state });
  const report = (outcome: Outcome | null, state: State, message: Message | null): Report => {
    const ending = { outcome, before: held.state, message };
    const result = reportOf(context, observation, { ...stepped, state }, ending);
    deps.recorder?.record({ policy, before: held.state, observation, stepped, report: result });
    return result;
  };
  if (committed === null) {
    return {
      held: null,
      report: report(prevented('lease', 'another tick wrote first', true), held.state, null),
    };
  }
  const asking = ask(context, committed, stepped.questions);
  if (plan.kind !== 'act') {
    const state = withCommands(committed.state, await asking);
    return { held: { ...committed, state }, report: report(null, state, next.message) };
  }
  const inFlight = inFlightOf(committed.state);
  const isNew = held.state.evictions.every(({ fence }) => fence !== inFlight?.fence);
  const outcome = await act(context, isNew, committed, plan);
  const state = withCommands(committed.state, await asking);
  const settled = settle(policy, state, outcome, deps.clock.nowMs());
  const told = tellPeople(telling, settled);
  const saved = await saveOutcome(context, committed, told.state);
  return { held: saved, report: report(outcome, told.state, saved === null ? null : told.message) };
};

/**
 * The same tick when nothing can be committed: it is reported, and nothing is done (I6).
 * @returns also the state with what was learnt, and without what was only planned
 */
export const tickWithoutStore = async (
  context: TickContext,
  before: State,
  reason: string,
): Promise<{ readonly report: Report; readonly state: State }> => {
  const observation = await observe(context, before);
  const stepped = step(context.policy, before, observation);
  const hold: Hold = { rail: 'I6', instanceId: null, reason, untilMs: null };
  const holds = [...blocksOf(stepped.plan), hold];
  const { nextCheckAtMs } = stepped.plan;
  const state = stepped.learnt;
  const plan: Plan = { kind: 'hold', holds, nextCheckAtMs };
  const ending = { outcome: null, before, message: null };
  const report = reportOf(context, observation, { ...stepped, state, plan }, ending);
  context.deps.recorder?.record({ policy: context.policy, before, observation, stepped, report });
  return { report, state };
};

/** Writes before acting, on change, and to renew the lease; otherwise memory is enough. */
const commit = async (
  context: TickContext,
  held: Held,
  { state, plan }: Pick<Stepped, 'state' | 'plan'>,
): Promise<Held | null> => {
  const nowMs = context.deps.clock.nowMs();
  const due = nowMs - held.savedAtMs >= RENEW_MS;
  if (plan.kind !== 'act' && !due && !isNews(held.state, state)) return { ...held, state };
  return await save(context, held, state);
};

/** Whether more changed than what changes with every tick. */
const isNews = (before: State, after: State): boolean =>
  !isDeepStrictEqual(withoutPulse(before), withoutPulse(after));

/**
 * Times of the last tick and of the courier's last word, and what is only told: after a death they may be as old as the
 * lease's renewal. How memory fills is not in the row.
 */
const withoutPulse = ({ sides, failover, incident, ...state }: State): object => {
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
    failover: courier ? { ...failover, courier: { ...courier, beat: 0, heardAtMs: 0 } } : failover,
  };
};

const save = async (
  { fleet, deps }: TickContext,
  held: Held,
  state: State,
): Promise<Held | null> => {
  const nowMs = deps.clock.nowMs();
  const lease = { holder: held.lease.holder, untilMs: nowMs + LEASE_MS };
  const write = { expectedVersion: held.version, state, lease };
  const saved = await deps.store.save(fleet, write, AbortSignal.timeout(STORE_DEADLINE_MS));
  return saved === 'conflict' ? null : { version: saved.version, state, lease, savedAtMs: nowMs };
};

/**
 * The outcome must be stored even when a pause or a successor wrote meanwhile: while the lease is ours no
 * other invocation has decided anything, so our state replaces theirs. If the store fails, the outcome
 * stays in memory, and the next commit writes it.
 */
const saveOutcome = async (
  context: TickContext,
  held: Held,
  state: State,
): Promise<Held | null> => {
  try {
    const saved = await save(context, held, state);
    if (saved !== null) return saved;
    const row = await context.deps.store.load(
      context.fleet,
      AbortSignal.timeout(STORE_DEADLINE_MS),
    );
    if (row.lease?.holder !== held.lease.holder) return null;
    return await save(context, { ...held, version: row.version }, state);
  } catch (error) {
    if (!(error instanceof StoreUnavailable)) throw error;
    return { ...held, state, savedAtMs: 0 };
  }
};

const prevented = (
  rail: Extract<Outcome, { kind: 'prevented' }>['rail'],
  reason: string,
  untouched: boolean,
): Outcome => ({ kind: 'prevented', rail, reason, untouched });

const act = async (
  context: TickContext,
  untouched: boolean,
  { lease, state }: Held,
  plan: Extract<Plan, { kind: 'act' }>,
): Promise<Outcome> => {
  const [first] = plan.acts;
  if (first === undefined) return { kind: 'acted', confirmed: false, outcomes: [] };
  const [fresh, look] = await Promise.all([
    readAgain(context, state, plan.acts),
    plan.lastLook && 'target' in first ? lookOnceMore(context, state, first.target) : 'fails',
  ]);
  if (look === 'works') {
    return { kind: 'stoodDown', reason: 'the final check found it healthy', untouched };
  }
  const refusal = look === 'unclear' ? UNCLEAR : refusalFor(fresh, state, plan);
  if (refusal !== null && !plan.acts.some(isReleasing)) {
    return prevented(refusal.rail, refusal.reason, untouched);
  }
  if (leftMs(context, lease) <= 0) {
    return prevented('lease', 'the lease was about to end', untouched);
  }
  const outcomes = await perform(context, lease, state, { acts: plan.acts, refusal });
  context.cache.acted();
  return { kind: 'acted', confirmed: plan.lastLook, outcomes };
};

/** Beside everything else: a host's word may come too late, and must not delay an act. @returns SSM's names of the commands */
const ask = async (
  { deps: { actuator } }: TickContext,
  { state }: Held,
  questions: readonly Question[],
): Promise<Readonly<Record<InstanceId, string | null>>> => {
  const asked = questions.map(async (question) => {
    const signal = AbortSignal.timeout(ASK_DEADLINE_MS);
    const performed = await actuator.ask?.(question, state.active, signal);
    return [question.target.instanceId, performed?.commandId ?? null] as const;
  });
  return Object.fromEntries(await Promise.all(asked));
};

const UNCLEAR = { rail: 'I2', reason: 'the final check was inconclusive' } as const;

const leftMs = ({ deps }: TickContext, { untilMs }: Lease): number =>
  untilMs - LEASE_MARGIN_MS - deps.clock.nowMs();

const lookOnceMore = async (
  context: TickContext,
  state: State,
  target: Target,
): Promise<ReturnType<typeof lastLook>> => {
  const { cache, policy, deps } = context;
  const victim = { ...target, condition: inFlightOf(state)?.condition ?? ('Unknown' as const) };
  const questions = lastQuestions(
    activeSide(state),
    cache.known(state.active),
    target,
    deps.clock.nowMs(),
  );
  const probeDeadlineMs = policy.lastLookDeadlineMs;
  const asked = { probeDeadlineMs, questions, before: activeSide(state) };
  const rounds = await cache.look(context, state.active, [target], asked);
  return lastLook(activeSide(state), victim, rounds);
};

/** What is to be done, and what AWS says against it. */
interface Due {
  readonly acts: readonly Act[];
  readonly refusal: Refusal | null;
}

/** One act after the other, each with one attempt that ends before the lease does. */
const perform = async (
  context: TickContext,
  lease: Lease,
  { active }: State,
  { acts, refusal }: Due,
): Promise<readonly ActOutcome[]> => {
  const { actuator, clock } = context.deps;
  const outcomes: ActOutcome[] = [];
  for (const each of acts) {
    const ms = Math.min(leftMs(context, lease), ACT_DEADLINE_MS);
    const late = ms > 0 ? null : 'the lease was about to end';
    const why = refusal === null || isReleasing(each) ? late : `${refusal.rail}: ${refusal.reason}`;
    const performed =
      why === null
        ? await performOne(actuator, each, active, AbortSignal.timeout(ms))
        : skippedFor(each, clock.nowMs(), why);
    const fence = 'fence' in each ? each.fence : null;
    const instanceId = 'target' in each ? each.target.instanceId : null;
    outcomes.push({ ...performed, instanceId, fence, hosts: 'hosts' in each ? each.hosts : [] });
  }
  return outcomes;
};

const performOne = async (
  actuator: Actuator,
  each: Act,
  side: SideName,
  signal: AbortSignal,
): Promise<Performed> => {
  if (each.kind !== 'ask') return await actuator.perform(each, side, signal);
  const asked = await actuator.ask?.(each, side, signal);
  return asked ?? { ...skippedFor(each, 0, 'hosts cannot be asked'), outcome: 'skipped' };
};

const skippedFor = ({ kind }: Act, nowMs: number, detail: string): Performed => ({
  kind,
  startedAtMs: nowMs,
  finishedAtMs: nowMs,
  outcome: 'deferred',
  detail,
  commandId: null,
});

interface Ending {
  readonly outcome: Outcome | null;
  readonly before: State;
  readonly message: Message | null;
}

const reportOf = (
  { fleet, policy, deps }: TickContext,
  observation: Observation,
  { state, nodes, cluster, changes, symptoms, plan }: Stepped,
  { outcome, before, message }: Ending,
): Report => {
  const nowMs = deps.clock.nowMs();
  const courier = observation.move?.courier;
  const carried = courier?.ok === true ? courier.value : null;
  const usersFailMs = usersFailSince(activeSide(state));
  return {
    fleet,
    atMs: observation.nowMs,
    tookMs: nowMs - observation.startedAtMs,
    mode: policy.mode,
    cluster,
    seats: activeSide(state).seats.length,
    nodes,
    changes,
    symptoms,
    inFlightBefore: inFlightOf(before),
    inFlight: inFlightOf(state),
    finishingBefore: finishingOf(before),
    finishing: finishingOf(state),
    failoverBefore: before.failover,
    failover: state.failover,
    carried,
    vault: policy.vault === null ? null : state.vault,
    ...(state.incident && { incident: state.incident }),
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
      usersFail: { sinceMs: usersFailMs, isNew: usersFailSince(activeSide(before)) === null },
    }),
    ...(isScaledToZero(observation) && { isScaledToZero: true }),
    ...(message !== null && { message }),
  };
};
