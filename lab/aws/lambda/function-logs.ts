/** The functions' log groups in CloudWatch Logs, in Lambda's JSON format. */
import { AwsError } from '../gateway/aws-error.ts';
import type { Handlers } from '../gateway/dispatch.ts';
import { optionalText, text } from '../gateway/parameters.ts';
import { reply } from '../gateway/wire.ts';
import type { InvokeOutcome } from './environment.ts';
import type { FunctionSpec } from './lambda.ts';

interface Ended {
  readonly requestId: string;
  readonly outcome: InvokeOutcome;
  readonly durationMs: number;
  readonly maxMemoryUsedMB: number;
}

export interface FunctionLogs {
  /** Each complete line of a function's output becomes an event. */
  readonly write: (spec: FunctionSpec, output: string) => void;
  /** Writes Lambda's own record of an invocation, unless the function's system log level hides it. */
  readonly report: (spec: FunctionSpec, ended: Ended) => void;
  readonly handlers: Handlers;
}

/** AWS ends a page after 1 MB or 10,000 events, and may end it sooner. */
const PAGE_EVENTS = 1_000;

const statusOf = (outcome: InvokeOutcome): { readonly status: string; readonly errorType?: string } => {
  if (outcome.kind !== 'died') return { status: 'success' };
  const { errorType } = outcome.error;
  return errorType === 'Sandbox.Timedout' ? { status: 'timeout' } : { status: 'error', errorType };
};

export const createFunctionLogs = (): FunctionLogs => {
  const groups = new Map<string, { readonly timestamp: number; readonly message: string }[]>();
  const unfinished = new Map<string, string>();
  const add = ({ name }: FunctionSpec, message: string): void => {
    const events = groups.get(`/aws/lambda/${name}`) ?? [];
    events.push({ timestamp: Date.now(), message: `${message}\n` });
    groups.set(`/aws/lambda/${name}`, events);
  };
  return {
    write: (spec, output) => {
      const lines = `${unfinished.get(spec.name) ?? ''}${output}`.split('\n');
      unfinished.set(spec.name, lines.pop() ?? '');
      for (const line of lines) if (line !== '') add(spec, line);
    },
    report: (spec, { requestId, outcome, ...metrics }) => {
      // The record has the level INFO after a success, and otherwise WARN.
      if (outcome.kind !== 'died' && spec.systemLogLevel === 'WARN') return;
      const record = { requestId, metrics: { ...metrics, memorySizeMB: spec.memoryMb }, ...statusOf(outcome) };
      add(spec, JSON.stringify({ time: new Date().toISOString(), type: 'platform.report', record }));
    },
    handlers: {
      logs: {
        FilterLogEvents: async (call) => {
          const { logGroupName: _, nextToken: __, ...others } = call.parameters;
          if (Object.keys(others).length > 0) {
            throw new AwsError('InvalidParameterException', 'The lab reads only whole log groups.');
          }
          const all = groups.get(text(call.parameters, 'logGroupName')) ?? [];
          const from = Number(optionalText(call.parameters, 'nextToken') ?? 0);
          const to = from + PAGE_EVENTS;
          return reply(call, { events: all.slice(from, to), nextToken: to < all.length ? `${to}` : undefined });
        },
      },
    },
  };
};
