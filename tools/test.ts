/**
 * `npm test`: checks, package, all tests. Everything runs even when something before it failed. The last
 * line counts all of it: `N passed, N failed`, a tool of `npm run check` like one test.
 * With `--quick` (`npm run test:quick`) nothing is prepared or installed, and nothing runs that needs a JVM or a namespace.
 */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { reasonOf } from '../lab/command.ts';
import { prepare } from '../lab/prepare.ts';
import {
  describeMissing,
  missingBrowser,
  missingFilters,
  missingTools,
  setUp,
} from '../lab/tools.ts';
import { checkAll } from './check.ts';
import { type Options, runScript } from './run-script.ts';
import { closingLines, retried, type Tally } from './tally.ts';

/** The line with which test/tally-reporter.ts ends a run. */
const TALLY = /^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?\n/m;
/** Vitest allows its own teardown 10 s; the rest is for a busy machine. */
const EXIT_WITHIN_MS = 60_000;

const PASSED: Tally = { passed: 1, failed: 0, skipped: 0 };
const FAILED: Tally = { passed: 0, failed: 1, skipped: 0 };
const SKIPPED: Tally = { passed: 0, failed: 0, skipped: 1 };

const checks = async (): Promise<Tally> => {
  const checked = await checkAll();
  const passed = checked.filter(({ ok }) => ok).length;
  return { passed, failed: checked.length - passed, skipped: 0 };
};

/** Later parts that package take the functions from this build (tools/build.ts). */
const packaging = async (isShownAtOnce: boolean): Promise<Tally> => {
  const { isComplete } = await runScript(['tools/package.ts'], { isShownAtOnce });
  if (isComplete) process.env['BUILT_FUNCTIONS'] = join(import.meta.dirname, '../dist');
  return isComplete ? PASSED : FAILED;
};

/** Downloads and builds of the lab, which contract and lab tests need: here, where it can be told. */
const preparation = async (): Promise<Tally> => {
  const missing = setUp(() => [...missingTools(), ...missingFilters(), ...missingBrowser()]);
  if (missing.length > 0) console.log(describeMissing(missing));
  // Without the packet filters or a browser, the tests that need them are skipped, and nothing else.
  const isLabMissing = missingTools().length > 0;
  try {
    if (!isLabMissing) await prepare();
  } catch (error) {
    console.error(reasonOf(error));
    return FAILED;
  }
  if (missing.length > 0 && process.env['CI'] === 'true') return FAILED;
  return isLabMissing ? SKIPPED : PASSED;
};

/** A run that ends badly without a failed test, or without telling, counts as one failure. */
const testing = async (
  project: string,
  options: Options,
  only: readonly string[] = [],
): Promise<Tally> => {
  const vitest = join('node_modules', 'vitest', 'vitest.mjs');
  const args = [vitest, 'run', '--project', project, '--passWithNoTests', ...only];
  const exits = { result: TALLY, withinMs: EXIT_WITHIN_MS };
  const { isComplete, output } = await runScript(args, { ...options, exits });
  const told = TALLY.exec(output);
  const [passed = 0, failed = 0, skipped = 0] = told?.slice(1).map((n) => Number(n ?? 0)) ?? [];
  const isBroken = told === null || (!isComplete && failed === 0);
  const files = [...output.matchAll(/^failed file: (.+)$/gm)].map(([, file = '']) => file);
  const names = [...output.matchAll(/^failed test: (.+)$/gm)].map(([, name = '']) => name);
  return { passed, failed: failed + (isBroken ? 1 : 0), skipped, files, names };
};

interface Part {
  readonly name: string;
  readonly play: (isShownAtOnce: boolean) => Promise<Tally>;
}

const tests = (project: string, isPatient = false): Part => ({
  name: project,
  play: async (isShownAtOnce) => await testing(project, { isShownAtOnce, isPatient }),
});

const prepareOnce = (): readonly [prepare: Part, contract: Part] => {
  const prepared = preparation();
  const contract = async (isShownAtOnce: boolean): Promise<Tally> => {
    await prepared;
    return await testing('contract', { isShownAtOnce });
  };
  return [
    { name: 'prepare', play: async () => await prepared },
    { name: 'contract', play: contract },
  ];
};

const COMPUTING: readonly Part[] = [
  { name: 'check', play: checks },
  tests('unit', true),
  tests('decisions', true),
];

/**
 * Lanes beside each other, each with its parts in turn. What has deadlines in real time waits most of its time: it begins at once, and
 * what computes runs beside it with what is left of the processor. Never real members beside real members: they would take it from each
 * other while they boot. Fences are contracts that need nothing prepared. Without the lab's preparation, the contracts that need moto skip
 * themselves unless an earlier run has installed it.
 */
const lanesOf = (isQuick: boolean): readonly (readonly Part[])[] => {
  if (isQuick) return [COMPUTING, [tests('process'), tests('contract')]];
  const [preparing, contracts] = prepareOnce();
  return [
    COMPUTING,
    [tests('fence'), tests('process'), tests('host')],
    [contracts],
    [preparing, tests('versions'), tests('lab')],
  ];
};

const tallies = new Map<string, Tally>();
const playInTurn = async (lane: readonly Part[], isShownAtOnce: boolean): Promise<void> => {
  for (const { name, play } of lane) {
    if (isShownAtOnce) console.log(`\n=== ${name}`);
    tallies.set(name, await play(isShownAtOnce));
  }
};

const { values } = parseArgs({ options: { quick: { type: 'boolean', default: false } } });
const lanes = lanesOf(values.quick);
await playInTurn([{ name: 'package', play: packaging }], true);
await Promise.all(lanes.map(async (lane, index) => await playInTurn(lane, index === 0)));
for (const [name, tally] of process.env['CI'] === 'true' ? tallies : []) {
  const again = async (files: readonly string[]): Promise<Tally> => {
    console.log(`\n=== ${name}: the failed files once more, alone`);
    return await testing(name, { isShownAtOnce: true }, files);
  };
  tallies.set(name, await retried(name, tally, again));
}
process.exitCode = [...tallies.values()].some(({ failed }) => failed > 0) ? 1 : 0;
console.log(`\n${closingLines(tallies).join('\n')}`);
