/** What delays the end of an incident although the members are healthy: one gets no traffic, or a read fails. */

import { expectedIdleMembers, TRAFFIC_DUE_MS } from '../diagnosis/no-traffic.ts';
import { type OptionalRead, UNREAD_PAGE_MS, unreadForMs } from '../diagnosis/optional-reads.ts';
import { isSame } from '../model/observed/identity.ts';
import { activeGroupState, type State } from '../model/state.ts';
import type { NotificationState } from '../model/stored/history.ts';
import type { Concern } from './alerts.ts';
import { impactOf } from './impact.ts';

/** The failing reads that the incident or a suspension waits for, each with the time for which it has failed. */
export const awaitedReads = (
  state: State,
  { atMs, topics }: Pick<NotificationState, 'atMs' | 'topics'>,
  nowMs: number,
): readonly { readonly read: OptionalRead; readonly forMs: number }[] => {
  const reads: readonly (readonly [OptionalRead, boolean])[] = [
    ['targets', atMs !== null || (state.still?.processes.length ?? 0) > 0],
    ['impairments', state.handover !== undefined || topics.includes('departure')],
    ['counts', topics.includes('errors')],
  ];
  return reads.flatMap(([read, isAwaited]) => {
    const forMs = unreadForMs(activeGroupState(state), read, nowMs);
    return isAwaited && forMs !== null ? [{ read, forMs }] : [];
  });
};

export const unreadConcern = (state: State, told: NotificationState, nowMs: number): Concern | null =>
  awaitedReads(state, told, nowMs).some(({ forMs }) => forMs >= UNREAD_PAGE_MS)
    ? { topic: 'unread', key: 'unread', needsPerson: true }
    : null;

/**
 * The concern about members that have joined, but get no traffic. It pages when a missing member
 * would. Until then it only follows an earlier message, because deployments and lifecycle hooks keep members idle for minutes.
 *
 * @param pageAfterMs how long a member may be missing
 */
export const idleConcern = (
  state: State,
  told: NotificationState,
  nowMs: number,
  pageAfterMs: number,
): Concern | null => {
  // Quorate's own deregistrations end by themselves.
  const overdue = expectedIdleMembers(state).filter(
    (each) => nowMs - each.sinceMs >= TRAFFIC_DUE_MS && !state.aside.some(isSame(each)),
  );
  const [first] = overdue;
  if (first === undefined || impactOf(state.summary, 'unrouted') !== undefined) return null;
  const needsPerson = nowMs - first.sinceMs >= pageAfterMs;
  if (!needsPerson && told.atMs === null) return null;
  const victims = overdue.map(({ instanceId }) => instanceId);
  return { topic: 'idle', key: needsPerson ? 'idle page' : 'idle', covers: ['idle'], needsPerson, victims };
};
