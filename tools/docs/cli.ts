/** The CLI reference, generated from commander's definition of the commands. */
import type { Argument, Command, Option } from 'commander';
import { ADVANCED_COMMANDS, COMMON_COMMANDS, type CommandGroup, commandsOf, isAdvanced } from '../../src/cli/help.ts';
import { createProgram } from '../../src/cli/program.ts';
import { code, escaped, page, table } from './markdown.ts';

const INTRODUCTION = `Run \`quorate COMMAND\` in the folder that holds your \`fleets.yml\`, or in a folder below it. [Install](getting-started.md#install) shows how to put \`quorate\` on your path.

Credentials work as for the AWS CLI, and the region and stage come from the fleets file. If only the profile sets a region, \`AWS_PROFILE\` overrides access keys in the environment. [IAM and security](security.md#policies-for-operators) lists the permissions that each command needs.

As in the AWS CLI, \`HTTPS_PROXY\`, \`NO_PROXY\` and \`AWS_CA_BUNDLE\` apply; a profile's \`ca_bundle\` does not. [\`deploy\` and \`remove\`](deploy.md) treat \`NO_PROXY\` differently. A profile with \`mfa_serial\` needs a terminal. \`pause\` gives up on a slow AWS after seconds.

You can shorten an instance id to its first or last digits, as in \`quorate explain f60002\`. Give at least six, which only one member has. After \`i-\`, they must be the first. \`evict\`, \`replace\` and \`restart\` then also need the policy *watch*.

The commands that Quorate prints for you to paste begin with \`npx --no-install quorate\`. That form is safe in any folder, because it never downloads a package.`;

const EXIT_CODES = [
  ['0', 'Success, or the fleet is healthy'],
  [
    '1',
    'The fleet is unhealthy, the command was refused or failed, or `check`, `audit`, `doctor` or `replay` found a problem',
  ],
  ['2', 'Wrong usage, an invalid fleets file, or credentials of another account'],
  ['3', 'Quorate cannot tell, because it could not read or check something'],
];

/** This default depends on the files in the working directory, so it would differ between checkouts. */
const LOCAL_DEFAULT = '--template';

const describe = (input: Argument | Option): string => {
  const isOption = 'flags' in input;
  const fallback: unknown = isOption && input.long === LOCAL_DEFAULT ? undefined : input.defaultValue;
  const notes = [
    ...(input.argChoices === undefined ? [] : [`one of ${input.argChoices.map(code).join(', ')}`]),
    ...(typeof fallback === 'string' ? [`default: ${code(fallback)}`] : []),
  ];
  return notes.length === 0 ? input.description : `${input.description} (${notes.join('; ')})`;
};

const termOf = (argument: Argument): string => {
  const name = `${argument.name()}${argument.variadic ? '...' : ''}`;
  return argument.required ? `<${name}>` : `[${name}]`;
};

type Row = readonly string[];

const optionRows = (command: Command, { advanced }: { readonly advanced: boolean }): readonly Row[] =>
  command.options
    .filter((option) => isAdvanced(command, option) === advanced)
    .map((option) => [code(option.flags), describe(option)]);

const sentence = (text: string): string => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;

const list = (rows: readonly Row[]): string =>
  rows.map(([term, text = '']) => `- ${term}: ${escaped(text)}`).join('\n');

const commandBlocks = (command: Command): readonly string[] => {
  const argumentRows = command.registeredArguments.map((argument) => [code(termOf(argument)), describe(argument)]);
  const advanced = optionRows(command, { advanced: true });
  return [
    `### quorate ${command.name()}`,
    escaped(sentence(command.description())),
    list([...argumentRows, ...optionRows(command, { advanced: false })]),
    ...(advanced.length === 0 ? [] : ['Advanced options:', list(advanced)]),
  ];
};

const ignore = (): void => {};

export const cliReference = (): string => {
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
  const commandsIn = (groups: readonly CommandGroup[]): readonly Command[] =>
    groups.flatMap((group) => commandsOf(group, program.commands));
  const link = (command: Command): string => `[${command.name()}](#quorate-${command.name()})`;
  return page('CLI reference', 'src/cli', [
    INTRODUCTION,
    '## Common commands',
    table(
      ['Command', 'Purpose'],
      commandsIn(COMMON_COMMANDS).map((command) => [link(command), sentence(command.description())]),
    ),
    'The other commands are under [Advanced](#advanced).',
    ...commandsIn(COMMON_COMMANDS).flatMap(commandBlocks),
    '## Global options',
    'Every command takes these options. With `--json`, the result or error goes to stdout as JSON. Progress and warnings go to stderr as text.',
    list(optionRows(program, { advanced: false })),
    'Advanced options:',
    list(optionRows(program, { advanced: true })),
    '## Exit codes',
    table(['Code', 'Meaning'], EXIT_CODES),
    '## Advanced',
    table(
      ['Purpose', 'Commands'],
      ADVANCED_COMMANDS.map((group) => [group.title, commandsIn([group]).map(link).join(', ')]),
    ),
    ...commandsIn(ADVANCED_COMMANDS).flatMap(commandBlocks),
  ]);
};
