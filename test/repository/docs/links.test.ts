/** Checks that links resolve: between pages, in the code's output, and in the output of the previous release. */
import { execFileSync } from 'node:child_process';
import { existsSync, globSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { hasPreviousRelease, PREVIOUS_RELEASE } from '../../support/package/releases.ts';
import { anchorOf, fileOf, headingsOf, linksOf, PAGES, read } from './manual.ts';

const resolves = (link: string): boolean => {
  const [file = '', anchor] = link.split('#');
  return existsSync(file) && (anchor === undefined || headingsOf(file).map(anchorOf).includes(anchor));
};

/** Whether a reader can find `name` on the page: as a heading, or at the start of a table row. */
const isFound = (page: string, name: string | undefined): boolean =>
  existsSync(page) &&
  (name === undefined ||
    headingsOf(page).includes(name) ||
    [`\n| ${name} |`, `\n| \`${name}\` |`].some((row) => read(page).includes(row)));

describe('links between pages', () => {
  it.each(PAGES)('resolve in %s', (page) => {
    expect(linksOf(page).filter((link) => !resolves(link))).toEqual([]);
  });

  it('reach every page of the manual from the README or its table of contents', () => {
    const linked = ['README.md', ...globSync('docs/README.md')].flatMap(linksOf).map(fileOf);
    expect(globSync('docs/*.md').filter((page) => !linked.includes(page))).toEqual([]);
  });

  it('reach every decision record from their index', () => {
    const linked = linksOf('docs/adr/README.md');
    expect(globSync('docs/adr/0*.md').filter((record) => !linked.includes(record))).toEqual([]);
  });

  it.each([
    ['What can it destroy?', 'docs/safety.md#what-quorate-can-destroy'],
    ['How do I stop it?', 'docs/runbook.md#pause-with-the-aws-cli'],
    ['Which permissions does it need?', 'docs/security.md#permissions-of-the-stack'],
    ['I was paged for a split-brain, now what?', 'docs/runbook.md#split-brain'],
    ['Why not just tune Hazelcast?', 'docs/tuning.md'],
  ])('lead from the README to the answer: %s', (_, answer) => {
    expect(linksOf('README.md')).toContain(answer);
  });
});

interface Reference {
  readonly page: string;
  readonly name: string | undefined;
  readonly anchor: string | undefined;
}

/** The references to the manual in a file's text. */
const referencesIn = (text: string): readonly Reference[] =>
  [...text.matchAll(/(docs\/[\w/-]+\.md)(?:, "([^"]+)"|, (\w+)'|#([\w-]+))?/g)].map(
    ([, page = '', quoted, word, anchor]) => ({ page, name: quoted ?? word, anchor }),
  );

const expectToResolve = (text: string): void => {
  const references = referencesIn(text);
  const broken = references.filter(({ page, name, anchor }) =>
    anchor === undefined ? !isFound(page, name) : !resolves(`${page}#${anchor}`),
  );

  expect(references.length).toBeGreaterThan(20);
  expect(broken).toEqual([]);
};

describe('links in messages, alarms and comments', () => {
  it('resolve', () => {
    expectToResolve(globSync(['{src,handlers,infra}/**/*.{ts,cjs,yml,sh}', '*.yml']).map(read).join('\n'));
  });

  // A deployed release keeps printing its links. Its comments are left out, because no user sees them.
  it.runIf(hasPreviousRelease)('of the previous release still resolve', () => {
    const args = ['grep', '-h', 'docs/', PREVIOUS_RELEASE.commit, '--', 'src', 'handlers', 'infra', '*.yml'];
    const lines = execFileSync('git', args, { encoding: 'utf8' }).split('\n');
    expectToResolve(lines.filter((line) => !/^\s*(\/?\*|\/\/|#)/.test(line)).join('\n'));
  });
});
