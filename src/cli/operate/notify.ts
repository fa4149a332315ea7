/**
 * `quorate notify --test`: sends a test message through the incident notification channels, so that delivery is
 * verified before an incident.
 */
import { randomUUID } from 'node:crypto';
import type { Command } from 'commander';
import { printResult } from '../shared/answer.ts';
import { type BackendOptions, openBackend, parseCommandReply } from '../shared/backend.ts';
import { caller } from '../shared/caller.ts';
import { wrapped } from '../shared/layout.ts';
import { chooseFleetName, WrongUsage } from '../shared/options.ts';
import { printRefusal } from '../shared/refusal.ts';
import { EXIT, type Exit, type Terminal } from '../shared/terminal.ts';
import { LOCAL, type Run } from './action-commands.ts';

/**
 * The deadline for sending the test notification with `--local`. The deployed function has the same time to respond.
 */
const RESPONSE_TIMEOUT_MS = 25_000;

const TROUBLESHOOTING_HINT = 'Nothing came? docs/troubleshooting.md, "Notifications", lists what to check.';

export const addNotify = (program: Command, { terminal, setExit, optionsOf }: Run): void => {
  program
    .command('notify')
    .description('send a test notification to every channel')
    .option('--test', 'confirm that this is a test (required)')
    .option(LOCAL[0], 'send from this machine instead of from Lambda')
    .action(async ({ test, ...own }: { test?: boolean; local?: boolean }) => {
      if (test !== true) {
        throw new WrongUsage('nobody was told: incidents are notified automatically; use --test to send a test');
      }
      setExit(await notify({ ...(await optionsOf()), ...own }, terminal));
    });
};

const notify = async (options: BackendOptions, terminal: Terminal): Promise<Exit> => {
  const fleet = chooseFleetName(options);
  const backend = await openBackend(options, terminal);
  try {
    const command = { kind: 'notify', fleet, by: caller(), requestId: randomUUID() } as const;
    const reply = parseCommandReply(await backend.order(command, { untilMs: terminal.nowMs() + RESPONSE_TIMEOUT_MS }));
    if (!reply.ok) return printRefusal(reply, terminal);
    printResult(reply, terminal, ({ answer, message }) => [
      ...wrapped(`${answer}: ${message}.`),
      ...wrapped(TROUBLESHOOTING_HINT),
    ]);
    return EXIT.fine;
  } finally {
    backend.close();
  }
};
