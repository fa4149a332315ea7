/**
 * The Lambda memory that a fleet's size needs. Lambda allocates CPU in proportion to memory, and CPU runs short first: a
 * tick that is 2 s late takes no action, and a probe that waits for CPU makes its member look unresponsive.
 */
import { DEFAULT_MEMORY } from '../config/deploy-field.ts';
import { MEMBERS_MAX } from '../core/model/size-limits.ts';

/** In MB, by the name of the field under `deploy` in the fleets file. */
export interface Memory {
  readonly watcherMemory: number;
  readonly proberMemory: number;
}

const MEMORY_FIELDS = ['watcherMemory', 'proberMemory'] as const;

/** Steps, so that a fleet can grow somewhat without a new deployment. */
const STEPS: readonly (readonly [membersUpTo: number, memory: Memory])[] = [
  [20, DEFAULT_MEMORY],
  [50, { watcherMemory: 256, proberMemory: 1_024 }],
  [100, { watcherMemory: 384, proberMemory: 1_024 }],
  [MEMBERS_MAX, { watcherMemory: 640, proberMemory: 1_280 }],
];

/** The functions use one thread, so more memory than this, at which Lambda allocates a whole core, makes them no faster. */
const BEYOND_LIMIT: Memory = { watcherMemory: 1_769, proberMemory: 1_769 };

export const memoryFor = (members: number): Memory => STEPS.find(([upTo]) => members <= upTo)?.[1] ?? BEYOND_LIMIT;

/** The fields that are too low for this many members, each with the value that it needs. */
export const memoryToRaise = (members: number, given: Memory): readonly (readonly [keyof Memory, number])[] => {
  const needed = memoryFor(members);
  return MEMORY_FIELDS.filter((field) => given[field] < needed[field]).map((field) => [field, needed[field]]);
};

/** For example `deploy.watcherMemory: 512 and deploy.proberMemory: 768`. */
export const describeMemory = (fields: readonly (readonly [keyof Memory, number])[]): string =>
  fields.map(([field, mb]) => `deploy.${field}: ${mb}`).join(' and ');
