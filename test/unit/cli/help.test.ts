import { expect, it } from 'vitest';
import { ADVANCED_COMMANDS, COMMON_COMMANDS } from '../../../src/cli/help.ts';
import { createProgram } from '../../../src/cli/program.ts';
import { quorate } from '../../support/cli/cli.ts';

/** The commands and flags that the help lists before the first "Advanced" heading, and after it. */
const listedBy = async (...args: readonly string[]) => {
  const [common = '', ...advanced] = (await quorate(...args, '--help')).out.split('\nAdvanced');
  const namesIn = (text: string): readonly string[] => text.match(/(?<=^ {2})[\w-]+/gm) ?? [];
  return { common: namesIn(common), advanced: namesIn(advanced.join('\n')) };
};

it('has each command in exactly one group, because the help lists no others', () => {
  const ignore = (): void => {};
  const { signal } = new AbortController();
  const terminal = { out: ignore, error: ignore, colours: false, nowMs: () => 0, ask: null, signal };
  const defined = createProgram({ terminal, setExit: ignore }).commands.map((command) => command.name());
  const grouped = [...COMMON_COMMANDS, ...ADVANCED_COMMANDS].flatMap(({ names }) => names);

  expect(grouped.toSorted()).toEqual([...defined, 'help'].toSorted());
});

it('begins with the commands for an incident, and lists the rare ones as advanced', async () => {
  const { common, advanced } = await listedBy();

  expect(common.slice(0, 3)).toEqual(['status', 'explain', 'pause']);
  expect(advanced).toEqual(expect.arrayContaining(['replay', 'watch', 'help', '--store']));
});

it.each([
  ['evict', '--reason', '--local'],
  ['deploy', '--dry-run', '--out'],
  ['report', '--out', '--store'],
  ['init', '--staging', '--networks'],
])('%s --help shows %s first, and %s as advanced', async (command, usual, rare) => {
  const { common, advanced } = await listedBy(command);

  expect(common).toContain(usual);
  expect(advanced).toContain(rare);
  expect(common.filter((flag) => advanced.includes(flag))).toEqual([]);
});
