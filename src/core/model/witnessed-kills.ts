/** Helpers that query and update the records of conditional kills, which the state keeps in two fields. */
import type { CommandResult } from './observed/commands.ts';
import { isSame } from './observed/identity.ts';
import type { State } from './state.ts';
import type { WitnessedKill } from './stored/restart.ts';

export const witnessedKillsOf = ({ witnessedKill, majorityKills = [] }: State): readonly WitnessedKill[] =>
  witnessedKill === undefined ? majorityKills : [witnessedKill, ...majorityKills];

/** @param update returns the changed record, or none to drop it */
export const withWitnessedKills = (
  state: State,
  update: (record: WitnessedKill) => readonly WitnessedKill[],
): State => {
  const { witnessedKill: single, majorityKills: several = [], ...rest } = state;
  const [witnessedKill] = single === undefined ? [] : update(single);
  const majorityKills = several.flatMap(update);
  return { ...rest, ...(witnessedKill && { witnessedKill }), ...(majorityKills.length > 0 && { majorityKills }) };
};

export interface ConfirmedKill extends Pick<WitnessedKill, 'fence' | 'instanceId' | 'address'> {
  /** The host's answer. */
  readonly detail: string;
}

/**
 * The conditional kills that a tick has closed because their hosts carried them out. A member that was already being
 * evicted is left out, because that eviction has a kill step of its own.
 */
export const confirmedKillsOf = (
  before: State,
  after: State,
  results: readonly CommandResult[],
): readonly ConfirmedKill[] =>
  witnessedKillsOf(before).flatMap(({ fence, instanceId, address, commandId, isQuarantine }) => {
    const result = results.find((each) => each.commandId === commandId);
    const isOpen = witnessedKillsOf(after).some((each) => each.commandId === commandId);
    return result?.status !== 'succeeded' || isQuarantine || isOpen || before.evictions.some(isSame({ instanceId }))
      ? []
      : [{ fence, instanceId, address, detail: result.detail }];
  });
