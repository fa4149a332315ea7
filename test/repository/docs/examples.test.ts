/**
 * Checks that examples copied from the manual work: fleets files pass `check`, and commands have the options that are
 * shown.
 */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, inject, it } from 'vitest';
import { parse, stringify } from 'yaml';
import { createProgram } from '../../../src/cli/program.ts';
import { quorate } from '../../support/cli/cli.ts';
import { codeBlocksOf, PAGES, read } from './manual.ts';

const MANUAL = PAGES.filter((page) => !page.startsWith('docs/adr/') && page !== 'CHANGELOG.md');

describe('fleets examples', () => {
  /**
   * The first example in docs/failover.md is a complete fleet with a standby, so it serves as the base into which
   * excerpts are merged.
   */
  const base = parse(codeBlocksOf('docs/failover.md', 'yaml')[0] ?? '');

  /**
   * Whether a YAML block belongs to a fleets file: it starts with `fleets:` or `deploy:`, or is indented and holds the
   * fields of one fleet.
   */
  const isFleetsExample = (code: string): boolean => /^( {4}\S|fleets:|deploy:)/.test(code.replace(/^(#.*\n)+/, ''));

  const wholeFile = (code: string): unknown =>
    code.startsWith(' ')
      ? { fleets: { api: { ...base.fleets.api, ...parse(code) } } }
      : { ...parse(read('fleets.example.yml')), ...parse(code) };

  const examples = MANUAL.flatMap((page) =>
    codeBlocksOf(page, 'yaml')
      .filter(isFleetsExample)
      .map((code, index) => [page, index + 1, code] as const),
  );

  it('are found', () => {
    expect(examples.length).toBeGreaterThan(5);
  });

  it.each(examples)('pass check: %s, example %i', async (_, __, code) => {
    const file = join(mkdtempSync(join(inject('scratch'), 'example-')), 'fleets.yml');
    writeFileSync(file, stringify(wholeFile(code)));

    expect(await quorate('check', file)).toMatchObject({ exit: 0 });
  });
});

describe('commands', () => {
  const ignore = (): void => {};
  const { signal } = new AbortController();
  const terminal = {
    out: ignore,
    error: ignore,
    colours: false,
    nowMs: () => 0,
    ask: null,
    signal,
  };
  const program = createProgram({ terminal, setExit: ignore });

  const isValid = (name: string, rest: string): boolean => {
    const command = program.commands.find((each) => each.name() === name);
    const known = [...program.options, ...(command?.options ?? [])].map(({ long }) => long);
    const flags = rest.match(/--[a-z-]+/g) ?? [];
    return command !== undefined && flags.every((flag) => flag === '--help' || known.includes(flag));
  };

  /** A command begins a code span, a line or a shell command, or follows a variable's assignment or npx. */
  const COMMAND = /(?<=`|^ *|[$&|;] |\$\(|=\S+ |npx |--no-install )quorate ([a-z][a-z-]*)([^`\n#&|;()]*)/gm;

  const invalidIn = (text: string): readonly string[] =>
    [...text.matchAll(COMMAND)].filter(([, name = '', rest = '']) => !isValid(name, rest)).map(([command]) => command);

  it.each(MANUAL)('in %s exist, with their options', (page) => {
    expect(invalidIn(read(page))).toEqual([]);
  });

  it.each([
    'Run `#`.',
    '```sh\n#\n```',
    '```sh\n   #\n```',
    '$ #',
    'quorate check && #',
    'echo "$(#)"',
    'AWS_PROFILE=prod #',
    'npx --no-install #',
  ])('are checked where they are written as %j', (text) => {
    expect(invalidIn(text.replace('#', 'quorate status --json'))).toEqual([]);
    expect(invalidIn(text.replace('#', 'quorate status --jsno'))).toHaveLength(1);
  });
});
