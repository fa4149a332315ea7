/** Makes sure that some message lists each action: the closing one, the end of a planned restart, or one of their own. */

import type { OperatorCommand } from '../model/observed/commands.ts';
import type { State } from '../model/state.ts';
import { type ActionEntry, EMPTY_ACTION_LOG, isRequest } from '../model/stored/action-log.ts';
import { awaitsTermination, operationsOf } from '../operations.ts';
import type { ListedActions, Message } from './message.ts';
import { followPlannedRestart } from './planned-restart.ts';
import type { Situation } from './problem.ts';
import { ALERT_TIMES } from './times.ts';

/** A host that is reachable has answered by then. */
const ANSWER_WAIT_MS = 10_000;

/** Lists the entries that are not closed yet. An open incident's closing message will list them again. */
export const listActions = (state: State): { readonly state: State; readonly done: ListedActions } => {
  const log = state.actionLog ?? EMPTY_ACTION_LOG;
  const open = log.entries.filter(({ number }) => number > log.closed);
  const closed = state.told?.atMs == null ? log.count : log.closed;
  return {
    state: state.actionLog === undefined ? state : { ...state, actionLog: { ...log, notified: log.count, closed } },
    done: {
      entries: open.filter((each) => each.result !== 'declined' && !isRequest(each)),
      omitted: log.count - log.closed - open.length,
    },
  };
};

/** Returns the message about actions that is due, apart from a closing one. */
export const tellOfActions = (
  situation: Situation,
  commands: readonly OperatorCommand[],
): { readonly state: State; readonly message: Message | null } => {
  const { pause, nowMs } = situation;
  const { state, news } = followPlannedRestart(situation.state, commands);
  const about = { moment: 'advice', problems: [], pause, sinceMs: news?.sinceMs ?? nowMs } as const;
  if (news?.stage === 'begun') return { state, message: { ...about, topic: 'restart', state, restart: news } };
  const { entries, notified } = state.actionLog ?? EMPTY_ACTION_LOG;
  const unlisted = entries.filter((each) => each.number > notified && !isRequest(each));
  if (news === undefined && !isListDue({ ...situation, state }, unlisted)) return { state, message: null };
  const listed = listActions(state);
  if (news !== undefined)
    return { state: listed.state, message: { ...about, ...listed, topic: 'restarted', restart: news } };
  // A fence alone follows an ordinary departure, and ends no process.
  const mayHaveActed = unlisted.some(
    ({ action, result }) => action !== 'fence' && result !== 'declined' && result !== 'failed',
  );
  return { state: listed.state, message: mayHaveActed ? { ...about, ...listed, topic: 'actions' } : null };
};

const isListDue = ({ state, told, nowMs }: Situation, unlisted: readonly ActionEntry[]): boolean => {
  const first = unlisted.find(({ isPlanned }) => isPlanned !== true || state.plannedRestart === undefined);
  if (first === undefined) return false;
  if (nowMs - first.atMs >= ALERT_TIMES.repeatPageMs) return true;
  return (
    told.atMs === null &&
    state.incident?.quietSinceMs !== null &&
    state.plannedRestart === undefined &&
    operationsOf(state).every((each) => each.kind === 'refreshHold' || awaitsTermination(each)) &&
    unlisted.every(({ result, atMs }) => result !== 'sent' || nowMs - atMs >= ANSWER_WAIT_MS)
  );
};
