/** The findings that need not be zero, and the share that each kind may reach. Never fix one story to get below a budget. */
import type { Outcome } from './play.ts';

export interface Budget {
  readonly title: string;
  readonly share: number;
  /** What `counts` counts, in the plural. */
  readonly unit: string;
  /** A shorter search gets the allowance of this many, because it would exceed its own by chance. */
  readonly atLeast: number;
  /** What the story adds to the number of which `share` is allowed. */
  readonly counts: (outcome: Outcome) => number;
  /** What a story with such a finding uses of the budget; default 1. */
  readonly uses?: (outcome: Outcome) => number;
}

/** Whether the servers' capacity matters in the story. */
export const hasLoad = ({ troubles }: Pick<Outcome['story'], 'troubles'>): boolean =>
  troubles.some(({ what }) => ['load', 'busy', 'warmUp', 'deployment'].includes(what));

export const BUDGETS = {
  statements: {
    title: 'Inexact statements, late notices, and needless or repeated pages',
    share: 0.02,
    unit: 'stories with faults',
    atLeast: 500,
    counts: ({ story }) => Number(story.kind !== 'faultless'),
  },
  lossPages: {
    title: 'Pages for lost sessions although none was lost',
    share: 0.1,
    unit: 'such pages',
    atLeast: 50,
    counts: ({ lossPages }) => lossPages,
    uses: ({ lossPages }) => lossPages,
  },
  worse: {
    title: 'Worse than without Quorate',
    share: 0.02,
    unit: 'ordinary stories without load',
    atLeast: 500,
    counts: ({ story }) => Number(story.kind === 'ordinary' && !hasLoad(story)),
  },
  // Quorate moves capacity without knowing the load. Version 0.7.0 was worse in 13 of 201 such stories.
  worseUnderLoad: {
    title: 'Worse than without Quorate',
    share: 0.08,
    unit: 'ordinary stories with load',
    atLeast: 150,
    counts: ({ story }) => Number(story.kind === 'ordinary' && hasLoad(story)),
  },
  overload: {
    title: 'An overload is worse than without Quorate (ADR 32)',
    share: 0.005,
    unit: 'stories without faults',
    atLeast: 500,
    counts: ({ story }) => Number(story.kind === 'faultless'),
  },
} as const satisfies Record<string, Budget>;

export type BudgetName = keyof typeof BUDGETS;
