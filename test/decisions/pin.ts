import { describe, expect, it } from 'vitest';
import { knownFailureOf } from '../../lab/user-judge/known-failures.ts';
import { describeBreach } from '../../lab/user-judge/view.ts';
import { drive, failuresOf } from '../properties/drive.ts';
import { lineOf } from './line.ts';
import type { Story } from './story.ts';

/** Plays the stories through the real loop, and compares them with pinned/FILE.txt. */
export const pin = (file: string, stories: readonly Story[]): void => {
  describe(`${stories.length} stories`, () => {
    const unknown: string[] = [];

    it('go as pinned; if a change is meant, run `npm run test:decisions -- -u` and say why in the commit', async () => {
      const lines: string[] = [];
      for (const { name, script } of stories) {
        const played = await drive(script);
        lines.push(lineOf(name, played));
        const failures = failuresOf(played).filter((each) => !knownFailureOf(name, each));
        unknown.push(...failures.map((each) => `${name}: ${describeBreach(each)}`));
      }
      await expect(`${lines.join('\n')}\n`).toMatchFileSnapshot(`pinned/${file}.txt`);
    });

    it('fail only as lab/user-judge/known-failures.ts lists', () => {
      expect(unknown).toEqual([]);
    });
  });
};
