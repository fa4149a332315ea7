/** Text layout for the terminal: at most 80 columns. */
import stringWidth from 'string-width';

export const COLUMNS = 80;

export const padded = (text: string, width: number): string =>
  text + ' '.repeat(Math.max(0, width - stringWidth(text)));

/** Prints a label and its text, with continuation lines aligned under the text. */
export const labelled = (label: string, text: string, indent = 11): readonly string[] =>
  wrapped(text, COLUMNS - indent).map((line, index) =>
    index === 0 ? `${label.padEnd(indent)}${line}` : `${' '.repeat(indent)}${line}`,
  );

/** Lists the texts one below the other, with the label beside the first. */
export const listed = (label: string, texts: readonly string[]): readonly string[] =>
  texts.flatMap((text, index) => labelled(index === 0 ? label : '', text));

/** Matches a space at which a line may be broken: any space except one between a number and its unit. */
const BETWEEN_WORDS = /(?<!\d) | (?!(?:%|ms|s|min|h|days|MB|GB)(?:\W|$))/;

/** A shell word with its quoted parts. Punctuation at its end belongs to the sentence around it. */
const WORD = String.raw`(?:'[^']*'|"[^"]*"|\\.|[^\s,;:.)]|[,;:.)]+(?=[^\s,;:.)]))+`;
/** A flag, an id, a number or a path: any word but a plain English one, with which the sentence goes on. */
const ARGUMENT = String.raw`(?![a-z]+[,;:.)]*(?:\s|$)|\()${WORD}`;
/** Quorate's flags whose value may be a plain word. */
const NAMING_FLAG = '--(?:fleets?|stage|region|account|store|profile|reason|request-id|group|format|out|recordings)';
/** A command that the reader may paste. */
const COMMAND = new RegExp(
  `npx --no-install quorate [a-z]+(?: ${NAMING_FLAG} ${WORD}| ${ARGUMENT})*|\\baws [\\w-]+ [\\w-]+(?= --)(?: --[\\w-]+ (?!--)${WORD}| ${ARGUMENT})*`,
  'g',
);
const SHELL_WORD = /(?:'[^']*'|"[^"]*"|\\.|\S)+/g;
const CONTINUED = ' \\';

/**
 * Wraps text into lines of at most `width` columns. A command that would be split gets lines of its own, continued with
 * a backslash. Otherwise its first line would run alone when pasted, without flags such as `--stage`, and could reach
 * another deployment.
 */
export const wrapped = (text: string, width = COLUMNS): readonly string[] => {
  const lines = wrappedProse(text, width);
  if (lines.length === 1) return lines;
  const broken = lines.join('\n');
  const found = [...text.matchAll(COMMAND)].find((each) => !broken.startsWith(each[0], each.index));
  if (found === undefined) return lines;
  const before = text.slice(0, found.index).trim();
  const after = text.slice(found.index + found[0].length).replace(/^[\s,;:.]+/, '');
  return [
    ...(before === '' ? [] : wrapped(before, width)),
    ...wrappedCommand(found[0], width),
    ...(after === '' ? [] : wrapped(after, width)),
  ];
};

/** The indentation of a line, and its label if two spaces follow one. The limit allows for colour codes. */
const LABEL = /^ *(?:\S.{0,24}? {2,})?/;

/** Wraps a line that is already laid out, and keeps its columns. */
export const fitted = (line: string): readonly string[] => {
  if (stringWidth(line) <= COLUMNS) return [line];
  const [label = ''] = LABEL.exec(line) ?? [];
  return labelled(label, line.slice(label.length), stringWidth(label));
};

/** Breaks a command before its flags. A flag whose words do not fit on one line is broken between them. */
export const wrappedCommand = (command: string, width = COLUMNS, indent = ''): readonly string[] => {
  if (stringWidth(command) <= width) return [command];
  const parts: string[] = [];
  for (const word of command.match(SHELL_WORD) ?? []) {
    parts.push(parts.length === 0 || /^(--(?!no-install)|\|\|)/.test(word) ? word : `${parts.pop()} ${word}`);
  }
  const fits = (line: string): boolean => stringWidth(`${line}${CONTINUED}`) <= width;
  const pieces = parts.flatMap((part) => (fits(`${indent}${part}`) ? [part] : (part.match(SHELL_WORD) ?? [])));
  const lines = pieces.slice(0, 1);
  for (const piece of pieces.slice(1)) {
    lines.push(fits(`${lines.at(-1)} ${piece}`) ? `${lines.pop()} ${piece}` : `${indent}${piece}`);
  }
  return lines.map((line, index) => (index < lines.length - 1 ? `${line}${CONTINUED}` : line));
};

/** Breaks at spaces, or inside a word that is longer than a line. An ARN, a URL or a path stays whole, to be copied. */
const wrappedProse = (text: string, width: number): readonly string[] => {
  const lines: string[] = [];
  let line = '';
  for (const word of text.split(BETWEEN_WORDS)) {
    const longer = line === '' ? word : `${line} ${word}`;
    if (stringWidth(longer) <= width) {
      line = longer;
    } else if (stringWidth(word) <= width || /[:/]/.test(word)) {
      if (line !== '') lines.push(line);
      line = word;
    } else {
      const pieces = piecesOf(longer, width);
      lines.push(...pieces.slice(0, -1));
      line = pieces.at(-1) ?? '';
    }
  }
  return [...lines, line];
};

const piecesOf = (text: string, width: number): readonly string[] => {
  const pieces = [''];
  for (const each of text) {
    const piece = pieces.at(-1) ?? '';
    if (stringWidth(piece + each) > width) pieces.push(each);
    else pieces[pieces.length - 1] = piece + each;
  }
  return pieces;
};

/** The shell's next prompt may take two rows. */
const PROMPT_ROWS = 2;

/**
 * Repeats the summary at the end if the first line would scroll off the screen. A pipe has no rows, and gets no repeat.
 * @param summary begins with the verdict
 */
export const withVerdictInView = (
  lines: readonly string[],
  summary: readonly string[],
  rows = 0,
): readonly string[] => {
  const fits = (some: readonly string[]): boolean =>
    some.reduce((sum, line) => sum + Math.max(1, Math.ceil(stringWidth(line) / COLUMNS)), PROMPT_ROWS) <= rows;
  if (rows === 0 || fits(lines)) return lines;
  return [...lines, '', ...(fits(summary) ? summary : [...summary.slice(1), ...summary.slice(0, 1)])];
};
