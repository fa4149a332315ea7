/** The page's section on large fleets, and the goals for them and for the controller's memory over time. Pure. */
import { seconds, table, thousands } from '../figures.ts';
import type { Report, SizeRun, Soak } from '../report.ts';

interface Goal {
  readonly what: string;
  readonly measured: string;
  readonly goal: string;
  readonly isMet: boolean;
}

const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(2)} MB`;
const killOf = (killMs: number | null): string => (killMs === null ? 'never' : seconds(killMs));

const goalsOfRuns = (runs: readonly SizeRun[]): readonly Goal[] => {
  const [small, large] = [runs[0], runs.at(-1)];
  if (small === undefined || large === undefined) return [];
  const factor = large.tickCpuMs / small.tickCpuMs;
  const killMs = Math.max(...runs.map((run) => run.killMs ?? Infinity));
  return [
    {
      what: `CPU of a tick, ${large.members} members against ${small.members}`,
      measured: `${factor.toFixed(1)} times`,
      goal: 'at most 15 times',
      isMet: factor <= 15,
    },
    {
      what: 'longest time from a hang to its kill',
      measured: killOf(Number.isFinite(killMs) ? killMs : null),
      goal: 'at most 16 s',
      isMet: killMs <= 16_000,
    },
    {
      what: `recorded tick, ${large.members} members`,
      measured: megabytes(large.tickBytes),
      goal: 'at most 1 MB',
      isMet: large.tickBytes <= 1e6,
    },
  ];
};

/** The first half is left out, because compiled code and the allocator's reserves still grow in it. */
const goalsOfSoak = ({ members, samples }: Soak): readonly Goal[] => {
  const [middle, last] = [samples[samples.length / 2 - 1], samples.at(-1)];
  if (middle === undefined || last === undefined) return [];
  const goalOf = (name: string, field: 'residentMb' | 'heapMb', growthMb: number): Goal => ({
    what: `${name} after ${thousands(middle.ticks)} and ${thousands(last.ticks)} ticks, ${members} members`,
    measured: `${middle[field].toFixed(1)} and ${last[field].toFixed(1)} MB`,
    goal: `at most ${growthMb} MB more`,
    isMet: last[field] - middle[field] <= growthMb,
  });
  return [goalOf('resident memory', 'residentMb', 8), goalOf('live heap', 'heapMb', 1)];
};

export const sizeGoals = ({ size, soak }: Pick<Report, 'size' | 'soak'>): readonly Goal[] => [
  ...goalsOfRuns(size?.runs ?? []),
  ...(soak === undefined ? [] : goalsOfSoak(soak)),
];

const COLUMNS = ['members', 'memory', 'CPU a tick', 'ticks a minute', 'hang to kill', 'peak', 'state', 'recorded tick'];

const cellsOf = (run: SizeRun): readonly string[] => [
  `${run.members}`,
  `${run.memoryMb} MB`,
  `${run.tickCpuMs.toFixed(0)} ms`,
  run.ticksPerMinute.toFixed(1),
  killOf(run.killMs),
  `${run.peakMb.toFixed(0)} MB`,
  `${(run.stateBytes / 1_000).toFixed(1)} KB`,
  megabytes(run.tickBytes),
];

export const sizeSection = ({ size }: Pick<Report, 'size'>): readonly string[] => {
  if (size === undefined) return [];
  const { date, cores, cpu } = size.machine;
  return [
    '## Large fleets',
    '',
    `\`npm run bench -- --size\`, ${date.slice(0, 10)}, ${cores} cores (${cpu}). The built controller runs with the real AWS clients against stubs on loopback, without TLS.`,
    "Its clock advances by its CPU time, divided by Lambda's share of a core at its memory. Each size is one run of six minutes, and a member hangs just after a probe. The state is compressed, and the recorded tick is not.",
    '',
    ...table(COLUMNS, size.runs.map(cellsOf)),
  ];
};

export const sizeGoalsTable = (report: Pick<Report, 'size' | 'soak'>): readonly string[] =>
  table(
    ['what', 'measured', 'goal', 'met'],
    sizeGoals(report).map(({ what, measured, goal, isMet }) => [what, measured, goal, isMet ? 'yes' : '**no**']),
  );
