import { existsSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { MUTATIONS } from '../../../tools/test/mutations.ts';

it('every mutation matches one place in the source, and names tests that exist', () => {
  const stale = MUTATIONS.filter(
    ({ file, from, caughtBy }) => readFileSync(file, 'utf8').split(from).length !== 2 || !existsSync(caughtBy),
  );

  expect(stale.map(({ name }) => name)).toEqual([]);
});
