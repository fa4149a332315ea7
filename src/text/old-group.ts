/** Says what an old group that a failover keeps may hold, and what keeping it costs. */
import { describeUncopied } from '../core/failover/holdings.ts';
import type { State } from '../core/model/state.ts';
import { describeRetained, isAutomatic, isEnding, type Retained } from '../core/model/stored/failover.ts';

const describeCost = (instances: number | undefined): string =>
  `you pay for its ${instances === 1 ? 'instance' : `${instances ?? 'running'} instances`}, and the fleet has no standby group, until quorate retire ends it`;

/** Why the group is kept, and at what cost. */
export const retainedSentences = (retained: Retained): readonly string[] => [
  describeRetained(retained),
  describeCost(retained.instances),
];

/** The same for a group that is kept or is about to be; empty if there is none. */
export const oldGroupSentences = ({ retained, failover, sides }: State): readonly string[] => {
  if (retained !== undefined) return retained.retiring === undefined ? retainedSentences(retained) : [];
  const { uncopied = [] } = failover?.oldMembers ?? {};
  if (failover === null || !isAutomatic(failover) || isEnding(failover) || uncopied.length === 0) return [];
  return [
    `the ${failover.from} group will be kept while it may hold ${describeUncopied(uncopied)}`,
    describeCost(Object.keys(sides[failover.from].nodes).length),
  ];
};
