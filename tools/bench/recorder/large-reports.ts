/**
 * Measures the duration of `quorate report` and the size of its page for 20 members. The recording is a simulated,
 * blocked eviction.
 */
import { createHash } from 'node:crypto';
import { mkdtemp, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { median } from '../../../lab/measure/measure.ts';
import { mustRun } from '../../../lab/namespaces/command.ts';
import { HOME } from '../../../src/deploy/home.ts';
import { T0 } from '../../../test/support/core/observations.ts';
import { BLOCKED, record } from '../../../test/support/recorded.ts';

export interface LargeReport {
  readonly minutes: number;
  readonly ticks: number;
  /**
   * CPU time of the whole command, including Node's startup. The command never waits, so this is an upper bound on its
   * duration on an idle machine.
   */
  readonly cpuMs: number;
  readonly bytes: number;
}

/** The built CLI that users run. Running from a checkout would add the time for stripping types. */
const BUILT_CLI = join(HOME, 'lib/cli/main.js');
const MINUTES = 10;
const RUNS = 3;
const DEADLINE_MS = 600_000;

export const measureLargeReports = async (): Promise<readonly LargeReport[]> => {
  await mustRun(process.execPath, [join(HOME, 'tools/ship.ts')], {
    signal: AbortSignal.timeout(DEADLINE_MS),
  });
  const lengthMs = MINUTES * 60_000;
  const { bytes, reports } = await record({ ...BLOCKED, nodes: 20, untilMs: T0 + lengthMs });
  const text = withRealisticValues(gunzipSync(bytes).toString());
  const folder = await mkdtemp(join(tmpdir(), 'quorate-bench-'));
  try {
    const measured: LargeReport[] = [];
    for (const times of [1, 10]) {
      const parts = Array.from({ length: times }, (_, n) => gzipSync(shifted(text, n * lengthMs)));
      const file = join(folder, 'recording.jsonl.gz');
      await writeFile(file, Buffer.concat(parts));
      const size = { minutes: times * MINUTES, ticks: times * reports.length };
      measured.push({ ...size, ...(await timeReport(file, join(folder, 'report.html'))) });
    }
    return measured;
  } finally {
    await rm(folder, { recursive: true });
  }
};

const hex = (seed: string, length: number): string => createHash('sha256').update(seed).digest('hex').slice(0, length);

/**
 * Gives the simulated recording realistic AWS and Hazelcast ids, and varying latencies, of which one in twenty is slow.
 */
const withRealisticValues = (text: string): string => {
  const names = new Map<string, string>();
  const nameOf = (short: string): string => {
    const name = names.get(short) ?? (short.startsWith('i-') ? `i-${hex(short, 17)}` : hex(short, 36));
    names.set(short, name);
    return name;
  };
  const latency = (): number => Math.round(Math.random() * (Math.random() < 0.05 ? 400 : 9));
  return text.replace(/\b(?:i-\d+|u-[\d.]+-\d+)\b/g, nameOf).replace(/ in \d ms/g, () => ` in ${latency()} ms`);
};

const shifted = (text: string, byMs: number): string =>
  text.replace(/(?<=Ms":)\d{13}/g, (time) => `${Number(time) + byMs}`);

/** Makes Node print its CPU time in microseconds as it exits. */
const PRINT_CPU = `data:text/javascript,process.on('exit', () => console.log('cpu', process.cpuUsage().user + process.cpuUsage().system))`;

const timeReport = async (file: string, page: string): Promise<Pick<LargeReport, 'cpuMs' | 'bytes'>> => {
  const times: number[] = [];
  for (let run = 0; run < RUNS; run += 1) {
    const args = ['--import', PRINT_CPU, BUILT_CLI, 'report', file, '--out', page];
    const signal = AbortSignal.timeout(DEADLINE_MS);
    const output = await mustRun(process.execPath, args, { signal });
    times.push(Number(/^cpu (\d+)$/m.exec(output)?.[1]) / 1_000);
  }
  return { cpuMs: median(times) ?? Number.NaN, bytes: (await stat(page)).size };
};
