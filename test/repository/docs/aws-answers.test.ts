/**
 * Checks that the table of AWS responses has a row for each call that the code makes, and names only tests that exist.
 */
import { existsSync, globSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

const rows = readFileSync('src/aws/README.md', 'utf8')
  .split('\n')
  .filter((line) => line.startsWith('| '))
  .map((line) => line.split('|').map((cell) => cell.trim()))
  .slice(2);

/** Experimental routing types, which the table omits. */
const EXPERIMENTAL = /(classic-routing|record-routing|route-53)\.ts$/;

const called = globSync('src/**/*.ts')
  .filter((file) => !EXPERIMENTAL.test(file))
  .flatMap((file) => {
    const text = readFileSync(file, 'utf8');
    const imported = [...text.matchAll(/import \{([^}]+)\} from '@aws-sdk\/client-/g)];
    return imported.flatMap(([, names = '']) => [...names.matchAll(/\b(?:paginate(\w+)|(\w+)Command)\b/g)]);
  })
  .map(([, listing, command]) => listing ?? command ?? '');

it('has a row for each call', () => {
  const documented = new Set(rows.flatMap(([, call = '']) => call.match(/\b[A-Z]\w+/g) ?? []));
  expect(new Set(called).size).toBeGreaterThan(40);
  expect([...new Set(called)].filter((call) => !documented.has(call))).toEqual([]);
});

it('names an existing test in each row', () => {
  const tests = rows.map(([, call, , , , test = '']) => [call, test.split(', ')] as const);
  const missing = tests.flatMap(([, names]) =>
    names.filter(
      (name) => !name.startsWith('lab ') && !existsSync(`${name}.test.ts`) && !(name.endsWith('/') && existsSync(name)),
    ),
  );
  expect(missing).toEqual([]);
});

it.each([
  ['a rotated secret reaches its webhook', 'notifications', /aws events update-connection /],
  ['a row comes back from another table', 'runbook', /DynamoDB restores to a new table/],
  ['the courier gets to its table', 'failover', /port 443 of the prefix list `com\.amazonaws\.REGION\.dynamodb`/],
  ['the courier gets to its vault', 'failover', /`com\.amazonaws\.REGION\.s3`/],
])('the documentation explains how %s', (_, page, pattern) => {
  expect(readFileSync(`docs/${page}.md`, 'utf8')).toMatch(pattern);
});
