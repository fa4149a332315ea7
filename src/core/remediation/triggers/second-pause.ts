/** Decides whether a member is killed in its second long pause, before its budget of failing time is spent. */

import { STEADY_MS } from '../../diagnosis/degradation.ts';
import { mayShortenWaits } from '../../diagnosis/short-waits.ts';
import type { Member, PlanContext } from '../../model/actions.ts';
import { isSame } from '../../model/observed/identity.ts';
import { activeGroupState } from '../../model/state.ts';
import { blocksRemedy } from '../operations/remedy.ts';
import { remedyFor } from './degraded-member.ts';

/**
 * Whether the same process has had a long pause within the last minute, and no other member has. The kill takes the
 * place of a degraded member's restart, so it obeys the same rules.
 */
export const isInSecondPause = (tick: PlanContext, node: Member): boolean => {
  const { policy, state, observation } = tick;
  const { nowMs } = observation;
  const group = activeGroupState(state);
  if (!mayShortenWaits(tick, node.instanceId)) return false;
  // A silence is measured up to the first good round. It was last seen when the round before that timed out.
  const unseenMs = policy.suspectTickEveryMs - policy.probeDeadlineMs;
  const long = (state.silences?.recent ?? []).filter(
    ({ endedAtMs, lastedMs }) =>
      nowMs - endedAtMs < STEADY_MS && lastedMs - unseenMs > (policy.witnessedToleranceMs ?? Infinity),
  );
  const { uuidSinceMs = nowMs } = group.nodes[node.instanceId] ?? {};
  const first = long.find(({ isConfirmed, endedAtMs }) => isConfirmed === true && endedAtMs > uuidSinceMs);
  if (first === undefined || !long.every(isSame(node))) return false;
  const sinceMs = first.endedAtMs - first.lastedMs;
  const degraded = {
    symptom: 'silence',
    sinceMs,
    exhaustedAtMs: nowMs,
    seenAtMs: nowMs,
    isNetworkFault: false,
  } as const;
  const intent = remedyFor(tick, { ...node, degraded });
  return intent?.kind === 'restart' && blocksRemedy(tick, intent).length === 0;
};
