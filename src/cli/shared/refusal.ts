/** Prints a refused request, and gives its exit code. */
import { byHand } from '../../adapters/aws/sdk/failure.ts';
import { type ConfigInvalid, problemLine } from '../../loop/errors.ts';
import { type Refusal, refusal } from '../../requests/reply.ts';
import { tellAnswer } from './answer.ts';
import { EXIT, type Exit, type Terminal } from './terminal.ts';

const EXITS = { wrong: EXIT.usage, refused: EXIT.unhealthy, unknown: EXIT.unknown } as const;
const WORDS = { wrong: 'wrong', refused: 'refused', unknown: 'cannot tell' } as const;

/** These say themselves what did not happen. */
const SAYS_IT = /^((nothing|nobody) was|not removed:) /;

/** @param lead what people read before the message; with JSON the field `why` says it */
export const tellRefusal = (
  reply: Refusal,
  terminal: Terminal,
  lead = SAYS_IT.test(reply.message) ? '' : `${WORDS[reply.why]}: `,
): Exit => {
  const message = byHand(reply.message);
  if (terminal.isJson === true) tellAnswer({ ...reply, message }, terminal);
  else terminal.error(`${lead}${message}`);
  return EXITS[reply.why];
};

/** A file that is wrong: with JSON each problem by its file, line and field. */
export const tellInvalid = ({ message, problems }: ConfigInvalid, terminal: Terminal): void => {
  if (terminal.isJson === true) {
    tellAnswer({ ...refusal('wrong', message), problems }, terminal);
    return;
  }
  for (const problem of problems) terminal.error(problemLine(problem));
};
