import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { type Group, PROJECTS, type Project, TEST_FILES } from './tools/test/projects.ts';

const SCRATCH = './test/support/vitest/scratch.ts';

// Without a region or credentials, the AWS SDK would ask the instance metadata service. Workers inherit this.
process.env['AWS_EC2_METADATA_DISABLED'] = 'true';

const PARALLEL = {
  // Node imports the source itself, as it does for the CLI. Vite's runner makes every use of an import a call, which slows simulations down.
  experimental: { viteModuleRunner: false, nodeLoader: false },
  setupFiles: ['./test/support/vitest/property-seed.ts'],
  globalSetup: [SCRATCH],
  // What is imported is read once for many files: most of these have no state, and none may leave any behind.
  isolate: false,
  // Vitest leaves one core free, which of two is half.
  maxWorkers: Math.max(2, availableParallelism() - 1),
  // Stories by the hundred, on a machine that may be busy with something else.
  testTimeout: 600_000,
  hookTimeout: 300_000,
};
/** Real servers, JVMs and processes with deadlines of seconds: one file at a time. */
const SERIAL = {
  globalSetup: [SCRATCH],
  fileParallelism: false,
  testTimeout: 300_000,
  hookTimeout: 300_000,
};

const project = (name: Project, options: object) => ({
  test: { name, ...PROJECTS[name], ...options },
});

const BY_FOLDER = [
  project('unit', PARALLEL),
  project('simulation', PARALLEL),
  project('decisions', PARALLEL),
  project('process', PARALLEL),
  project('host', { ...PARALLEL, maxWorkers: 1 }),
  project('contract', {
    ...SERIAL,
    globalSetup: [SCRATCH, './test/support/region/warm-moto.ts'],
    isolate: false,
    testTimeout: 120_000,
  }),
  // Each file has namespaces of its own, and waits for timeouts most of the time.
  project('fence', { ...PARALLEL, maxWorkers: 2, isolate: true, testTimeout: 120_000 }),
  project('versions', SERIAL),
  project('lab', SERIAL),
];

/**
 * Vitest never reuses a worker for another project, and does not run projects side by side if their `maxWorkers`
 * differ. So `--mode=GROUP` replaces all projects with one, whose files tools/test/run-jobs.ts names.
 */
const GROUPS: Readonly<Record<Group, object>> = {
  computing: PARALLEL,
  // These tests mostly wait, but a third worker would endanger their real deadlines. The timeout is the shortest of
  // their projects.
  waiting: { ...PARALLEL, maxWorkers: 2, testTimeout: 120_000 },
};

/**
 * In a clean clone, vitest knows no durations and starts the largest files first. The files of the pinned stories are
 * the smallest but take longest, so they would run last, with one core idle.
 */
class StoriesFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rankOf = ({ moduleId }: TestSpecification): number => (moduleId.includes('/simulation/stories/') ? 0 : 1);
    return (await super.sort(files)).toSorted((a, b) => rankOf(a) - rankOf(b));
  }
}

const isGroup = (mode: string): mode is Group => Object.hasOwn(GROUPS, mode);

export default defineConfig(({ mode }) => ({
  test: {
    reporters: ['default', './test/support/vitest/tally-reporter.ts'],
    sequence: { sequencer: StoriesFirst },
    projects: isGroup(mode) ? [{ test: { name: mode, include: [...TEST_FILES], ...GROUPS[mode] } }] : BY_FOLDER,
  },
}));
