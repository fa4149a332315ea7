/** Checks that every test belongs to a tier, whichever folder it is added to. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { SCENARIOS } from '../../../lab/scenarios/all.ts';
import { batchesOf, filesOf, isVitestJob, JOBS, jobsUpTo } from '../../../tools/test/jobs.ts';
import { filesIn, PROJECTS } from '../../../tools/test/projects.ts';
import { scenarioJobs } from '../../../tools/test/scenario-jobs.ts';

const onDisk = ['test', 'src', 'lab', 'tools', 'handlers', 'infra'].flatMap((folder) =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => /\.(test|spec)\.[cm]?[jt]s$/.test(name))
    .map((name) => join(folder, name).replaceAll('\\', '/')),
);
const vitestJobs = JOBS.filter(isVitestJob).map((job) => ({ ...job, played: filesOf(job) }));

describe('every test file', () => {
  it('is in exactly one vitest project', () => {
    const inProjects = Object.values(PROJECTS).flatMap((project) => filesIn(project));
    expect(inProjects.toSorted()).toEqual(onDisk.toSorted());
  });

  it('is in a job', () => {
    const played = new Set(vitestJobs.flatMap((job) => job.played));
    expect(onDisk.filter((file) => !played.has(file))).toEqual([]);
  });

  it('runs a second time only with another environment', () => {
    const runs = vitestJobs.flatMap(({ played, environment }) =>
      played.map((file) => `${file} ${JSON.stringify(environment)}`),
    );
    expect(runs.filter((run, at) => runs.indexOf(run) !== at)).toEqual([]);
  });

  it('runs without a retry', () => {
    const files = [...onDisk, 'vitest.config.ts'];
    expect(files.filter((file) => /\bretry\s*:/.test(readFileSync(file, 'utf8')))).toEqual([]);
  });
});

it('every pattern of a job matches a file', () => {
  const unmatched = vitestJobs.flatMap((job) =>
    job.paths.filter((pattern) => filesOf({ ...job, paths: [pattern] }).length === 0),
  );
  expect(unmatched).toEqual([]);
  expect(vitestJobs.filter(({ played }) => played.length === 0)).toEqual([]);
});

it('every scenario is a job, and no two jobs share a name', () => {
  const names = [...JOBS, ...scenarioJobs('results')].map(({ name }) => name);
  expect(names).toEqual(expect.arrayContaining(SCENARIOS.map(({ name }) => `scenario.${name}`)));
  expect(new Set(names).size).toBe(names.length);
});

it('test:quick needs no installed tools, and npm test and CI need no browser', () => {
  expect(jobsUpTo('quick').flatMap(({ needs = [] }) => needs)).toEqual([]);
  expect(jobsUpTo('ci').flatMap(({ needs = [] }) => needs)).not.toContain('browser');
});

describe('jobs that share a run', () => {
  it('make npm test three runs, with the real eviction alone', () => {
    expect(batchesOf(jobsUpTo('test')).map((batch) => batch.map(({ name }) => name))).toEqual([
      ['unit', 'timelines', 'story-sample'],
      ['aws-calls', 'state-table', 'host-scripts', 'package'],
      ['eviction'],
    ]);
  });

  it('never give a variable two values', () => {
    const conflicts = batchesOf(JOBS).flatMap((batch) => {
      const variables = batch.flatMap(({ environment = {} }) => Object.entries(environment));
      const shared = new Map(variables);
      return variables.filter(([name, value]) => shared.get(name) !== value);
    });
    expect(conflicts).toEqual([]);
  });
});
