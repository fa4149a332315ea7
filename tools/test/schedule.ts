/** Decides which jobs run side by side, in which order, and how long that takes. */
import type { Job } from './jobs.ts';

/** A lab needs under 1.8 GB (measured). */
const BYTES_PER_LAB = 2.5 * 2 ** 30;

/** Each lab gets a core: it averages 0.4 to 0.6 of one (measured), and needs the rest whenever a JVM starts (ADR 36). */
export const labsFor = (cores: number, freeBytes: number): number =>
  Math.max(1, Math.floor(Math.min(cores, freeBytes / BYTES_PER_LAB)));

export interface Schedule {
  /** These start together: one job at a low priority, and the others in turn. */
  readonly opening?: { readonly background: Job; readonly foreground: readonly Job[] };
  /** These run one at a time, in the order of their lists. */
  readonly alone: readonly Job[];
  /** The longest comes first, so that no lab is left running by itself at the end. */
  readonly sideBySide: readonly Job[];
  readonly labs: number;
  /** These check the results of the other jobs. */
  readonly last: readonly Job[];
}

export type SecondsOf = (job: Job) => number;

export const oneAtATime = (jobs: readonly Job[]): Schedule => ({ alone: jobs, sideBySide: [], labs: 1, last: [] });

/**
 * The schedule of `npm test` and `.ci/run`. The first job only computes, and the other jobs of `npm test` mostly wait,
 * so it uses the CPU time that they leave. The later jobs would leave none.
 */
export const overlapped = (jobs: readonly Job[]): Schedule => {
  const [background, ...foreground] = jobs.filter(({ tier }) => tier === 'test');
  const alone = jobs.filter(({ tier }) => tier !== 'test');
  return { ...oneAtATime(alone), ...(background && { opening: { background, foreground } }) };
};

export const scheduleOf = (jobs: readonly Job[], labs: number, secondsOf: SecondsOf): Schedule => {
  const sharing = jobs.filter(({ runs }) => runs === 'side by side');
  const sideBySide = labs > 1 && sharing.length > 1 ? sharing.toSorted((a, b) => secondsOf(b) - secondsOf(a)) : [];
  const last = jobs.filter(({ runs }) => runs === 'last');
  return { alone: jobs.filter((job) => !(sideBySide.includes(job) || last.includes(job))), sideBySide, labs, last };
};

/** Each of the jobs that run side by side takes the lab that is free first. */
export const expectedSeconds = ({ alone, sideBySide, labs, last }: Schedule, secondsOf: SecondsOf): number => {
  let ends: readonly number[] = Array.from({ length: labs }, () => 0);
  for (const job of sideBySide) {
    const [first = 0, ...others] = ends;
    ends = [first + secondsOf(job), ...others].toSorted((a, b) => a - b);
  }
  return [...alone, ...last].reduce((sum, job) => sum + secondsOf(job), Math.max(...ends));
};
