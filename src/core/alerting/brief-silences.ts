/**
 * A member that has been silent for less time than users wait may only have paused, which delays requests but fails
 * none. Its silence counts toward an outage once it has outlasted that time, and then from its start.
 */

import { PATIENCE_MS } from '../diagnosis/request-failures.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import { activeGroupState, type State } from '../model/state.ts';

const failingMembers = (state: State): readonly (readonly [id: InstanceId, sinceMs: number])[] =>
  Object.entries(activeGroupState(state).nodes).flatMap(([id, { failingSinceMs }]) =>
    failingSinceMs === null ? [] : [[id, failingSinceMs] as const],
  );

/** The members that have failed their probes for less time than users wait. */
export const brieflyFailing = (state: State, nowMs: number): readonly InstanceId[] =>
  failingMembers(state).flatMap(([id, sinceMs]) => (nowMs - sinceMs < PATIENCE_MS ? [id] : []));

/** Whether a failure that was brief in the previous tick has now outlasted the time that users wait. */
export const hasBriefFailureLasted = (before: State, state: State, nowMs: number): boolean => {
  const earlier = brieflyFailing(before, activeGroupState(before).lastTickMs);
  return failingMembers(state).some(([id, sinceMs]) => earlier.includes(id) && nowMs - sinceMs >= PATIENCE_MS);
};
