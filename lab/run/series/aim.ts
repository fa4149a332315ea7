/** Aims a drawn fault at the fleet as it is now. Pure. */
import type { Scenario } from '../../scenarios/scenario.ts';
import type { Draw } from './draws.ts';

/** The members and their past, by instance id. */
export interface Fleet {
  /** Oldest first. */
  readonly members: readonly string[];
  /** The members that Quorate has restarted. */
  readonly restarted: readonly string[];
  /** The members for which another crash would look like a crash loop. */
  readonly crashed: readonly string[];
  /** Quorate still takes another stall for the previous one, which has moved to a peer. */
  readonly hasStalled: boolean;
}

export interface Aimed {
  readonly fault: Scenario;
  readonly victims: readonly string[];
}

/**
 * A crash passes over the members that have crashed recently. Quorate would keep such a member deregistered for
 * minutes on purpose, which the scenario `crash-loop` covers. Likewise, the remedy check (I14) pages instead of killing
 * for a stall soon after another, which `poison-call` covers.
 * @returns `null` if no member can be the victim
 */
export const aim = ({ card, place }: Draw, { members, restarted, crashed, hasStalled }: Fleet): Aimed | null => {
  if (card.isStall && hasStalled) return null;
  const victims = [...members.slice(place), ...members.slice(0, place)]
    .filter((id) => card.isCrash !== true || !crashed.includes(id))
    .slice(0, card.fault.victims ?? 1);
  if (victims.length === 0 && members.length > 0) return null;
  const fault = victims.some((id) => restarted.includes(id)) ? (card.afterRestart ?? card.fault) : card.fault;
  return { fault: { ...fault, chooseVictims: () => victims }, victims };
};
