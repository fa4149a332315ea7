/** Compares the mean loss of the stories in which a single twin proves nothing (`endsMembersByItself`). */
import { missedShareOf } from '../world/twin.ts';
import { endsMembersByItself } from './classes.ts';
import type { Judged } from './findings.ts';

/** The share of the sessions that the serving cluster has lacked, in the two worlds. */
export interface Losses {
  readonly quorate: number;
  readonly twin: number;
}

/** Among fewer stories, one lucky twin can decide the mean. */
const STORIES_MIN = 100;

/** `undefined`: the story is judged by its own twin, or has none. */
export const lossesForMeanOf = ({ script, played, comparison }: Judged): Losses | undefined =>
  comparison !== null && comparison.verdict !== 'incomparable' && endsMembersByItself(script)
    ? { quorate: missedShareOf(played), twin: missedShareOf(comparison.twin) }
    : undefined;

export interface MeanLoss extends Losses {
  readonly stories: number;
  readonly isWorse: boolean;
}

export const meanLossOf = (all: readonly Losses[]): MeanLoss => {
  const meanOf = (world: keyof Losses): number =>
    all.reduce((sum, each) => sum + each[world], 0) / Math.max(1, all.length);
  const [quorate, twin] = [meanOf('quorate'), meanOf('twin')];
  return { stories: all.length, quorate, twin, isWorse: all.length >= STORIES_MIN && quorate > twin };
};

export const describeMeanLoss = ({ stories, quorate, twin }: MeanLoss): string =>
  `With ELB health checks or a deployment, ${stories} stories lose ${(100 * quorate).toFixed(1)} % of the sessions on average, and ${(100 * twin).toFixed(1)} % without Quorate.`;
