/** `quorate resume`: lifts the caller's pause. Other pauses are lifted only after the caller has seen who owns them. */

import { pausesInForce } from '../../api/pause-list.ts';
import type { Paused } from '../../api/pauses.ts';
import { type ApiRefusal, refusal } from '../../api/reply.ts';
import type { Pause } from '../../core/model/observed/commands.ts';
import { printResult } from '../shared/answer.ts';
import { caller } from '../shared/caller.ts';
import { wrapped } from '../shared/layout.ts';
import { printRefusal } from '../shared/refusal.ts';
import { EXIT, type Exit, paint, type Session, type Terminal } from '../shared/terminal.ts';
import { createPauseClient, type PauseClient } from './pause-client.ts';
import { describePause, type FleetSelection, fleetsOf, reasonOf, refusedFor, worstExitCode } from './pausing.ts';

export interface ResumeOptions extends FleetSelection {
  /** Lifts all pauses without confirmation. */
  readonly yes?: boolean;
  /** Lifts only the pause with this reason. */
  readonly reason?: string;
}

export const resume = async (options: ResumeOptions, terminal: Session): Promise<Exit> => {
  const client = createPauseClient(options, terminal);
  const fleets = await fleetsOf(options, client);
  if (!fleets.ok) return notResumed(fleets, terminal);
  const exits: Exit[] = [];
  for (const fleet of fleets.fleets) {
    exits.push(await resumeOne(fleet, client, options, terminal));
  }
  return worstExitCode(exits);
};

const notResumed = (reply: ApiRefusal, terminal: Terminal): Exit => printRefusal(reply, terminal, 'not resumed: ');

/** Lifts the caller's own pause and, when run in CI, all CI pauses. Any other pause needs confirmation. */
const resumeOne = async (
  fleet: string,
  client: PauseClient,
  options: ResumeOptions,
  terminal: Session,
): Promise<Exit> => {
  const by = caller();
  const reasonFilter = options.reason === undefined ? {} : { reason: reasonOf(options.reason) };
  let reply = await client.change({ kind: 'resume', fleet, by, own: true, ...reasonFilter });
  if (!reply.ok) return notResumed(refusedFor(reply, fleet, options), terminal);
  const matchesReason = ({ reason }: Pause): boolean => (reasonFilter.reason ?? reason) === reason;
  const lifted = [...reply.lifted];
  // A CI job lifts the pauses of all CI jobs, because the host in their owners' names changes between jobs.
  const ciPauses = pausesInForce(reply.pause, terminal.nowMs())
    .filter(matchesReason)
    .filter((each) => each.isCi === true && terminal.isCi === true);
  for (const { atMs } of ciPauses) {
    reply = await client.change({ kind: 'resume', fleet, by, pausedAtMs: atMs });
    if (!reply.ok) return notResumed(refusedFor(reply, fleet, options), terminal);
    lifted.push(...reply.lifted);
  }
  const left = pausesInForce(reply.pause, terminal.nowMs()).filter(matchesReason);
  const printPauses = (what: string, pauses: readonly Pause[]): void => {
    for (const each of pauses) terminal.error(`${what} ${describePause(each, terminal.nowMs())}`);
  };
  printPauses('lifted the pause', lifted);
  if (left.length > 0) {
    printPauses(`fleet ${fleet} is paused`, left);
    const answer = await confirmLift(fleet, options, terminal);
    if (answer !== 'yes' && lifted.length === 0) {
      return printRefusal(refusal('refused', answer), terminal);
    }
    for (const { atMs } of answer === 'yes' ? left : []) {
      reply = await client.change({ kind: 'resume', fleet, by, pausedAtMs: atMs });
      if (!reply.ok) return notResumed(refusedFor(reply, fleet, options), terminal);
    }
  }
  printResumed({ fleet, reply, wasPaused: lifted.length + left.length > 0 }, terminal);
  return EXIT.fine;
};

/** @returns `yes`, or the reason for refusing */
const confirmLift = async (fleet: string, { yes }: ResumeOptions, terminal: Session): Promise<string> => {
  if (yes === true) return 'yes';
  if (terminal.ask === null || terminal.isJson === true) {
    return `fleet ${fleet} stays paused: --yes lifts every pause, --yes --reason "..." the one with that reason`;
  }
  const outcome = `fleet ${fleet} stays paused, and no further pause was lifted`;
  const typed = await terminal.ask(`Type ${fleet} to lift what is listed: `, terminal.signal, outcome);
  return typed.trim() === fleet ? 'yes' : `not confirmed: fleet ${fleet} stays paused`;
};

interface Resumed {
  readonly fleet: string;
  readonly reply: Paused;
  readonly wasPaused: boolean;
}

const printResumed = ({ fleet, reply: { pause: left }, wasPaused }: Resumed, terminal: Terminal): void =>
  printResult({ fleet, pause: left }, terminal, () =>
    wrapped(
      left === null
        ? `${paint(terminal, 'green', `fleet ${fleet} ${wasPaused ? 'resumed' : 'was not paused'}`)}: Quorate acts as its mode says`
        : `${paint(terminal, 'yellow', `fleet ${fleet} stays paused`)} ${describePause(left, terminal.nowMs())}`,
    ),
  );
