/** Prints a refused request, and returns its exit code. */

import { type Refusal, refusal } from '../../api/reply.ts';
import { byHand } from '../../aws/sdk/failure.ts';
import {
  type ConfigInvalid,
  problemLine,
  type QuorateError,
  StateUnreadable,
  StoreUnavailable,
} from '../../controller/errors.ts';
import { tellAnswer } from './answer.ts';
import { AccountUnconfirmed } from './target.ts';
import { EXIT, type Exit, type Terminal } from './terminal.ts';

const EXITS = { wrong: EXIT.usage, refused: EXIT.unhealthy, unknown: EXIT.unknown } as const;
const WORDS = { wrong: 'wrong', refused: 'refused', unknown: 'cannot tell' } as const;

/** @param prefix printed before the message; in JSON the field `why` takes its place */
export const tellRefusal = (
  { statesOutcome, ...reply }: Refusal,
  terminal: Terminal,
  lead = statesOutcome === true ? '' : `${WORDS[reply.why]}: `,
): Exit => {
  const message = byHand(reply.message);
  if (terminal.isJson === true) tellAnswer({ ...reply, message }, terminal);
  else terminal.error(`${lead}${message}`);
  return EXITS[reply.why];
};

/** An error that leaves the result unknown maps to exit code 3. */
export const refusalOfError = (error: QuorateError): Refusal =>
  refusal(
    [StoreUnavailable, StateUnreadable, AccountUnconfirmed].some((kind) => error instanceof kind)
      ? 'unknown'
      : 'refused',
    error.message,
  );

/** Prints the problems of an invalid file. JSON output includes each problem's file, line and field. */
export const tellInvalid = ({ message, problems }: ConfigInvalid, terminal: Terminal): void => {
  if (terminal.isJson === true) {
    tellAnswer({ ...refusal('wrong', message), problems }, terminal);
    return;
  }
  for (const problem of problems) terminal.error(problemLine(problem));
};
