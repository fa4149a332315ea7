/**
 * Every test job but the lab scenarios, in the order in which it runs alone. A job is one run of vitest or of a script.
 * A test's folder decides its job, and so its tier; test/repository/tools/jobs.test.ts checks that it has exactly one.
 */
import { basename } from 'node:path';
import { RELEASES } from '../../test/e2e/hazelcast/releases.ts';
import { definitionsOf } from './definitions.ts';
import { filesIn } from './projects.ts';
import type { Requirement } from './requirements.ts';

/** `npm test`, `.ci/run`, `test:release` and `test:full`. Each includes those before it. */
const TIERS = ['test', 'ci', 'release', 'full'] as const;
export type Tier = (typeof TIERS)[number];

interface JobBase {
  readonly name: string;
  readonly title: string;
  readonly tier: Tier;
  readonly needs?: readonly Requirement[];
  readonly environment?: Readonly<Record<string, string>>;
  /** Besides the package and what its own code names, the job reads these (inputs.ts). `code` is all but the docs. */
  readonly reads?: readonly ('docs' | 'code' | 'commit')[];
  /** The files that define the only lab scenario that the job plays. */
  readonly definitions?: readonly string[];
  /**
   * In `test:release` and `test:full`, a job runs alone by default, because it uses every core or has deadlines of
   * seconds. Jobs that mostly wait can run side by side.
   */
  readonly runs?: 'side by side' | 'last';
  /** The job plays this lab scenario with its default options. */
  readonly scenario?: string;
  /** The job runs some cases of its files. `test:full` runs all of them instead, in other jobs. */
  readonly isSample?: true;
}

export interface VitestJob extends JobBase {
  /** Globs of folders or files. */
  readonly paths: readonly string[];
}

interface ScriptJob extends JobBase {
  /** Node's arguments. The job passes if the script exits with 0. */
  readonly script: readonly string[];
}

export type Job = VitestJob | ScriptJob;

export const isVitestJob = (job: Job): job is VitestJob => 'paths' in job;

export const filesOf = ({ paths }: Pick<VitestJob, 'paths'>): readonly string[] =>
  filesIn({ include: paths.flatMap((path) => [path, `${path}/**`]) });

/** `npm run test:quick`: the part of the job `unit` that plays no timeline. */
export const QUICK: VitestJob = {
  name: 'unit',
  title: 'safety rules, configuration, CLI, reports, adapters and docs',
  tier: 'test',
  paths: ['test/unit', 'test/repository', 'lab/test/unit'],
  reads: ['docs', 'code'],
};

/** In `npm test`, the first job runs in the background of the others (schedule.ts). */
const TEST: readonly Job[] = [
  {
    ...QUICK,
    title: 'unit tests, docs, simulated timelines, and one pinned story for each outcome',
    paths: [
      ...QUICK.paths,
      'test/simulation/timelines',
      'test/simulation/stories/{singles,named,untidy,found,pairs,failovers}.test.ts',
    ],
    environment: { STORIES: 'sample' },
  },
  {
    name: 'aws-calls',
    title: "the AWS SDK's requests, the state table, and the packaged stack",
    tier: 'test',
    paths: ['test/integration/{aws-calls,state-table,package}'],
    reads: ['docs'],
  },
  {
    name: 'host-scripts',
    title: 'the scripts that kill, stop and start a member',
    tier: 'test',
    needs: ['linux'],
    paths: ['test/integration/host/actions'],
  },
  {
    name: 'eviction',
    title: 'a hung member of real Hazelcast, evicted by the packaged functions',
    tier: 'test',
    needs: ['lab', 'functions'],
    paths: ['test/e2e/fleet/hung-member.test.ts'],
    scenario: 'hung-member',
    definitions: definitionsOf('hung-member'),
    runs: 'side by side',
  },
];

/** The cells of the grid that two cores play in two minutes. */
export const GRID_SAMPLE = 240;

const CI: readonly Job[] = [
  {
    name: 'check',
    title: 'format, types, lint and dead code',
    tier: 'ci',
    script: ['tools/check.ts'],
    reads: ['code'],
  },
  {
    name: 'stories',
    title:
      'the other pinned stories, simulated failovers, replays with less evidence, and the tests of the grid and the search',
    tier: 'ci',
    paths: ['test/simulation/{stories,failover,less-evidence,grid,search}'],
    environment: { STORIES: 'rest' },
    reads: ['docs'],
  },
  {
    name: 'grid-sample',
    title: 'a fixed sample of the grid of fault pairs',
    tier: 'ci',
    script: ['tools/grid.ts', '--sample', `${GRID_SAMPLE}`],
    reads: ['code'],
  },
  {
    name: 'failover',
    title: 'a failover with sessions on real Hazelcast',
    tier: 'ci',
    needs: ['lab', 'filters', 'functions'],
    paths: ['test/e2e/fleet/quorum-loss.test.ts'],
    scenario: 'quorum-loss',
    definitions: definitionsOf('quorum-loss'),
    runs: 'side by side',
  },
  {
    name: 'fences',
    title: 'fences with routes, nftables and iptables',
    tier: 'ci',
    needs: ['linux', 'filters'],
    paths: ['test/integration/fence'],
  },
];

const RELEASE: readonly Job[] = [
  {
    name: 'simulations',
    title: 'property tests, long timelines, and a copy of ten million sessions in simulated time',
    tier: 'release',
    paths: ['test/simulation/{long-timelines,properties,large-copy}'],
  },
  {
    name: 'search',
    title: 'a fixed set of random stories',
    tier: 'release',
    script: ['tools/search.ts', '--seed', '1', '--stories', '120', '--bail'],
  },
  {
    name: 'npm-package',
    title: 'npm run package',
    tier: 'release',
    needs: ['functions'],
    script: ['tools/package.ts'],
  },
  {
    name: 'templates',
    title: 'the templates of other fleets, deployment guards and cold starts',
    tier: 'release',
    needs: ['functions'],
    paths: ['test/integration/templates'],
    reads: ['docs'],
  },
  {
    name: 'probes',
    title: 'probes, commands and child processes, in real time',
    tier: 'release',
    paths: ['test/integration/{probes,commands}', 'lab/test/process'],
  },
  {
    name: 'report-page',
    title: 'the incident report in Chromium',
    tier: 'release',
    needs: ['browser'],
    paths: ['test/integration/report-page'],
  },
  {
    name: 'hosts',
    title: 'the other host scripts, also on real JVMs',
    tier: 'release',
    needs: ['lab'],
    paths: ['test/integration/host/other', 'lab/test/host'],
  },
  {
    name: 'contracts',
    title: 'the packaged functions and the CLI on an emulated AWS',
    tier: 'release',
    needs: ['moto', 'functions'],
    paths: ['test/integration/aws', 'lab/test/emulator'],
    reads: ['docs'],
  },
  {
    name: 'last-release',
    title: 'the CLI and the functions mixed with those of the previous release',
    tier: 'release',
    needs: ['moto', 'functions'],
    paths: ['test/integration/releases'],
  },
  {
    name: 'faulty-evictions',
    title: 'evictions whose AWS calls fail, on an emulated AWS',
    tier: 'release',
    needs: ['moto', 'functions'],
    paths: ['test/integration/eviction'],
  },
  {
    name: 'members',
    title: 'probes against Hazelcast 2.6 and 5.7, and the sessions of one framework',
    tier: 'release',
    needs: ['lab'],
    paths: [
      'test/e2e/hazelcast/{versions,client-probe,read-member,entry-counts,lost-partitions,zones}.test.ts',
      'test/e2e/hazelcast/replication/frameworks.test.ts',
    ],
    isSample: true,
  },
  {
    name: 'session-replication',
    title: 'session replication between real clusters',
    tier: 'release',
    needs: ['lab'],
    paths: ['test/e2e/hazelcast/replication/{replication,expiry}.test.ts'],
  },
  {
    name: 'installed',
    title: 'the tarball, installed, deployed and removed',
    tier: 'release',
    needs: ['lab'],
    paths: ['test/e2e/fleet/installed.test.ts'],
  },
  {
    name: 'journey',
    title: 'from the tarball: audit, deploy, rehearse, upgrade and roll back',
    tier: 'release',
    needs: ['lab', 'filters'],
    paths: ['test/e2e/fleet/journey.test.ts'],
    // No other job that runs `npm pack` may run side by side, because packing rewrites lib/.
    runs: 'side by side',
  },
];

const EXTRAS: Readonly<Record<string, Pick<Job, 'needs' | 'reads'>>> = {
  'lab.by-hand': { needs: ['awsCli'], reads: ['docs'] },
  'lab.failover': { needs: ['filters'] },
  'lab.first-look': { needs: ['filters'], reads: ['docs'] },
  'lab.getting-started': { needs: ['filters'], reads: ['docs'] },
  'lab.hosts': { needs: ['filters'] },
  'lab.sandbox': { needs: ['filters'] },
  'lab.sandbox-boot': { needs: ['debian'] },
  'lab.sandbox-interrupts': { needs: ['filters'] },
  'lab.sandbox-late-interrupts': { needs: ['filters'] },
  'lab.terraform': { needs: ['terraform'] },
  'versions.quarantine-host': { needs: ['filters'] },
  'versions.quarantine-members': { needs: ['filters'] },
  'versions.cfn-lint': { reads: ['docs'] },
};

const VERSIONS = RELEASES.map(({ version }) => version).join(',');
const EARLIER: readonly Job[] = [...TEST, ...CI, ...RELEASE];
const ranWhole = EARLIER.filter(isVitestJob).flatMap((job) => (job.isSample ? [] : filesOf(job)));

/**
 * The other end-to-end tests, with a job for each file, because each takes minutes. With `VERSIONS`, a file runs all its
 * cases (test/e2e/hazelcast/selection.ts). A freeze of 65 s outlasts the client's heartbeat timeout.
 */
const BY_FILE = filesIn({ include: ['test/e2e/**'], exclude: ranWhole }).map((file): VitestJob => {
  const name = `${file.startsWith('test/e2e/fleet/') ? 'lab' : 'versions'}.${basename(file, '.test.ts')}`;
  return {
    ...EXTRAS[name],
    name,
    title: `${file}, all cases`,
    tier: 'full',
    needs: ['lab', 'functions', ...(EXTRAS[name]?.needs ?? [])],
    paths: [file],
    environment: { VERSIONS, FREEZE_S: '65' },
  };
});

export const ALL_CASES: readonly VitestJob[] = [
  ...BY_FILE,
  {
    name: 'lab.installed',
    title: 'the package from a git URL, until it restarts a hung member',
    tier: 'full',
    needs: ['lab'],
    paths: ['test/e2e/fleet/installed.test.ts'],
    environment: { VERSIONS, INSTALL_FROM: 'git' },
    reads: ['commit'],
  },
];

export const JOBS: readonly Job[] = [...EARLIER, ...ALL_CASES];

export const jobsUpTo = (last: Tier, jobs: readonly Job[] = JOBS): readonly Job[] =>
  jobs.filter(({ tier, isSample }) => TIERS.indexOf(tier) <= TIERS.indexOf(last) && !(isSample && last === 'full'));
