/** Markdown for the generated reference pages. */

export const code = (text: string): string => `\`${text}\``;

/** A renderer would take `<fleet>` outside a code span for an HTML tag and hide it. */
export const escaped = (text: string): string =>
  text.replaceAll(/`[^`]*`|</g, (found) => (found === '<' ? '&lt;' : found));

const row = (cells: readonly string[]): string =>
  `| ${cells.map((cell) => escaped(cell).replaceAll('|', String.raw`\|`)).join(' | ')} |`;

/** Returns an empty string for a table without rows. */
export const table = (head: readonly string[], rows: readonly (readonly string[])[]): string =>
  rows.length === 0 ? '' : [head, head.map(() => '---'), ...rows].map(row).join('\n');

export const page = (title: string, source: string, blocks: readonly string[]): string => {
  const notice = `<!-- Generated from ${source} by \`npm run docs\`. Do not edit. -->`;
  return `${[`# ${title}`, notice, ...blocks.filter((block) => block !== '')].join('\n\n')}\n`;
};
