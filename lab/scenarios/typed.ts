/** The commands that an operator runs during a fault, from a terminal outside the VPC, and their output. */
import { join } from 'node:path';
import { PERSON_KEY } from '../aws/gateway/clients.ts';
import { run } from '../namespaces/command.ts';
import { PLAN } from '../run/interfaces.ts';
import { PATHS } from '../setup/paths.ts';

const COLUMNS = 80;
/** A line of a command with nothing but a path, which cannot be broken. Its length depends on the checkout. */
const ONE_PATH = /^ *\/\S+(?: \\)?$/;
/** The deadline for a CLI command. It is long because `quorate rehearse` runs until the replacement has joined. */
const PATIENCE_MS = 200_000;

export const ENVIRONMENT = {
  PATH: process.env['PATH'] ?? '',
  HOME: '/run/lab',
  NO_COLOR: '1',
  AWS_ENDPOINT_URL: `http://${PLAN.endpoint}:${PLAN.endpointPort}`,
  AWS_REGION: PLAN.region,
  AWS_ACCESS_KEY_ID: PERSON_KEY,
  AWS_SECRET_ACCESS_KEY: 'lab',
};

export interface Typed {
  readonly command: string;
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
  readonly tookMs: number;
}

/** Runs a CLI command and prints it with its output, so that the run's timeline shows what an operator would see. */
export const type = async (...args: readonly string[]): Promise<Typed> => await typeAndWait(0, args);

/** @param extraMs how much longer than usual the command may take */
export const typeAndWait = async (extraMs: number, args: readonly string[]): Promise<Typed> => {
  const program = join(PATHS.lab, '../bin/quorate.js');
  const fleets = join(PATHS.lab, 'setup/fleets/balanced.yml');
  const beganAtMs = Date.now();
  const { exitCode, stdout, stderr } = await run(process.execPath, [program, '--fleets', fleets, ...args], {
    environment: ENVIRONMENT,
    signal: AbortSignal.timeout(PATIENCE_MS + extraMs),
  });
  const tookMs = Date.now() - beganAtMs;
  const command = ['quorate', ...args].join(' ');
  console.log(`\n$ ${command}\n${stdout}${stderr}[exit code ${exitCode}, ${tookMs} ms]\n`);
  return { command, exitCode, stdout, stderr, tookMs };
};

/** The heading, `problem`, `now` and `you`, which a paged operator reads first. */
const OPENING_ROWS = 4;

/** The first rows of an output. An indented line continues the row above it. */
const openingOf = ({ stdout, stderr }: Typed): string =>
  `${stdout}${stderr}`
    .split(/\n(?! )/)
    .slice(0, OPENING_ROWS)
    .join('\n');

/**
 * Checks that each command's output starts with the key information, fits the terminal's width, and is not a bare
 * failure.
 * @param words the pattern that the first rows of each output must match, keyed by the start of the command
 */
export const misread = (typed: readonly Typed[], words: Readonly<Record<string, RegExp>>): readonly string[] => [
  ...Object.entries(words).flatMap(([start, expected]) => {
    const one = typed.find(({ command }) => command.startsWith(`quorate ${start}`));
    if (one === undefined) return [`quorate ${start} was not asked`];
    return expected.test(openingOf(one)) ? [] : [`${one.command} does not begin with ${expected.source}`];
  }),
  ...typed.flatMap(({ command, stdout }) =>
    // Scripts in the output are exempt from the width limit, because they are pasted rather than read, and their ARNs
    // cannot be wrapped.
    stdout
      .replace(/<<'EOF'$.*?^EOF$/gms, '')
      .split('\n')
      .some((line) => line.length > COLUMNS && !ONE_PATH.test(line))
      ? [`${command} is wider than ${COLUMNS} columns`]
      : [],
  ),
  // An exit code above 1 is accepted if the command printed a reason, as it does when it has no result for a member
  // that is leaving.
  ...typed.flatMap(({ command, exitCode, stdout }) =>
    exitCode > 1 && stdout === '' ? [`${command} ended with ${exitCode}`] : [],
  ),
];
