/** `quorate pause`: an operator stops all actions. */

import { ownerOf, pausesInForce } from '../../api/pause-list.ts';
import type { Paused } from '../../api/pauses.ts';
import { type Refusal, refusal } from '../../api/reply.ts';
import { parseDuration } from '../../config/duration.ts';
import { ConfigInvalid } from '../../controller/errors.ts';
import type { Pause } from '../../core/model/observed/commands.ts';
import { tellAnswer } from '../shared/answer.ts';
import { wrapped } from '../shared/layout.ts';
import { flagsOf, type GlobalOptions, WrongUsage } from '../shared/options.ts';
import { tellInvalid, tellRefusal } from '../shared/refusal.ts';
import { inTarget } from '../shared/target.ts';
import { EXIT, type Exit, paint, type Terminal } from '../shared/terminal.ts';
import type { Run } from './action-commands.ts';
import { createPauseClient } from './pause-client.ts';
import { elbWarning } from './pause-warning.ts';
import { describe, endOf, fleetsOf, pauser, reasonOf, refusedFor, type Which, worst } from './pausing.ts';

export interface PauseOptions extends Which {
  readonly reason: string;
  readonly for?: string;
}

type Wanted = Pick<Pause, 'by' | 'reason' | 'untilMs'>;

/** @param optionsOf is called here, so that an invalid fleets file is also reported as NOT PAUSED */
export const pause = async (
  optionsOf: Run['optionsOf'],
  own: Omit<PauseOptions, keyof GlobalOptions>,
  terminal: Terminal,
): Promise<Exit> => {
  try {
    const options = { ...(await optionsOf({ isStoreOnly: true, isPause: true })), ...own };
    const desk = createPauseClient(options, terminal);
    const wanted = wantedBy(options, terminal);
    const where = inTarget(options.target);
    const fleets = await fleetsOf(options, desk);
    if (!fleets.ok) return notPaused(fleets, terminal);
    const exits: Exit[] = [];
    for (const fleet of fleets.fleets) {
      const reply = await desk.change({ kind: 'pause', fleet, ...wanted });
      if (reply.ok) tellPaused({ fleet, reply, wanted, where }, options, terminal);
      if (reply.ok && reply.elbHealthChecksOn !== undefined) {
        for (const line of elbWarning(fleet, reply.elbHealthChecksOn, options)) terminal.error(line);
      }
      exits.push(reply.ok ? EXIT.fine : notPaused(refusedFor(reply, fleet, options), terminal));
    }
    const detour = desk.detour();
    if (detour !== null && exits.includes(EXIT.fine)) {
      terminal.error(`written directly to the state table: ${detour}`);
    }
    return worst(exits);
  } catch (error) {
    return error instanceof ConfigInvalid ? notRead(error, terminal) : notPaused(refusalOf(error), terminal);
  }
};

/** @throws WrongUsage */
const wantedBy = ({ reason: given, for: text }: PauseOptions, terminal: Terminal): Wanted => {
  const forMs = text === undefined ? null : parseDuration(text);
  if (text !== undefined && (forMs === null || forMs === 0)) {
    throw new WrongUsage(`--for is a duration such as 30m or 2h, not ${text}`);
  }
  const reason = reasonOf(given);
  return {
    by: pauser(terminal),
    reason,
    untilMs: forMs === null ? null : terminal.nowMs() + forMs,
  };
};

/** Converts any error, because the operator must always learn that the fleet is not paused. */
const refusalOf = (error: unknown): Refusal =>
  error instanceof WrongUsage
    ? refusal('wrong', error.message)
    : refusal('unknown', error instanceof Error ? error.message : String(error));

const NO_FILE = 'NOT PAUSED: to pause without a fleets file, pass --stage, --region, and --fleet or --all';

/** Reports that the fleet cannot be determined, because the fleets file is invalid. */
const notRead = (error: ConfigInvalid, terminal: Terminal): Exit => {
  if (terminal.isJson === true) {
    const { message, problems } = error;
    const reply = { ...refusal('wrong', `${NO_FILE}; ${message}`), problems };
    return tellRefusal(reply, terminal);
  }
  terminal.error(paint(terminal, 'red', NO_FILE));
  tellInvalid(error, terminal);
  return EXIT.usage;
};

/** The fallback for when neither the function nor the store responds. */
const BY_HAND = 'Without this command: docs/runbook.md, "Pause with the AWS CLI"';

/** The outcome is printed first and in capitals, because operators rely on the pause. */
const notPaused = (reply: Refusal, terminal: Terminal): Exit => {
  const message = `NOT PAUSED: ${reply.message}`;
  if (terminal.isJson === true) return tellRefusal({ ...reply, message }, terminal, '');
  const exit = tellRefusal({ ...reply, message: paint(terminal, 'red', message) }, terminal, '');
  if (reply.why === 'unknown') terminal.error(BY_HAND);
  return exit;
};

interface Told {
  readonly fleet: string;
  readonly reply: Paused;
  readonly wanted: Wanted;
  readonly where: string;
}

const tellPaused = ({ fleet, reply, wanted, where }: Told, options: PauseOptions, terminal: Terminal): void =>
  tellAnswer({ fleet, pause: reply.pause }, terminal, () => {
    const nowMs = terminal.nowMs();
    const isOwn = ({ by, reason }: Pause): boolean => by === ownerOf(wanted.by).by && reason === wanted.reason;
    const pauses = pausesInForce(reply.pause, nowMs);
    const own = pauses.find(isOwn);
    const end = options.for === undefined ? 'until resumed' : `for ${options.for}`;
    const words =
      own === undefined || own.untilMs === wanted.untilMs
        ? `${paint(terminal, 'yellow', `fleet ${fleet} is paused`)}${where} ${end}: Quorate only monitors and notifies`
        : `${paint(terminal, 'yellow', `fleet ${fleet} stays paused`)}${where} ${endOf(own, nowMs)}, as you asked before: no pause is shortened`;
    const others = pauses.filter((each) => !isOwn(each));
    return [
      words,
      ...others.map((each) => `it is also paused ${describe(each, nowMs)}`),
      ...(options.for === undefined ? [`to resume: npx --no-install quorate resume ${flagsOf(fleet, options)}`] : []),
    ].flatMap((each) => wrapped(each));
  });
