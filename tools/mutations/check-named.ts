/** Plants each named fault in a copy of the checkout, and runs the tests, the grid or the random search that must catch it. */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { GRID, shuffled } from '../../test/simulation/grid/cells.ts';
import type { Summary } from '../../test/simulation/grid/report.ts';
import { GRID_SAMPLE } from '../test/jobs.ts';
import { CHECKOUT } from '../test/projects.ts';
import type { Mutation } from './named.ts';

const copyCheckout = (copy: string): void => {
  const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  const files = execFileSync('git', args, { cwd: CHECKOUT, encoding: 'utf8' }).split('\0');
  for (const file of files.filter((each) => each !== '' && existsSync(join(CHECKOUT, each)))) {
    cpSync(join(CHECKOUT, file), join(copy, file));
  }
  symlinkSync(join(CHECKOUT, 'node_modules'), join(copy, 'node_modules'));
  // The grid asks git for the files on which its stored rows depend.
  execFileSync('git', ['init', '--quiet'], { cwd: copy });
  execFileSync('git', ['-c', 'user.name=-', '-c', 'user.email=-', 'commit', '-q', '--allow-empty', '-m', '-'], {
    cwd: copy,
  });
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

const outputOf = (copy: string, ...args: readonly string[]): string =>
  spawnSync(process.execPath, [...args, '--bail', '--json'], {
    cwd: copy,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'ignore'],
    maxBuffer: Infinity,
  }).stdout;

interface SearchResult {
  readonly seconds: number;
  readonly stories: number;
  readonly classes: readonly { readonly name: string; readonly fails: boolean }[];
}

/** Without a fault, the search passes with this seed. */
const isCaughtBySearch = (copy: string, rule: string): boolean => {
  const output = outputOf(copy, 'tools/search.ts', '--seed', '1', '--minutes', '5');
  const { seconds, stories, classes }: SearchResult = JSON.parse(output);
  const found = classes.filter(({ fails }) => fails).map(({ name }) => name);
  console.log(`  after ${stories} stories and ${Math.round(seconds)} s, it fails on: ${found.join(', ') || 'nothing'}`);
  return found.includes(rule);
};

/** The grid is played in the order of its samples, so the first story that fails shows whether CI would notice. */
const isCaughtByGrid = (copy: string, finding: string): boolean => {
  const { unlisted }: Summary = JSON.parse(outputOf(copy, 'tools/grid.ts'));
  const order = shuffled(GRID.keys());
  for (const { name, story } of unlisted) {
    const place = order.indexOf(story) + 1;
    console.log(`  ${name} in "${story}", cell ${place}: ${place <= GRID_SAMPLE ? 'in' : 'beyond'} CI's sample`);
  }
  return unlisted.some(({ name }) => name === finding);
};

const CATCHERS = {
  tests: (copy: string, path: string): boolean => runTests(copy, path).hasFailedTest,
  grid: isCaughtByGrid,
  search: isCaughtBySearch,
} as const;

export type Catcher = keyof typeof CATCHERS;

const isCaught = (copy: string, { file, from, to, caughtBy }: Mutation, catcher: Catcher): boolean => {
  const source = readFileSync(join(copy, file), 'utf8');
  writeFileSync(join(copy, file), source.replace(from, to));
  const result = CATCHERS[catcher](copy, caughtBy);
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

const mutate = (copy: string, mutations: readonly Mutation[], catcher: Catcher): boolean => {
  if (catcher === 'tests' && !passWithoutFault(copy, mutations)) return false;
  const caught = mutations.filter((mutation) => {
    const result = isCaught(copy, mutation, catcher);
    console.log(`${result ? 'caught' : 'MISSED'} ${mutation.name}: ${mutation.fault}`);
    return result;
  });
  console.log(`${caught.length} of ${mutations.length} caught`);
  return caught.length === mutations.length;
};

export const areAllCaught = (mutations: readonly Mutation[], catcher: Catcher): boolean => {
  const copy = mkdtempSync(join(tmpdir(), 'quorate-mutations-'));
  try {
    copyCheckout(copy);
    return mutate(copy, mutations, catcher);
  } finally {
    rmSync(copy, { recursive: true, force: true });
  }
};
