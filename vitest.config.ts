import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { COMPUTING, PROJECTS, type Project } from './tools/test/projects.ts';

// Without a region or credentials, the AWS SDK would ask the instance metadata service. Workers inherit this.
process.env['AWS_EC2_METADATA_DISABLED'] = 'true';

const SERIAL = {
  globalSetup: COMPUTING.globalSetup,
  fileParallelism: false,
  testTimeout: 300_000,
  hookTimeout: 300_000,
};

const EMULATED = {
  ...SERIAL,
  globalSetup: [...SERIAL.globalSetup, './test/support/region/warm-moto.ts'],
  isolate: false,
  testTimeout: 120_000,
};

const project = (name: Project, options: object) => ({ test: { name, ...PROJECTS[name], ...options } });

/**
 * In a clean clone, vitest knows no durations and starts the largest files first. The files of the pinned stories, the
 * large copy and the earlier releases are small but take longest, so they would run last, with one core idle.
 */
class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rankOf = ({ moduleId }: TestSpecification): number =>
      /\/(stories|large-copy|releases)\//.test(moduleId) ? 0 : 1;
    return (await super.sort(files)).toSorted((a, b) => rankOf(a) - rankOf(b));
  }
}

export default defineConfig({
  test: {
    sequence: { sequencer: LongestFirst },
    projects: [
      project('computing', COMPUTING),
      // A third worker would endanger the real deadlines. Vitest wants a group order for each number of workers.
      project('waiting', { ...COMPUTING, maxWorkers: 2, sequence: { groupOrder: 1 } }),
      project('emulated', { ...EMULATED, fileParallelism: true, maxWorkers: 2, sequence: { groupOrder: 2 } }),
      project('evictions', { ...EMULATED, sequence: { groupOrder: 3 } }),
      project('serial', SERIAL),
    ],
  },
});
