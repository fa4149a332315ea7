/** Keeps the manual's sample output equal to the real one. `WRITE=1` regenerates it. */
import { writeFileSync } from 'node:fs';
import { expect } from 'vitest';
import { read } from './manual.ts';

/** Expects `markdown` between the page's markers `<!-- shown: NAME -->` and `<!-- /shown -->`. */
export const expectBetween = (page: string, name: string, markdown: string): void => {
  const between = new RegExp(`(<!-- shown: ${name} -->\\n)[^]*?(<!-- /shown -->)`);
  const block = `${markdown}\n`;
  if (process.env['WRITE'] === '1') {
    writeFileSync(
      page,
      read(page).replace(between, (_, head, foot) => `${head}${block}${foot}`),
    );
  }
  expect(between.exec(read(page))?.[0]).toContain(block);
};

/** Expects `text` as a code block between those markers. */
export const expectShown = (page: string, name: string, text: string): void =>
  expectBetween(page, name, `\`\`\`\n${text}\n\`\`\``);
