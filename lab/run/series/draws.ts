/** The seeded order of a series' faults, and their victims. Pure. */
import type { Card } from '../../scenarios/scenario.ts';
import { randomFrom } from '../../traffic/clients/random.ts';

export interface Draw {
  readonly card: Card;
  /** The first victim's place in the member list, where the master has 0. Instance ids differ from run to run. */
  readonly place: number;
}

/**
 * Draws without replacement, and shuffles the deck again when it is used up. The sequence never ends.
 * @param size the number of members
 */
export function* drawsFrom(deck: readonly Card[], size: number, seed: number): Generator<Draw, void> {
  const random = randomFrom(seed);
  const below = (limit: number): number => Math.floor(random() * limit);
  const placeOf = ({ role }: Card): number => {
    if (role === undefined) return below(size);
    return role === 'master' ? 0 : 1 + below(size - 1);
  };
  while (deck.length > 0) {
    const shuffled = deck.map((card) => ({ card, key: random() })).toSorted((one, other) => one.key - other.key);
    for (const { card } of shuffled) yield { card, place: placeOf(card) };
  }
}
