/** Runs chosen tests again and again in one vitest, each time in new workers with a rewritten source. */
import { join } from 'node:path';
import { createVitest, type Reporter, type TestCase, type TestModule, type Vitest } from 'vitest/node';
import { CHECKOUT, COMPILE_CACHE, COMPUTING } from '../test/projects.ts';
import type { Planting } from './plant.ts';

/** One test, or a whole file. */
export interface Test {
  readonly id: string;
  readonly file: string;
  readonly isWholeFile: boolean;
}

export interface TestResult extends Test {
  readonly name: string;
  readonly state: 'passed' | 'failed' | 'other';
  readonly durationMs: number;
  readonly decisive: readonly string[];
}

export const wholeFile = (file: string): Test => ({ id: file, file, isWholeFile: true });

const resultsOf = (module: TestModule): readonly TestResult[] => {
  const file = module.relativeModuleId;
  const ofTest = (test: TestCase): TestResult => {
    const { state } = test.result();
    return {
      id: test.id,
      file,
      isWholeFile: false,
      name: `${file} > ${test.fullName}`,
      state: state === 'passed' || state === 'failed' ? state : 'other',
      durationMs: test.diagnostic()?.duration ?? 0,
      decisive: test.meta().decisive ?? [],
    };
  };
  const tests = [...module.children.allTests()].map(ofTest);
  // A run that stops at its first failure leaves files unfinished.
  const isComplete = tests.every(({ state }) => state === 'passed');
  const whole: TestResult = {
    ...wholeFile(file),
    name: file,
    state: module.state() === 'failed' ? 'failed' : isComplete ? 'passed' : 'other',
    durationMs: module.diagnostic().duration,
    decisive: module.meta().decisive ?? [],
  };
  return [...tests, whole];
};

export interface RunnerOptions {
  readonly maxWorkers: number;
  /** Stop at the first failed test. */
  readonly bail: boolean;
  readonly reporter?: Reporter;
}

export class TestRunner {
  readonly #vitest: Vitest;

  private constructor(vitest: Vitest) {
    this.#vitest = vitest;
  }

  static async create({ maxWorkers, bail, reporter = {} }: RunnerOptions): Promise<TestRunner> {
    // Workers inherit these. With `CI`, vitest writes no snapshot.
    Object.assign(process.env, { NODE_COMPILE_CACHE: COMPILE_CACHE, CI: 'true', AWS_EC2_METADATA_DISABLED: 'true' });
    const vitest = await createVitest({
      ...COMPUTING,
      setupFiles: [join(import.meta.dirname, 'plant.ts'), ...COMPUTING.setupFiles],
      config: false,
      root: CHECKOUT,
      watch: false,
      cache: false,
      update: 'none',
      reporters: [reporter],
      bail: bail ? 1 : 0,
      maxWorkers,
    });
    await vitest.standalone();
    return new TestRunner(vitest);
  }

  /** @returns the result of each test that was asked for or ran, and of each file */
  async run(tests: readonly Test[], planting: Planting): Promise<readonly TestResult[]> {
    const project = this.#vitest.getRootProject();
    project.provide('planting', planting);
    const specifications = [...Map.groupBy(tests, ({ file }) => file)].map(([file, own]) =>
      project.createSpecification(
        join(CHECKOUT, file),
        own.some(({ isWholeFile }) => isWholeFile) ? {} : { testIds: own.map(({ id }) => id) },
      ),
    );
    // Vitest keeps the results of earlier runs, also for the tests that this run leaves out.
    this.#vitest.state.filesMap.clear();
    this.#vitest.state.idMap.clear();
    const { exitCode } = process;
    const { testModules } = await this.#vitest.runTestSpecifications(specifications);
    process.exitCode = exitCode;
    return testModules.flatMap(resultsOf);
  }

  async close(): Promise<void> {
    await this.#vitest.close();
  }
}
