/**
 * Helpers for the state's list of evictions. An eviction is begun, confirmed by the final check, carried out, and then
 * removed from the list. It is "in flight" at first, which blocks other evictions, and is marked as "finishing" once
 * the next one need not wait for it.
 */

import type { State } from './state.ts';
import { asUnconfirmed, type Eviction, evictionStepOf } from './stored/eviction.ts';

type Evictions = Pick<State, 'evictions'>;

/** The eviction in flight, if any. The next eviction must wait for it, under the one-action-at-a-time rule (I1). */
export const inFlightOf = ({ evictions }: Evictions): Eviction | null =>
  evictions.find(({ isFinishing }) => isFinishing !== true) ?? null;

export const finishingOf = ({ evictions }: Evictions): readonly Eviction[] =>
  evictions.filter(({ isFinishing }) => isFinishing === true);

/** The eviction in flight, and those that began in the same plan (remediation/operations/joint-eviction.ts). */
export const begunTogetherOf = (state: Evictions): readonly Eviction[] => {
  const inFlight = inFlightOf(state);
  return inFlight === null
    ? []
    : [inFlight, ...finishingOf(state).filter(({ startedAtMs }) => startedAtMs === inFlight.startedAtMs)];
};

/**
 * The evictions that a final check concerns: the one in flight, and the unconfirmed ones whose first steps were planned
 * with its own. An eviction that is resumed plans those steps anew, and so is checked alone.
 */
export const checkedTogetherOf = (state: Evictions): readonly Eviction[] => {
  const [inFlight, ...others] = begunTogetherOf(state);
  if (inFlight === undefined) return [];
  const plannedAtMs = (each: Eviction): number | undefined => evictionStepOf(each, 'kill')?.startedAtMs;
  const isChecked = (each: Eviction): boolean =>
    inFlight.confirmedAtMs === null && each.confirmedAtMs === null && plannedAtMs(each) === plannedAtMs(inFlight);
  return [inFlight, ...others.filter(isChecked)];
};

/** Updates the record with the same fence number, or adds a new one. */
export const withEviction = (state: State, eviction: Eviction): State => ({
  ...state,
  evictions: state.evictions.some(({ fence }) => fence === eviction.fence)
    ? state.evictions.map((each) => (each.fence === eviction.fence ? eviction : each))
    : [...state.evictions, eviction],
});

export const withoutEviction = (state: State, { fence }: Eviction): State => ({
  ...state,
  evictions: state.evictions.filter((each) => each.fence !== fence),
});

export const asInFlight = (finishing: Eviction): Eviction => {
  const { isFinishing: _, ...eviction } = finishing;
  return eviction;
};

export const asFinishing = (eviction: Eviction): Eviction => ({ ...eviction, isFinishing: true });

/**
 * Interrupts the eviction in flight, so that only one action runs at a time (I1). It is dropped if it has taken no step
 * yet, and otherwise reset to unconfirmed. Its fences are then lifted, and its victim is diagnosed again.
 */
export const interrupted = ({ evictions }: Evictions): readonly Eviction[] =>
  evictions.flatMap((each) => {
    if (each.isFinishing === true) return [each];
    return each.rungs.length === 0 ? [] : [asUnconfirmed(each)];
  });

/** Builds the list of evictions from the two fields in which the state row and tick reports have it. */
export const evictionsFrom = (fields: {
  readonly inFlight: Eviction | null;
  readonly finishing: readonly Eviction[];
}): readonly Eviction[] => [
  ...fields.finishing.map(asFinishing),
  ...(fields.inFlight === null ? [] : [fields.inFlight]),
];
