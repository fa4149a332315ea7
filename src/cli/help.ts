/**
 * Decides which commands and options are common and which are advanced, and lays `--help` out in that order. The CLI
 * reference is generated from the same definitions.
 */
import type { Command, Help, Option } from 'commander';

export interface CommandGroup {
  readonly title: string;
  readonly names: readonly string[];
}

/** The commands that every team needs. The first group is for a reader who has just been paged. */
export const COMMON_COMMANDS: readonly CommandGroup[] = [
  { title: 'In an incident', names: ['status', 'explain', 'pause', 'resume', 'evict', 'failover', 'report'] },
  { title: 'Set up', names: ['demo', 'audit', 'init', 'deploy', 'doctor'] },
];

export const ADVANCED_COMMANDS: readonly CommandGroup[] = [
  { title: 'Inspect', names: ['history', 'plan', 'probe', 'replay'] },
  { title: 'Intervene', names: ['keep', 'restart', 'replace', 'release', 'abort', 'retire'] },
  { title: 'Test and maintain', names: ['check', 'notify', 'rehearse', 'package', 'remove', 'watch', 'help'] },
];

/** A flag alone is advanced in every command. After a command's name, it is advanced only in that command. */
const ADVANCED_OPTIONS: ReadonlySet<string> = new Set([
  '--account',
  '--allow-empty-maps',
  '--local',
  '--no-aws',
  '--no-wait',
  '--param',
  '--recordings',
  '--region',
  '--request-id',
  '--stage',
  '--store',
  '--template',
  'deploy --out',
  'deploy --verbose',
  'package --verbose',
  'remove --out',
  'remove --verbose',
]);

/** Options with a heading of their own, such as the answers to the questions of `init`, are advanced too. */
export const isAdvanced = (command: Command, { long, helpGroupHeading }: Option): boolean =>
  helpGroupHeading !== undefined || [`${long}`, `${command.name()} ${long}`].some((key) => ADVANCED_OPTIONS.has(key));

type Item = readonly [term: string, description: string];
type Section = readonly [heading: string, items: readonly Item[]];

/** The group's commands, in the group's order. */
export const commandsOf = ({ names }: CommandGroup, commands: readonly Command[]): readonly Command[] =>
  names.flatMap((name) => commands.filter((command) => command.name() === name));

const sectionsOf = (command: Command, help: Help): readonly Section[] => {
  const itemOf = (option: Option): Item => [help.optionTerm(option), help.optionDescription(option)];
  const itemsOf = (group: CommandGroup): readonly Item[] =>
    commandsOf(group, help.visibleCommands(command)).map((each) => [each.name(), each.description()]);
  const commonOf = (options: readonly Option[]): readonly Item[] =>
    options.filter((option) => !isAdvanced(command, option)).map(itemOf);
  // Commander lists `--help` with each command's own options, where it would often be the only one.
  const own = command.options;
  const global = [...help.visibleGlobalOptions(command), ...help.visibleOptions(command).slice(own.length)];
  const advanced = Map.groupBy(
    [...own, ...global].filter((option) => isAdvanced(command, option)),
    ({ helpGroupHeading }) => helpGroupHeading ?? 'Advanced options:',
  );
  const isProgram = command.parent === null;
  return [
    ['Arguments:', help.visibleArguments(command).map((each) => [each.name(), help.argumentDescription(each)])],
    ...COMMON_COMMANDS.map((group): Section => [`${group.title}:`, itemsOf(group)]),
    ['Options:', commonOf(isProgram ? [...own, ...global] : own)],
    ['Global Options:', isProgram ? [] : commonOf(global)],
    ...ADVANCED_COMMANDS.map((group): Section => [`Advanced (${group.title.toLowerCase()}):`, itemsOf(group)]),
    ...[...advanced].map(([heading, options]): Section => [heading, options.map(itemOf)]),
  ];
};

/** Commander's default, for output that is not a terminal. */
const DEFAULT_WIDTH = 80;

/** Replaces Commander's layout, which always puts the options before the commands. */
export const formatHelp = (command: Command, help: Help): string => {
  const lists = sectionsOf(command, help)
    .filter(([, items]) => items.length > 0)
    .map(([heading, items]) => {
      const termWidth = Math.max(...items.map(([term]) => term.length));
      return [heading, ...items.map(([term, text]) => help.formatItem(term, termWidth, text, help))].join('\n');
    });
  const description = help.boxWrap(command.description(), help.helpWidth ?? DEFAULT_WIDTH);
  return `${[`Usage: ${help.commandUsage(command)}`, description, ...lists].join('\n\n')}\n`;
};
