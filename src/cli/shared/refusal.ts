/** Prints a refused request, and returns its exit code. */

import { type ApiRefusal, refusal } from '../../api/reply.ts';
import { forManualRetry } from '../../aws/sdk/failure.ts';
import {
  type ConfigInvalid,
  problemLine,
  type QuorateError,
  StateUnreadable,
  StoreUnavailable,
} from '../../controller/errors.ts';
import { printResult } from './answer.ts';
import { AccountUnconfirmed } from './target.ts';
import { EXIT, type Exit, type Terminal } from './terminal.ts';

const EXITS = { wrong: EXIT.usage, refused: EXIT.unhealthy, unknown: EXIT.unknown } as const;
const PREFIXES = { wrong: 'wrong', refused: 'refused', unknown: 'cannot tell' } as const;

/** @param prefix printed before the message; in JSON the field `why` takes its place */
export const printRefusal = (
  { statesOutcome, ...reply }: ApiRefusal,
  terminal: Terminal,
  prefix = statesOutcome === true ? '' : `${PREFIXES[reply.why]}: `,
): Exit => {
  const message = forManualRetry(reply.message);
  if (terminal.isJson === true) printResult({ ...reply, message }, terminal);
  else terminal.error(`${prefix}${message}`);
  return EXITS[reply.why];
};

/**
 * Converts an error to a refusal. If the state could not be loaded or the AWS account could not be confirmed, the
 * result is `unknown` (exit code 3). Any other error is `refused` (exit code 1).
 */
export const refusalOfError = (error: QuorateError): ApiRefusal =>
  refusal(
    [StoreUnavailable, StateUnreadable, AccountUnconfirmed].some((kind) => error instanceof kind)
      ? 'unknown'
      : 'refused',
    error.message,
  );

/** Prints the problems of an invalid file. JSON output includes each problem's file, line and field. */
export const printConfigProblems = ({ message, problems }: ConfigInvalid, terminal: Terminal): void => {
  if (terminal.isJson === true) {
    printResult({ ...refusal('wrong', message), problems }, terminal);
    return;
  }
  for (const problem of problems) terminal.error(problemLine(problem));
};
