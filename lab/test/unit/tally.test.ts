import { expect, it } from 'vitest';
import { remediated } from '../../../test/repository/tools/results.ts';
import { tallyOf } from '../../report/tally.ts';

it('several runs end with one line each, including runs without a result', () => {
  const lines = tallyOf([
    { scenario: 'hung-member', result: remediated(13_500), problems: [] },
    { scenario: 'ghost', result: null, problems: ['its logs are there'] },
  ]);
  expect(lines[0]).toMatch(/^ok {6}hung-member {2}mitigated {2}13\.5 s, \d+ failed requests/);
  expect(lines[1]).toMatch(/^FAILED {2}ghost {8}no result\n +its logs are there$/);
  expect(lines.at(-1)).toBe('1 of 2 passed');
});
