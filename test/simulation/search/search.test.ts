/** Shrinking, printing, the verdict of a search, and its command. */
import { spawnSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { FAULTS, poolFills } from '../stories/faults.ts';
import { at } from '../world/faults.ts';
import type { Standing } from './classes.ts';
import { drawStory } from './draw.ts';
import { type Outcome, playStory } from './play.ts';
import { printStory } from './print.ts';
import { summaryLines } from './report.ts';
import { shrink } from './shrink.ts';
import { ordinaryStory, type RandomStory, scriptOf, wideStory } from './stories.ts';
import { Tally } from './tally.ts';

it('shrinking keeps only the faults, settings and members that the property needs', async () => {
  const story: RandomStory = {
    kind: 'wide',
    fleet: { nodes: 9, hasElbChecks: true, isRestOff: true, policy: { prefer: 'data', restart: true } },
    troubles: [FAULTS.gc(1, 50), FAULTS.hang(2, 100), FAULTS.stall(3, 150)],
  };
  const holds = async ({ fleet, troubles }: RandomStory) =>
    await Promise.resolve(
      (fleet.nodes ?? 3) >= 4 && fleet.policy?.restart === true && troubles.some(({ what }) => what === 'strain'),
    );

  expect(await shrink(story, holds)).toEqual({
    kind: 'wide',
    fleet: { nodes: 4, policy: { restart: true } },
    troubles: [FAULTS.stall(3, 20)],
  });
});

it('a printed story can be pasted, and is the same story', () => {
  for (const story of Array.from({ length: 200 }, (_, number) => drawStory(1, number))) {
    const source = `return [${printStory("it's", story)}][0]`;
    // oxlint-disable-next-line typescript/no-implied-eval -- The test runs the text as a developer's file would.
    const pasted = new Function('ordinaryStory', 'wideStory', 'at', source)(ordinaryStory, wideStory, at);
    expect(pasted).toEqual({ name: "it's", script: scriptOf(story) });
  }
});

describe('a search', () => {
  const passed: Outcome = {
    story: drawStory(1, 0),
    simulatedMs: 0,
    ticks: 1,
    verdict: 'equal',
    losesMore: false,
    lossPages: 1,
    findings: [],
    line: '',
  };
  const failuresWith = (standing: Standing, found: number, of: number, knownOf1000?: number) => {
    const known = { seed: 1, stories: 1_000, classes: { ...(knownOf1000 && { some: knownOf1000 }) } };
    const tally = new Tally(knownOf1000 === undefined ? undefined : known);
    for (let number = 0; number < of; number += 1)
      tally.add({ ...passed, findings: number < found ? [{ name: 'some', standing, detail: '' }] : [] }, number);
    return tally.failures;
  };

  it('reports how many stories lose more sessions than their twin', () => {
    const tally = new Tally();
    tally.add({ ...passed, verdict: 'worse' }, 0);
    tally.add({ ...passed, verdict: 'worse', losesMore: true }, 2);
    expect(summaryLines(tally, 1)).toContain('Stories that lose more sessions than their twin: 1 (50.0 %).');
  });

  it('reports a story that is worse than with ELB health checks, and does not fail on it', async () => {
    const tally = new Tally();
    const troubles = [poolFills(1), poolFills(2, 200), poolFills(3, 400)];
    const outcome = await playStory({ kind: 'ordinary', fleet: { policy: { mode: 'shadow' } }, troubles });
    tally.add(outcome, 0);

    expect(summaryLines(tally, 1)).toContainEqual(expect.stringMatching(/^poolFills +1 +100.0 %/));
    expect(tally.costs.elbTwin.failedSeconds).toBeLessThan(tally.costs.twin.failedSeconds);
    expect([outcome.verdict, tally.failures]).toEqual(['equal', []]);
  });

  it('fails on one harm, however often that is known to happen', () => {
    expect(failuresWith('harm', 1, 1_000, 50)).toEqual(['some: one such story fails the search']);
  });

  // The limits are the least counts whose binomial tail is below 0.0001.
  it.each([
    ['breach', 0, 1_000, 14],
    ['breach', 0, 100, 4],
    ['tolerated', 20, 1_000, 53],
    ['trade-off', 500, 3_000, 1_807],
  ] as const)('fails on a %s of %i in 1,000 once %i stories have %i', (standing, known, of, limit) => {
    expect(failuresWith(standing, limit - 1, of, known)).toEqual([]);
    expect(failuresWith(standing, limit, of, known)).toEqual(['some: its rate has clearly risen']);
  });

  it('without known rates only reports them', () => {
    expect(failuresWith('breach', 500, 1_000)).toEqual([]);
  });
});

describe('the command', () => {
  const search = (...args: string[]) => spawnSync(process.execPath, ['tools/search.ts', ...args], { encoding: 'utf8' });

  it('prints its result as JSON', () => {
    const { status, stdout } = search('--seed', '1', '--stories', '2', '--bail', '--json');
    expect([status, JSON.parse(stdout)]).toMatchObject([0, { seed: 1, stories: 2, losingMore: 0, failures: [] }]);
  });

  it.each([
    [['--minutes', 'ten'], 'Give a number above 0'],
    [['--set-up', 'tuned'], 'Allowed choices are recommended, defaults'],
    [['--seed', '-1'], 'Give a whole number from 0'],
    [['--minutes', '1', '--stories', '5'], 'cannot be used with'],
  ])('refuses %j', (args, message) => {
    const { status, stderr } = search(...args);
    expect(status).toBe(2);
    expect(stderr).toContain(message);
  });
});
