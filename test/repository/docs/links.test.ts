/** Checks that links resolve: between pages, in the code's output, and in the output of released versions. */
import { existsSync, globSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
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

/** Whether the page still has the anchor of a section that was renamed or moved. */
const keepsAnchor = (page: string, name: string): boolean => read(page).includes(`<a id="${anchorOf(name)}"></a>`);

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

it('keeps the FAQ, to which the READMEs of released versions link', () => {
  expect(resolves('docs/faq.md')).toBe(true);
});

describe('links in messages, alarms and comments', () => {
  it('resolve', () => {
    const files = globSync(['{src,handlers,infra}/**/*.{ts,cjs,yml,sh}', '*.yml']);
    const references = files.flatMap((file) =>
      [...read(file).matchAll(/(docs\/[\w/-]+\.md)(?:, "([^"]+)"|, (\w+)'|#([\w-]+))?/g)].map(
        ([, page = '', quoted, word, anchor]) => ({ file, page, name: quoted ?? word, anchor }),
      ),
    );
    const broken = references.filter(({ page, name, anchor }) =>
      anchor === undefined ? !isFound(page, name) : !resolves(`${page}#${anchor}`),
    );

    expect(references.length).toBeGreaterThan(20);
    expect(broken).toEqual([]);
  });

  it.each([
    ['README.md', ['Stop it']],
    ['docs/runbook.md', ['silent', 'blind', 'quorum at risk', 'users fail', 'undelivered']],
    ['docs/runbook.md', ['Pause with the AWS CLI']],
    ['docs/cost.md', ['Low-cost mode']],
    ['docs/deploy.md', ['Hazelcast', 'Hosts']],
    ['docs/frameworks.md', ['Apereo CAS']],
    ['docs/how-it-works.md', ['Drain, restart, replace', 'Restarting members']],
    ['docs/safety.md', ['The profile fast', 'The rules']],
    ['docs/failover.md', ['Experimental routing', 'Session snapshots']],
    ['docs/security.md', ['Entry points']],
    ['docs/troubleshooting.md', ['Notifications']],
    ['docs/tuning.md', ['Raise the backup count', 'Recommended settings', 'Why not just tune Hazelcast?']],
    ['docs/runbook.md', ['prober', 'Alarms', 'Stuck', 'I5', 'I11']],
  ])('of released versions still resolve in %s: %j', (page, names) => {
    expect(names.filter((name) => !isFound(page, name))).toEqual([]);
  });

  it.each([
    ['docs/deploy.md', ['What it needs', 'What Quorate needs from your Hazelcast']],
    ['docs/deploy.md', ['Who is told', 'Who may do what', 'Cost']],
    ['docs/benchmarks.md', ['At a glance', 'One sick member', 'Beside what teams have today']],
  ])('of released versions keep their anchors in %s: %j', (page, names) => {
    expect(names.filter((name) => !keepsAnchor(page, name))).toEqual([]);
  });
});
