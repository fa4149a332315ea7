/** Builds the fields of messages and statuses for the judge's tests. */
import { type Briefing, NOTHING_STATED } from '../../user-judge/briefing.ts';

export const briefing = (fields: Partial<Briefing> = {}): Briefing => ({ ...NOTHING_STATED, ...fields });

export const sign = (kind: string, instanceIds: string[] = [], more: object = {}) => ({
  kind,
  instanceIds,
  count: instanceIds.length,
  of: 3,
  sinceMs: 0,
  forMs: 12_000,
  ...more,
});

export const problem = (section: string, topic: string, more: object = {}) =>
  ({ problem: { section, topic, level: 'page', title: topic, why: [], ...more } }) as const;

export const FAILING = { users: { state: 'failing' } } as const;
export const STEP = { step: { text: 'look', command: 'explain' } } as const;
export const LOST = { data: { state: 'lost', percent: 33 } } as const;
