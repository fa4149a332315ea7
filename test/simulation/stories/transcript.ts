/** Summarizes the messages of a story, and compares their whole text with a golden file. */
import { dirname, join } from 'node:path';
import { expect } from 'vitest';
import type { SeenMessage } from '../../../lab/user-judge/view.ts';
import { T0 } from '../../support/core/observations.ts';
import type { Played } from '../world/drive.ts';

export const kindsOf = ({ messages }: Played): readonly SeenMessage['kind'][] => messages.map(({ kind }) => kind);

/** The seconds at which the messages of this kind were sent. */
export const sentAt = ({ messages }: Played, kind: SeenMessage['kind']): readonly number[] =>
  messages.filter((each) => each.kind === kind).map(({ atMs }) => (atMs - T0) / 1_000);

const percent = (share: number): string => `${Math.round(100 * share)} %`;

/** The messages in full. The lines in brackets give the ground truth, against which a reviewer can check the text. */
const transcriptOf = ({ messages, users }: Played): string =>
  [
    ...messages.map(({ atMs, kind, subject, text }) => {
      const { failed = 0, total = 1 } = users.requests.findLast((each) => each.atMs <= atMs) ?? {};
      const second = Math.round((atMs - T0) / 1_000);
      return `[${second} s: ${kind}, while ${percent(failed / total)} of requests fail]\n${subject}\n\n${text}\n`;
    }),
    `[In the end, ${percent(users.lostShare)} of the sessions are lost]\n`,
  ].join('\n');

/** Compares the messages with `golden/NAME.txt` beside the running test. Vitest's `-u` updates the file. */
export const expectTranscript = async (played: Played, name: string): Promise<void> =>
  await expect(transcriptOf(played)).toMatchFileSnapshot(
    join(dirname(expect.getState().testPath!), 'golden', `${name}.txt`),
  );
