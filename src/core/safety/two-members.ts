/**
 * I3 for a cluster of two, which has no quorum to keep. One member is evicted only if the other proves that it does its own work, and
 * the victim fails for both probers and for a third source: its peer, its host, EC2, or the operator who gives the command. Two healthy
 * members that are split from each other are both left alone.
 */
import type { Situation } from '../acts.ts';
import { findingsOf } from '../judge/round.ts';
import { isCutOff } from '../judge/witnesses.ts';
import type { InstanceId } from '../observation.ts';
import { activeSide } from '../state.ts';

/** @returns `null` when no doubt is left */
export const twoMemberBlockReason = (
  situation: Situation,
  instanceId: InstanceId,
  isOrdered: boolean,
): string | null => {
  const { state, observation } = situation;
  const other =
    activeSide(state).seats.find((seat) => seat.instanceId !== instanceId)?.instanceId ?? '';
  const isAtWork = findingsOf(other, observation.rounds).some(({ work }) => work === 'done');
  if (!isAtWork) return `one of two: it cannot be told whether ${other} does its own work (canary)`;
  const { streaks = {} } = activeSide(state).nodes[instanceId] ?? {};
  if (Object.keys(streaks).length < 2) return 'one of two: it does not fail for two observers';
  return isCutOff(situation, instanceId) || isOrdered
    ? null
    : `one of two: neither ${other} nor its own host says that it fails: npx quorate evict ${instanceId} --reason "..."`;
};
