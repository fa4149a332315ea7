import { describe, expect, it } from 'vitest';
import { knownFailureOf } from '../../../lab/user-judge/known-failures.ts';
import { describeBreach } from '../../../lab/user-judge/view.ts';
import { drive, failuresOf } from '../world/drive.ts';
import { lineOf } from './line.ts';
import { isPlayed, pinnedLineOf } from './sample.ts';
import type { Story } from './story.ts';

/** Plays the stories through the real loop, and compares them with pinned/FILE.txt. */
export const pin = (file: string, stories: readonly Story[]): void => {
  const played = stories.filter(({ name }) => isPlayed(file, name));

  describe(`${played.length} of ${stories.length} stories`, () => {
    const unknown: string[] = [];

    it('go as pinned; if a change is meant, run `npm run test:decisions -- -u` and say why in the commit', async () => {
      const lines = new Map(stories.map(({ name }) => [name, pinnedLineOf(file, name)]));
      for (const { name, script } of played) {
        const result = await drive(script);
        lines.set(name, lineOf(name, result));
        const failures = failuresOf(result).filter((each) => !knownFailureOf(name, each));
        unknown.push(...failures.map((each) => `${name}: ${describeBreach(each)}`));
      }
      await expect(`${[...lines.values()].join('\n')}\n`).toMatchFileSnapshot(`pinned/${file}.txt`);
    });

    it('fail only as lab/user-judge/known-failures.ts lists', () => {
      expect(unknown).toEqual([]);
    });
  });
};
