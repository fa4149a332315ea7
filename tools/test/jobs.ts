/**
 * Every test job, in the order in which it runs. CONTRIBUTING.md has the tiers' budgets, and test/tools/jobs.test.ts checks that each test
 * file is in a job. A new file joins the job that takes the rest of its project.
 */
import { basename } from 'node:path';
import { RELEASES } from '../../test/versions/lines.ts';
import { filesIn, PROJECTS, type Project } from './projects.ts';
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
  /** Globs below `test/`, without `.test.ts`. Absent: the files of the project that no other job names. */
  readonly files?: readonly string[];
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
  },
];

const TEST: readonly Job[] = [
  {
    name: 'timelines',
    title: 'diagnosis and eviction in simulated time',
    tier: 'test',
    project: 'unit',
    files: [
      'core/evict/!(filling)',
      'core/reversible/*',
      'report/operations',
      'core/judge/!(lossy-way|moved|unreadable)',
    ],
  },
  {
    name: 'story-sample',
    title: 'one pinned story for each outcome',
    tier: 'test',
    project: 'decisions',
    files: ['decisions/{singles,named,found,pairs-*,known-failures}'],
    environment: { STORIES: 'sample' },
  },
  {
    name: 'aws-calls',
    title: "the AWS SDK's requests, with throttling and lost replies",
    tier: 'test',
    project: 'process',
    files: ['adapters/{act*,courier-calls,inventory*,reporter,resumer}'],
  },
  {
    name: 'state-table',
    title: 'conditional writes and pauses on an emulated DynamoDB',
    tier: 'test',
    project: 'contract',
    files: ['contract/{dynamo-store,pause}'],
  },
  {
    name: 'host-scripts',
    title: 'the scripts that kill, stop and start a member',
    tier: 'test',
    needs: ['linux'],
    project: 'host',
    files: ['adapters/{kill,stop,start}-script'],
  },
  {
    name: 'package',
    title: "the packaged stack's resources and IAM permissions, and the released interfaces",
    tier: 'test',
    project: 'unit',
    files: ['package/{package,rights,checks-alias,plain-template,interface}'],
  },
  {
    name: 'eviction',
    title: 'a hung member of real Hazelcast, evicted by the packaged functions',
    tier: 'test',
    needs: ['lab', 'functions'],
    project: 'lab',
    files: ['lab/hung-member'],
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
    files: ['decisions/*'],
    environment: { STORIES: 'rest' },
  },
  {
    name: 'failover',
    title: 'a failover with sessions on real Hazelcast',
    tier: 'ci',
    needs: ['lab', 'filters', 'functions'],
    project: 'lab',
    files: ['lab/quorum-loss'],
  },
  {
    name: 'fences',
    title: 'fences with routes, nftables and iptables',
    tier: 'ci',
    needs: ['linux', 'filters'],
    project: 'fence',
  },
  {
    name: 'installed',
    title: 'the tarball, installed and deployed',
    tier: 'ci',
    needs: ['lab'],
    project: 'lab',
    files: ['lab/installed'],
  },
];

const FULL: readonly Job[] = [
  {
    name: 'simulations',
    title: 'property tests, and the long simulated timelines',
    tier: 'full',
    project: 'unit',
    files: [
      'properties/*',
      'failover/*',
      'core/{evict/filling,safety/remedy}',
      'core/judge/{lossy-way,moved,unreadable}',
      'loop/{telling,pages,alerts,back-off,outage}',
      'recording/*',
      '{cli,postmortem}/report',
    ],
  },
  {
    name: 'slow-commands',
    title: 'commands that wait in real time',
    tier: 'full',
    project: 'unit',
    files: ['audit/{daily,command}', 'cli/{failover,rehearse,no-aws}', 'lab-unit/start', 'tools/tally-reporter'],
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
    project: 'unit',
    files: ['package/!(package|rights|checks-alias|plain-template|interface|layers|quota)'],
  },
  {
    name: 'probes',
    title: 'probes and child processes on real sockets',
    tier: 'full',
    project: 'process',
  },
  {
    name: 'report-page',
    title: 'the incident report in Chromium',
    tier: 'full',
    needs: ['browser'],
    project: 'process',
    files: ['postmortem/page'],
  },
  {
    name: 'hosts',
    title: 'the other host scripts, also on real JVMs',
    tier: 'full',
    needs: ['lab'],
    project: 'host',
  },
  {
    name: 'eviction-faults',
    title: 'evictions with lost replies, throttling and handovers',
    tier: 'full',
    needs: ['moto'],
    project: 'contract',
    files: ['contract/ladder'],
  },
  {
    name: 'contracts',
    title: 'the packaged functions and the CLI on an emulated AWS',
    tier: 'full',
    needs: ['moto', 'functions'],
    project: 'contract',
  },
  {
    name: 'emulator',
    title: "the lab's emulated AWS",
    tier: 'full',
    needs: ['moto', 'functions'],
    project: 'contract',
    files: ['contract/cloud-*'],
  },
  {
    name: 'members',
    title: 'probes against Hazelcast 2.6 and 5.7',
    tier: 'full',
    needs: ['lab'],
    project: 'versions',
    files: ['versions/{versions,by-client,read-member}'],
  },
  {
    name: 'session-replication',
    title: 'session replication between real clusters',
    tier: 'full',
    needs: ['lab'],
    project: 'versions',
    files: ['versions/courier/*'],
  },
];

/** With `VERSIONS`, these files play all their cases (test/versions/selection.ts). A freeze of 65 s outlasts the client's heartbeat timeout. */
const EVERY_VERSION = {
  VERSIONS: RELEASES.map(({ version }) => version).join(','),
  FREEZE_S: '65',
  INSTALL_FROM: 'git',
};

const EXTRA_NEEDS: Readonly<Record<string, readonly Requirement[]>> = {
  'test/lab/by-hand.test.ts': ['awsCli'],
  'test/lab/getting-started.test.ts': ['filters'],
  'test/lab/hosts.test.ts': ['filters'],
};

/** One job for each file, because each takes minutes. */
const versionJobs = (project: 'versions' | 'lab', exclude: readonly string[] = []): readonly Job[] =>
  filesIn({ ...PROJECTS[project], exclude }).map((file) => ({
    name: `${project}.${basename(file, '.test.ts')}`,
    title: `${file}, all cases`,
    tier: 'versions',
    needs: ['lab', 'functions', ...(EXTRA_NEEDS[file] ?? [])],
    project,
    files: [file.replace(/^test\/|\.test\.ts$/g, '')],
    environment: EVERY_VERSION,
  }));

export const JOBS: readonly Job[] = [
  ...QUICK,
  ...TEST,
  ...CI,
  ...FULL,
  ...versionJobs('versions'),
  ...versionJobs('lab', ['test/lab/{hung-member,quorum-loss}.test.ts']),
];

export const jobsUpTo = (last: Tier): readonly Job[] =>
  JOBS.filter(({ tier }) => TIERS.indexOf(tier) <= TIERS.indexOf(last));

export const isVitestJob = (job: Job): job is VitestJob => 'project' in job;

const globsOf = ({ files = [] }: VitestJob): readonly string[] => files.map((pattern) => `test/${pattern}.test.ts`);

export const filesOf = (job: VitestJob): readonly string[] => {
  const ofProject = filesIn(PROJECTS[job.project]);
  return job.files === undefined
    ? filesIn({ include: ['**'], exclude: JOBS.filter(isVitestJob).flatMap(globsOf) }, ofProject)
    : filesIn({ include: globsOf(job) }, ofProject);
};
