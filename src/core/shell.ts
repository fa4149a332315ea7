/**
 * Builds the commands that Quorate prints for an operator to paste. Names come from AWS and from the fleets file, and
 * may hold spaces, quotes and semicolons. Every value therefore enters a command through `shell`, which
 * test/repository/docs/printed-commands.test.ts enforces.
 */

/** One word, or several. */
type Words = string | number | readonly string[];

const quotedWord = (word: string): string =>
  /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`;

const quotedWords = (words: Words): string => [words].flat().map(String).map(quotedWord).join(' ');

/** A template tag for a command or a part of one. It quotes each value, so that a POSIX shell reads it as one word. */
export const shell = (literals: TemplateStringsArray, ...values: readonly Words[]): string =>
  String.raw({ raw: literals }, ...values.map(quotedWords));

/** Writes `--NAME VALUE` for each flag that has a value. An empty list gives the flag alone. */
export const shellFlags = (flags: Readonly<Record<string, Words | null | undefined>>): string =>
  Object.entries(flags)
    .flatMap(([name, value]) => (value == null ? [] : shell`--${name} ${value}`.trimEnd()))
    .join(' ');

const joined = (...parts: readonly string[]): string => parts.filter((part) => part !== '').join(' ');

/** @param parts constants, or results of `shell` */
export const quorateCommand = (...parts: readonly string[]): string => joined('npx --no-install quorate', ...parts);

/** @param parts constants, or results of `shell` */
export const awsCommand = (...parts: readonly string[]): string => joined('aws', ...parts);

/**
 * Writes a structure in the shorthand syntax of the AWS CLI, as a value for `shell`. The AWS CLI parses the word again
 * after the shell, so a value with its punctuation needs a second pair of quotes.
 */
export const shorthand = (fields: Readonly<Record<string, string | number | boolean>>): string =>
  Object.entries(fields)
    .map(([name, value]) => `${name}=${/[,=[\]{}"'\\]/.test(String(value)) ? JSON.stringify(value) : value}`)
    .join(',');

/** A tag of an Auto Scaling group, in shorthand: with a value to create and propagate it, without one to delete it. */
export const groupTag = (group: string, Key: string, Value?: string): string =>
  shorthand({
    ResourceId: group,
    ResourceType: 'auto-scaling-group',
    Key,
    ...(Value !== undefined && { Value, PropagateAtLaunch: true }),
  });
