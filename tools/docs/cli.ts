/** The CLI reference, generated from commander's definition of the commands. */
import type { Argument, Command, Option } from 'commander';
import { createProgram } from '../../src/cli/program.ts';
import { code, escaped, page, table } from './markdown.ts';

const INTRODUCTION = `Run every command as \`npx quorate COMMAND [arguments] [options]\` in the folder that holds your \`fleets.yml\`, or below it.
Commands that Quorate prints add \`--no-install\`: elsewhere, npx would fetch a package of that name that is not ours.
Credentials and profiles work as for the AWS CLI; region and stage come from the fleets file.
[IAM and security](security.md#policies-for-operators) has the permissions that each command needs.
With \`--json\`, all output is JSON on stdout, errors included.`;

const EXIT_CODES = [
  ['0', 'Success, or the fleet is healthy'],
  ['1', 'The fleet is unhealthy, the command was refused, or `check` found a problem'],
  ['2', 'Wrong usage, an invalid fleets file, or credentials of another account'],
  ['3', 'Unknown: the answer could not be determined'],
];

/** This default depends on the files in the working directory, so it would differ between checkouts. */
const LOCAL_DEFAULT = '--template';

const describe = (input: Argument | Option): string => {
  const isOption = 'flags' in input;
  const fallback: unknown = isOption && input.long === LOCAL_DEFAULT ? undefined : input.defaultValue;
  const notes = [
    ...(isOption && input.mandatory ? ['required'] : []),
    ...(input.argChoices === undefined ? [] : [`one of ${input.argChoices.map(code).join(', ')}`]),
    ...(typeof fallback === 'string' ? [`default: ${code(fallback)}`] : []),
  ];
  return notes.length === 0 ? input.description : `${input.description} (${notes.join('; ')})`;
};

const termOf = (argument: Argument): string => {
  const name = `${argument.name()}${argument.variadic ? '...' : ''}`;
  return argument.required ? `<${name}>` : `[${name}]`;
};

const optionRows = ({ options }: Command): readonly (readonly string[])[] =>
  options.filter(({ hidden }) => !hidden).map((option) => [code(option.flags), describe(option)]);

const sentence = (text: string): string => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;

type Row = readonly string[];

/** An option with the same description in at least this many commands is listed once, as a shared option. */
const MIN_COMMANDS_TO_SHARE = 3;

/**
 * A flag with two frequent descriptions is listed under its commands, or the reader could not tell which one applies.
 */
const sharedRows = (commands: readonly Command[]): readonly Row[] => {
  const frequent = [...Map.groupBy(commands.flatMap(optionRows), String).values()].flatMap((rows) =>
    rows.length >= MIN_COMMANDS_TO_SHARE ? rows.slice(0, 1) : [],
  );
  return frequent.filter(([flag]) => frequent.filter(([other]) => other === flag).length === 1);
};

const commandBlocks = (command: Command, shared: readonly Row[]): readonly string[] => {
  const name = `quorate ${command.name()}`;
  const { registeredArguments } = command;
  const isShared = (row: Row): boolean => shared.some((each) => String(each) === String(row));
  const options = optionRows(command);
  const flags = options.filter(isShared).map(([flag]) => flag);
  const items = [
    ...registeredArguments.map((argument) => [code(termOf(argument)), describe(argument)]),
    ...options.filter((row) => !isShared(row)),
  ].map(([term, text = '']) => `- ${term}: ${escaped(text)}`);
  if (flags.length > 0) items.push(`- [Shared](#shared-options): ${flags.join(', ')}`);
  return [`### ${name}`, escaped(sentence(command.description())), ...(items.length === 0 ? [] : [items.join('\n')])];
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
  const groups = [...new Set(program.commands.map((command) => command.helpGroup()))].map((group) => ({
    title: group.replace(/:$/, ''),
    commands: program.commands.filter((command) => command.helpGroup() === group),
  }));
  const link = (command: Command): string => `[${command.name()}](#quorate-${command.name()})`;
  const shared = sharedRows(program.commands);
  return page('CLI reference', 'src/cli', [
    INTRODUCTION,
    table(
      ['Group', 'Commands'],
      groups.map(({ title, commands }) => [title, commands.map(link).join(', ')]),
    ),
    '## Global options',
    table(['Option', 'Description'], optionRows(program)),
    '## Shared options',
    table(['Option', 'Description'], shared),
    '## Exit codes',
    table(['Code', 'Meaning'], EXIT_CODES),
    ...groups.flatMap(({ title, commands }) => [
      `## ${title}`,
      ...commands.flatMap((command) => commandBlocks(command, shared)),
    ]),
  ]);
};
