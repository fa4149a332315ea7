/** The two tasks of a search: playing a story, and shrinking one. Their results are plain data. */
import { lineOf } from '../stories/line.ts';
import { type Comparison, compareWithElbTwin, type World } from '../world/twin.ts';
import { breaksGuarantee, type ClassedFinding, classify, exceptionOf } from './classes.ts';
import { drawCurable, drawStory, drawWithoutFaults, drawWithSetUp, type SetUp } from './draw.ts';
import { type Judged, judge, lossPagesOf } from './findings.ts';
import { type Losses, lossesForMeanOf } from './mean-loss.ts';
import { shrink } from './shrink.ts';
import { type RandomStory, scriptOf } from './stories.ts';

export const WORLDS = ['quorate', 'twin', 'elbTwin'] as const;

export interface Cost {
  /** The entries that are destroyed. */
  readonly lostShare: number;
  readonly loggedOutShare: number;
  readonly undoneLogouts: number;
  readonly lostWrites: number;
  readonly failedSeconds: number;
}

interface Twins {
  readonly elbVerdict: Comparison['verdict'];
  readonly costs: Readonly<Record<(typeof WORLDS)[number], Cost>>;
}

const costOf = ({ users }: World): Cost => ({
  lostShare: users.destroyedShare,
  loggedOutShare: users.loggedOutShare,
  ...users.mergeShares,
  failedSeconds: users.failedMs / 1_000,
});

const twinsOf = ({ script, played }: Judged, comparison: Comparison): Twins => {
  const elb = script.hasElbChecks ? comparison : compareWithElbTwin(script, played);
  const costs = { quorate: costOf(played), twin: costOf(comparison.twin), elbTwin: costOf(elb.twin) };
  return { elbVerdict: elb.verdict, costs };
};

export interface Outcome {
  readonly story: RandomStory;
  readonly ticks: number;
  readonly simulatedMs: number;
  /** `null` for a story without a twin. */
  readonly verdict: Comparison['verdict'] | null;
  /** See `Comparison`. */
  readonly losesMore: boolean;
  /** The pages that say that sessions were lost. */
  readonly lossPages: number;
  /** Whether a message has stated a measured loss. Absent: the story has logged no user out by a loss. */
  readonly isLossMeasured?: boolean;
  /** Absent for a story without a twin. */
  readonly twins?: Twins;
  /** Set if the story's loss counts only towards a mean. */
  readonly losses?: Losses;
  readonly findings: readonly ClassedFinding[];
  /** The actions, messages and outage, as in a pinned line. */
  readonly line: string;
}

const statesMeasuredLoss = ({ briefing: { data } }: Judged['played']['messages'][number]): boolean =>
  data?.state !== 'kept' && (data?.isMeasured ?? data?.ifOneBackup) === true;

export const playStory = async (story: RandomStory): Promise<Outcome> => {
  try {
    const judged = await judge(scriptOf(story));
    const { played, comparison } = judged;
    const [ticks, verdict] = [played.reports.length, comparison?.verdict ?? null];
    const losesMore = comparison?.losesMore ?? false;
    const simulatedMs = played.truth.nowMs - judged.script.startAtMs;
    const twins = comparison && !judged.script.isWithoutFaults && { twins: twinsOf(judged, comparison) };
    const losses = judged.script.isWithoutFaults ? undefined : lossesForMeanOf(judged);
    return {
      story,
      ticks,
      simulatedMs,
      verdict,
      losesMore,
      lossPages: lossPagesOf(played).length,
      ...(played.users.lostShares.length > 0 && { isLossMeasured: played.messages.some(statesMeasuredLoss) }),
      ...twins,
      ...(losses && { losses }),
      findings: classify(judged),
      line: lineOf('played', played),
    };
  } catch (error) {
    const findings = [exceptionOf(error)];
    return { story, ticks: 0, simulatedMs: 0, verdict: null, losesMore: false, lossPages: 0, findings, line: '' };
  }
};

export type Task =
  | {
      readonly seed: number;
      readonly number: number;
      readonly setUp?: SetUp | undefined;
      readonly withoutFaults?: true | undefined;
      readonly curable?: true | undefined;
    }
  | { readonly example: Outcome; readonly className: string };

export const perform = async (task: Task): Promise<Outcome> => {
  if ('seed' in task) {
    const { seed, number, setUp, withoutFaults, curable } = task;
    if (curable) return await playStory(drawCurable(seed, number, setUp));
    if (withoutFaults) return await playStory(drawWithoutFaults(seed, number, setUp));
    return await playStory(setUp === undefined ? drawStory(seed, number) : drawWithSetUp(seed, number, setUp));
  }
  const { example, className } = task;
  const isKnown = (finding: ClassedFinding): boolean =>
    !breaksGuarantee(finding) || example.findings.some(({ name }) => name === finding.name);
  // A shrunk story shows the class, and no failure that the search did not find.
  const holds = async (story: RandomStory): Promise<boolean> => {
    const { findings } = await playStory(story);
    return findings.some(({ name }) => name === className) && findings.every(isKnown);
  };
  return await playStory(await shrink(example.story, holds));
};
