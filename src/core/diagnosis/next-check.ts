/** Decides when the next tick is due. */

import { awaitsRepeat } from '../facts/serving.ts';
import type { Assessment } from '../model/actions.ts';
import { awaitsDecision, quarantinesOf } from '../model/quarantines.ts';
import { activeGroupState } from '../model/state.ts';
import { hasRecentFailures } from '../model/stored/group.ts';
import { operationsOf } from '../operations.ts';
import { losesPackets } from './packet-loss.ts';

/**
 * Ticks are more frequent while a member is suspect or an action is in progress. Probing an
 * unresponsive member takes a full probe timeout, so the deciding tick is timed for its probe round to end exactly when
 * the tolerance does.
 */
export const nextCheck = (situation: Assessment): number => {
  const { policy, nodes, state, observation } = situation;
  const { startedAtMs, nowMs } = observation;
  const suspicions = nodes.flatMap(({ suspicion }) => suspicion ?? []);
  // A member that has just recovered may be flapping, and packet loss shows only in many samples, so both get the higher rate too.
  // So does the repeat of an application check, whose answer is news.
  const isDoubtful = Object.values(activeGroupState(state).nodes).some(
    (each) => hasRecentFailures(each) || losesPackets(each) || awaitsRepeat(each),
  );
  const isBusy =
    activeGroupState(state).loss !== null ||
    isDoubtful ||
    // The suspension of an instance refresh does not need fast ticks: it lasts minutes, and nothing in it is timed to
    // the second.
    operationsOf(state).some(({ kind }) => kind !== 'refreshHold') ||
    quarantinesOf(state).some((each) => !awaitsDecision(each) && each.phase !== 'terminate') ||
    state.fences.length > 0;
  if (suspicions.length === 0 && !isBusy) return startedAtMs + policy.tickEveryMs;
  const fastTickAtMs = Math.max(nowMs, startedAtMs + policy.suspectTickEveryMs);
  const decisive = [
    ...suspicions.map(({ ripeAtMs, evidence }) =>
      evidence === 'fault' ? ripeAtMs : ripeAtMs - policy.probeDeadlineMs,
    ),
    ...lossConfirmationTicksMs(situation),
  ].filter((atMs) => atMs >= nowMs && atMs < fastTickAtMs + policy.probeDeadlineMs);
  return decisive.length > 0 ? Math.min(...decisive) : fastTickAtMs;
};

/**
 * The two tick start times at which a loss of quorum can be confirmed without delay. The earlier one suits a probe
 * round that runs into its timeout, and the later one a round that returns at once.
 */
const lossConfirmationTicksMs = ({ policy, state }: Assessment): readonly number[] => {
  const { confirmMs, probeDeadlineMs } = policy;
  const sureSinceMs = state.failover === null ? (activeGroupState(state).loss?.sureSinceMs ?? null) : null;
  return sureSinceMs === null ? [] : [sureSinceMs + confirmMs - probeDeadlineMs, sureSinceMs + confirmMs];
};
