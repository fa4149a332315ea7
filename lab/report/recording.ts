/** The recording and the report of a run: what Quorate stored in its bucket, with the users' real requests appended. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import { GetObjectCommand, paginateListObjectsV2, type S3Client } from '@aws-sdk/client-s3';
import type { ScenarioResult } from '../measure/result.ts';
import { mustRun, reasonOf } from '../namespaces/command.ts';
import type { Run } from '../run/run.ts';
import { PATHS } from '../setup/paths.ts';
import type { Call } from '../traffic/clients/call.ts';

/** The names of the recording and the report in a run's log folder. */
export const RECORDING = 'recording.jsonl.gz';
const REPORT = 'report.html';
/** The emulated CloudFormation names a bucket after the stack's name, the logical id and the stack's id. */
const BUCKET = 'lab-recordings-lab';
const REPORT_DEADLINE_MS = 60_000;

export const saveRecording = async (
  s3: S3Client,
  { scenario, options, calls, startedAtMs }: Run,
  { sessions, forcedLogouts }: ScenarioResult,
): Promise<void> => {
  const segments = options.controller === 'on' ? await download(s3) : [];
  const seconds = perSecond(calls);
  const lines = [
    { type: 'header', format: 'quorate-recording', version: 1, fleet: 'api' },
    { type: 'requests', seconds, sessions: { open: sessions.before, lost: forcedLogouts } },
    {
      type: 'scope',
      fromMs: steadyCalls(calls)[0]?.startMs ?? startedAtMs,
      toMs: (seconds.at(-1)?.atMs ?? startedAtMs) + 1_000,
      origin: `Lab run ${scenario.name}, ${options.controller === 'on' ? 'with' : 'without'} Quorate`,
    },
  ];
  const appendix = gzipSync(lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
  await writeFile(join(options.logs, RECORDING), Buffer.concat([...segments, appendix]));
};

/** Quorate's watcher function stores a segment of the recording at least once a minute. */
const SEGMENT_WITHIN_MS = 75_000;

/** Resolves once the ticks so far are stored. */
export const untilRecorded = async (s3: S3Client): Promise<void> => {
  const deadlineMs = Date.now() + SEGMENT_WITHIN_MS;
  const { length } = await download(s3);
  while ((await download(s3)).length === length && Date.now() < deadlineMs) await sleep(2_000);
};

/** S3 lists keys in order, and segment names sort by time. */
const download = async (client: S3Client): Promise<readonly Uint8Array[]> => {
  const segments: Uint8Array[] = [];
  for await (const { Contents = [] } of paginateListObjectsV2({ client }, { Bucket: BUCKET })) {
    for (const { Key } of Contents) {
      const { Body } = await client.send(new GetObjectCommand({ Bucket: BUCKET, Key }));
      if (Body !== undefined) segments.push(await Body.transformToByteArray());
    }
  }
  return segments;
};

/**
 * Drops the initial logins. Users log in before Quorate is deployed and are idle until it runs, so counting that time
 * would understate the request rate.
 */
export const steadyCalls = (calls: readonly Call[]): readonly Call[] =>
  calls.slice(
    Math.max(
      0,
      calls.findIndex(({ kind }) => kind !== 'login'),
    ),
  );

/** Requests by the second in which they started. */
export const perSecond = (calls: readonly Call[]): readonly { atMs: number; total: number; failed: number }[] =>
  [...Map.groupBy(calls, ({ startMs }) => Math.floor(startMs / 1_000) * 1_000)]
    .map(([atMs, own]) => ({
      atMs,
      total: own.length,
      failed: own.filter(({ failed }) => failed).length,
    }))
    .toSorted((a, b) => a.atMs - b.atMs);

/**
 * Runs `quorate report` on the recording of a run.
 * @returns the report's path, or `null` on failure, so that the run still produces its result
 */
export const writeReport = async (logs: string): Promise<string | null> => {
  const report = join(logs, REPORT);
  const command = [PATHS.cli, 'report', join(logs, RECORDING)];
  const signal = AbortSignal.timeout(REPORT_DEADLINE_MS);
  try {
    await mustRun(process.execPath, [...command, '--out', report], { signal });
    return report;
  } catch (error) {
    console.error(`the report was not written: ${reasonOf(error)}`);
    return null;
  }
};
