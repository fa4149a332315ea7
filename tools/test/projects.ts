/**
 * The folders of each vitest project. A project defines how its tests run (vitest.config.ts); a job defines when
 * (jobs.ts).
 */
import { globSync } from 'node:fs';
import { matchesGlob, resolve } from 'node:path';

export const CHECKOUT = resolve(import.meta.dirname, '../..');

export interface FileSet {
  readonly include: readonly string[];
  readonly exclude?: readonly string[];
}

const testsIn = (...folders: readonly string[]): { include: string[] } => ({
  include: folders.map((folder) => `${folder}/**/*.test.ts`),
});

export const PROJECTS = {
  unit: testsIn('test/unit', 'test/repository', 'lab/test/unit'),
  simulation: testsIn('test/simulation/{timelines,long-timelines,failover,properties,large-copy,search}'),
  decisions: testsIn('test/simulation/stories'),
  /** Real sockets, threads and child processes, with deadlines in real time. */
  process: testsIn('test/integration/{aws-calls,commands,package,probes,report-page,templates}', 'lab/test/process'),
  /** Tests that need Linux: host scripts, JVMs, namespaces, and loopback addresses other than 127.0.0.1. */
  host: testsIn('test/integration/host', 'lab/test/host'),
  contract: testsIn('test/integration/{aws,eviction,releases,state-table}', 'lab/test/emulator'),
  fence: testsIn('test/integration/fence'),
  versions: testsIn('test/e2e/hazelcast'),
  lab: testsIn('test/e2e/fleet'),
} satisfies Record<string, FileSet>;

export type Project = keyof typeof PROJECTS;

/** A way to run files of several projects in the same workers (vitest.config.ts). */
export type Group = 'computing' | 'waiting';

/** Every test file, relative to the checkout and with forward slashes. */
export const TEST_FILES: readonly string[] = globSync('{test,lab/test}/**/*.test.ts', { cwd: CHECKOUT })
  .map((file) => file.replaceAll('\\', '/'))
  .toSorted();

export const filesIn = ({ include, exclude = [] }: FileSet, files: readonly string[] = TEST_FILES): readonly string[] =>
  files.filter((file) => {
    const matches = (pattern: string): boolean => matchesGlob(file, pattern);
    return include.some(matches) && !exclude.some(matches);
  });
