/** How every command answers. What others wrote is in the answer, and is made printable here and nowhere else. */
import { printable, printableIn, printableJson } from '../../text/printable.ts';
import type { Terminal } from './terminal.ts';

/** @param linesOf for people; it is given the answer with all its texts printable */
export const tellAnswer = <T>(
  answer: T,
  terminal: Terminal,
  linesOf: (answer: T) => readonly string[] = () => [],
): void => {
  const lines = terminal.isJson === true ? printableJson(answer).split('\n') : linesOf(printableIn(answer));
  for (const line of lines) terminal.out(line);
};

const ESCAPE = '\u001b';
/** Those that `paint` uses. */
const OUR_COLOURS = `(${ESCAPE}\\[(?:1|2|22|31|32|33|39)m)`;
const SOMEWHERE = new RegExp(OUR_COLOURS);
/** Of a line that is painted as a whole. */
const AROUND = new RegExp(`^${OUR_COLOURS}(.*)${OUR_COLOURS}$`, 's');

/** Each call writes one line, and nothing but our own colours reaches the terminal as it is. */
export const guarded = (terminal: Terminal): Terminal => ({
  ...terminal,
  out: (line) => {
    const parts = terminal.colours ? line.split(SOMEWHERE) : [line];
    terminal.out(parts.map((part, index) => (index % 2 === 1 ? part : printable(part))).join(''));
  },
  // Errors quote others without ado: in the middle of one no colour is ours.
  error: (line) => {
    const [, open = '', text = line, close = ''] = AROUND.exec(line) ?? [];
    terminal.error(terminal.colours ? `${open}${printable(text)}${close}` : printable(line));
  },
});
