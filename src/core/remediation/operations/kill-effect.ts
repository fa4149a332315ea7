/**
 * Determines when a kill took effect, so that member lists read before then are not trusted. A probe round that waits
 * for an unresponsive victim ends a second after it read the peers' member lists, so those lists can still name a
 * member that has just left. Fencing that member would be needless, and would delay its restart.
 */
import type { ProbeSummary } from '../../model/facts.ts';
import type { CommandStatus } from '../../model/observed/commands.ts';
import type { EvictionStep } from '../../model/stored/eviction.ts';

/**
 * The signs that a kill has taken effect, weakest first. A stronger sign replaces a weaker one and resets the recorded
 * time of the effect, because a victim that is out of memory gives bad responses before the kill too.
 */
const SIGNS: readonly string[] = ['badResponse', 'refusal', 'hostResult'];

/** A host refuses a kill after its deadline, and gives the process this long to die (infra/host/kill-member.sh). */
export const DIES_WITHIN_MS = 5_000;
/** Peers drop a member this long after its connections have closed (measured). */
const PEERS_DROP_MS = 400;

/** The strongest sign in this tick that the victim's process has ended; `null` if there is none. */
export const killSignOf = (probes: ProbeSummary | undefined, command: CommandStatus | null): string | null => {
  if (command?.status === 'succeeded') return 'hostResult';
  if (probes?.port === 'closed') return 'refusal';
  return probes?.answer === 'wrong' ? 'badResponse' : null;
};

/**
 * Returns the update that records the sign, and its time, in a pending kill step. The update is empty unless the sign
 * is stronger than the one already recorded.
 */
export const killEffectAfter = (
  kill: EvictionStep | undefined,
  sign: string | null,
  nowMs: number,
): Pick<EvictionStep, 'effect'> => {
  if (kill?.outcome !== 'pending' || sign === null) return {};
  const isNew = SIGNS.indexOf(sign) > SIGNS.indexOf(kill.effect?.sign ?? '');
  // The recorded time is capped at the latest moment at which the process can have died. A fleet that is probed rarely
  // sees the sign long after the kill, and the member lists of that round are already new enough.
  return isNew ? { effect: { sign, atMs: Math.min(nowMs, kill.deadlineMs + DIES_WITHIN_MS) } } : {};
};

/** Whether member lists that were read at `probedAtMs` are too old to show the kill's effect. */
export const predatesKillEffect = (kill: EvictionStep | undefined, probedAtMs: number): boolean =>
  kill?.effect !== undefined && kill.outcome !== 'failed' && probedAtMs < kill.effect.atMs + PEERS_DROP_MS;
