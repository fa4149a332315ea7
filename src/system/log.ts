/**
 * Structured JSON logs, written by the Powertools logger. Lambda's log level (`AWS_LAMBDA_LOG_LEVEL`) selects what is written;
 * where that is not set, as in `quorate watch`, `POWERTOOLS_LOG_LEVEL` does.
 */
import { Logger } from '@aws-lambda-powertools/logger';
import { printable, printableIn } from '../text/printable.ts';

type Fields = Readonly<Record<string, unknown>>;

/** Fields must be safe for everyone with access to the log: no secrets, no response bodies. */
export interface Log {
  info(message: string, fields: Fields): void;
  warn(message: string, fields: Fields): void;
}

export interface FunctionLog extends Log {
  /** Adds the request id to every following line of this process. */
  readonly begin: (requestId: string) => void;
  readonly error: (message: string, fields: Fields) => void;
}

/** The request that this process is serving. A Lambda environment serves one at a time. */
let request: { readonly requestId?: string } = {};

export const createFunctionLog = (): FunctionLog => {
  const logger = new Logger({ serviceName: 'quorate' });
  const write =
    (level: 'info' | 'warn' | 'error') =>
    (message: string, fields: Fields): void => {
      logger[level](printable(message), { ...printableIn(fields), ...request });
    };
  return {
    info: write('info'),
    warn: write('warn'),
    error: write('error'),
    begin: (requestId) => {
      request = { requestId };
    },
  };
};

export const createLog = (): Log => createFunctionLog();
