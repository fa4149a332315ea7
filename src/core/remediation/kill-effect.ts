/**
 * When a kill took effect. A round that waits for a silent victim ends a second after its member lists were read, so those lists can
 * name a member that has just left. A fence against it would be needless, and would prevent its restart.
 */
import type { CommandStatus } from '../model/observed/commands.ts';
import type { ProbeResult } from '../model/observed/probes.ts';
import type { EvictionStep } from '../model/stored/eviction.ts';

/** Weakest first. A victim that is out of memory gives bad responses before the kill too, so each stronger sign counts anew. */
const SIGNS: readonly string[] = ['badResponse', 'refusal', 'hostResult'];

/** A host refuses a kill after its deadline, and gives the process this long to die (infra/host/kill-member.sh). */
const DIES_WITHIN_MS = 2_000;
/** Peers drop a member this long after its connections have closed (measured). */
const PEERS_DROP_MS = 400;

/** What this tick shows of the victim's end; `null`: nothing. */
export const killSignOf = (findings: readonly ProbeResult[], command: CommandStatus | null): string | null => {
  if (command?.status === 'succeeded') return 'hostResult';
  const failures = findings.flatMap(({ judgement }) => (judgement.says === 'fails' ? [judgement] : []));
  if (failures.some(({ isRefused }) => isRefused)) return 'refusal';
  return failures.some(({ evidence }) => evidence === 'fault') ? 'badResponse' : null;
};

/** The change to the record of a kill that SSM has accepted, if the sign is new. */
export const killEffectAfter = (
  kill: EvictionStep | undefined,
  sign: string | null,
  nowMs: number,
): Pick<EvictionStep, 'effect'> => {
  if (kill?.outcome !== 'pending' || sign === null) return {};
  const isNew = SIGNS.indexOf(sign) > SIGNS.indexOf(kill.effect?.sign ?? '');
  // A fleet that ticks rarely sees the sign long after the kill, in a round whose lists are new enough.
  return isNew ? { effect: { sign, atMs: Math.min(nowMs, kill.deadlineMs + DIES_WITHIN_MS) } } : {};
};

/** Whether member lists that were read at that time are too old to show the kill's effect. */
export const predatesKillEffect = (kill: EvictionStep | undefined, probedAtMs: number): boolean =>
  kill?.effect !== undefined && kill.outcome !== 'failed' && probedAtMs < kill.effect.atMs + PEERS_DROP_MS;
