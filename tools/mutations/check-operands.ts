/**
 * Decides for each operand whether some test fails without it. Running all tests for each would take hours, so:
 *
 * 1. All tests run once, and note the operands that decide a result. Dropping any other cannot fail them.
 * 2. Each operand is dropped alone, for the quickest tests that depend on it. That catches most.
 * 3. The rest are dropped together, for all their other tests. A test that fails is repeated with each alone. Two faults
 *    can hide each other here, so the share that is reported may be too low.
 * 4. The tests that have caught a fault run once more without one, in case they fail when the tests before them do not run.
 */
import { availableParallelism } from 'node:os';
import Progress from '../../test/support/vitest/progress-reporter.ts';
import type { Operand } from './operands.ts';
import { type RunnerOptions, type TestResult, TestRunner, wholeFile } from './test-runs.ts';

/** The test time for each operand in step 2. A new worker takes about as long to load the source. */
const QUICK_TESTS_MS = 2_000;
const QUICK_FILES_MAX = 8;

export interface Verdict {
  readonly operand: Operand;
  /** The number of tests in which the operand decides a result. */
  readonly dependentTests: number;
  /** A test that fails without the operand. `null`: none does. */
  readonly caughtBy: string | null;
}

interface Fault {
  readonly operand: Operand;
  /** The tests in which the operand decides a result, quickest first. */
  readonly dependent: readonly TestResult[];
  /** Those that have not yet run without the operand. */
  readonly untried: Set<TestResult>;
  caughtBy: TestResult | null;
}

type Say = (line: string) => void;

const withRunner = async <T>(options: RunnerOptions, use: (runner: TestRunner) => Promise<T>): Promise<T> => {
  const runner = await TestRunner.create(options);
  try {
    return await use(runner);
  } finally {
    await runner.close();
  }
};

/** Runs the tests without the faults' operands, and counts those that pass as tried. @returns the tests that failed */
const runWithout = async (
  runner: TestRunner,
  faults: readonly Fault[],
  tests: readonly TestResult[],
): Promise<readonly TestResult[]> => {
  const results = await runner.run(tests, { action: 'drop', operands: faults.map(({ operand }) => operand) });
  const states = new Map(results.map(({ id, state }) => [id, state]));
  const passed = tests.filter(({ id }) => states.get(id) === 'passed');
  for (const { untried } of faults) for (const test of passed) untried.delete(test);
  return tests.filter(({ id }) => states.get(id) === 'failed');
};

const tryAlone = async (runner: TestRunner, fault: Fault, tests: readonly TestResult[], say: Say): Promise<void> => {
  [fault.caughtBy = null] = await runWithout(runner, [fault], tests);
  if (fault.caughtBy !== null) say(`  caught ${fault.operand.id}`);
};

const quickestOf = ({ dependent }: Fault): readonly TestResult[] => {
  const files = new Set<string>();
  let totalMs = 0;
  return dependent.filter(({ file, durationMs }, index) => {
    totalMs += durationMs;
    return index === 0 || (files.add(file).size <= QUICK_FILES_MAX && totalMs <= QUICK_TESTS_MS);
  });
};

const isOpen = ({ caughtBy, untried }: Fault): boolean => caughtBy === null && untried.size > 0;

const tryQuickest = async (faults: readonly Fault[], say: Say): Promise<void> => {
  const waiting = faults.filter(isOpen);
  const lane = async (runner: TestRunner): Promise<void> => {
    for (let fault = waiting.shift(); fault !== undefined; fault = waiting.shift())
      await tryAlone(runner, fault, quickestOf(fault), say);
  };
  const lanes = Math.min(availableParallelism(), waiting.length);
  await Promise.all(Array.from({ length: lanes }, async () => await withRunner({ maxWorkers: 1, bail: true }, lane)));
};

const tryTogether = async (runner: TestRunner, faults: readonly Fault[], say: Say): Promise<void> => {
  for (let open = faults.filter(isOpen); open.length > 0; open = open.filter(isOpen)) {
    const tests = [...new Set(open.flatMap(({ untried }) => [...untried]))];
    say(`Dropping the rest together (operands: ${open.length}, tests: ${tests.length}) ...`);
    const failed = await runWithout(runner, open, tests);
    if (failed.length === 0) return;
    for (const fault of open) {
      const own = failed.filter((test) => fault.untried.delete(test));
      if (own.length > 0) await tryAlone(runner, fault, own, say);
    }
  }
};

const dismissFalseCatches = async (runner: TestRunner, faults: readonly Fault[], say: Say): Promise<void> => {
  const catchers = new Set(faults.flatMap(({ caughtBy }) => caughtBy ?? []));
  if (catchers.size === 0) return;
  for (const test of await runWithout(runner, [], [...catchers])) {
    say(`Not counted, because it also fails without a fault when other tests are left out: ${test.name}`);
    for (const fault of faults) if (fault.caughtBy === test) fault.caughtBy = null;
  }
};

const failedNames = (results: readonly TestResult[]): readonly string[] =>
  results.filter(({ state }) => state === 'failed').map(({ name }) => name);

export const checkOperands = async (
  operands: readonly Operand[],
  files: readonly string[],
  say: Say,
): Promise<{ readonly verdicts: readonly Verdict[] } | { readonly failing: readonly string[] }> => {
  const onAllCores = { maxWorkers: availableParallelism(), reporter: new Progress({ write: say }) };
  say(`Running the tests without a fault (files: ${files.length}) ...`);
  const watched = await withRunner({ ...onAllCores, bail: false }, async (runner) => {
    return await runner.run(files.map(wholeFile), { action: 'watch', operands });
  });
  if (failedNames(watched).length > 0) return { failing: failedNames(watched) };

  const tests = watched.toSorted((a, b) => a.durationMs - b.durationMs);
  const faults = operands.map((operand): Fault => {
    const dependent = tests.filter(({ decisive }) => decisive.includes(operand.id));
    return { operand, dependent, untried: new Set(dependent), caughtBy: null };
  });
  say(`Dropping each operand that a test depends on (${faults.filter(isOpen).length} of ${faults.length}) ...`);
  await tryQuickest(faults, say);
  await withRunner({ ...onAllCores, bail: true }, async (runner) => await tryTogether(runner, faults, say));
  await withRunner({ ...onAllCores, bail: false }, async (runner) => await dismissFalseCatches(runner, faults, say));
  const verdicts = faults.map(({ operand, dependent, caughtBy }) => {
    return { operand, dependentTests: dependent.length, caughtBy: caughtBy?.name ?? null };
  });
  return { verdicts };
};
