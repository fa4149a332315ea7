/** Words a problem in the fleets file: what was found, what is allowed, and what was probably meant. */
import * as v from 'valibot';
import { nearest } from './nearest.ts';

type Issue = v.BaseIssue<unknown>;

const SHOWN_MAX = 60;

/** What was found, short enough for one line. */
const show = (value: unknown): string => {
  if (value === undefined || value === null) return 'nothing';
  if (Array.isArray(value)) return 'a list';
  if (typeof value === 'object') return 'a block';
  const text = JSON.stringify(value);
  const shown = text.length > SHOWN_MAX ? `${text.slice(0, SHOWN_MAX)}...` : text;
  // Some letters of other alphabets look the same.
  const [other] = /[^ -~]/u.exec(text) ?? [];
  return other === undefined ? shown : `${shown} with ${codeOf(other)}`;
};

const codeOf = (letter: string): string => {
  const code = `U+${letter.codePointAt(0)?.toString(16).toUpperCase().padStart(4, '0')}`;
  const isSeen = /[\p{L}\p{N}\p{P}\p{S}]/u.test(letter);
  return isSeen ? `"${letter}" (${code})` : code;
};

const meant = (word: unknown, words: readonly string[]): string => {
  // Full-width letters are letters, too.
  const guess = typeof word === 'string' ? nearest(word.normalize('NFKC'), words) : null;
  return guess === null ? '' : ` (did you mean ${guess}?)`;
};

/** `found 0; allowed: a port from 1 to 65535`. */
export const found = (value: unknown, text: string): string => `found ${show(value)}; allowed: ${text}`;

export const NO_VARIABLES = 'the value itself, because no variable is replaced here';

/** For a value that a schema refuses. */
export const allowed =
  (text: string) =>
  (issue: Issue): string =>
    found(issue.input, text);

/** For a value out of a closed set of words. */
export const allowedWords =
  (words: readonly string[]) =>
  (issue: Issue): string =>
    `${allowed(words.join(', '))(issue)}${meant(issue.input, words)}`;

/** For a block with a closed set of fields: unknown, missing, or no block at all. */
export const allowedFields = (entries: v.ObjectEntries) => {
  const fields = Object.keys(entries);
  return (issue: Issue): string => {
    const field = issue.path?.at(-1);
    if (isUnknownField(issue)) {
      return `unknown field; allowed here: ${fields.join(', ')}${meant(field?.key, fields)}`;
    }
    if (field?.origin !== 'key') {
      return allowed(`a block with the fields ${fields.join(', ')}`)(issue);
    }
    const entry = entries[String(field.key)];
    const help = entry && v.getDescription(entry);
    return `is missing${help === undefined ? '' : `: ${help}`}`;
  };
};

export const isUnknownField = (issue: Issue): boolean => issue.type === 'strict_object' && issue.expected === 'never';
