import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';

const FENCES = 'test/contract/fence-*.test.ts';
/** Node imports the source itself, as it does for the CLI. Vite's runner makes every use of an import a call, which slows simulations down. */
const NATIVE = { experimental: { viteModuleRunner: false, nodeLoader: false } };
/** Real servers and processes with deadlines of seconds: one file at a time, beside units and members that are busy enough. */
const CONTRACT = {
  globalSetup: ['./test/scratch.ts'],
  fileParallelism: false,
  testTimeout: 120_000,
  hookTimeout: 300_000,
};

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
const UNIT = {
  ...NATIVE,
  setupFiles: ['./test/property-seed.ts'],
  globalSetup: ['./test/scratch.ts'],
  // What is imported is read once for many files: most of these have no state, and none may leave any behind.
  isolate: false,
  // Vitest leaves one core free, which of two is half; and most of the time these tests wait for a deadline.
  maxWorkers: Math.max(2, availableParallelism() - 1),
  // Stories by the hundred, on a machine that may be busy with something else.
  testTimeout: 600_000,
  hookTimeout: 300_000,
};

export default defineConfig({
  test: {
    reporters: ['default', './test/tally-reporter.ts'],
    projects: [
      {
        test: {
          ...UNIT,
          name: 'unit',
          include: ['test/**/*.test.ts'],
          exclude: ['test/{lab,contract,versions,decisions}/**', ...HOST, ...PROCESS],
        },
      },
      { test: { ...UNIT, name: 'decisions', include: ['test/decisions/*.test.ts'] } },
      { test: { ...UNIT, name: 'process', include: PROCESS } },
      { test: { ...UNIT, name: 'host', include: HOST } },
      {
        test: {
          ...CONTRACT,
          name: 'contract',
          globalSetup: [...CONTRACT.globalSetup, './test/contract/warm-moto.ts'],
          // As for the units.
          isolate: false,
          include: ['test/contract/**/*.test.ts'],
          exclude: [FENCES],
        },
      },
      { test: { ...CONTRACT, name: 'fence', include: [FENCES] } },
      {
        // Real members of Hazelcast's lines.
        test: {
          name: 'versions',
          globalSetup: ['./test/scratch.ts'],
          include: ['test/versions/**/*.test.ts'],
          fileParallelism: false,
          testTimeout: 300_000,
          hookTimeout: 300_000,
        },
      },
      {
        test: {
          name: 'lab',
          include: ['test/lab/**/*.test.ts'],
          fileParallelism: false,
          testTimeout: 300_000,
          hookTimeout: 300_000,
        },
      },
    ],
  },
});
