/** Plays an ordinary story beside its twin, and fails the running test if a guarantee is broken. */

import { expect } from 'vitest';
import type { SeenMessage } from '../../../../lab/user-judge/view.ts';
import { breaksGuarantee, classify } from '../../search/classes.ts';
import { judge } from '../../search/findings.ts';
import { ordinaryStory, type Settings } from '../../search/stories.ts';
import type { Played } from '../../world/drive.ts';
import type { Trouble } from '../../world/faults.ts';
import type { Story } from '../story.ts';

export const playOrdinary = async (fleet: Settings, troubles: readonly Trouble[]): Promise<Played> =>
  await playJudged(ordinaryStory('', fleet, troubles));

export const playJudged = async ({ script }: Story): Promise<Played> => {
  const judged = await judge(script);
  expect(classify(judged).filter(breaksGuarantee)).toEqual([]);
  return judged.played;
};

export const subjectsOf = ({ messages }: Played, kind: SeenMessage['kind']): readonly string[] =>
  messages.filter((each) => each.kind === kind).map(({ subject }) => subject);
