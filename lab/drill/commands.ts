/** The command line of `npm run drill`. It imports little, so that a fault follows its command at once. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Command, InvalidArgumentError } from 'commander';
import { DRILL_FAULTS } from './faults.ts';
import type { Drill, DrillRequest, Entry } from './protocol.ts';

const FOLLOW_EVERY_MS = 500;
const SECONDS_MAX = 86_400;

const PLAIN_COMMANDS = [
  ['status', 'list the members, and count the failed requests and the logouts'],
  ['traffic', 'let users log in and send requests, until the lab ends'],
  ['revoke', "revoke the probers' security group rules for the member ports"],
  ['restore', 'restore the revoked rules'],
] as const;

const READING_COMMANDS: readonly (readonly [string, string, readonly Entry['source'][]])[] = [
  ['inbox', 'print the emails, pages and webhook requests', ['email', 'page', 'webhook']],
  ['log', 'print the inbox, with the faults and the failed requests', ['email', 'page', 'webhook', 'drill', 'users']],
];

interface ReadingOptions {
  readonly since?: number;
  readonly follow?: number | true;
}

const seconds = (text: string): number => {
  if (Number(text) > 0 && Number(text) <= SECONDS_MAX) return Number(text);
  throw new InvalidArgumentError('Expected seconds, such as 30.');
};

/** The time is in UTC, as in Quorate's messages. */
const format = ({ atMs, source, text }: Entry): string => {
  const head = `${new Date(atMs).toISOString().slice(11, 19)}  ${source.padEnd(9)}`;
  return head + text.replaceAll(/\n(?=.)/g, `\n${' '.repeat(head.length)}`);
};

/** The program throws a `CommanderError` instead of exiting. */
export const drillProgram = (drill: Drill, print: (text: string) => void): Command => {
  const send = async (request: DrillRequest): Promise<void> => {
    for (const entry of await drill(request)) print(format(entry));
  };
  const read = async (sources: readonly Entry['source'][], { since, follow }: ReadingOptions): Promise<void> => {
    const sinceMs = since === undefined ? 0 : Date.now() - since * 1_000;
    const untilMs = follow === true ? Infinity : Date.now() + (follow ?? 0) * 1_000;
    let [from, printed] = [0, 0];
    for (;;) {
      const entries = await drill({ kind: 'log', from });
      const shown = entries.filter(({ source, atMs }) => sources.includes(source) && atMs >= sinceMs);
      for (const entry of shown) print(format(entry));
      [from, printed] = [from + entries.length, printed + shown.length];
      if (Date.now() >= untilMs) break;
      await sleep(FOLLOW_EVERY_MS);
    }
    if (printed === 0) print('Nothing has arrived.');
  };

  const program = new Command('npm run drill --')
    .description('Practises a night on call against a running `npm run lab -- cloud`.')
    .showHelpAfterError()
    .exitOverride();
  for (const [kind, description] of PLAIN_COMMANDS) {
    program
      .command(kind)
      .description(description)
      .action(async () => await send({ kind }));
  }
  for (const [name, { description, endedBy }] of Object.entries(DRILL_FAULTS)) {
    const command = program
      .command(name)
      .description(description)
      .argument('<member...>', 'a zone (a, b or c), an address, or the beginning of an instance id')
      .action(
        async (members: string[], options: { readonly for?: number }) =>
          await send({ kind: 'fault', name, members, forS: options.for }),
      );
    if (endedBy !== undefined) command.option('--for <s>', `${endedBy} after this time`, seconds);
  }
  for (const [name, description, sources] of READING_COMMANDS) {
    program
      .command(name)
      .description(description)
      .option('--since <s>', 'begin this many seconds ago', seconds)
      .option('--follow [s]', 'print what arrives, for this long or until Ctrl+C', seconds)
      .action(async (options: ReadingOptions) => await read(sources, options));
  }
  return program;
};
