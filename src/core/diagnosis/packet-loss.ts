/**
 * Recognises packet loss at a member's host. The kernel completes TCP handshakes while a JVM pauses, an outage loses all
 * of them, and one bad path loses those of one prober. Only packet loss at the host hits the probers in turn.
 */

import type { BasicFacts } from '../model/facts.ts';
import type { MemberState } from '../model/stored/group.ts';
import { observersOf, type Verdict } from './round.ts';

const PROBERS = 2;
/** How long a lost handshake is remembered. That outlasts a drain and a stop. */
const REMEMBERED_MS = 60_000;
/** One prober's lost answer counts only this soon after the other has lost a handshake. */
const CONFIRMED_WITHIN_MS = 15_000;

type Losses = Pick<MemberState, 'handshakeLostAtMs'>;

interface ProbedMember {
  readonly memory: MemberState;
  readonly facts: BasicFacts;
  readonly verdict: Verdict;
}

export const lossesAfter = ({ memory, facts, verdict }: ProbedMember, nowMs: number): Losses => {
  const known = Object.entries(memory.handshakeLostAtMs ?? {}).filter(([, atMs]) => nowMs - atMs < REMEMBERED_MS);
  const probers = facts.probes.port === 'open' ? observersOf(verdict.byObserver, 'unreached') : [];
  const all = [...known, ...probers.map((prober) => [prober, nowMs] as const)];
  return all.length === 0 ? {} : { handshakeLostAtMs: Object.fromEntries(all) };
};

export const losesPackets = ({ handshakeLostAtMs = {} }: Losses): boolean =>
  Object.keys(handshakeLostAtMs).length >= PROBERS;

/**
 * Whether packet loss has cost two answers in this round, which is rare at a harmless rate of loss. Without REST, one
 * prober's failure is two: it has asked on its open client connection, and then on a new one.
 */
export const hasLostAnswers = ({ memory, facts: { probes } }: ProbedMember, nowMs: number): boolean => {
  const { failedFor, port } = probes;
  if (!losesPackets(memory) || port === 'closed' || failedFor.length === 0) return false;
  const isConfirmed = Object.entries(memory.handshakeLostAtMs ?? {}).some(
    ([prober, atMs]) => !failedFor.includes(prober) && nowMs - atMs < CONFIRMED_WITHIN_MS,
  );
  return failedFor.length >= PROBERS || (isConfirmed && !memory.answered.health);
};
