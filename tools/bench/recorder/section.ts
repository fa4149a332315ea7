/** The section on the flight recorder and on reports, with their goals. Pure. */
import { recordingCost, sumOf } from '../../../src/deploy/cost/cost.ts';
import { PRICES } from '../../../src/deploy/cost/prices.ts';
import { table } from '../figures.ts';
import type { Report } from '../report.ts';

interface Row {
  readonly what: string;
  readonly measured: string;
  readonly goal: string;
  readonly isMet: boolean;
}

const REGION = 'eu-central-1';
const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(2)} MB`;
const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s of CPU`;

export const recorderRows = ({ recorder }: Pick<Report, 'recorder'>): readonly Row[] => {
  const [short, long] = recorder?.reports ?? [];
  const prices = PRICES[REGION];
  if (recorder === undefined || !short || !long || !prices) return [];
  const { tickCpuMs, recorderCpuMs, writesPerMinute, bytesPerMinute } = recorder.calm;
  const percent = (100 * recorderCpuMs) / tickCpuMs;
  const usd = sumOf(recordingCost(writesPerMinute, bytesPerMinute, prices));
  const factor = long.minutes / short.minutes;
  return [
    {
      what: 'CPU that recording adds to a healthy tick, 3 members',
      measured: `${percent.toFixed(1)} % (${recorderCpuMs.toFixed(2)} of ${tickCpuMs.toFixed(1)} ms)`,
      goal: 'under 5 %',
      isMet: percent < 5,
    },
    {
      what: `its cost a month in ${REGION}`,
      measured: `$${usd.toFixed(2)} (${writesPerMinute} write and ${(bytesPerMinute / 1_000).toFixed(1)} KB a minute)`,
      goal: 'under $0.50',
      isMet: usd < 0.5,
    },
    {
      what: `\`quorate report\`, 20 members, ${short.minutes} min (${short.ticks} ticks)`,
      measured: `${seconds(short.cpuMs)}, ${megabytes(short.bytes)}`,
      goal: 'under 2 MB',
      isMet: short.bytes < 2e6,
    },
    {
      what: `the same, ${long.minutes} min`,
      measured: `${seconds(long.cpuMs)}, ${megabytes(long.bytes)}`,
      goal: `at most ${factor} times that`,
      isMet: long.cpuMs <= factor * short.cpuMs && long.bytes <= factor * short.bytes,
    },
  ];
};

export const recorderSection = (report: Pick<Report, 'recorder'>): readonly string[] => {
  if (report.recorder === undefined) return [];
  const { date, commit, cores, cpu } = report.recorder.machine;
  return [
    '## Recorder and reports',
    '',
    `\`npm run bench -- --recorder\`, ${date.slice(0, 10)} (commit ${commit ?? 'unknown'}), ${cores} cores (${cpu}). The tick is the real loop with the real AWS clients against stubs on loopback,`,
    'without TLS, logging or the waits between ticks. The reports are of a simulated incident with a tick every second, written by the built command line. Medians. `report` has no time goal: no remediation waits for it, and its time depends on the processor.',
    '',
    ...table(
      ['what', 'measured', 'goal', 'met'],
      recorderRows(report).map(({ what, measured, goal, isMet }) => [what, measured, goal, isMet ? 'yes' : '**no**']),
    ),
  ];
};
