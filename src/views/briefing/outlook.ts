/** The words for what follows if nobody acts (core/alerting/outlook.ts). */

import type { Situation } from '../../core/alerting/problem.ts';
import type { Outlook } from '../../core/model/stored/history.ts';
import { listMembers } from '../../text/affected-members.ts';
import { span } from '../../text/span.ts';
import { describeProgress } from './activity.ts';

/** Hazelcast's default since 3.9. Quorate does not know the fleet's own setting. */
const HEARTBEAT_MS = 60_000;

/** @returns `null` if nothing waits for an operator, or if an operation is under way that the message describes */
export const describeOutlook = ({ state, summary, nowMs }: Situation): string | null => {
  const { outlook, holds = [] } = summary;
  if (outlook === undefined || state.failover !== null) return null;
  const { next, awaited, percent } = outlook;
  const isWaiting = holds.some(({ untilMs }) => untilMs === null);
  if (next === undefined && !isWaiting) return null;
  const inMs = Math.max(1_000, (next?.atMs ?? Infinity) - nowMs);
  const own =
    next === undefined
      ? 'Quorate takes no action while this lasts'
      : `in ${span(inMs)} Quorate ${describeNext(next, percent)}`;
  if (awaited.length === 0 || inMs <= HEARTBEAT_MS) return own;
  const lost = percent === 0 ? '' : `, which puts ${describeShare(percent)} out of reach`;
  return `${own}. Requests fail until Hazelcast drops ${listMembers(awaited)} after its heartbeat timeout (60 s by default)${lost}`;
};

const describeShare = (percent: number): string => `${percent === 100 ? 'all' : `about ${percent} % of the`} sessions`;

const describeNext = (next: NonNullable<Outlook['next']>, percent: number): string => {
  if (next.topic === 'quarantine') {
    const cost = percent === 0 ? '' : `, but puts ${describeShare(percent)} out of reach`;
    return `quarantines ${listMembers(next.instanceIds)}. That ends the wait of the other members and destroys nothing${cost}`;
  }
  const cost = next.expected ?? (percent === 0 ? 'no sessions' : describeShare(percent));
  return `${describeProgress(next, false)}; expected loss: ${cost}`;
};
