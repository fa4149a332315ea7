import { existsSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { MUTATIONS, type Mutation } from '../../../tools/mutations/named.ts';
import { GRID_MUTATIONS } from '../../../tools/mutations/named-for-grid.ts';
import { SEARCH_MUTATIONS } from '../../../tools/mutations/named-for-search.ts';

const matchesOnce = ({ file, from }: Mutation) => readFileSync(file, 'utf8').split(from).length === 2;

it('every mutation matches one place in the source, and names tests that exist', () => {
  const stale = [
    ...MUTATIONS.filter((each) => !matchesOnce(each) || !existsSync(each.caughtBy)),
    ...[...GRID_MUTATIONS, ...SEARCH_MUTATIONS].filter((each) => !matchesOnce(each)),
  ];

  expect(stale.map(({ name }) => name)).toEqual([]);
});
