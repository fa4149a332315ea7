/** Helpers that query and update the records of conditional kills, which the state keeps in two fields. */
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
