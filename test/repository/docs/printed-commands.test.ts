/** The rules for the commands that Quorate prints. */
import { globSync, readFileSync } from 'node:fs';
import { parseAst } from 'rolldown/parseAst';
import { expect, it } from 'vitest';
import { PAGES } from './manual.ts';

// This project does not own the name quorate in the public registry, so nothing that users copy may let npx download it.
const DOWNLOADS = /\bnpx\s+(?:(?!--no-install\b)-\S+\s+)*(?:quorate|\$\{)/;

it('prints, writes and documents npx only with --no-install', () => {
  const code = globSync(['{src,handlers,lab/cli,lab/scenarios}/**/*.ts', 'infra/**/*.{cjs,yml,sh}', 'bin/*', '*.yml']);
  const files = [...code, ...globSync(['assets/report/*', 'docs/**/*.{json,svg}']), ...PAGES];

  expect(code.length).toBeGreaterThan(100);
  expect(files.filter((file) => DOWNLOADS.test(readFileSync(file, 'utf8')))).toEqual([]);
});

it.each([
  ['npx quorate pause', true],
  ['npx --yes quorate pause', true],
  ['npx\nquorate pause', true],
  ['npx --no-install quorate pause', false],
])('knows whether %j downloads a package', (command, downloads) => {
  expect(DOWNLOADS.test(command)).toBe(downloads);
});

interface SyntaxNode {
  readonly type?: string;
  readonly name?: string;
  readonly tag?: SyntaxNode;
  readonly key?: SyntaxNode;
  readonly callee?: SyntaxNode;
  readonly quasis?: readonly { readonly value: { readonly raw: string } }[];
}

/** The end of a text after which a value would be a word of a command: a flag, or a program and its first words. */
const BEFORE_WORD = /(?:(?:^|\s)--[a-z-]+ (?:\w+=)?|(?:\baws|--no-install)(?: [\w-]+)* )$/;
/** The functions and the field that take a part of a command. */
const TAKES_COMMAND = /^(?:aws|quorate|awsCommand|quorateCommand|commandLine|command)$/;
const MAY_HOLD_COMMAND = /--[a-z-]+ .*\$\{|\baws[ (]|quorate\(|Command\(`|commandLine\(|command: `/;

/** Finds the template literals that put a value into a command without the tag `shell`. */
const unquotedIn = (node: SyntaxNode, parent: SyntaxNode = {}): readonly string[] => {
  const texts = parent.tag === undefined ? (node.quasis ?? []).map(({ value }) => value.raw) : [];
  const isCommand = TAKES_COMMAND.test((parent.callee ?? parent.key)?.name ?? '');
  const isUnquoted = texts.slice(0, -1).some((text) => isCommand || BEFORE_WORD.test(text));
  const children = Object.values(node).flat() as readonly unknown[];
  return [
    ...(isUnquoted ? [texts.join('VALUE')] : []),
    ...children.flatMap((child) => (typeof child === 'object' && child !== null ? unquotedIn(child, node) : [])),
  ];
};

const unquoted = (source: string): readonly string[] =>
  MAY_HOLD_COMMAND.test(source) ? unquotedIn(parseAst(source, { lang: 'ts' })) : [];

it('puts every value into a command through the tag `shell`', () => {
  const found = globSync(['src/**/*.ts', 'handlers/*.ts']).flatMap((file) =>
    unquoted(readFileSync(file, 'utf8')).map((text) => `${file}: ${text}`),
  );

  expect(found).toEqual([]);
});

it.each([
  '`--auto-scaling-group-name #{group}`',
  '`run aws ec2 create-tags #{rest}`',
  '`npx --no-install quorate evict #{id}`',
  'aws(context, `sqs #{verb}`)',
  '({ command: `keep #{id}` })',
])('finds the unquoted value in %s', (planted) => {
  const source = planted.replace('#', '$');

  expect(unquoted(source)).toHaveLength(1);
  expect(unquoted(source.replace('`', 'shell`'))).toEqual([]);
});
