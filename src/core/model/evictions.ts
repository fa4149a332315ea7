/**
 * The list of evictions. Each is begun, confirmed by the final check, carried out and removed. It is in flight at
 * first, and is marked as finishing once the next one need not wait for it.
 */

import type { State } from './state.ts';
import { asUnconfirmed, type Eviction } from './stored/eviction.ts';

type Evictions = Pick<State, 'evictions'>;

/** The eviction that the next one waits for (I1). */
export const inFlightOf = ({ evictions }: Evictions): Eviction | null =>
  evictions.find(({ isFinishing }) => isFinishing !== true) ?? null;

export const finishingOf = ({ evictions }: Evictions): readonly Eviction[] =>
  evictions.filter(({ isFinishing }) => isFinishing === true);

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

/** Interrupts the eviction in flight (I1). Its fences are lifted, and its victim is diagnosed again afterwards. */
export const interrupted = ({ evictions }: Evictions): readonly Eviction[] =>
  evictions.flatMap((each) => {
    if (each.isFinishing === true) return [each];
    return each.rungs.length === 0 ? [] : [asUnconfirmed(each)];
  });

/** Builds the list from the two fields in which rows, reports and older recordings store it. */
export const evictionsFrom = (fields: {
  readonly inFlight: Eviction | null;
  readonly finishing: readonly Eviction[];
}): readonly Eviction[] => [
  ...fields.finishing.map(asFinishing),
  ...(fields.inFlight === null ? [] : [fields.inFlight]),
];
