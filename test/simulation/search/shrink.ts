/**
 * Makes a story as small as it can be while it keeps a property. Unlike fast-check's shrinking, this takes settings out
 * altogether, and needs a few dozen plays instead of hundreds.
 */
import { at } from '../world/faults.ts';
import type { RandomStory } from './stories.ts';

const FIRST_FAULT_MS = at(20);

const withoutEachKey = <T extends object>(from: T): readonly T[] =>
  Object.keys(from).map((key) => Object.fromEntries(Object.entries(from).filter(([name]) => name !== key)) as T);

/** The stories that are one step simpler. Those that save the most time come first. */
const simplerThan = (story: RandomStory): readonly RandomStory[] => {
  const { fleet, troubles } = story;
  const { nodes = 3, policy = {} } = fleet;
  const delayMs = Math.min(...troubles.map((each) => each.at)) - FIRST_FAULT_MS;
  return [
    ...troubles.map((_, index) => ({ troubles: troubles.toSpliced(index, 1) })),
    ...[...new Set([5, nodes - 1])].filter((n) => n > 3 && n < nodes).map((n) => ({ fleet: { ...fleet, nodes: n } })),
    ...withoutEachKey(fleet).map((less) => ({ fleet: less })),
    ...withoutEachKey(policy).map((less) => ({ fleet: { ...fleet, policy: less } })),
    ...(delayMs > 0 ? [{ troubles: troubles.map((each) => ({ ...each, at: each.at - delayMs })) }] : []),
  ]
    .map((change) => ({ ...story, ...change }))
    .filter((each) => each.troubles.length > 0);
};

export const shrink = async (
  story: RandomStory,
  holds: (story: RandomStory) => Promise<boolean>,
): Promise<RandomStory> => {
  let smallest = story;
  for (let index = 0; index < simplerThan(smallest).length; ) {
    const simpler = simplerThan(smallest)[index]!;
    // After a success, the same index holds the next step that has not been tried.
    if (await holds(simpler)) smallest = simpler;
    else index += 1;
  }
  return smallest;
};
