/**
 * Keeps one entry for each action on a process, an instance or a group's traffic. Messages, `history` and reports list
 * these entries. An entry is committed with its plan, so it exists even if the controller dies during the action.
 */

import type { Action, ActionOutcome, PlanOutcome } from '../model/actions.ts';
import type { CommandResult } from '../model/observed/commands.ts';
import type { State } from '../model/state.ts';
import { type ActionEntry, type ActionLog, EMPTY_ACTION_LOG, isRequest } from '../model/stored/action-log.ts';
import { stateOfFence } from '../remediation/operations/fence.ts';
import { decidedRequestsOf, originOf, type PlannedTick } from './action-origin.ts';

/** The log's share of the row's 400 KB, before compression. That is about 140 entries. */
const BYTES_MAX = 37_400;
const DETAIL_MAX = 120;
/** How long an entry stays in the row at least, so that a failed write to the history can be repeated. */
const KEPT_MS = 600_000;
/** How long a host's answer is awaited if no operation waits for it. SSM gives up a delivery after a minute. */
const ANSWER_MS = 90_000;
/** The exit code of a host that finds the member responsive or busy (infra/host/witness.sh). */
const SPARED = 27;

export const LOGGED_ACTIONS: readonly string[] = [
  'kill',
  'quarantine',
  'release',
  'stop',
  'start',
  'fence',
  'replace',
  'terminate',
  'dismiss',
  'scale',
  'switch',
];

type Ending = Pick<ActionEntry, 'result' | 'detail' | 'commandId'>;

/**
 * Returns the log of `tick.state` with the plan's actions.
 * @param outcome `null` before the actions have run
 */
export const loggedActions = (
  tick: PlannedTick,
  acts: readonly Action[],
  outcome: PlanOutcome | null,
): ActionLog | undefined => {
  const known = tick.state.actionLog ?? EMPTY_ACTION_LOG;
  const outcomes = outcome?.kind === 'acted' ? outcome.outcomes : [];
  const entries = [...known.entries];
  const count = (): number => known.count + entries.length - known.entries.length;
  for (const [index, act] of acts.entries()) {
    const ending = outcome === null ? UNRECORDED : endingOf(outcomes[index]);
    if (ending === null || !LOGGED_ACTIONS.includes(act.kind) || 'isRenewal' in act) continue;
    const target = 'target' in act ? act.target.instanceId : 'node' in act ? act.node.instanceId : act.side;
    const entry: ActionEntry = {
      number: count() + 1,
      atMs: outcomes[index]?.startedAtMs ?? tick.observation.nowMs,
      action: act.kind === 'kill' && act.ifSilentAtMs !== undefined ? 'killIfSilent' : act.kind,
      target,
      ...(act.kind === 'scale' && { desired: act.desired }),
      ...originOf(tick, act, target),
      ...ending,
    };
    if (!isRepetition(entries, entry)) entries.push(entry);
  }
  return count() === known.count ? tick.state.actionLog : bounded({ ...known, entries, count: count() });
};

/** Logs the commands that the tick has accepted or refused, so that a request stays on record even if no action follows from it. */
export const withRequests = (tick: PlannedTick): State => {
  const known = tick.state.actionLog ?? EMPTY_ACTION_LOG;
  const added = decidedRequestsOf(tick).map(
    (each, index): ActionEntry => ({
      number: known.count + index + 1,
      atMs: tick.observation.nowMs,
      action: 'request',
      ...each,
    }),
  );
  if (added.length === 0) return tick.state;
  const entries = [...known.entries, ...added];
  return withActionLog(tick.state, bounded({ ...known, entries, count: known.count + added.length }));
};

export const withActionLog = (state: State, actionLog: ActionLog | undefined): State => {
  const { actionLog: _, ...others } = state;
  return actionLog === undefined ? others : { ...others, actionLog };
};

const UNRECORDED: Ending = { result: 'unknown', detail: 'no outcome was recorded' };

/** Returns `null` if nothing was attempted. */
const endingOf = (attempt: ActionOutcome | undefined): Ending | null => {
  if (attempt === undefined || attempt.outcome === 'deferred' || attempt.outcome === 'skipped') return null;
  const { kind, outcome, detail, commandId } = attempt;
  if (outcome === 'unknown') return { result: outcome, detail: 'the response from AWS was lost' };
  if (outcome === 'failed') return { result: outcome, detail: detail.slice(0, DETAIL_MAX) };
  if (commandId === null) return { result: outcome };
  return kind === 'fence' ? { result: 'sent' } : { result: 'sent', commandId };
};

/**
 * Planners repeat a call until AWS shows its effect, and renew a fence. Neither is a further action, nor is a retry
 * that fails or loses its response again. Each command to the member's own host for which SSM returned an id is one.
 */
export const isRepetition = (entries: readonly ActionEntry[], entry: ActionEntry): boolean => {
  const last = entries.findLast(({ action, target }) => action === entry.action && target === entry.target);
  if (last?.fence !== entry.fence || last.desired !== entry.desired || entry.commandId !== undefined) return false;
  return last.result === entry.result || (last.commandId === undefined && ['sent', 'done'].includes(last.result));
};

/** A UTF-16 code unit takes at most three bytes in UTF-8. */
const bytesOf = (entry: ActionEntry): number => JSON.stringify(entry).replaceAll(/[^ -~]/g, '...').length;

const bounded = (log: ActionLog): ActionLog => {
  let bytes = 0;
  const lastDropped = log.entries.findLastIndex((each) => {
    bytes += bytesOf(each);
    return bytes > BYTES_MAX;
  });
  return { ...log, entries: log.entries.slice(lastDropped + 1) };
};

/**
 * Completes the entries whose hosts have answered, and drops those that the row no longer needs.
 * @param followed the results of the commands that operations wait for
 * @param others the results that were read only for the log
 */
export const withHostAnswers = (
  state: State,
  nowMs: number,
  followed: readonly CommandResult[],
  others: readonly CommandResult[],
): State => {
  const { actionLog: log, incident, plannedRestart } = state;
  if (log === undefined || log.entries.length === 0) return state;
  if (!log.entries.some(({ result }) => result === 'sent')) {
    const isNeeded = ({ number, atMs }: ActionEntry): boolean =>
      number > log.closed || atMs >= Math.min(nowMs - KEPT_MS, (incident ?? plannedRestart)?.sinceMs ?? nowMs);
    return log.entries.every(isNeeded)
      ? state
      : withActionLog(state, { ...log, entries: log.entries.filter(isNeeded) });
  }
  const entries = log.entries.map((entry) => {
    if (entry.result !== 'sent') return entry;
    const isOwn = ({ commandId }: CommandResult): boolean => commandId === entry.commandId;
    const answer =
      entry.action === 'fence' ? peersAnswer(state, entry) : hostAnswer([...followed, ...others].find(isOwn));
    const isOverdue = nowMs - entry.atMs >= ANSWER_MS && !followed.some(isOwn);
    return { ...entry, ...(answer ?? (isOverdue && { result: 'unknown', detail: 'no answer was read' })) };
  });
  return withActionLog(state, bounded({ ...log, entries }));
};

export const hostAnswer = (
  answer: { readonly status: string; readonly detail?: string; readonly exitCode?: number } | undefined,
): Ending | null => {
  const detail = answer?.detail?.slice(0, DETAIL_MAX) ?? '';
  // A host also reports success if it had nothing to do.
  if (answer?.status === 'succeeded') return { result: 'done', ...(detail.startsWith('already') && { detail }) };
  return answer?.status === 'failed' ? { result: answer.exitCode === SPARED ? 'declined' : 'failed', detail } : null;
};

const peersAnswer = ({ fences, evictions }: State, entry: ActionEntry): Ending | null => {
  const fence = fences.find((each) => each.fence === entry.fence);
  if (fence?.hosts.every(({ wanted }) => wanted === 'fence') && stateOfFence(fence) === 'holds')
    return { result: 'done' };
  const step = evictions.find((each) => each.fence === entry.fence)?.rungs.find(({ rung }) => rung === 'fence');
  if (step?.outcome === 'failed') return { result: 'failed', detail: step.detail.slice(0, DETAIL_MAX) };
  return step?.outcome === 'done' ? { result: 'done' } : null;
};

/** The first thing that was done about a member's failure. */
export const firstActionOn = (
  entries: readonly ActionEntry[],
  { instanceId, sinceMs }: { readonly instanceId: string; readonly sinceMs: number },
): ActionEntry | undefined =>
  entries.find(
    (each) =>
      each.target === instanceId &&
      each.atMs >= sinceMs &&
      each.result !== 'declined' &&
      each.isPlanned !== true &&
      !isRequest(each),
  );

/** The field `askedBy` of an incident's member. */
export const askedByOf = (entry: ActionEntry | undefined): { readonly askedBy?: string } =>
  entry?.request ? { askedBy: `${entry.request.by}: ${entry.request.reason}` } : {};
