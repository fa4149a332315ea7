/** `npm run test:grid`: plays every pair of faults on all cores, and fails unless the findings are the accepted ones (test/simulation/README.md). */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Command } from 'commander';
import { ACCEPTED_FILE, mismatchesOf, parseAccepted, pruned } from '../test/simulation/grid/accepted.ts';
import { GRID, shuffled } from '../test/simulation/grid/cells.ts';
import { namesMatching } from '../test/simulation/grid/patterns.ts';
import { describeCell, type Row } from '../test/simulation/grid/play.ts';
import { summaryLines, summaryOf } from '../test/simulation/grid/report.ts';
import { isException } from '../test/simulation/search/classes.ts';
import { Threads } from '../test/simulation/search/threads.ts';
import { GRID_WORKER, readRows, rowsFile, storeRow } from './test/grid-rows.ts';
import { wholeFrom } from './test/number-options.ts';
import { CHECKOUT } from './test/projects.ts';

const PROGRESS_EVERY_MS = 15_000;

interface Options {
  readonly only?: readonly string[];
  readonly sample?: number;
  readonly bail?: true;
  readonly prune?: true;
  readonly json?: true;
}

const command: Command = new Command('npm run test:grid --')
  .description('Plays every ordered pair of twelve faults in the simulator. A run that was interrupted resumes.')
  .option('--only <pattern...>', "such as 'init,elb/3 stuck@2 * 2,40'; a single story is shown in full")
  .option('--sample <N>', 'play a fixed, uniform sample of N cells', wholeFrom(1))
  .option('--bail', 'stop at the first story that fails the grid')
  .option('--prune', `remove the stories that no longer have their finding from ${ACCEPTED_FILE}`)
  .option('--json', "print the result and each story's row as JSON, and the progress to stderr")
  .showHelpAfterError('(npm run test:grid -- --help lists the options)')
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2));

const orUsageError = <T>(subject: string, read: () => T): T => {
  try {
    return read();
  } catch (error) {
    return command.error(`error: ${subject}: ${error instanceof Error ? error.message : String(error)}`);
  }
};

const { only, sample, bail, prune, json } = command.parse().opts<Options>();
const say = json ? console.error : console.log;
const selected = orUsageError('--only', () => new Set(only?.flatMap(namesMatching) ?? GRID.keys()));
const names = shuffled(selected).slice(0, sample);
const acceptedPath = join(CHECKOUT, ACCEPTED_FILE);
const readAccepted = (): ReturnType<typeof parseAccepted> =>
  orUsageError(ACCEPTED_FILE, () => parseAccepted(readFileSync(acceptedPath, 'utf8')));
const accepted = readAccepted();

const file = rowsFile();
const stored = readRows(file);
const rows = names.flatMap((name) => stored.get(name) ?? []);
const missing = names.filter((name) => !stored.has(name));
const fails = (row: Row): boolean => Object.values(mismatchesOf([row], accepted)).flat().length > 0;
let failing = rows.filter(fails).length;

let isInterrupted = false;
process.on('SIGINT', () => {
  isInterrupted = true;
});

function* namesToPlay(): Generator<string> {
  for (const name of missing) if (!isInterrupted && !(bail && failing > 0)) yield name;
}

const playMissing = async (): Promise<void> => {
  const threads = new Threads<string, Row>(pathToFileURL(join(CHECKOUT, GRID_WORKER)));
  const [startedAtMs, known] = [performance.now(), rows.length];
  const resumes = known > 0 ? `; ${known} more were played earlier with this source` : '';
  say(`Playing ${missing.length} cells on ${threads.count} cores${resumes}. After Ctrl+C, the same command resumes.`);
  const progress = setInterval(() => {
    const msEach = (performance.now() - startedAtMs) / Math.max(1, rows.length - known);
    const minutes = Math.ceil(((names.length - rows.length) * msEach) / 60_000);
    say(`  ${rows.length} of ${names.length}, ${failing} failing, about ${minutes} min left`);
  }, PROGRESS_EVERY_MS);
  await threads.run(namesToPlay(), (row) => {
    storeRow(file, row);
    rows.push(row);
    if (fails(row)) failing += 1;
  });
  clearInterval(progress);
  await threads.end();
};

if (missing.length > 0) await playMissing();
if (prune) {
  const { outdated } = mismatchesOf(rows, accepted);
  writeFileSync(acceptedPath, pruned(readFileSync(acceptedPath, 'utf8'), outdated));
  say(`Removed ${outdated.length} stories from ${ACCEPTED_FILE}.`);
}

const summary = summaryOf(rows, readAccepted());
const isComplete = rows.length === names.length;
if (json) {
  const sorted = rows.toSorted((a, b) => a.name.localeCompare(b.name));
  console.log(JSON.stringify({ ...summary, isComplete, rows: sorted }, null, 2));
} else {
  const shown =
    only !== undefined && names.length === 1 ? rows.filter(({ findings }) => !findings.some(isException)) : [];
  for (const { name } of shown) say(`\n${await describeCell(name)}`);
  const verdict = summary.isGreen ? (isComplete ? 'Passed' : 'Interrupted, and green so far') : 'FAILED';
  say(['', ...summaryLines(summary), `${verdict}: ${rows.length} of the grid's ${GRID.size} cells.`].join('\n'));
}
process.exitCode = summary.isGreen ? (isComplete ? 0 : 130) : 1;
