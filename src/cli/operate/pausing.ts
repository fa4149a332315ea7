/** Shared by `pause` and `resume`: fleet selection and the one-line description of a pause. */

import * as v from 'valibot';
import { NO_REASON } from '../../api/pause-list.ts';
import type { Fleets } from '../../api/pauses.ts';
import { type ApiRefusal, refusal } from '../../api/reply.ts';
import { BY_MAX, REASON_MAX, Reason } from '../../api/text-fields.ts';
import { readFleetNames } from '../../config/read-place.ts';
import { CI_SUFFIX } from '../../controller/previous-release.ts';
import type { Pause } from '../../core/model/observed/commands.ts';
import { printable, quoted } from '../../text/printable.ts';
import { span } from '../../text/span.ts';
import { caller } from '../shared/caller.ts';
import { chooseAmong, type GlobalOptions, WrongUsage } from '../shared/options.ts';
import { EXIT, type Exit, type Terminal } from '../shared/terminal.ts';
import type { PauseClient } from './pause-client.ts';

export interface FleetSelection extends GlobalOptions {
  /** Selects every fleet. */
  readonly all?: boolean;
}

/**
 * Returns the fleets to pause or resume. At most their names are read from the fleets file, because an error in that
 * file must not prevent an operator from pausing Quorate.
 * @throws WrongUsage, ConfigInvalid
 */
export const fleetsOf = async (options: FleetSelection, client: PauseClient): Promise<Fleets | ApiRefusal> => {
  if (options.all !== true) {
    const named = options.fleet === undefined ? readFleetNames(options.fleets) : [options.fleet];
    const { name } = chooseAmong(
      named.map((each) => ({ name: each })),
      options,
    );
    return { ok: true, fleets: [name] };
  }
  if (options.fleet !== undefined) throw new WrongUsage('use --fleet or --all, not both');
  const known = await client.fleets();
  return known.ok && known.fleets.length === 0
    ? refusal('refused', 'deploy it first: no fleet has ever been watched')
    : known;
};

/** With `--all`, adds the fleet's name to the message, because a failed call does not identify its fleet. */
export const refusedFor = (reply: ApiRefusal, fleet: string, { all }: FleetSelection): ApiRefusal =>
  all === true && reply.why === 'unknown' ? { ...reply, message: `fleet ${fleet}: ${reply.message}` } : reply;

export const worstExitCode = (exits: readonly Exit[]): Exit =>
  exits.reduce((one, other) => (other > one ? other : one), EXIT.fine);

/**
 * Makes the text of `--reason` valid: an empty text is replaced by a default, and a long one is shortened. A bad reason
 * must never make `quorate pause` fail.
 */
export const reasonOf = (given: string): string => {
  const reason = printable(given).trim();
  return [reason, printable(reason, REASON_MAX)].find((each) => v.is(Reason, each)) ?? NO_REASON;
};

/**
 * The name that is stored as the owner of a `quorate pause`. In a CI job it gets a suffix that marks it as CI. The name
 * includes the host, which changes between jobs, so a later job could not otherwise recognise the pause and lift it.
 */
export const pauseOwner = ({ isCi }: Terminal): string =>
  isCi === true ? `${printable(caller(), BY_MAX - CI_SUFFIX.length)}${CI_SUFFIX}` : caller();

export const describeExpiry = ({ untilMs }: Pause, nowMs: number): string =>
  untilMs === null ? 'until resumed' : `for ${span(untilMs - nowMs)} more`;

/** Describes a pause's owner, duration and reason. */
export const describePause = (pause: Pause, nowMs: number): string =>
  `by ${quoted(pause.by)} ${describeExpiry(pause, nowMs)}: ${quoted(pause.reason)}`;
