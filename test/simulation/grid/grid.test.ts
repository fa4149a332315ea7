/** The grid's cells, its patterns, its list of accepted findings, and its command. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ACCEPTED_FILE, mismatchesOf, parseAccepted, pruned } from './accepted.ts';
import { GRID, shuffled } from './cells.ts';
import { namesMatching, patternsOf } from './patterns.ts';
import type { Row } from './play.ts';
import { summaryLines, summaryOf } from './report.ts';

const NAMES = [...GRID.keys()];

it('the grid has every ordered pair of twelve faults, apart from a fault of the fleet with itself', () => {
  expect(namesMatching('init/5 * * 40')).toHaveLength(12 * 12 - 2);
  expect(shuffled(NAMES.toReversed()).slice(0, 50)).toEqual(shuffled(NAMES).slice(0, 50));
});

it('the patterns of any stories match exactly those', () => {
  const near = namesMatching('*/3 hang@2,port * *');
  fc.assert(
    fc.property(fc.subarray([...near]), (names) => {
      expect(patternsOf(names).flatMap(namesMatching).toSorted()).toEqual(names.toSorted());
    }),
    { numRuns: 10 },
  );
  expect(patternsOf(namesMatching('init,elb/3 stuck@2 hang@1,crash@1 *'))).toEqual([
    'init,elb/3 stuck@2 hang@1,crash@1 *',
  ]);
});

describe('the list of accepted findings', () => {
  const [one, other] = ['init/3 stuck@2 stuck@1 2', 'init/3 stuck@2 stuck@1 40'];
  const text =
    '# A comment.\n\nstalls:\n  finding: unended\n  reason: Why.\n  stories: |\n    init/3 stuck@2 stuck@1 2,40\n';
  const accepted = parseAccepted(text);
  const row = (name: string, ...found: readonly (readonly [string, string])[]) =>
    ({ name, findings: found.map(([each, standing]) => ({ name: each, standing, detail: 'seen' })) }) as Row;
  const UNENDED = ['unended', 'breach'] as const;

  it.each([
    ['its stories with their finding', true, row(one, UNENDED)],
    ['a finding that is only counted', true, row(one, UNENDED, ['false-alarm', 'tolerated'])],
    ['another story with that finding', false, row('elb/3 stuck@2 stuck@1 2', UNENDED)],
    ['another finding in its story', false, row(one, UNENDED, ['no-page', 'breach'])],
    ['its story without the finding', false, row(one)],
  ])('passes %s: %s', (_, isGreen, played) => {
    expect(summaryOf([played], accepted).isGreen).toBe(isGreen);
  });

  it('is named in a failure, with the stories and the way to play one', () => {
    expect(summaryLines(summaryOf([row(one), row(other, UNENDED, ['no-page', 'breach'])], accepted))).toEqual(
      expect.arrayContaining([
        `  To play that one: npm run test:grid -- --only '${other}'`,
        'No longer found: stalls, in these stories:',
        `    ${one}`,
      ]),
    );
  });

  it('loses the stories that are fixed, and then their class', () => {
    const prunedBy = (...rows: readonly Row[]) => pruned(text, mismatchesOf(rows, accepted).outdated);
    expect(prunedBy(row(one), row(other, UNENDED))).toBe(text.replace('2,40', '40'));
    expect(parseAccepted(prunedBy(row(one), row(other)))).toEqual([]);
    expect(prunedBy(row(one, ['exception', 'harm']))).toBe(text);
  });

  it('needs a reason for each class', () => {
    expect(() => parseAccepted(text.replace('  reason: Why.\n', ''))).toThrow(/reason/);
  });

  it('has at most eight classes beside long outages and destroyed entries', () => {
    const others = parseAccepted(readFileSync(ACCEPTED_FILE, 'utf8')).filter(
      ({ finding }) => finding !== 'long-outage' && finding !== 'destroys-more',
    );
    expect(others.length).toBeLessThanOrEqual(8);
  });
});

it('a higher mean loss fails the grid, unless a few stories decide it', () => {
  const cost = { failedS: 0, outageS: 0, destroyedShare: 0 };
  const story = { quorate: cost, twin: cost, line: '', losses: { quorate: 0.02, twin: 0.01 } };
  const isGreenWith = (count: number) =>
    summaryOf(
      NAMES.slice(0, count).map((name) => ({ name, findings: [], story })),
      [],
    ).isGreen;
  expect([isGreenWith(99), isGreenWith(100)]).toEqual([true, false]);
});

describe('the command', () => {
  const grid = (...args: string[]) => spawnSync(process.execPath, ['tools/grid.ts', ...args], { encoding: 'utf8' });

  it('shows one story, and does not play it again for its JSON', () => {
    const name = 'recommended/3 crash@2 crash@2 2';
    expect(grid('--only', name).stdout).toMatch(/actions: .*deregister i-2/);
    const { status, stdout, stderr } = grid('--only', name, '--json');
    expect([status, stderr, JSON.parse(stdout)]).toMatchObject([0, '', { isGreen: true, rows: [{ name }] }]);
  });

  it.each([
    ['init/3 hung@2 port 2', '"hung@2" is no first fault. Give *, or some of: pause90@2,'],
    ['init/5 hang@2 hang@1 2', 'The grid has no story'],
    ['hang', 'is not SET-UP/MEMBERS FIRST SECOND OFFSET'],
  ])('refuses --only %j', (pattern, message) => {
    expect(grid('--only', pattern)).toMatchObject({ status: 2, stderr: expect.stringContaining(message) });
  });
});
