/** `npm run test:search`: plays random stories on all cores, and fails on harm or on a rate that has clearly risen (test/simulation/README.md). */
import { randomInt } from 'node:crypto';
import { Command, Option } from 'commander';
import { breaksGuarantee } from '../test/simulation/search/classes.ts';
import { SET_UPS, type SetUp } from '../test/simulation/search/draw.ts';
import type { Outcome, Task } from '../test/simulation/search/play.ts';
import { readRates, saveRates } from '../test/simulation/search/rates.ts';
import { describeStory, faultlessLines, progressLine, summaryLines } from '../test/simulation/search/report.ts';
import { Tally } from '../test/simulation/search/tally.ts';
import { Threads } from '../test/simulation/search/threads.ts';
import { numberThat, wholeFrom } from './test/number-options.ts';

const PROGRESS_EVERY_MS = 10_000;

interface Options {
  readonly seed: number;
  readonly minutes: number;
  readonly stories?: number;
  readonly story?: number;
  readonly setUp?: SetUp;
  readonly withoutFaults?: true;
  readonly curable?: true;
  readonly bail?: true;
  readonly saveRates?: true;
  readonly json?: true;
}

const options = new Command('npm run test:search --')
  .description('Plays random stories in the simulator, and compares the ordinary ones with doing nothing.')
  .addOption(
    new Option('--seed <N>', 'the same seed draws the same stories')
      .argParser(wholeFrom(0))
      .default(randomInt(2 ** 31), 'a new one'),
  )
  .addOption(
    new Option('--minutes <M>', 'how long to search; shrinking takes extra time')
      .argParser(numberThat((value) => Number.isFinite(value) && value > 0, 'a number above 0'))
      .default(3),
  )
  .addOption(new Option('--stories <N>', 'play the first N stories').argParser(wholeFrom(1)).conflicts('minutes'))
  .addOption(
    new Option('--story <N>', 'play only the story with this number')
      .argParser(wholeFrom(0))
      .conflicts(['minutes', 'stories']),
  )
  .addOption(
    new Option(
      '--set-up <NAME>',
      "play only ordinary stories, with the recommended settings or Hazelcast's defaults",
    ).choices(Object.keys(SET_UPS)),
  )
  .option('--without-faults', 'play only load, scaling and deployments, and fail on any needless page or action')
  .addOption(
    new Option('--curable', 'play only failures of applications that restarts cure, under load').conflicts(
      'withoutFaults',
    ),
  )
  .option('--bail', 'stop as soon as the search has failed, and shrink only what fails it')
  .addOption(new Option('--save-rates', 'make the rates of this search the known ones').conflicts(['story', 'bail']))
  .option('--json', 'print the result as JSON, and the progress to stderr')
  .showHelpAfterError()
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
  .parse()
  .opts<Options>();

const { seed, setUp, withoutFaults, curable, bail, json } = options;
const say = json ? console.error : console.log;
const kind = [withoutFaults && '--without-faults', curable && '--curable', setUp && `--set-up ${setUp}`].filter(
  Boolean,
);
const ratesKey = kind.join(' ') || 'default';
// One story that was chosen for its finding says nothing about a rate.
const tally = new Tally(options.story === undefined ? readRates(ratesKey) : undefined);
const threads = new Threads<Task, Outcome>(new URL('../test/simulation/search/worker.ts', import.meta.url));
const startedAtMs = performance.now();
const elapsedS = (): number => (performance.now() - startedAtMs) / 1_000;

let isInterrupted = false;
process.on('SIGINT', () => {
  isInterrupted = true;
});

function* storiesToPlay(): Generator<Extract<Task, { seed: number }>> {
  const { story: first = 0, stories = options.story === undefined ? Infinity : 1, minutes } = options;
  for (let number = first; number < first + stories; number += 1) {
    const isTimeUp = stories === Infinity && elapsedS() >= 60 * minutes;
    if (isInterrupted || isTimeUp || (bail && tally.failingClasses.length > 0)) return;
    yield { seed, number, setUp, withoutFaults, curable };
  }
}

say(`Searching with --seed ${seed} on ${threads.count} cores. Ctrl+C ends it early, with the results so far.`);
const progress = setInterval(() => say(progressLine(tally, elapsedS())), PROGRESS_EVERY_MS);
await threads.run(storiesToPlay(), (outcome, { number }) => tally.add(outcome, number));
clearInterval(progress);
const seconds = elapsedS();

if (options.saveRates) {
  const classes = Object.fromEntries(tally.classes.map((found) => [found.name, found.stories.length]));
  saveRates(ratesKey, { seed, stories: tally.stories, classes });
}

const { failingClasses } = tally;
const toShrink = tally.classes.filter(
  (found) => failingClasses.includes(found) || (!bail && (breaksGuarantee(found) || options.story !== undefined)),
);
const shrunk = new Map<string, Outcome>();

function* storiesToShrink(): Generator<{ readonly example: Outcome; readonly className: string }> {
  for (const { name, example } of toShrink) if (!isInterrupted) yield { example, className: name };
}

await threads.run(storiesToShrink(), (outcome, { className }) =>
  say(`  shrunk ${shrunk.set(className, outcome).size} of ${toShrink.length}: ${className}`),
);
await threads.end();

const { stories, ticks, simulatedMs, withFindings, verdicts, losingMore, elbTwin, costs, failures } = tally;
if (json) {
  const classes = tally.classes.map(({ example, ...found }) => ({
    ...found,
    fails: failingClasses.some(({ name }) => name === found.name),
    example: describeStory(found.name, shrunk.get(found.name) ?? example),
  }));
  const search = { seed, setUp, withoutFaults, curable, seconds, stories, ticks, simulatedMs, withFindings };
  const { meanLoss, lossPages, losses } = tally;
  const result = { ...search, verdicts, losingMore, elbTwin, costs, meanLoss, lossPages, losses, classes, failures };
  console.log(JSON.stringify(result, null, 2));
} else {
  // The worst classes come last, next to the summary.
  for (const { name, example } of toShrink.toReversed()) say(`\n${describeStory(name, shrunk.get(name) ?? example)}`);
  say(`\n${(withoutFaults ? faultlessLines : summaryLines)(tally, seconds).join('\n')}`);
  say(`To play one story again: npm run test:search -- ${[`--seed ${seed}`, ...kind].join(' ')} --story N`);
  const failed = ['FAILED (test/simulation/README.md, "Random search", says what to do):', ...failures].join('\n  ');
  say(`\n${failures.length === 0 ? 'Passed.' : failed}`);
}
process.exitCode = failures.length > 0 ? 1 : isInterrupted ? 130 : 0;
