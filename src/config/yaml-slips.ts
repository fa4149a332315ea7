/** Reports YAML syntax errors, each once, in terms that the file's author understands. */
import { isMap, isScalar, type Node, visit, type YAMLError } from 'yaml';
import { quoted } from '../text/printable.ts';
import { found, NO_VARIABLES } from './wording.ts';
import { type Document, isMergeKey, mergedBy } from './yaml-place.ts';

export interface YamlSyntaxProblem {
  readonly offset: number;
  readonly message: string;
}

export const syntaxProblemsIn = (document: Document, text: string): readonly YamlSyntaxProblem[] => {
  if (text.startsWith(RTF_START))
    return [{ offset: 0, message: 'found no plain text; allowed: a text file with YAML' }];
  const stray = strayCharacterIn(text);
  if (stray !== null) return [stray];
  const problems = [...independent(document.errors), ...document.warnings].map((error) => {
    const offset = startOf(error, document);
    return { offset, message: messageOf(error, offset, text) };
  });
  return problems.length > 0 ? problems : unreportedProblems(document);
};

/** The start of a document in the RTF format of some word processors. */
const RTF_START = '{\\rtf';

/** Characters that word processors, web pages and other encodings introduce. YAML would take them for part of a name. */
const STRAY_CHARACTERS: readonly (readonly [pattern: RegExp, name: string, remedy: string])[] = [
  [/\uFFFD/, 'a character in another encoding', 'UTF-8: save the file as UTF-8'],
  [/[‘-‟]/, 'a typographic quote', `straight quotes (" or '), or none`],
  [/[–—•](?<=^ *.) /, 'a dash or bullet', 'a hyphen (-) before each list item'],
  [/[^\P{Z} ]/u, 'a no-break or other special space', 'ordinary spaces'],
  [/\p{Cf}/u, 'an invisible character', 'the line without it: type it again'],
];
const COMMENT = /(?:^|[ \t])#.*/s;

/** Reports the first line with a stray character. A comment may contain any character. */
const strayCharacterIn = (text: string): YamlSyntaxProblem | null => {
  for (const { 0: line, index: offset } of text.matchAll(/[^\n]+/g)) {
    const content = line.replace(COMMENT, '');
    for (const [pattern, name, remedy] of STRAY_CHARACTERS) {
      const column = content.search(pattern) + 1;
      if (column > 0) return { offset, message: `found ${name} in column ${column}; allowed: ${remedy}` };
    }
  }
  return null;
};

const UNCLOSED = 'Missing closing';

/**
 * Returns the offset at which to report an error. The parser reports an unclosed quote at the end of the file, so for
 * that error the start of the quoted value is used instead.
 */
const startOf = ({ pos: [offset], message }: YAMLError, document: Document): number => {
  let start = offset;
  if (!message.startsWith(UNCLOSED)) return start;
  visit(document, {
    Scalar: (_, { range }) => {
      if (range && range[0] <= offset && offset <= range[2]) start = range[0];
    },
  });
  return start;
};

/**
 * Drops the errors after the first syntax error, because they are usually its side effects. A duplicate key does not
 * count as that first error, because the parser continues correctly after it.
 */
const independent = (errors: readonly YAMLError[]): readonly YAMLError[] => {
  const first = errors.find(({ code }) => code !== 'DUPLICATE_KEY');
  const end = first?.pos[0] ?? Infinity;
  return errors.filter((error) => error === first || error.pos[0] < end);
};

/**
 * Rewords a parser error for the file's author. The parser's own message is the last resort, because it quotes the
 * offending input, which may be an entire binary file.
 */
const messageOf = ({ code, message }: YAMLError, offset: number, text: string): string => {
  const key = /^[\w-]+/.exec(text.slice(offset))?.[0];
  if (code === 'DUPLICATE_KEY' && key !== undefined) {
    return `${key}: stands here for the second time; allowed: once`;
  }
  if (code === 'MULTIPLE_DOCS') return 'found a second document after ---; allowed: one';
  // If the line contains a variable such as `${NAME}`, that is reported as the cause: an unquoted variable is a syntax
  // error in most places.
  const line = lineAround(text, offset);
  const [variable] = VARIABLE.exec(line) ?? [];
  if (variable !== undefined) return found(variable, NO_VARIABLES);
  if (message.startsWith(UNCLOSED)) return found(line.trim(), 'quotes that are closed on their line');
  const [, remedy] = REMEDIES.find(([when]) => when.test(`${code} ${line}`)) ?? [];
  return remedy === undefined ? quoted(message) : found(line.trim(), remedy);
};

const ONE_A_LINE = 'one field a line, as in name: value, as far in as the fields beside it';

/** Each pattern is matched against the parser's error code followed by the line. */
const REMEDIES: readonly (readonly [when: RegExp, remedy: string])[] = [
  [/^\w+ (<{7}|={7}|>{7})/, 'one of the two versions between which git could not choose'],
  [/^\w+ +```/, 'YAML without the code fence: delete this line'],
  [/^TAB_AS_INDENT/, 'blanks before a field, not tabs'],
  [/^TAG_RESOLVE_FAILED/, NO_VARIABLES],
  [/^UNEXPECTED_TOKEN [^:]+: - /, 'a list as in [one, another]'],
  [/^(BLOCK_AS|MULTILINE)_IMPLICIT_KEY/, ONE_A_LINE],
  [/^MISSING_CHAR [^"'[{]*$/, ONE_A_LINE],
  [/^UNEXPECTED_TOKEN .*[\]}"'],$/, 'the same without the comma at its end'],
];

/** The lengths are limited, because a long line of opening braces would otherwise take quadratic time. */
const VARIABLE = /\$\{[^}]{0,200}\}|\{\{.{0,200}?\}\}|\{%.{0,200}?%\}|%\w+%/;

/** The line at `offset`, without its comment. */
const lineAround = (text: string, offset: number): string => {
  const start = text.lastIndexOf('\n', offset - 1) + 1;
  return /^[^\n#]*/.exec(text.slice(start))?.[0] ?? '';
};

/**
 * Finds mistakes that the parser does not report: bad aliases and merges, which the yaml library would reject later
 * without a line number, and `name:value` without a space, which it would accept as a field name.
 */
const unreportedProblems = (document: Document): readonly YamlSyntaxProblem[] => {
  const problems: YamlSyntaxProblem[] = [];
  const add = (node: Node, message: string): void => void problems.push({ offset: node.range?.[0] ?? 0, message });
  visit(document, {
    Alias: (_, alias, around) => {
      const { source } = alias;
      const anchored = alias.resolve(document);
      if (anchored !== undefined && !around.includes(anchored)) return;
      add(alias, `found *${source}; allowed: what ends above it and is marked &${source}`);
    },
    Pair: (_, { key, value }) => {
      if (isScalar(key) && value === null && /^\w+:./.test(String(key.source))) {
        add(key, found(key.source, 'a blank after the colon'));
      }
      if (!isMergeKey(key)) return;
      // An unresolved alias is reported separately.
      const merged = mergedBy(document, value).filter((each) => each !== undefined);
      if (merged.every((each) => isMap(each))) return;
      add(key, '<<: found no block; allowed: an alias of one such as *base, or a list of them');
    },
  });
  return problems;
};
