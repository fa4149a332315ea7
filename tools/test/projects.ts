/** The files of each vitest project. A project says how its tests run (vitest.config.ts); a job says when (jobs.ts). */
import { globSync } from 'node:fs';
import { matchesGlob, resolve } from 'node:path';

export const CHECKOUT = resolve(import.meta.dirname, '../..');

export interface FileSet {
  readonly include: readonly string[];
  readonly exclude?: readonly string[];
}

const FENCES = ['test/contract/fence-*.test.ts'];
/** What needs Linux: the scripts that run on hosts, JVMs, namespaces, and loopback addresses other than 127.0.0.1. */
const HOST = [
  'test/adapters/{*-script,host-*,kill-*}.test.ts',
  'test/{audit/read-member,doctor/hosts,lab-unit/balancer}.test.ts',
];
/** Real sockets, threads and child processes, with deadlines in real time. */
const PROCESS = [
  'test/adapters/{act*,bad-nodes,by-client,call-rate,client-lines,client-peers,courier-calls,findings-wire}.test.ts',
  'test/adapters/{inventory*,log*,moved-port,preview,reporter,rest-canary,resumer}.test.ts',
  'test/adapters/probe-{attempt,lambda-observer,lines,memory,round,sight}.test.ts',
  'test/lab-unit/{child,clients}.test.ts',
  'test/{cli/process,handlers/probe,loop/metrics-schedule,postmortem/page,tools/run-script}.test.ts',
];

export const PROJECTS = {
  unit: {
    include: ['test/**/*.test.ts'],
    exclude: ['test/{lab,contract,versions,decisions}/**', ...HOST, ...PROCESS],
  },
  decisions: { include: ['test/decisions/*.test.ts'] },
  process: { include: PROCESS },
  host: { include: HOST },
  contract: { include: ['test/contract/**/*.test.ts'], exclude: FENCES },
  fence: { include: FENCES },
  versions: { include: ['test/versions/**/*.test.ts'] },
  lab: { include: ['test/lab/**/*.test.ts'] },
} satisfies Record<string, FileSet>;

export type Project = keyof typeof PROJECTS;

/** Every test file, relative to the checkout and with forward slashes. */
export const TEST_FILES: readonly string[] = globSync('test/**/*.test.ts', { cwd: CHECKOUT })
  .map((file) => file.replaceAll('\\', '/'))
  .toSorted();

export const filesIn = ({ include, exclude = [] }: FileSet, files: readonly string[] = TEST_FILES): readonly string[] =>
  files.filter((file) => {
    const matches = (pattern: string): boolean => matchesGlob(file, pattern);
    return include.some(matches) && !exclude.some(matches);
  });
