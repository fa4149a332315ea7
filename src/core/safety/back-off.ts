/**
 * The back-off rule (I16): an action that is planned again and again is tried at growing intervals, and is reported as
 * a block. This holds whether AWS refuses the action or accepts it without effect. Planners can ignore the rule: they
 * plan what is due, and treat an action that is withheld here like one that was never tried.
 *
 * Each action has its own record, so an action that waits does not delay any other.
 */
import {
  type Action,
  blockedBy,
  blocksOf,
  type Plan,
  type PlanAndState,
  type PlanContext,
  type PlanOutcome,
  type SafetyBlock,
  withBlocks,
} from '../model/actions.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import type { State } from '../model/state.ts';
import type { Attempt } from '../model/stored/attempts.ts';

/**
 * The number of attempts before back-off begins. At one tick a second, they last longer than the deadlines of an
 * eviction's kill and fence steps.
 */
const FREE_ATTEMPTS = 10;
const FIRST_DELAY_MS = 2_000;
/**
 * The longest delay between attempts at an action that was refused. It is short because the cause of a refusal may end
 * at any time.
 */
const REFUSED_DELAY_MAX_MS = 30_000;
/**
 * The longest delay between attempts at an action that AWS accepted, and that is unlikely to help when repeated. Fences
 * are renewed 300 s before they expire, and suspensions 360 s, so the delay must stay below that.
 */
const ACCEPTED_DELAY_MAX_MS = 120_000;
/**
 * From this many attempts on (about 40 s after the first), the block is reported without an end time, which makes
 * Quorate notify operators of it.
 */
const LASTING_ATTEMPTS = 14;
/**
 * An action's attempts are forgotten once it has not been planned for this long. The value exceeds the slowest retry of
 * any planner, which is that of the session replication job after 20 s.
 */
const FORGOTTEN_MS = 30_000;
/**
 * Used instead of `FORGOTTEN_MS` for a refused action. It is longer because, with an intermittent fault, the action is
 * planned again each time the fault returns.
 */
const REFUSAL_FORGOTTEN_MS = 300_000;
/**
 * How long the block is still reported after the action was last planned. A planner may wait up to 8 s for a host's
 * answer without planning the action, and the block must not disappear meanwhile.
 */
const SHOWN_MS = 12_000;
/**
 * The maximum number of attempt records, and the maximum length of a stored error text. Both limit the size of the
 * fleet's state row.
 */
const RECORDS_MAX = 128;
const DETAIL_MAX = 160;

const FINAL_CHECK = 'final check';

type AttemptedAction = Pick<Attempt, 'kind' | 'subject' | 'variant' | 'instanceId'>;

const actionOf = (act: Action): AttemptedAction => {
  const { kind } = act;
  const variant = variantOf(act);
  if ('target' in act) return { ...onInstance(kind, act.target.instanceId), variant };
  if ('node' in act) return onInstance(kind, act.node.instanceId);
  return { kind, subject: `the ${act.side} group`, variant, instanceId: null };
};

const onInstance = (kind: string, instanceId: InstanceId): AttemptedAction => ({
  kind,
  subject: instanceId,
  variant: '',
  instanceId,
});

/**
 * The parameters that distinguish two actions of the same kind on the same target, so that their attempts are counted
 * separately. A fence's number is deliberately left out, because each attempt to fence a `Ghost` has a new number and
 * would never back off.
 */
const variantOf = (act: Action): string => {
  if (act.kind === 'kill') return `${act.fence} ${act.startedBeforeMs}`;
  if (act.kind === 'lift') return `${act.fence} ${act.hosts[0]}`;
  if ('desired' in act) return `${act.desired}`;
  return 'processes' in act ? act.processes.join(' ') : '';
};

/**
 * Represents a plan's final check as an action of its own, so that it can back off too. The check concerns the target
 * of the plan's first action. Returns `null` if the plan has no final check.
 */
const finalCheckOf = (plan: Extract<Plan, { kind: 'act' }>): AttemptedAction | null => {
  const [first] = plan.acts;
  return plan.lastLook && first !== undefined && 'target' in first
    ? onInstance(FINAL_CHECK, first.target.instanceId)
    : null;
};

const isOf =
  (action: AttemptedAction) =>
  ({ kind, subject, variant }: AttemptedAction): boolean =>
    kind === action.kind && subject === action.subject && variant === action.variant;

const dueAtMs = ({ count, triedAtMs, refusal }: Attempt): number => {
  if (count < FREE_ATTEMPTS) return 0;
  const maxMs = refusal === null ? ACCEPTED_DELAY_MAX_MS : REFUSED_DELAY_MAX_MS;
  return triedAtMs + Math.min(FIRST_DELAY_MS * 2 ** (count - FREE_ATTEMPTS), maxMs);
};

const withRecords = (state: State, attempts: readonly Attempt[]): State => {
  const { attempts: _, ...rest } = state;
  return attempts.length === 0 ? rest : { ...rest, attempts };
};

/**
 * Copies the attempt records from the first state into the second. This keeps the updates of `withBackOff` when the
 * rest of a planned state is discarded.
 */
export const withAttemptsOf = ({ attempts = [] }: State, state: State): State => withRecords(state, attempts);

/** Forgets the attempts on an instance, so that an operator's command for it is tried at once. */
export const withoutAttempts = (state: State, instanceId: InstanceId): State =>
  withRecords(state, state.attempts?.filter((each) => each.instanceId !== instanceId) ?? []);

export const withoutOldAttempts = (state: State, nowMs: number): State =>
  state.attempts === undefined
    ? state
    : withRecords(
        state,
        state.attempts.filter(
          ({ plannedAtMs, refusal }) => nowMs - plannedAtMs < (refusal === null ? FORGOTTEN_MS : REFUSAL_FORGOTTEN_MS),
        ),
      );

/**
 * Removes from the plan the actions that are still waiting in back-off, and records that they were planned again. If
 * the plan's final check is in back-off, all of its actions are removed.
 */
export const withBackOff = ({ observation: { nowMs } }: PlanContext, planned: PlanAndState): PlanAndState => {
  const { plan, state } = planned;
  const { attempts } = state;
  if (plan.kind !== 'act' || attempts === undefined) return planned;
  const isWaiting = (action: AttemptedAction): boolean =>
    attempts.some((each) => isOf(action)(each) && nowMs < dueAtMs(each));
  const check = finalCheckOf(plan);
  const acts = check !== null && isWaiting(check) ? [] : plan.acts.filter((act) => !isWaiting(actionOf(act)));
  const wanted = [...plan.acts.map(actionOf), ...(check === null ? [] : [check])];
  const noted = attempts.map((each) => (wanted.some(isOf(each)) ? { ...each, plannedAtMs: nowMs } : each));
  const idle: Plan = { kind: 'watch', nextCheckAtMs: plan.nextCheckAtMs };
  return {
    state: withRecords(state, noted),
    plan: acts.length > 0 ? { ...plan, acts } : withBlocks(idle, blocksOf(plan)),
  };
};

/** Whether an action on this instance is in back-off, having used up its `FREE_ATTEMPTS`. */
export const isBackingOff = ({ attempts = [] }: State, instanceId: InstanceId, nowMs: number): boolean =>
  attempts.some(
    (each) => each.instanceId === instanceId && each.count >= FREE_ATTEMPTS && nowMs - each.plannedAtMs < FORGOTTEN_MS,
  );

/**
 * Returns one block for each action in back-off. The block is also returned in ticks that retry the action, so that it
 * lasts long enough to be reported.
 */
export const blocksOfBackOff = ({ attempts = [] }: State, nowMs: number): readonly SafetyBlock[] =>
  attempts
    .filter(({ count, plannedAtMs }) => count >= FREE_ATTEMPTS && nowMs - plannedAtMs < SHOWN_MS)
    .map((attempt) => {
      const { kind, subject, instanceId, refusal, count } = attempt;
      const result = refusal === null ? 'has had no effect' : `keeps failing (${refusal})`;
      const reason = `${kind} for ${subject} ${result} and is retried with back-off`;
      const untilMs = count < LASTING_ATTEMPTS ? Math.max(nowMs, dueAtMs(attempt)) : null;
      return blockedBy('I16', reason, instanceId, untilMs);
    });

/**
 * Pairs of actions that undo each other. When one succeeds, the other's attempts are forgotten: that action had its
 * effect, and may be needed again at once. `fence` and `lift` are not a pair, because a fence that was lifted and is
 * planned again did not help.
 */
const OPPOSITES: readonly (readonly string[])[] = [
  ['suspend', 'unsuspend'],
  ['deregister', 'register'],
  ['preview', 'endPreview'],
  ['enterStandby', 'exitStandby'],
];

const undoes = (action: AttemptedAction, { kind, subject }: AttemptedAction): boolean =>
  subject === action.subject &&
  kind !== action.kind &&
  OPPOSITES.some((pair) => pair.includes(kind) && pair.includes(action.kind));

type Tried = AttemptedAction & Pick<Attempt, 'refusal'>;

const triedIn = (plan: Extract<Plan, { kind: 'act' }>, outcome: PlanOutcome): readonly Tried[] => {
  if (outcome.kind === 'stoodDown') return [];
  if (outcome.kind === 'prevented') {
    if (outcome.rail === 'lease') return [];
    const check = finalCheckOf(plan);
    const actions = check === null ? plan.acts.map(actionOf) : [check];
    return actions.map((action) => ({ ...action, refusal: outcome.reason }));
  }
  return plan.acts.flatMap((act, at) => {
    const result = outcome.outcomes[at];
    if (result === undefined || result.isPostponed === true) return [];
    const refusal = result.outcome === 'done' ? null : result.detail || result.outcome;
    return [{ ...actionOf(act), refusal }];
  });
};

/** Counts what a plan has tried. Several calls for one action in one tick are one attempt. */
export const withAttempts = (
  state: State,
  plan: Extract<Plan, { kind: 'act' }>,
  outcome: PlanOutcome,
  nowMs: number,
): State => {
  const { attempts = [] } = state;
  // Snapshots (`keep`) never back off, because they are meant to repeat at the interval that the fleets file sets.
  const tried = triedIn(plan, outcome).filter(
    (each, at, all) => each.kind !== 'keep' && all.findIndex(isOf(each)) === at,
  );
  const passed = outcome.kind === 'prevented' ? null : finalCheckOf(plan);
  const others = attempts.filter(
    (each) =>
      !(passed !== null && isOf(passed)(each)) &&
      !tried.some((one) => isOf(one)(each) || (one.refusal === null && undoes(one, each))),
  );
  const counted = tried.map((each) => ({
    ...each,
    refusal: each.refusal?.slice(0, DETAIL_MAX) ?? null,
    count: (attempts.find(isOf(each))?.count ?? 0) + 1,
    triedAtMs: nowMs,
    plannedAtMs: nowMs,
  }));
  const all = [...others, ...counted].toSorted((a, b) => b.count - a.count);
  return withRecords(state, all.slice(0, RECORDS_MAX));
};
