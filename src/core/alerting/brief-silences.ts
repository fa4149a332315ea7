/**
 * A member that has been silent for less time than users wait may only have paused, which delays requests but fails
 * none. So may one that a peer has just failed to reach. Such a silence counts toward an outage once it has outlasted
 * that time, and then from its start.
 */

import { PATIENCE_MS } from '../diagnosis/request-failures.ts';
import { activeGroupState, type State } from '../model/state.ts';
import type { BrokenLink } from '../model/stored/group.ts';

export interface BriefSilences {
  /** The instance ids of the members, and the names of the links, whose silence is still too brief to count. */
  readonly paused: readonly string[];
  /** A silence that was too brief in the previous tick has now lasted long enough. */
  readonly hasLasted: boolean;
}

export const linkName = ({ via, to }: BrokenLink): string => `${via} ${to}`;

/** Since when each member and each link has failed. */
const failuresIn = (state: State): ReadonlyMap<string, number> => {
  const { nodes, cuts } = activeGroupState(state);
  return new Map([
    ...Object.entries(nodes).flatMap(([id, { failingSinceMs }]) =>
      failingSinceMs === null ? [] : [[id, failingSinceMs] as const],
    ),
    ...cuts.map((cut) => [linkName(cut), cut.sinceMs] as const),
  ]);
};

export const briefSilencesOf = (before: State, state: State, nowMs: number): BriefSilences => {
  const earlier = failuresIn(before);
  const wasHeldBack = (sinceMs: number): boolean =>
    before.summary?.pendingOutage !== undefined && activeGroupState(before).lastTickMs - sinceMs < PATIENCE_MS;
  // A failure that goes on keeps its earlier start, because a gap between ticks restarts the diagnosis's timers.
  const uncounted = [...failuresIn(state)].flatMap(([subject, sinceMs]) => {
    const earlierMs = earlier.get(subject);
    if (earlierMs !== undefined && !wasHeldBack(earlierMs)) return [];
    return [{ subject, isNew: earlierMs === undefined, isBrief: nowMs - (earlierMs ?? sinceMs) < PATIENCE_MS }];
  });
  return {
    paused: uncounted.filter(({ isBrief }) => isBrief).map(({ subject }) => subject),
    hasLasted: uncounted.some(({ isNew, isBrief }) => !isNew && !isBrief),
  };
};
