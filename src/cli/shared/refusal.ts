/** Prints a refused request, and gives its exit code. */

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

/** @param lead what people read before the message; with JSON the field `why` says it */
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

/** An error that leaves the answer open gives exit code 3. */
export const refusalOfError = (error: QuorateError): Refusal =>
  refusal(
    [StoreUnavailable, StateUnreadable, AccountUnconfirmed].some((kind) => error instanceof kind)
      ? 'unknown'
      : 'refused',
    error.message,
  );

/** A file that is wrong: with JSON each problem by its file, line and field. */
export const tellInvalid = ({ message, problems }: ConfigInvalid, terminal: Terminal): void => {
  if (terminal.isJson === true) {
    tellAnswer({ ...refusal('wrong', message), problems }, terminal);
    return;
  }
  for (const problem of problems) terminal.error(problemLine(problem));
};
