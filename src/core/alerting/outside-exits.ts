/**
 * Records in the incident the processes that ended without Quorate's doing, as when a local watchdog kills them.
 *
 * diagnosis/exits.ts ignores every exit during one of Quorate's operations, although the host may have declined the kill,
 * or the member was only being drained. So the hosts' own records count too, and the action log says whose doing it was.
 */

import { DETECTION_DELAY_MS } from '../diagnosis/host-reports.ts';
import { isSame } from '../model/observed/identity.ts';
import { activeGroupState, hostOf, type State } from '../model/state.ts';
import type { ActionEntry } from '../model/stored/action-log.ts';
import type { Incident, OutsideExit } from '../model/stored/history.ts';
import type { Exit } from '../model/stored/host-record.ts';
import type { Policy } from '../policy.ts';

/** A day's incidents share one item of 400 KB. */
const EXITS_MAX = 8;
/** How far a host's clock may differ from the controller's. */
const CLOCK_SKEW_MS = 2_000;
/** A stop can take minutes. A process that outlives a command for this long has not been ended by it. */
const COMMAND_EFFECT_MS = 600_000;
const ENDING_ACTIONS: readonly string[] = ['kill', 'killIfSilent', 'stop', 'replace', 'terminate', 'dismiss'];

/** Keeps one exit for each member and episode, because the probers and the host date the same exit differently. */
export const withOutsideExits = (incident: Incident, state: State, policy: Policy, nowMs: number): Incident => {
  const { exits: known = [], episodes = [], sinceMs } = incident;
  const episodeOf = ({ atMs }: OutsideExit): number =>
    episodes.findLastIndex((each, index) => index === 0 || each.sinceMs - DETECTION_DELAY_MS <= atMs);
  // An incident can begin with the first failed probe after an exit.
  const seen = [...exitsByHosts(state, nowMs), ...exitsByProbers(state, policy)]
    .filter(({ atMs }) => atMs >= sinceMs - DETECTION_DELAY_MS)
    .map((each) => ({ ...each, atMs: Math.max(each.atMs, sinceMs) }));
  if (seen.length === 0) return incident;
  const exits = [...Map.groupBy([...known, ...seen], (each) => `${each.instanceId} ${episodeOf(each)}`).values()]
    .flatMap((own) => own.toSorted((a, b) => detailOf(b) - detailOf(a)).slice(0, 1))
    .toSorted((a, b) => a.atMs - b.atMs);
  return { ...incident, exits: exits.slice(0, EXITS_MAX), ...(exits.length > EXITS_MAX && { hasMoreExits: true }) };
};

const detailOf = ({ signal, status, mayBeRequested }: OutsideExit): number =>
  Number(mayBeRequested !== true) + Number((signal ?? status) !== undefined);

const exitsByHosts = (state: State, nowMs: number): readonly OutsideExit[] =>
  (state.asked ?? []).flatMap(({ instanceId, lastExit }) =>
    lastExit === undefined || mayBeOwnDoing(state, { instanceId, atMs: lastExit.atMs }, CLOCK_SKEW_MS)
      ? []
      : { instanceId, ...lastExit, atMs: Math.min(lastExit.atMs, nowMs) },
  );

const exitsByProbers = (state: State, policy: Policy): readonly OutsideExit[] =>
  (state.exits ?? [])
    .filter(
      (exit) => (exit.isConfirmed === true || staysUnexplained(state, policy, exit)) && !mayBeOwnDoing(state, exit, 0),
    )
    .map(({ instanceId, atMs, isConfirmed }) => ({ instanceId, atMs, ...(!isConfirmed && { mayBeRequested: true }) }));

/** A new process works, so the old one has ended, and no answer is awaited that could say why. Shadow mode asks no host. */
const staysUnexplained = (state: State, { mode }: Policy, { instanceId, atMs }: Exit): boolean => {
  const { lastTickMs, nodes } = activeGroupState(state);
  const worksSinceMs = nodes[instanceId]?.worksSinceMs ?? 0;
  const { askedAtMs = 0, commandId = null } = hostOf(state, instanceId) ?? {};
  const hasAnswered = askedAtMs >= worksSinceMs && askedAtMs < lastTickMs && commandId === null;
  return worksSinceMs > atMs && (mode === 'shadow' || hasAnswered);
};

/** Whether Quorate had sent a command that can have ended the process, and had not started another process since. */
const mayBeOwnDoing = ({ actionLog }: State, exit: Exit, skewMs: number): boolean => {
  const entries = (actionLog?.entries ?? []).filter(({ target }) => isSame(exit)({ instanceId: target }));
  const start = entries.findLast(
    ({ action, result, detail, atMs }) =>
      action === 'start' && result === 'done' && detail === undefined && atMs < exit.atMs - skewMs,
  );
  return entries.some(
    (each) =>
      mayHaveEnded(each) &&
      each.number > (start?.number ?? 0) &&
      each.atMs < exit.atMs + skewMs &&
      each.atMs > exit.atMs - COMMAND_EFFECT_MS,
  );
};

/** A command that has failed may still have sent its signal. Only the host's statement that it did nothing rules that out. */
const mayHaveEnded = ({ action, result, detail = '' }: ActionEntry): boolean =>
  ENDING_ACTIONS.includes(action) && result !== 'declined' && !/^(refused|already)\b/.test(detail);
