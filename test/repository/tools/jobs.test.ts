/** Checks that every test belongs to a tier, whichever folder it is added to. */
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { SCENARIOS } from '../../../lab/scenarios/all.ts';
import { COVERED } from '../../../tools/test/covered-scenarios.ts';
import { filesOf, isVitestJob, JOBS, jobsUpTo, QUICK } from '../../../tools/test/jobs.ts';
import { filesIn, PROJECTS } from '../../../tools/test/projects.ts';
import { SCENARIO_JOBS } from '../../../tools/test/scenario-jobs.ts';

const onDisk = ['test', 'src', 'lab', 'tools', 'handlers', 'infra'].flatMap((folder) =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => /\.(test|spec)\.[cm]?[jt]s$/.test(name))
    .map((name) => join(folder, name).replaceAll('\\', '/')),
);
const EVERY_JOB = [...JOBS, ...SCENARIO_JOBS];
const vitestJobs = JOBS.filter(isVitestJob).map((job) => ({ ...job, played: filesOf(job) }));
const playedIn = (tier: 'release' | 'full') =>
  vitestJobs.filter(({ name }) => jobsUpTo(tier).some((job) => job.name === name));
const repeatedIn = (items: readonly unknown[]) => items.filter((item, at) => items.indexOf(item) !== at);

describe('every test file', () => {
  it('is in exactly one vitest project', () => {
    const inProjects = Object.values(PROJECTS).flatMap((project) => filesIn(project));
    expect(inProjects.toSorted()).toEqual(onDisk.toSorted());
  });

  it('runs in test:full, and in test:release unless it needs real members', () => {
    const leftOutOf = (tier: 'release' | 'full') => {
      const played = new Set(playedIn(tier).flatMap((job) => job.played));
      return onDisk.filter((file) => !played.has(file));
    };
    expect(leftOutOf('full')).toEqual([]);
    expect(leftOutOf('release').filter((file) => !file.startsWith('test/e2e/'))).toEqual([]);
  });

  it.each(['release', 'full'] as const)('runs once in test:%s, unless it then has other cases', (tier) => {
    const runs = playedIn(tier).flatMap(({ played, environment = {} }) =>
      played.map((file) => {
        const isPinned = /\bpin\(/.test(readFileSync(file, 'utf8'));
        return `${file} ${isPinned ? environment['STORIES'] : environment['INSTALL_FROM']}`;
      }),
    );
    expect(repeatedIn(runs)).toEqual([]);
  });

  it('runs without a retry', () => {
    const files = [...onDisk, 'vitest.config.ts', 'tools/test/projects.ts'];
    expect(files.filter((file) => /\bretry\s*:/.test(readFileSync(file, 'utf8')))).toEqual([]);
  });
});

it('every pattern of a job matches a file', () => {
  const unmatched = vitestJobs.flatMap(({ paths }) => paths.filter((path) => filesOf({ paths: [path] }).length === 0));
  expect(unmatched).toEqual([]);
});

it('every scenario is played by one job or covered by others, and no two jobs share a name', () => {
  const played = [...EVERY_JOB.flatMap(({ scenario }) => scenario ?? []), ...Object.keys(COVERED)];
  expect(played.toSorted()).toEqual(SCENARIOS.map(({ name }) => name).toSorted());
  expect(repeatedIn(EVERY_JOB.map(({ name }) => name))).toEqual([]);
});

it('whatever covers a scenario without a job still exists', () => {
  const gone = Object.values(COVERED)
    .flat()
    .filter((cover) =>
      typeof cover === 'string'
        ? !EVERY_JOB.some(({ name }) => name === cover)
        : !readFileSync(cover[0], 'utf8').includes(cover[1]),
    );
  expect(gone).toEqual([]);
});

it('a scenario runs alone if it needs gigabytes of heap, Spring Boot or more than six members', () => {
  const heavy = SCENARIOS.filter(
    ({ javaOptions = '', app, size = 3 }) => /-Xm[sx]\d+g/.test(javaOptions) || app !== undefined || size > 6,
  ).map(({ name }) => name);
  const sharing = SCENARIO_JOBS.filter(({ runs }) => runs === 'side by side').map(({ name }) => name);
  expect(heavy).toContain('real-gc');
  expect(sharing).toContain('scenario.no-agent');
  expect(sharing.filter((name) => heavy.includes(name.split('.').at(-1)!) || /\.(large|cas)\./.test(name))).toEqual([]);
});

it('the scenarios of test:release exist', () => {
  const released = jobsUpTo('release', SCENARIO_JOBS).map(({ name }) => name.split('.').at(-1));
  expect(SCENARIOS.map(({ name }) => name)).toEqual(expect.arrayContaining(released));
  expect(released).toContain('long-life');
});

it('test:quick needs no installed tools, and npm test and CI need no browser', () => {
  expect(QUICK.needs).toBeUndefined();
  expect(jobsUpTo('ci').flatMap(({ needs = [] }) => needs)).not.toContain('browser');
});

it('a job says so if its tests read the docs', () => {
  /** The files, and all test code that they import. */
  const withImports = (files: readonly string[]): readonly string[] => {
    const found = new Set(files);
    for (const file of found) {
      for (const [, path = ''] of readFileSync(file, 'utf8').matchAll(/^(?:import|\}).* from '(\.[^']+\.ts)'/gm)) {
        const imported = join(dirname(file), path).replaceAll('\\', '/');
        if (/^(lab\/)?test\//.test(imported)) found.add(imported);
      }
    }
    return [...found];
  };
  const readsDocs = (file: string) =>
    /(\(|= )\s*['`]((\.\.\/)*docs\/|[A-Z]+\.md)/.test(readFileSync(file, 'utf8').replaceAll(/toContain\(\s*/g, ''));

  const undeclared = vitestJobs
    .filter(({ reads = [] }) => !reads.includes('docs'))
    .flatMap(({ name, played }) =>
      withImports(played)
        .filter(readsDocs)
        .map((file) => `${name}: ${file}`),
    );
  expect(undeclared).toEqual([]);
});
