/**
 * Recovers a file as its author typed it, without the artifacts that editors, Windows, chat tools and web pages add.
 */

/**
 * UTF-16 is detected by its byte-order mark or by the zeros between Latin letters; everything else is read as UTF-8.
 */
export const decode = (bytes: Uint8Array): string => {
  const [first, second] = bytes;
  const isLittle = (first === 0xff && second === 0xfe) || (first !== 0 && second === 0);
  const isBig = (first === 0xfe && second === 0xff) || (first === 0 && second !== 0);
  const encoding = isLittle ? 'utf-16le' : isBig ? 'utf-16be' : 'utf-8';
  return new TextDecoder(encoding).decode(bytes);
};

/**
 * Replaces or removes characters that no field may contain: CR line endings, no-break spaces, zero-width characters,
 * typographic quotes and dashes, and Markdown code fences. Line numbers are preserved.
 */
export const normalizedText = (text: string): string =>
  text
    .replaceAll(/\r\n?/g, '\n')
    .replaceAll(/\p{Zs}/gu, ' ')
    .replaceAll(/\p{Cf}/gu, '')
    .replaceAll(/[“”„‟]/g, '"')
    .replaceAll(/[‘’‚‛]/g, "'")
    .replaceAll(/^( *)[–—•] /gm, '$1- ')
    .replace(/^(\s*)```.*/, '$1')
    .replace(/\n[ ]*```\s*$/, '\n');
