/** Checks the figures and the form of the guide and the rules. `WRITE=1` rewrites the figures. */
import { globSync, writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { readPublished } from '../../../tools/bench/published.ts';
import { runsOf } from '../../../tools/bench/report.ts';
import { summaryOf } from '../../../tools/bench/table/summary.ts';
import { MANUAL_STORIES } from '../../simulation/stories/manual.ts';
import { falseClaimsIn, withFigures } from './figures.ts';
import { linksOf, read, sectionOf } from './manual.ts';
import { expectBetween } from './shown.ts';

const WRITTEN = globSync('docs/*.md').filter((page) => !read(page).includes('<!-- Generated '));
const RULES = 'docs/rules.md';

describe('the figures', () => {
  it.each(WRITTEN.filter((page) => /<!--[=@]/.test(read(page))))('in %s are those of their sources', (page) => {
    const text = withFigures(read(page));
    if (process.env['WRITE'] === '1') writeFileSync(page, text);

    expect(read(page)).toBe(text);
    expect(falseClaimsIn(text)).toEqual([]);
  });

  it('are corrected, and a false claim is found', () => {
    expect(withFigures('1 minute<!--=startupGrace--> 9<!--=EXITS_MIN-->')).toMatch(/^5 minutes<.* 3</);
    expect(() => withFigures('1 s<!--@gc8:kill-->')).toThrow('has no kill');
    expect(falseClaimsIn('<!--@wait:no-page--><!--@hang:no-loss--><!--@hang:no-action-->')).toHaveLength(2);
  });

  it('quote every story of the manual', () => {
    const text = WRITTEN.map(read).join();
    expect(MANUAL_STORIES.map(({ name }) => name).filter((name) => !text.includes(`<!--@${name}:`))).toEqual([]);
  });

  it("in the README's table are the published ones", async () => {
    expectBetween('README.md', 'benchmark', `\n${summaryOf((await readPublished('.')).flatMap(runsOf)).join('\n')}\n`);
  });
});

describe('the rules', () => {
  it.each(sectionOf(RULES, 'Behaviours').split('\n### ').slice(1))('have the same form in entry %#', (entry) => {
    const labels = [...entry.matchAll(/^\*\*([A-Z][a-z ]+)\.\*\*/gm)].map(([, label]) => label);
    expect(labels).toEqual(['Trigger', 'Wait', 'Blocked by', 'Exceptions', 'Example']);
  });

  it('name the source of every time', () => {
    expect(read(RULES).match(/\d (?:ms|s|seconds?|minutes?|hours?)\b(?!<!--).{0,30}/g)).toBeNull();
  });

  it('spell out no time, because it would have no source', () => {
    const count = 'an?|one|two|three|four|five|six|seven|eight|nine|ten|twelve|fifteen|twenty|thirty|sixty|last';
    // An example may state the length of its story's fault.
    const rules = read(RULES).replaceAll(/^\*\*Example\.\*\*.*$/gm, '');

    expect(rules.match(new RegExp(`\\b(?:${count}) (?:seconds|minutes?|hours?)\\b.{0,30}`, 'gi'))).toBeNull();
  });
});

describe('the guide', () => {
  const pages = [...sectionOf('docs/README.md', 'The guide').matchAll(/\]\((.+)\)/g)].map(([, page]) => `docs/${page}`);

  it('has at most 5,000 words', () => {
    expect(pages).toHaveLength(7);
    expect(pages.map(read).join(' ').split(/\s+/).length).toBeLessThanOrEqual(5_000);
  });

  it('leads from each page to the next', () => {
    expect(pages.slice(0, -1).map((page) => linksOf(page).at(-1))).toEqual(pages.slice(1));
  });
});
