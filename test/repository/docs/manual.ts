/** Reads the manual's pages as a Markdown renderer does, as far as the tests need it. */
import { globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

export const PAGES: readonly string[] = [
  'README.md',
  'CONTRIBUTING.md',
  'CHANGELOG.md',
  'SECURITY.md',
  'src/aws/README.md',
  'test/README.md',
  'test/simulation/README.md',
  ...globSync('lab/*.md'),
  ...globSync('docs/**/*.md'),
];

const CODE_BLOCK = /^ *```(\w*)\n([\s\S]*?)^ *```$/gm;

export const read = (page: string): string => readFileSync(page, 'utf8');

export const proseOf = (page: string): string => read(page).replaceAll(CODE_BLOCK, '');

export const codeBlocksOf = (page: string, language: string): readonly string[] =>
  [...read(page).matchAll(CODE_BLOCK)].flatMap(([, found, code = '']) => (found === language ? [code] : []));

export const headingsOf = (page: string): readonly string[] =>
  [...proseOf(page).matchAll(/^#+ (.+)$/gm)].map(([, heading = '']) => heading);

/** A page's relative links, as `path` or `path#anchor` from the root of the checkout. */
export const linksOf = (page: string): readonly string[] =>
  [...proseOf(page).matchAll(/\]\(([^)\s]+)\)|(?:href|src)="([^"]+)"/g)]
    .map(([, markdown, html]) => markdown ?? html ?? '')
    .filter((target) => !/^https?:/.test(target))
    .map((target) => (target.startsWith('#') ? `${page}${target}` : join(dirname(page), target)));

export const fileOf = (link: string): string => link.split('#')[0] ?? '';

/** GitHub's anchor for a heading. */
export const anchorOf = (heading: string): string =>
  heading
    .toLowerCase()
    .replaceAll(/[^\w -]/g, '')
    .replaceAll(' ', '-');

/** The text below a second-level heading. */
export const sectionOf = (page: string, heading: string): string =>
  read(page).split(`\n## ${heading}\n`)[1]?.split('\n## ')[0] ?? '';

/** The code-formatted names at the start of table rows. */
export const rowNamesIn = (text: string): readonly string[] =>
  [...text.matchAll(/^\| `([^`]+)`/gm)].map(([, name = '']) => name);
