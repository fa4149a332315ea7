/** The two tasks of a search: playing a story, and shrinking one. Their results are plain data. */
import { lineOf } from '../stories/line.ts';
import type { Comparison } from '../world/twin.ts';
import { type ClassedFinding, classify } from './classes.ts';
import { drawStory } from './draw.ts';
import { judge } from './findings.ts';
import { shrink } from './shrink.ts';
import { type RandomStory, scriptOf } from './stories.ts';

export interface Outcome {
  readonly story: RandomStory;
  readonly ticks: number;
  /** `null` for a story without a twin. */
  readonly verdict: Comparison['verdict'] | null;
  /** More sessions are gone for good than in the twin. */
  readonly losesMore: boolean;
  readonly findings: readonly ClassedFinding[];
  /** The actions, messages and outage, as in a pinned line. */
  readonly line: string;
}

export const playStory = async (story: RandomStory): Promise<Outcome> => {
  try {
    const judged = await judge(scriptOf(story));
    const { played, comparison } = judged;
    const [ticks, verdict] = [played.reports.length, comparison?.verdict ?? null];
    const losesMore = comparison?.losesMore ?? false;
    return { story, ticks, verdict, losesMore, findings: classify(judged), line: lineOf('played', played) };
  } catch (error) {
    const detail = (error instanceof Error && error.stack) || String(error);
    const findings = [{ name: 'exception', standing: 'new', detail } as const];
    return { story, ticks: 0, verdict: null, losesMore: false, findings, line: '' };
  }
};

export type Task =
  | { readonly seed: number; readonly number: number }
  | { readonly example: Outcome; readonly className: string };

export const perform = async (task: Task): Promise<Outcome> => {
  if ('seed' in task) return await playStory(drawStory(task.seed, task.number));
  const { example, className } = task;
  const isKnown = ({ name, standing }: ClassedFinding): boolean =>
    standing !== 'new' || example.findings.some((each) => each.name === name);
  // A shrunk story shows the class, and no failure that the search did not find.
  const holds = async (story: RandomStory): Promise<boolean> => {
    const { findings } = await playStory(story);
    return findings.some(({ name }) => name === className) && findings.every(isKnown);
  };
  return await playStory(await shrink(example.story, holds));
};
