/** A parsed YAML text with the position and source text of each field. */
import { isScalar, Lexer, LineCounter, Parser, parseDocument } from 'yaml';
import { find, type Path } from './yaml-place.ts';
import { syntaxProblemsIn } from './yaml-slips.ts';

/** A problem and its location. An empty `path` means the whole file. */
export interface YamlProblem {
  readonly line: number;
  readonly path: Path;
  readonly message: string;
}

export type UnlocatedProblem = Omit<YamlProblem, 'line'>;

export interface YamlSource {
  /** The plain value, with strings trimmed. `null`: the text is not valid YAML. */
  readonly value: unknown;
  /** Syntax errors, duplicate keys, unknown tags. */
  readonly problems: readonly YamlProblem[];
  /** The offset of the field at `path`, or of the nearest enclosing block that exists. */
  readonly offsetOf: (path: Path) => number;
  /** The line number, from 1. */
  readonly lineAt: (offset: number) => number;
  /** The source text of the scalar at `path`, for example `1.10`, which parses as the number 1.1. */
  readonly writtenAt: (path: Path) => string | undefined;
}

/**
 * The deepest nesting that is accepted. A valid fleets file needs only 5 levels, and thousands would overflow the
 * parser's stack or take minutes.
 */
const DEPTH_MAX = 32;

/**
 * The most YAML tokens that are accepted. A huge file would parse slowly, because the parser compares every key of a
 * block with every other one. Twenty fleets with comments have about 10,000 tokens.
 */
const TOKENS_MAX = 100_000;

/**
 * Returns a problem if the text exceeds the limit on nesting depth or on tokens, otherwise `null`. Parsing stops as
 * soon as a limit is exceeded.
 */
const excessIn = (text: string): YamlProblem | null => {
  const parser = new Parser();
  let tokens = 0;
  for (const lexeme of new Lexer().lex(text)) {
    Array.from(parser.next(lexeme));
    tokens += 1;
    if (parser.stack.length <= DEPTH_MAX && tokens <= TOKENS_MAX) continue;
    const what = tokens > TOKENS_MAX ? `${TOKENS_MAX} YAML tokens` : `${DEPTH_MAX} levels of nesting`;
    const line = text.slice(0, parser.offset).split('\n').length;
    return { line, path: [], message: `found more than ${what}: is it the right file?` };
  }
  return null;
};

export const readYaml = (text: string): YamlSource => {
  const excess = excessIn(text);
  return excess === null ? parseYaml(text) : { ...parseYaml(''), value: null, problems: [excess] };
};

const parseYaml = (text: string): YamlSource => {
  const lines = new LineCounter();
  const document = parseDocument(text, {
    lineCounter: lines,
    prettyErrors: false,
    // Merge keys (`<<: *base`) let authors write ten fleets that differ only in a name.
    merge: true,
    // We report errors ourselves; the library's warnings are dropped.
    logLevel: 'error',
  });
  const lineAt = (offset: number): number => Math.max(1, lines.linePos(offset).line);
  const source = {
    lineAt,
    offsetOf: (path: Path): number => find(document, path).offset,
    writtenAt: (path: Path): string | undefined => {
      const { node } = find(document, path);
      return isScalar(node) ? node.source : undefined;
    },
  };
  const problems = syntaxProblemsIn(document, text).map(({ offset, message }) => ({
    line: lineAt(offset),
    path: [],
    message,
  }));
  if (problems.length > 0) return { value: null, problems, ...source };
  try {
    // Alias expansion is limited. A fleets file is small and hand-written, so aliases that expand exponentially are an
    // attack or a mistake.
    const value: unknown = document.toJS({ maxAliasCount: 100, reviver: trimmed });
    return { value, problems, ...source };
  } catch (error) {
    const message = error instanceof Error ? error.message : String(error);
    return { value: null, problems: [{ line: 1, path: [], message }], ...source };
  }
};

const trimmed = (_key: unknown, value: unknown): unknown => (typeof value === 'string' ? value.trim() : value);
