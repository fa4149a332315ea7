/** `npm run test:mutations`: plants faults, to show what the tests catch. The checkout itself is never changed. */
import { randomInt } from 'node:crypto';
import { Command, Option } from 'commander';
import { areAllCaught } from './mutations/check-named.ts';
import { checkOperands } from './mutations/check-operands.ts';
import { MUTATIONS } from './mutations/named.ts';
import { GRID_MUTATIONS } from './mutations/named-for-grid.ts';
import { SEARCH_MUTATIONS } from './mutations/named-for-search.ts';
import { CORE, drawSample, operandsAt } from './mutations/operands.ts';
import { reportLines, reportOf } from './mutations/report.ts';
import { wholeFrom } from './test/number-options.ts';
import { filesIn, IN_PROCESS_TESTS } from './test/projects.ts';

interface Options {
  readonly grid?: true;
  readonly search?: true;
  readonly random?: number;
  readonly seed?: number;
  readonly in?: readonly string[];
  readonly tests?: readonly string[];
  readonly json?: true;
}

const command: Command = new Command('npm run test:mutations --')
  .description('Plants faults in the source. Without --random, fails unless each named fault is caught.')
  .argument('[name...]', 'only these named faults')
  .addOption(new Option('--grid', 'break guarantees, which must turn the grid red').conflicts(['random', 'search']))
  .addOption(new Option('--search', 'switch safety rules off, which the random search must notice').conflicts('random'))
  .option('--random <N>', `drop N random operands of && and || in ${CORE}, and report the share caught`, wholeFrom(1))
  .option('--seed <S>', 'the same seed draws the same operands from the same source (default: a new one)', wholeFrom(0))
  .option('--in <place...>', 'draw only from these folders or files, or at FILE:LINE[:COLUMN]')
  .option('--tests <path...>', 'run only these folders or files (default: every unit test and simulation)')
  .option('--json', 'print the result as JSON')
  .showHelpAfterError('(npm run test:mutations -- --help lists the options)')
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2));

const checkNamed = (names: readonly string[], { grid, search, ...others }: Options): number => {
  const [stray] = Object.keys(others);
  if (stray !== undefined) command.error(`error: --${stray} needs --random`);
  const catcher = grid ? 'grid' : search ? 'search' : 'tests';
  const known = { grid: GRID_MUTATIONS, search: SEARCH_MUTATIONS, tests: MUTATIONS }[catcher];
  const knownNames = known.map(({ name }) => name);
  const unknown = names.find((name) => !knownNames.includes(name));
  if (unknown !== undefined) command.error(`error: no fault is named ${unknown}. There are: ${knownNames.join(', ')}`);
  const selected = known.filter(({ name }) => names.length === 0 || names.includes(name));
  return areAllCaught(selected, catcher) ? 0 : 1;
};

const testFilesAt = (path: string): readonly string[] => {
  const files = filesIn({ include: [path, `${path.replace(/\/$/, '')}/**`] }, IN_PROCESS_TESTS);
  return files.length > 0 ? files : command.error(`error: ${path} has no unit test or simulation`);
};

const operandsIn = (place: string): ReturnType<typeof operandsAt> => {
  const operands = operandsAt(place);
  return operands.length > 0 ? operands : command.error(`error: ${place} has no && or ||, or is not in ${CORE}`);
};

const checkRandom = async (count: number, options: Options): Promise<number> => {
  if (command.args.length > 0) command.error('error: --random takes no named fault; to name a file, use --in');
  const { seed = randomInt(2 ** 31), in: places = [CORE], tests, json } = options;
  const files = tests === undefined ? IN_PROCESS_TESTS : [...new Set(tests.flatMap(testFilesAt))];
  const candidates = [...new Map(places.flatMap(operandsIn).map((each) => [each.id, each])).values()];
  const sample = drawSample(candidates, count, seed);
  console.error(`Dropping ${sample.length} of ${candidates.length} operands, drawn with --seed ${seed}.`);
  const checked = await checkOperands(sample, files, console.error);
  if ('failing' in checked) {
    console.error(`These tests fail without a fault. Fix them first:\n  ${checked.failing.join('\n  ')}`);
    return 1;
  }
  const report = reportOf({ seed, places, candidates: candidates.length, tests: tests ?? null }, checked.verdicts);
  console.log(json ? JSON.stringify(report, null, 2) : `\n${reportLines(report).join('\n')}`);
  return 0;
};

const options = command.parse().opts<Options>();
process.exitCode =
  options.random === undefined ? checkNamed(command.args, options) : await checkRandom(options.random, options);
