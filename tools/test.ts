/**
 * `npm test`: checks, package, all tests. Everything runs even when something before it failed. The last
 * line counts all of it: `N passed, N failed`, a tool of `npm run check` like one test.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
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

/** The line with which test/tally-reporter.ts ends a run. */
const TALLY = /^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?\n/m;
/** Vitest allows its own teardown 10 s; the rest is for a busy machine. */
const EXIT_WITHIN_MS = 60_000;

interface Tally {
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
  /** The test files with failures, as test/tally-reporter.ts names them. */
  readonly files?: readonly string[];
}

const PASSED: Tally = { passed: 1, failed: 0, skipped: 0 };
const FAILED: Tally = { passed: 0, failed: 1, skipped: 0 };
const SKIPPED: Tally = { passed: 0, failed: 0, skipped: 1 };

const checks = async (): Promise<Tally> => {
  const checked = await checkAll();
  const passed = checked.filter(({ ok }) => ok).length;
  return { passed, failed: checked.length - passed, skipped: 0 };
};

const packaging = async (isShownAtOnce: boolean): Promise<Tally> => {
  const { isComplete } = await runScript(['tools/package.ts'], { isShownAtOnce, isPatient: true });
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
  return { passed, failed: failed + (isBroken ? 1 : 0), skipped, files };
};

/** More failed files than this are no accident. */
const REPEATED_FILES_MAX = 6;

/**
 * Real processes and sockets have deadlines of seconds, which they miss now and then while the lanes share the processor. So
 * failed files run once more, alone. Simulations are seeded, and fail again.
 */
const repeated = async (project: string, first: Tally): Promise<Tally> => {
  const { files = [] } = first;
  if (
    files.length === 0 ||
    files.length > REPEATED_FILES_MAX ||
    !files.every((file) => existsSync(file))
  )
    return first;
  console.log(`\n=== ${project}: the failed files once more, alone`);
  const { passed, failed } = await testing(project, { isShownAtOnce: true }, files);
  if (failed > 0 || passed === 0) return first;
  console.log(`passed only on the second run: ${files.join(', ')}`);
  return { passed: first.passed + first.failed, failed: 0, skipped: first.skipped };
};

const sumOf = (tallies: readonly Tally[]): Tally => {
  const sum = (key: 'passed' | 'failed' | 'skipped'): number =>
    tallies.reduce((total, each) => total + each[key], 0);
  return { passed: sum('passed'), failed: sum('failed'), skipped: sum('skipped') };
};

interface Part {
  readonly name: string;
  readonly play: (isShownAtOnce: boolean) => Promise<Tally>;
}

const tests = (project: string, isPatient = false): Part => ({
  name: project,
  play: async (isShownAtOnce) => await testing(project, { isShownAtOnce, isPatient }),
});

/** Two lanes need it. */
const prepared = preparation();

const contracts: Part = {
  name: 'contract',
  play: async (isShownAtOnce) => {
    await prepared;
    return await testing('contract', { isShownAtOnce });
  },
};

/**
 * Three lanes beside each other, each with its parts in turn. Real members and contracts wait most of their time: they begin at
 * once, and what computes (checks, package, units) runs beside them with what they leave of the processor. Never real members
 * beside real members: they would take it from each other while they boot. Fences are contracts that need nothing prepared.
 */
const LANES: readonly (readonly Part[])[] = [
  [{ name: 'check', play: checks }, { name: 'package', play: packaging }, tests('unit', true)],
  [tests('fence'), contracts],
  [{ name: 'prepare', play: async () => await prepared }, tests('versions'), tests('lab')],
];

const toldOf = ({ passed, failed, skipped }: Tally): string =>
  `${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`;

const tallies: (readonly [name: string, tally: Tally])[] = [];
const playInTurn = async (lane: readonly Part[], isShownAtOnce: boolean): Promise<void> => {
  for (const { name, play } of lane) {
    if (isShownAtOnce) console.log(`\n=== ${name}`);
    tallies.push([name, await play(isShownAtOnce)]);
  }
};

await Promise.all(LANES.map(async (lane, index) => await playInTurn(lane, index === 0)));
if (process.env['CI'] === 'true') {
  for (const [at, [name, tally]] of tallies.entries())
    tallies[at] = [name, await repeated(name, tally)];
}
console.log('');
for (const [name, tally] of tallies) console.log(`${name.padEnd(20)}${toldOf(tally)}`);
const total = sumOf(tallies.map(([, tally]) => tally));
process.exitCode = total.failed === 0 ? 0 : 1;
console.log(`\n${toldOf(total)}`);
