/** The commands that an operator runs during a fault, from a terminal outside the VPC, and their output. */
import { join } from 'node:path';
import { PERSON_KEY } from '../aws/gateway/clients.ts';
import { PLAN } from '../run/interfaces.ts';
import { run } from '../sandbox/command.ts';
import { PATHS } from '../setup/paths.ts';

const COLUMNS = 80;
/** A rehearsal lasts until the replacement has joined. */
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

/** Runs a command and also prints it, so that the story shows what an operator would see. */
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

/** @param words what each output must show prominently for a tired operator, keyed by the start of its command */
export const misread = (typed: readonly Typed[], words: Readonly<Record<string, RegExp>>): readonly string[] => [
  ...Object.entries(words).flatMap(([start, expected]) => {
    const one = typed.find(({ command }) => command.startsWith(`quorate ${start}`));
    if (one === undefined) return [`quorate ${start} was not asked`];
    const begins = `${one.stdout}${one.stderr}`.split('\n').slice(0, FIRST_LINES).join('\n');
    return expected.test(begins) ? [] : [`${one.command} does not begin with ${expected.source}`];
  }),
  ...typed.flatMap(({ command, stdout }) =>
    // A script is pasted rather than read, and its ARNs cannot be wrapped.
    stdout
      .replace(/<<'EOF'$.*?^EOF$/gms, '')
      .split('\n')
      .some((line) => line.length > COLUMNS)
      ? [`${command} is wider than ${COLUMNS} columns`]
      : [],
  ),
  // For a member that is leaving, the command cannot give a result, and prints the reason.
  ...typed.flatMap(({ command, exitCode, stdout }) =>
    exitCode > 1 && stdout === '' ? [`${command} ended with ${exitCode}`] : [],
  ),
];

/** A paged operator reads these lines first. */
const FIRST_LINES = 3;
