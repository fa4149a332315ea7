/** Plants each named fault in a copy of the checkout, and runs the tests or the random search that must catch it. */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CHECKOUT } from '../test/projects.ts';
import type { Mutation } from './named.ts';

const copyCheckout = (copy: string): void => {
  const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  const files = execFileSync('git', args, { cwd: CHECKOUT, encoding: 'utf8' }).split('\0');
  for (const file of files.filter((each) => each !== '' && existsSync(join(CHECKOUT, each)))) {
    cpSync(join(CHECKOUT, file), join(copy, file));
  }
  symlinkSync(join(CHECKOUT, 'node_modules'), join(copy, 'node_modules'));
};

/** Runs tests up to the first failure. A file that does not load fails the run, but catches nothing. */
const runTests = (copy: string, path: string): { hasPassed: boolean; hasFailedTest: boolean } => {
  const report = join(copy, 'report.json');
  rmSync(report, { force: true });
  const args = ['run', '--bail=1', '--reporter=json', `--outputFile=${report}`, path];
  const { status } = spawnSync(join(copy, 'node_modules/.bin/vitest'), args, { cwd: copy, stdio: 'ignore' });
  const hasFailedTest = existsSync(report) && JSON.parse(readFileSync(report, 'utf8')).numFailedTests > 0;
  return { hasPassed: status === 0, hasFailedTest };
};

/** The search passes CI with this seed, so a new class is the work of the fault. */
const SEARCH = ['tools/search.ts', '--seed', '1', '--minutes', '5', '--bail', '--json'];

const isCaughtBySearch = (copy: string, rule: string): boolean => {
  const { stdout } = spawnSync(process.execPath, SEARCH, {
    cwd: copy,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  const { seconds, stories, classes }: SearchResult = JSON.parse(stdout);
  const found = classes.filter(({ standing }) => standing === 'new').map(({ name }) => name);
  console.log(
    `  after ${stories} stories and ${Math.round(seconds)} s, the new classes are: ${found.join(', ') || 'none'}`,
  );
  return found.includes(rule);
};

interface SearchResult {
  readonly seconds: number;
  readonly stories: number;
  readonly classes: readonly { readonly name: string; readonly standing: string }[];
}

const isCaught = (copy: string, { file, from, to, caughtBy }: Mutation, isSearch: boolean): boolean => {
  const source = readFileSync(join(copy, file), 'utf8');
  writeFileSync(join(copy, file), source.replace(from, to));
  const result = isSearch ? isCaughtBySearch(copy, caughtBy) : runTests(copy, caughtBy).hasFailedTest;
  writeFileSync(join(copy, file), source);
  return result;
};

const passWithoutFault = (copy: string, mutations: readonly Mutation[]): boolean => {
  const paths = [...new Set(mutations.map(({ caughtBy }) => caughtBy))];
  console.log('Running the tests without a fault ...');
  const failing = paths.find((path) => !runTests(copy, path).hasPassed);
  if (failing !== undefined) console.error(`The tests fail without a fault. Fix them first: npx vitest run ${failing}`);
  return failing === undefined;
};

const mutate = (copy: string, mutations: readonly Mutation[], isSearch: boolean): boolean => {
  if (!isSearch && !passWithoutFault(copy, mutations)) return false;
  const caught = mutations.filter((mutation) => {
    const result = isCaught(copy, mutation, isSearch);
    console.log(`${result ? 'caught' : 'MISSED'} ${mutation.name}: ${mutation.fault}`);
    return result;
  });
  console.log(`${caught.length} of ${mutations.length} caught`);
  return caught.length === mutations.length;
};

export const areAllCaught = (mutations: readonly Mutation[], isSearch: boolean): boolean => {
  const copy = mkdtempSync(join(tmpdir(), 'quorate-mutations-'));
  try {
    copyCheckout(copy);
    return mutate(copy, mutations, isSearch);
  } finally {
    rmSync(copy, { recursive: true, force: true });
  }
};
