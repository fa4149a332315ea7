/**
 * The manual is read in `node_modules/quorate` too, so a page that is shipped may link only to files that are shipped.
 * The package has every Markdown page and picture, but no source: a page names a source file in a code span instead.
 */
import { execSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import { expect, inject, it } from 'vitest';
import { fileOf, linksOf, PAGES, read } from './manual.ts';

const isFile = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isFile() === true;

/**
 * Asks npm which of these files it would pack. npm sees empty copies and no scripts, because some of its versions run
 * `prepare`, which builds the package, even in a dry run with `--ignore-scripts`.
 */
const packedOf = (files: readonly string[]): readonly string[] => {
  const folder = mkdtempSync(join(inject('scratch'), 'pack-'));
  for (const file of new Set(files)) {
    mkdirSync(join(folder, dirname(file)), { recursive: true });
    writeFileSync(join(folder, file), '');
  }
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ ...JSON.parse(read('package.json')), scripts: {} }));
  const listing = execSync('npm pack --dry-run --json --offline --no-update-notifier', {
    cwd: folder,
    encoding: 'utf8',
  });
  return Array.from(listing.matchAll(/"path": "([^"]+)"/g), ([, path = '']) => normalize(path));
};

it('ships every page, and everything that a page links to', { timeout: 30_000 }, () => {
  const links = PAGES.flatMap((page) => linksOf(page).map((link) => ({ page, target: fileOf(link) })));
  const packed = packedOf([...PAGES, ...links.map(({ target }) => target).filter(isFile)]);
  const isShipped = (target: string): boolean =>
    packed.some((file) => file === target || dirname(file) === join(target, '.'));

  expect(PAGES.filter((page) => !isShipped(page))).toEqual([]);
  expect(links.filter(({ target }) => !isShipped(target))).toEqual([]);
});
