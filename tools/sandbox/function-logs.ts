/** Reads the warnings and the peak memory of Quorate's functions from CloudWatch Logs. */
import { CloudWatchLogsClient, paginateFilterLogEvents } from '@aws-sdk/client-cloudwatch-logs';
import * as v from 'valibot';
import { pagesOf } from '../../src/aws/sdk/call.ts';
import { RETRIED_ATTEMPTS } from '../../src/aws/sdk/connections.ts';
import { type Session, sleep } from '../../src/cli/shared/terminal.ts';
import { parseJson } from '../../src/text/parse-json.ts';
import type { SandboxContext } from './context.ts';

/** CloudWatch Logs allows five such requests a second. */
const PAUSE_MS = 250;

export interface LogEvent {
  readonly atMs: number;
  readonly message: string;
}

async function* paced<T>(pages: AsyncIterable<T>, terminal: Session): AsyncGenerator<T> {
  await sleep(terminal, PAUSE_MS);
  for await (const page of pages) {
    yield page;
    await sleep(terminal, PAUSE_MS);
  }
}

/** Reads without a filter pattern, which would miss what a crashing runtime prints. @throws CallFailed */
export const readLogGroup = async (
  { account, terminal }: SandboxContext,
  logGroupName: string,
): Promise<readonly LogEvent[]> => {
  const client = new CloudWatchLogsClient(account.options(RETRIED_ATTEMPTS));
  const listing = paginateFilterLogEvents(
    { client, stopOnSameToken: true },
    { logGroupName },
    { abortSignal: terminal.signal },
  );
  return (await pagesOf('logs:FilterLogEvents', paced(listing, terminal)))
    .flatMap(({ events = [] }) => events)
    .map(({ timestamp = 0, message = '' }) => ({ atMs: timestamp, message: message.trim() }));
};

/** A function's own lines below the level WARN, and Lambda's records of what went well. */
const Routine = v.union([
  v.object({ level: v.picklist(['TRACE', 'DEBUG', 'INFO']) }),
  v.object({
    type: v.pipe(v.string(), v.startsWith('platform.')),
    record: v.object({ status: v.optional(v.literal('success')) }),
  }),
]);

export const warningsIn = (events: readonly LogEvent[]): readonly string[] =>
  events
    .filter(({ message }) => !v.is(Routine, parseJson(message)))
    .map(({ atMs, message }) => `${new Date(atMs).toISOString()} ${message}`);

const Report = v.object({
  type: v.literal('platform.report'),
  record: v.object({ metrics: v.object({ maxMemoryUsedMB: v.number() }) }),
});

/** @returns Lambda's own figure, or `null` if no invocation has ended */
export const peakMbIn = (events: readonly LogEvent[]): number | null => {
  const peaks = events
    .map(({ message }) => parseJson(message))
    .flatMap((line) => (v.is(Report, line) ? [line.record.metrics.maxMemoryUsedMB] : []));
  return peaks.length === 0 ? null : Math.max(...peaks);
};
