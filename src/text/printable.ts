/**
 * Sanitizes external text (reasons, tags, names, responses from AWS and members, host output) for display: in any
 * language, on one line, and without characters that move the cursor, change the text direction or are invisible.
 */

const BREAKS = /[\t-\r\u0085\p{Zl}\p{Zp}]+/gu;
/** C0, DEL and C1 control characters, and lone surrogates. */
const CONTROLS = /[\p{Cc}\p{Cs}]/gu;
/** Direction marks and isolates, zero-width characters, tags, variation selectors. Emoji stay readable without them. */
const INVISIBLE = /[\p{Cf}\p{Default_Ignorable_Code_Point}]/gu;
/** A surrogate left over when truncation splits a character. */
const TRAILING_SURROGATE = /\p{Cs}$/u;

/** The end of a word that truncation has split. A longer run without a space is cut where it is. */
const SPLIT_WORD = / \S{0,30}$/u;

/** @param lengthMax longer text is truncated, between words if possible, and ends with `...` */
export const printable = (text: string, lengthMax = Number.POSITIVE_INFINITY): string => {
  const shown = text.replace(BREAKS, ' ').replace(CONTROLS, '?').replace(INVISIBLE, '');
  if (shown.length <= lengthMax) return shown;
  const kept = shown.slice(0, lengthMax - 3).replace(TRAILING_SURROGATE, '');
  return `${shown[kept.length] === ' ' ? kept : kept.replace(SPLIT_WORD, '')}...`;
};

/** Long enough for a complete IAM denial message, or for a reason in any language. */
const QUOTE_MAX = 300;

/** Sanitizes external text for use inside one of Quorate's messages. */
export const quoted = (text: string): string => printable(text, QUOTE_MAX);

/** Sanitizes every string in plain data, including field names. Other values are left unchanged. */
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

/**
 * JSON that is safe to display: the data is unchanged, but the unprintable characters that `JSON.stringify` leaves are
 * escaped.
 * @param indent 0 gives one line
 */
export const printableJson = (data: unknown, indent: number = 2): string =>
  JSON.stringify(data, null, indent).replace(
    /[^\P{Cc}\n]|[\p{Cs}\p{Zl}\p{Zp}\p{Cf}\p{Default_Ignorable_Code_Point}]/gu,
    (hidden) =>
      hidden
        .split('')
        .map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
        .join(''),
  );
