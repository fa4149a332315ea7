/**
 * Every test job, in the order in which it runs. CONTRIBUTING.md has the tiers' budgets, and test/repository/tools/jobs.test.ts checks that each test
 * file is in a job. A test's folder decides its job, and so its tier.
 */
import { basename } from 'node:path';
import { RELEASES } from '../../test/e2e/hazelcast/releases.ts';
import { filesIn, type Group, PROJECTS, type Project } from './projects.ts';
import type { Requirement } from './requirements.ts';

/** Each tier includes those before it. `test:full -- --fast` ends with `full`. */
export const TIERS = ['quick', 'test', 'ci', 'full', 'versions', 'scenarios'] as const;
export type Tier = (typeof TIERS)[number];

interface JobBase {
  readonly name: string;
  readonly title: string;
  readonly tier: Tier;
  readonly needs?: readonly Requirement[];
  readonly environment?: Readonly<Record<string, string>>;
}

export interface VitestJob extends JobBase {
  readonly project: Project;
  /** Globs of folders. End-to-end tests take minutes each, so their jobs name single files. */
  readonly paths: readonly string[];
  /** In `npm test`, consecutive jobs of one group share a vitest run, and with it their environment. */
  readonly group?: Group;
}

interface ScriptJob extends JobBase {
  /** Node's arguments. The job passes if the script exits with 0. */
  readonly script: readonly string[];
}

export type Job = VitestJob | ScriptJob;

const QUICK: readonly Job[] = [
  {
    name: 'unit',
    title: 'safety rules, configuration, CLI, reports, adapters and docs',
    tier: 'quick',
    project: 'unit',
    paths: ['test/unit', 'test/repository', 'lab/test/unit'],
    group: 'computing',
  },
];

const TEST: readonly Job[] = [
  {
    name: 'timelines',
    title: 'diagnosis and eviction in simulated time',
    tier: 'test',
    project: 'simulation',
    paths: ['test/simulation/timelines'],
    group: 'computing',
  },
  {
    name: 'story-sample',
    title: 'one pinned story for each outcome',
    tier: 'test',
    project: 'decisions',
    paths: ['test/simulation/stories/{singles,named,untidy,found,pairs,failovers,coverage}.test.ts'],
    group: 'computing',
    environment: { STORIES: 'sample' },
  },
  {
    name: 'aws-calls',
    title: "the AWS SDK's requests, with throttling and lost replies",
    tier: 'test',
    project: 'process',
    paths: ['test/integration/aws-calls'],
    group: 'waiting',
  },
  {
    name: 'state-table',
    title: 'conditional writes and pauses on an emulated DynamoDB',
    tier: 'test',
    project: 'contract',
    paths: ['test/integration/state-table'],
    group: 'waiting',
  },
  {
    name: 'host-scripts',
    title: 'the scripts that kill, stop and start a member',
    tier: 'test',
    needs: ['linux'],
    project: 'host',
    paths: ['test/integration/host/actions'],
    group: 'waiting',
  },
  {
    name: 'package',
    title: "the packaged stack's resources and IAM permissions, and the released interfaces",
    tier: 'test',
    project: 'process',
    paths: ['test/integration/package'],
    group: 'waiting',
  },
  {
    name: 'eviction',
    title: 'a hung member of real Hazelcast, evicted by the packaged functions',
    tier: 'test',
    needs: ['lab', 'functions'],
    project: 'lab',
    paths: ['test/e2e/fleet/hung-member.test.ts'],
  },
];

const CI: readonly Job[] = [
  {
    name: 'check',
    title: 'format, types, lint and dead code',
    tier: 'ci',
    script: ['tools/check.ts'],
  },
  {
    name: 'stories',
    title: 'the other pinned stories',
    tier: 'ci',
    project: 'decisions',
    paths: ['test/simulation/stories'],
    group: 'computing',
    environment: { STORIES: 'rest' },
  },
  {
    name: 'search-tests',
    title: "the random search's own tests",
    tier: 'ci',
    project: 'simulation',
    paths: ['test/simulation/search'],
    group: 'computing',
  },
  {
    name: 'search',
    title: 'a fixed set of random stories',
    tier: 'ci',
    script: ['tools/search.ts', '--seed', '1', '--stories', '120', '--bail'],
  },
  {
    name: 'failover',
    title: 'a failover with sessions on real Hazelcast',
    tier: 'ci',
    needs: ['lab', 'filters', 'functions'],
    project: 'lab',
    paths: ['test/e2e/fleet/quorum-loss.test.ts'],
  },
  {
    name: 'fences',
    title: 'fences with routes, nftables and iptables',
    tier: 'ci',
    needs: ['linux', 'filters'],
    project: 'fence',
    paths: ['test/integration/fence'],
  },
  {
    name: 'installed',
    title: 'the tarball, installed and deployed',
    tier: 'ci',
    needs: ['lab'],
    project: 'lab',
    paths: ['test/e2e/fleet/installed.test.ts'],
  },
];

const FULL: readonly Job[] = [
  {
    name: 'simulations',
    title: 'property tests, and the long simulated timelines',
    tier: 'full',
    project: 'simulation',
    paths: ['test/simulation/{long-timelines,failover,properties}'],
  },
  {
    name: 'large-copy',
    title: 'a copy of ten million sessions in simulated time',
    tier: 'full',
    project: 'simulation',
    paths: ['test/simulation/large-copy'],
  },
  {
    name: 'slow-commands',
    title: 'commands that wait in real time',
    tier: 'full',
    project: 'process',
    paths: ['test/integration/commands'],
  },
  {
    name: 'npm-package',
    title: 'npm run package',
    tier: 'full',
    needs: ['functions'],
    script: ['tools/package.ts'],
  },
  {
    name: 'templates',
    title: 'the templates of other fleets, deployment guards and cold starts',
    tier: 'full',
    needs: ['functions'],
    project: 'process',
    paths: ['test/integration/templates'],
  },
  {
    name: 'probes',
    title: 'probes and child processes on real sockets',
    tier: 'full',
    project: 'process',
    paths: ['test/integration/probes', 'lab/test/process'],
  },
  {
    name: 'report-page',
    title: 'the incident report in Chromium',
    tier: 'full',
    needs: ['browser'],
    project: 'process',
    paths: ['test/integration/report-page'],
  },
  {
    name: 'hosts',
    title: 'the other host scripts, also on real JVMs',
    tier: 'full',
    needs: ['lab'],
    project: 'host',
    paths: ['test/integration/host/other', 'lab/test/host'],
  },
  {
    name: 'eviction-faults',
    title: 'evictions with lost replies, throttling and handovers',
    tier: 'full',
    needs: ['moto'],
    project: 'contract',
    paths: ['test/integration/eviction'],
  },
  {
    name: 'contracts',
    title: 'the packaged functions and the CLI on an emulated AWS',
    tier: 'full',
    needs: ['moto', 'functions'],
    project: 'contract',
    paths: ['test/integration/aws'],
  },
  {
    name: 'releases',
    title: "earlier releases' CLI with these functions, and the reverse",
    tier: 'full',
    needs: ['moto', 'functions'],
    project: 'contract',
    paths: ['test/integration/releases'],
  },
  {
    name: 'emulator',
    title: "the lab's emulated AWS",
    tier: 'full',
    needs: ['moto', 'functions'],
    project: 'contract',
    paths: ['lab/test/emulator'],
  },
  {
    name: 'members',
    title: 'probes against Hazelcast 2.6 and 5.7',
    tier: 'full',
    needs: ['lab'],
    project: 'versions',
    paths: ['test/e2e/hazelcast/{versions,client-probe,read-member}.test.ts'],
  },
  {
    name: 'session-replication',
    title: 'session replication between real clusters',
    tier: 'full',
    needs: ['lab'],
    project: 'versions',
    paths: ['test/e2e/hazelcast/replication'],
  },
];

/**
 * With `VERSIONS`, these files run all their cases (test/e2e/hazelcast/selection.ts). A freeze of 65 s outlasts the
 * client's heartbeat timeout.
 */
const EVERY_VERSION = {
  VERSIONS: RELEASES.map(({ version }) => version).join(','),
  FREEZE_S: '65',
  INSTALL_FROM: 'git',
};

const EXTRA_NEEDS: Readonly<Record<string, readonly Requirement[]>> = {
  'test/e2e/fleet/by-hand.test.ts': ['awsCli'],
  'test/e2e/fleet/failover.test.ts': ['filters'],
  'test/e2e/fleet/first-look.test.ts': ['filters'],
  'test/e2e/fleet/getting-started.test.ts': ['filters'],
  'test/e2e/fleet/hosts.test.ts': ['filters'],
};

/** One job for each file, because each file takes minutes. */
const versionJobs = (project: 'versions' | 'lab', exclude: readonly string[] = []): readonly Job[] =>
  filesIn({ ...PROJECTS[project], exclude }).map((file) => ({
    name: `${project}.${basename(file, '.test.ts')}`,
    title: `${file}, all cases`,
    tier: 'versions',
    needs: ['lab', 'functions', ...(EXTRA_NEEDS[file] ?? [])],
    project,
    paths: [file],
    environment: EVERY_VERSION,
  }));

export const JOBS: readonly Job[] = [
  ...QUICK,
  ...TEST,
  ...CI,
  ...FULL,
  ...versionJobs('versions'),
  ...versionJobs('lab', ['test/e2e/fleet/{hung-member,quorum-loss}.test.ts']),
];

export const jobsUpTo = (last: Tier): readonly Job[] =>
  JOBS.filter(({ tier }) => TIERS.indexOf(tier) <= TIERS.indexOf(last));

export const isVitestJob = (job: Job): job is VitestJob => 'project' in job;

const groupOf = (job: Job): Group | undefined => (isVitestJob(job) ? job.group : undefined);

/** Splits the jobs into batches that can share a run, and keeps their order. */
export const batchesOf = (jobs: readonly Job[]): readonly (readonly Job[])[] => {
  const batches: Job[][] = [];
  for (const job of jobs) {
    const group = groupOf(job);
    const last = batches.at(-1);
    if (group !== undefined && last?.every((each) => groupOf(each) === group)) last.push(job);
    else batches.push([job]);
  }
  return batches;
};

export const filesOf = ({ project, paths }: VitestJob): readonly string[] =>
  filesIn({ include: paths.flatMap((path) => [path, `${path}/**`]) }, filesIn(PROJECTS[project]));
