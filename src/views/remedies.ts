/** The remedies that Quorate may use for a fleet, and those that a second backup would add. */

import type { State } from '../core/model/state.ts';
import { copiesOf } from './copies.ts';

export interface Remedies {
  readonly available: readonly string[];
  /** The remedies that three counted copies would add. */
  readonly withThreeCopies: readonly string[];
}

const NAMES: Readonly<Record<string, string>> = {
  eviction: 'eviction',
  replacement: 'replacement',
  restart: 'restart in place',
  shortWaits: 'a kill after 3 s',
  majority: 'the restart of a hung majority',
};

/** @returns `null` if the last tick has not stored them */
export const remediesOf = ({ summary }: State): Remedies | null =>
  summary?.withCopies === undefined
    ? null
    : {
        available: [
          'eviction',
          summary.restart ? 'restart' : [],
          'replacement',
          summary.hasShortWaits ? 'shortWaits' : [],
          summary.restartMajority ? 'majority' : [],
        ].flat(),
        withThreeCopies: summary.withCopies,
      };

const namesOf = (remedies: readonly string[], joint: string): string =>
  remedies.map((each) => NAMES[each] ?? each).join(joint);

export const describeRemedies = (state: State): string | null => {
  const { available, withThreeCopies = [] } = remediesOf(state) ?? {};
  if (available === undefined) return null;
  const lack = copiesOf(state).isConfirmed ? 'A second backup, on three members,' : 'Two backups, once counted,';
  const more = withThreeCopies.length === 0 ? '' : `. ${lack} would add ${namesOf(withThreeCopies, ' and ')}`;
  return `${namesOf(available, ', ')}${more}`;
};
