/**
 * Text that others wrote (reasons, tags, names, replies of AWS and of nodes, output of hosts) as it may be shown: in any
 * language, on one line, and without anything that moves a cursor, turns the direction of writing or cannot be seen.
 */

const BREAKS = /[\t-\r\u0085\p{Zl}\p{Zp}]+/gu;
/** C0, DEL and C1, and halves of characters. */
const CONTROLS = /[\p{Cc}\p{Cs}]/gu;
/** Direction marks and isolates, zero-width characters, tags, variation selectors. Emoji stay readable without them. */
const INVISIBLE = /[\p{Cf}\p{Default_Ignorable_Code_Point}]/gu;
/** Half of a character that was cut in two. */
const HALF = /\p{Cs}$/u;

/** @param lengthMax of what is longer the beginning is left, and `...` */
export const printable = (text: string, lengthMax = Number.POSITIVE_INFINITY): string => {
  const shown = text.replace(BREAKS, ' ').replace(CONTROLS, '?').replace(INVISIBLE, '');
  return shown.length <= lengthMax ? shown : `${shown.slice(0, lengthMax - 3).replace(HALF, '')}...`;
};

/** Room for a whole refusal of IAM, or for a reason in any language. */
const QUOTE_MAX = 300;

/** What others said, inside a sentence of ours. */
export const quoted = (text: string): string => printable(text, QUOTE_MAX);

/** Every text in plain data, names of fields included. Anything else is left as it is. */
// oxlint-disable-next-line typescript/no-unsafe-type-assertion -- texts stay texts, in the same places
export const printableIn = <T>(data: T): T => cleaned(data) as T;

const cleaned = (value: unknown): unknown => {
  if (typeof value === 'string') return printable(value);
  if (Array.isArray(value)) return value.map(cleaned);
  if (!isPlain(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [printable(name), cleaned(each)]));
};

const isPlain = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype;

/** JSON that may be shown: the same data, with an escape for everything that JSON itself leaves as it is. */
export const printableJson = (data: unknown): string =>
  JSON.stringify(data, null, 2).replace(
    /[^\P{Cc}\n]|[\p{Cs}\p{Zl}\p{Zp}\p{Cf}\p{Default_Ignorable_Code_Point}]/gu,
    (hidden) =>
      hidden
        .split('')
        .map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
        .join(''),
  );
