/** Reads the text of a fleets file from disk. */
import { closeSync, existsSync, openSync, readSync } from 'node:fs';
import { fileInvalid } from '../controller/errors.ts';
import { field } from './field.ts';

/** The size limit of a fleets file. For comparison, twenty fleets with comments take about 40 KB. */
const BYTES_MAX = 1024 * 1024;

const UNREADABLE: Readonly<Record<string, string>> = {
  ENOENT: 'no such file; npx --no-install quorate init writes one, and --fleets names another',
  EISDIR: 'is a folder; name the fleets file in it',
  EACCES: 'may not be read by this user',
};

/**
 * @returns the text without a byte order mark, and with `\n` as its only line ending
 * @throws ConfigInvalid when the file is missing, unreadable, too large or in another encoding.
 */
export const readFleetsText = (path: string): string => {
  let bytes: Uint8Array;
  try {
    bytes = readUpTo(path, BYTES_MAX + 1);
  } catch (error) {
    const code = String(field(error, 'code'));
    const other = code === 'ENOENT' ? misnamed(path) : undefined;
    const why = UNREADABLE[code] ?? `cannot be read (${code})`;
    throw fileInvalid(path, other ? `no such file, but there is ${other}: rename it` : why);
  }
  if (bytes.length > BYTES_MAX) {
    throw fileInvalid(path, 'is larger than 1 MB, the limit for a fleets file: is it the right file?');
  }
  if (bytes.includes(0)) throw fileInvalid(path, 'has NUL bytes, as UTF-16 and binary files do: save it as UTF-8');
  return new TextDecoder().decode(bytes).replaceAll(/\r\n?/g, '\n');
};

/**
 * The file under a name that an editor may have given it. It is never read, but it must be refused, because a command
 * would otherwise go to a parent folder's deployment, or to the default one.
 */
export const misnamed = (path: string): string | undefined =>
  [path.replace(/\.yml$/, '.yaml'), `${path}.txt`].find((name) => existsSync(name));

/** Reads at most `limit` bytes. The file's size is not checked beforehand, because a pipe or device has none. */
const readUpTo = (path: string, limit: number): Uint8Array => {
  const file = openSync(path, 'r');
  try {
    const buffer = Buffer.alloc(limit);
    let length = 0;
    for (let count = -1; count !== 0 && length < limit; length += count) {
      count = readSync(file, buffer, length, limit - length, null);
    }
    return buffer.subarray(0, length);
  } finally {
    closeSync(file);
  }
};
