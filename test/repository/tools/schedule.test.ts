import { expect, it } from 'vitest';
import { filesOf, isVitestJob, type Job, jobsUpTo } from '../../../tools/test/jobs.ts';
import { filesIn, PROJECTS } from '../../../tools/test/projects.ts';
import { expectedSeconds, labsFor, overlapped, scheduleOf } from '../../../tools/test/schedule.ts';

const GB = 2 ** 30;
const jobOf = (seconds: number, runs?: Job['runs']): Job => ({
  name: String(seconds),
  title: '',
  tier: 'full',
  script: [],
  ...(runs && { runs }),
});
const secondsOf = ({ name }: Job) => Number(name);
const JOBS = [jobOf(1, 'last'), ...[20, 60, 30].map((each) => jobOf(each, 'side by side')), jobOf(100), jobOf(200)];

it.each([
  [2, 24, 2],
  [16, 24, 9],
  [4, 6, 2],
  [1, 1, 1],
])('%i cores and %i GB allow %i labs', (cores, gigabytes, labs) => {
  expect(labsFor(cores, gigabytes * GB)).toBe(labs);
});

it('starts the longest of the jobs that run side by side first', () => {
  const { alone, sideBySide, last } = scheduleOf(JOBS, 2, secondsOf);
  expect([alone, sideBySide, last].map((jobs) => jobs.map(secondsOf))).toEqual([[100, 200], [60, 30, 20], [1]]);
});

it.each([
  [1, 411],
  [2, 361],
])('with %i labs, expects %i s', (labs, seconds) => {
  expect(expectedSeconds(scheduleOf(JOBS, labs, secondsOf), secondsOf)).toBe(seconds);
});

it('runs only the project `computing` in the background, and no later job beside it', () => {
  const { opening, alone } = overlapped(jobsUpTo('ci'));
  const files = [opening!.background].filter(isVitestJob).flatMap(filesOf);

  expect(files.length).toBeGreaterThan(0);
  expect(filesIn(PROJECTS.computing, files)).toEqual(files);
  expect([opening!.background, ...opening!.foreground]).toEqual(jobsUpTo('test'));
  expect([...jobsUpTo('test'), ...alone]).toEqual(jobsUpTo('ci'));
});
