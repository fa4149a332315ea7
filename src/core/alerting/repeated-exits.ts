/**
 * Finds processes that keep ending over hours. If the unit starts each one again, every exit is too short for an
 * incident's message, and they are too far apart for a crash loop. Each still fails requests.
 */

import { EXITS_WINDOW_MS } from '../diagnosis/exits.ts';
import type { Diagnosed } from '../model/actions.ts';
import { isSame } from '../model/observed/identity.ts';
import { hostOf, type State } from '../model/state.ts';
import type { Crash, Exit } from '../model/stored/host-record.ts';
import { isDeploying } from '../safety/operator-intent.ts';
import { ALERT_TIMES } from './times.ts';

export const CRASHES_MIN = 3;
/** This limits the size of the fleet's stored row. */
export const CRASHES_MAX = 20;
/** The host's journal and the probers date the same exit within this time, also in the low-cost mode. */
const SAME_EXIT_MS = 120_000;

/** SIGINT, SIGTERM, a JVM's exit codes after them, and success: a script that restarts its member by ending it. */
const isRequested = ({ signal, status }: Pick<Crash, 'signal' | 'status'>): boolean =>
  [undefined, 2, 15].includes(signal) && [undefined, 130, 143].includes(status);

const crashOf = (state: State, { instanceId, atMs }: Exit): readonly Crash[] => {
  const { lastExit, report } = hostOf(state, instanceId) ?? {};
  if (report?.hasExited === true) return [];
  if (lastExit === undefined || Math.abs(lastExit.atMs - atMs) > SAME_EXIT_MS) return [{ instanceId, atMs }];
  return isRequested(lastExit) ? [] : [{ ...lastExit, instanceId, atMs }];
};

/** Adds the exits that hosts have confirmed in this tick. */
export const withCrashes = (diagnosed: Diagnosed, before: State): Diagnosed => {
  const { crashes: known = [], ...state } = diagnosed.state;
  const { observation } = diagnosed;
  const wasConfirmed = (exit: Exit): boolean =>
    (before.exits ?? []).some((each) => each.isConfirmed === true && isSame(exit)(each) && each.atMs === exit.atMs);
  const added = (state.exits ?? []).filter(
    (each) => each.isConfirmed && !wasConfirmed(each) && !isDeploying(observation),
  );
  if (known.length + added.length === 0) return diagnosed;
  const crashes = [...known, ...added.flatMap((each) => crashOf(state, each))]
    .filter(({ atMs }) => observation.nowMs - atMs < ALERT_TIMES.exitsWindowMs)
    .slice(-CRASHES_MAX);
  return { ...diagnosed, state: crashes.length === 0 ? state : { ...state, crashes } };
};

/** The day's crashes, if they are a pattern. Those within ten minutes are one event, or a crash loop, which has its page. */
export const repeatedExitsOf = ({ crashes = [] }: State): readonly Crash[] => {
  const times = crashes.map(({ atMs }) => atMs);
  return times.length >= CRASHES_MIN && Math.max(...times) - Math.min(...times) >= EXITS_WINDOW_MS ? crashes : [];
};
